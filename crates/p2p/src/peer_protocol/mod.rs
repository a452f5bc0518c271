//! The peer protocol (`/ourspace/peer/1`): the streams on which nodes gossip about records.
//!
//! Each connection has one long-lived stream per direction, carrying ordered frames. This module
//! does not parse messages: it carries frames, bounds the queues, and reports which peers support
//! the protocol.

mod frames;
mod handler;

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    task::{Context, Poll},
};

use libp2p::{
    Multiaddr, PeerId, StreamProtocol,
    core::{Endpoint, transport::PortUse},
    multiaddr::Protocol,
    swarm::{
        CloseConnection, ConnectionClosed, ConnectionDenied, ConnectionId, FromSwarm,
        NetworkBehaviour, NotifyHandler, THandler, THandlerInEvent, THandlerOutEvent, ToSwarm,
    },
};
use ourspace_protocol::machine::rate::Rate;

pub use self::frames::frames;
pub(crate) use self::handler::Handler;
use self::handler::HandlerEvent;
use crate::ip_rate_limit::Meters;

/// The protocol's name.
pub(crate) const NAME: StreamProtocol = StreamProtocol::new("/ourspace/peer/1");

/// Frame rate limit per IP prefix. Each frame takes up to half a millisecond.
const FRAMES: Rate = Rate {
    burst: 8_000,
    second: 160,
};

/// Peer protocol events.
#[derive(Debug)]
pub(crate) enum Event {
    /// A peer opened the protocol on its first connection.
    Open(PeerId),
    /// A peer opened the protocol on an additional connection.
    Another(PeerId),
    /// A peer's active connection closed and another took over. Frames in flight may be lost.
    Moved(PeerId),
    /// A peer's last connection closed.
    Closed(PeerId),
    /// A frame arrived.
    Frame(PeerId, Vec<u8>),
    /// A peer violated the protocol.
    Fault(PeerId, &'static str),
}

/// A connection on which the protocol is open.
#[derive(Debug, Clone, Copy)]
struct Line {
    connection: ConnectionId,
    relayed: bool,
}

/// The peer protocol's `NetworkBehaviour`.
#[derive(Debug)]
pub(crate) struct Behaviour {
    /// Each peer's connections: direct before relayed, then newest first.
    lines: BTreeMap<PeerId, Vec<Line>>,
    relayed: BTreeMap<ConnectionId, bool>,
    queue: VecDeque<ToSwarm<Event, Arc<[u8]>>>,
    waker: Option<std::task::Waker>,
    meters: Meters,
}

impl Default for Behaviour {
    fn default() -> Self {
        Self {
            lines: BTreeMap::new(),
            relayed: BTreeMap::new(),
            queue: VecDeque::new(),
            waker: None,
            meters: Meters::new(FRAMES),
        }
    }
}

impl Behaviour {
    /// Sends a frame, or drops it if the peer has not opened the protocol.
    pub(crate) fn send(&mut self, peer: PeerId, frame: Arc<[u8]>) {
        let Some(line) = self.lines.get(&peer).and_then(|lines| lines.first()) else {
            return;
        };
        self.push(ToSwarm::NotifyHandler {
            peer_id: peer,
            handler: NotifyHandler::One(line.connection),
            event: frame,
        });
    }

    /// Disconnects a peer.
    pub(crate) fn hang_up(&mut self, peer: PeerId) {
        self.push(ToSwarm::CloseConnection {
            peer_id: peer,
            connection: CloseConnection::All,
        });
    }

    /// Whether all protocol connections to a peer are relayed.
    #[must_use]
    pub(crate) fn is_relayed(&self, peer: &PeerId) -> bool {
        let lines = self.lines.get(peer);
        lines.is_some_and(|lines| lines.iter().all(|line| line.relayed))
    }

    fn push(&mut self, event: ToSwarm<Event, Arc<[u8]>>) {
        self.queue.push_back(event);
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }

    fn speaks(&mut self, peer: PeerId, connection: ConnectionId) {
        let relayed = self.relayed.get(&connection).copied().unwrap_or(false);
        let lines = self.lines.entry(peer).or_default();
        let first = lines.is_empty();
        let line = Line {
            connection,
            relayed,
        };
        lines.insert(0, line);
        lines.sort_by_key(|line| line.relayed);
        let event = match first {
            true => Event::Open(peer),
            false => Event::Another(peer),
        };
        self.push(ToSwarm::GenerateEvent(event));
    }

    /// Closes all but the newest connection to a restarted peer.
    pub(crate) fn end_older(&mut self, peer: PeerId) {
        let lines = self.lines.get(&peer).into_iter().flatten();
        let newest = lines.clone().map(|line| line.connection).max();
        let older = lines.map(|line| line.connection);
        let older: Vec<ConnectionId> = older.filter(|one| Some(*one) != newest).collect();
        for connection in older {
            self.push(ToSwarm::CloseConnection {
                peer_id: peer,
                connection: CloseConnection::One(connection),
            });
        }
    }

    fn closed(&mut self, peer: PeerId, connection: ConnectionId) {
        self.relayed.remove(&connection);
        let Some(lines) = self.lines.get_mut(&peer) else {
            return;
        };
        let used = lines.first().map(|line| line.connection);
        lines.retain(|line| line.connection != connection);
        if lines.is_empty() {
            self.lines.remove(&peer);
            self.push(ToSwarm::GenerateEvent(Event::Closed(peer)));
        } else if used == Some(connection) {
            self.push(ToSwarm::GenerateEvent(Event::Moved(peer)));
        }
    }

    fn begin(
        &mut self,
        connection: ConnectionId,
        address: &Multiaddr,
        remote: &Multiaddr,
    ) -> Handler {
        let relayed = address.iter().any(|part| part == Protocol::P2pCircuit);
        self.relayed.insert(connection, relayed);
        Handler::new(NAME, self.meters.pace(remote))
    }
}

impl NetworkBehaviour for Behaviour {
    type ConnectionHandler = Handler;
    type ToSwarm = Event;

    fn handle_established_inbound_connection(
        &mut self,
        connection: ConnectionId,
        _: PeerId,
        local: &Multiaddr,
        remote: &Multiaddr,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        Ok(self.begin(connection, local, remote))
    }

    fn handle_established_outbound_connection(
        &mut self,
        connection: ConnectionId,
        _: PeerId,
        address: &Multiaddr,
        _: Endpoint,
        port_use: PortUse,
    ) -> Result<THandler<Self>, ConnectionDenied> {
        let mut handler = self.begin(connection, address, address);
        // Only an AutoNAT dial-back takes a new port, and the peer has another connection.
        if port_use == PortUse::New {
            handler.disable();
        }
        Ok(handler)
    }

    fn on_swarm_event(&mut self, event: FromSwarm<'_>) {
        if let FromSwarm::ConnectionClosed(ConnectionClosed {
            peer_id,
            connection_id,
            ..
        }) = event
        {
            self.closed(peer_id, connection_id);
        }
    }

    fn on_connection_handler_event(
        &mut self,
        peer: PeerId,
        connection: ConnectionId,
        event: THandlerOutEvent<Self>,
    ) {
        match event {
            HandlerEvent::Speaks => self.speaks(peer, connection),
            HandlerEvent::Frame(frame) => {
                self.push(ToSwarm::GenerateEvent(Event::Frame(peer, frame)))
            }
            HandlerEvent::Fault(what) => {
                self.push(ToSwarm::GenerateEvent(Event::Fault(peer, what)))
            }
        }
    }

    fn poll(&mut self, cx: &mut Context<'_>) -> Poll<ToSwarm<Event, THandlerInEvent<Self>>> {
        match self.queue.pop_front() {
            Some(event) => Poll::Ready(event),
            None => {
                self.waker = Some(cx.waker().clone());
                Poll::Pending
            }
        }
    }
}
