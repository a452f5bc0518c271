//! The connection handler of the peer protocol.

use std::{
    collections::VecDeque,
    sync::Arc,
    task::{Context, Poll},
};

use libp2p::{
    StreamProtocol,
    core::upgrade::ReadyUpgrade,
    swarm::{
        ConnectionHandler, ConnectionHandlerEvent, Stream, SubstreamProtocol,
        handler::{ConnectionEvent, FullyNegotiatedInbound, FullyNegotiatedOutbound},
    },
};
use ourspace_protocol::machine::rate::Rate;

use super::frames::{FrameReader, FrameWriter};
use crate::ip_rate_limit::Pace;

/// Maximum inbound streams. A new one may open before the old one's close is observed.
const INBOUND: usize = 2;
/// Maximum bytes buffered for a slow reader.
const MAX_BUFFERED: usize = 1024 * 1024;

/// Outbound frames stay below the rate for which a peer bans their sender (spec 8.5).
const OUTBOUND_RATE: Rate = Rate {
    burst: 1_800,
    second: 95,
};

/// A frame of `SIGNED` bytes may contain a signature, which costs `SIGNATURE` small frames.
const SIGNED: usize = 160;
const SIGNATURE: usize = 4;

/// Handler events.
#[derive(Debug)]
pub(crate) enum HandlerEvent {
    /// The peer speaks the protocol.
    Speaks,
    /// A frame arrived.
    Frame(Vec<u8>),
    /// The peer violated the framing rules or is not reading.
    Fault(&'static str),
}

type Wire = ReadyUpgrade<StreamProtocol>;

#[derive(Debug)]
pub(crate) struct Handler {
    protocol: StreamProtocol,
    inbound: VecDeque<FrameReader<Stream>>,
    outbound: Outbound,
    /// Frames that wait for the outbound stream, or for its rate limit.
    queued: VecDeque<Arc<[u8]>>,
    queued_bytes: usize,
    outbound_pace: Pace,
    told: VecDeque<HandlerEvent>,
    speaks: bool,
    /// Rate limiter for inbound frames.
    pace: Pace,
}

#[derive(Debug)]
enum Outbound {
    Wanted,
    Opening,
    Open(FrameWriter<Stream>),
    /// The peer does not support the protocol.
    Refused,
    /// Closed after a protocol violation.
    Closed,
    /// The connection does not carry the protocol, in either direction.
    Disabled,
}

impl Handler {
    pub(super) fn new(protocol: StreamProtocol, pace: Pace) -> Self {
        Self {
            protocol,
            inbound: VecDeque::new(),
            outbound: Outbound::Wanted,
            queued: VecDeque::new(),
            queued_bytes: 0,
            outbound_pace: Pace::alone(OUTBOUND_RATE),
            told: VecDeque::new(),
            speaks: false,
            pace,
        }
    }

    /// Opens and keeps no stream, so that the connection can become idle.
    pub(super) fn disable(&mut self) {
        self.outbound = Outbound::Disabled;
    }

    /// Records protocol support once the peer opens a stream. An open outbound stream proves
    /// nothing: negotiation is lazy, so a rejection arrives a round trip later.
    fn speaks(&mut self) {
        if !self.speaks {
            self.speaks = true;
            self.told.push_back(HandlerEvent::Speaks);
            if matches!(self.outbound, Outbound::Refused) {
                self.outbound = Outbound::Wanted;
            }
        }
    }

    fn fault(&mut self, what: &'static str) {
        self.close(Outbound::Closed);
        self.told.push_back(HandlerEvent::Fault(what));
    }

    fn close(&mut self, state: Outbound) {
        self.outbound = state;
        self.queued.clear();
        self.queued_bytes = 0;
    }

    fn poll_out(&mut self, cx: &mut Context<'_>) {
        if let Outbound::Open(writer) = &mut self.outbound {
            while !self.queued.is_empty()
                && self.outbound_pace.poll(cx).is_ready()
                && let Some(frame) = self.queued.pop_front()
            {
                self.outbound_pace.pay(1);
                self.queued_bytes -= frame.len();
                writer.push(&frame);
            }
            let failed = matches!(writer.poll_flush(cx), Poll::Ready(Err(_)));
            match self.speaks {
                // The stream failed and its unsent frames are lost. Open a new one for later
                // frames.
                true if failed => self.outbound = Outbound::Wanted,
                false if failed || writer.poll_refused(cx).is_ready() => {
                    self.close(Outbound::Refused)
                }
                _ => {}
            }
        }
    }

    fn poll_in(&mut self, cx: &mut Context<'_>) -> Option<HandlerEvent> {
        if self.pace.poll(cx).is_pending() {
            return None;
        }
        let mut at = 0;
        while let Some(reader) = self.inbound.get_mut(at) {
            match reader.poll_frame(cx) {
                Poll::Ready(Ok(Some(frame))) => {
                    self.pace
                        .pay(if frame.len() < SIGNED { 1 } else { SIGNATURE });
                    return Some(HandlerEvent::Frame(frame));
                }
                Poll::Ready(Ok(None)) => drop(self.inbound.remove(at)),
                Poll::Ready(Err(error)) => {
                    drop(self.inbound.remove(at));
                    if error.kind() == std::io::ErrorKind::InvalidData {
                        return Some(HandlerEvent::Fault("frame too long"));
                    }
                }
                Poll::Pending => at += 1,
            }
        }
        None
    }
}

impl ConnectionHandler for Handler {
    type FromBehaviour = Arc<[u8]>;
    type ToBehaviour = HandlerEvent;
    type InboundProtocol = Wire;
    type OutboundProtocol = Wire;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = ();

    fn listen_protocol(&self) -> SubstreamProtocol<Wire, ()> {
        SubstreamProtocol::new(ReadyUpgrade::new(self.protocol.clone()), ())
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Wire, (), HandlerEvent>> {
        if let Some(told) = self.told.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(told));
        }
        if matches!(self.outbound, Outbound::Wanted) {
            self.outbound = Outbound::Opening;
            return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest {
                protocol: self.listen_protocol(),
            });
        }
        self.poll_out(cx);
        match self.poll_in(cx) {
            Some(told) => Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(told)),
            None => Poll::Pending,
        }
    }

    fn on_behaviour_event(&mut self, frame: Arc<[u8]>) {
        let unsent = match &self.outbound {
            Outbound::Open(writer) => writer.waiting(),
            Outbound::Wanted | Outbound::Opening => 0,
            Outbound::Refused | Outbound::Closed | Outbound::Disabled => return,
        };
        self.queued_bytes += frame.len();
        self.queued.push_back(frame);
        if self.queued_bytes + unsent > MAX_BUFFERED {
            self.fault("too many frames wait for the peer");
        }
    }

    fn on_connection_event(&mut self, event: ConnectionEvent<'_, Wire, Wire, (), ()>) {
        match event {
            _ if matches!(self.outbound, Outbound::Disabled) => {}
            ConnectionEvent::FullyNegotiatedInbound(FullyNegotiatedInbound {
                protocol, ..
            }) => {
                if self.inbound.len() >= INBOUND {
                    self.inbound.pop_front();
                }
                self.inbound.push_back(FrameReader::new(protocol));
                self.speaks();
            }
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound {
                protocol, ..
            }) => self.outbound = Outbound::Open(FrameWriter::new(protocol)),
            ConnectionEvent::DialUpgradeError(_) => self.close(Outbound::Refused),
            _ => {}
        }
    }
}
