//! The streams on which this node asks a server to dial it
//! (libp2p specs, autonat-v2: `/libp2p/autonat/2/dial-request`).

use std::{
    collections::VecDeque,
    io,
    net::IpAddr,
    task::{Context, Poll},
    time::Duration,
};

use futures::{
    AsyncRead, AsyncWrite, FutureExt as _, StreamExt as _,
    future::{self, BoxFuture, select},
    stream::FuturesUnordered,
};
use futures_timer::Delay;
use libp2p::{
    Multiaddr, StreamProtocol,
    core::upgrade::{DeniedUpgrade, ReadyUpgrade},
    swarm::{
        ConnectionHandler, ConnectionHandlerEvent, SubstreamProtocol,
        handler::{ConnectionEvent, DialUpgradeError, FullyNegotiatedOutbound, ProtocolsChange},
    },
};

use super::message::{self, Content, Data, DataWanted, Envelope, OK, Request, Response};

const NAME: StreamProtocol = StreamProtocol::new("/libp2p/autonat/2/dial-request");
/// Request timeout: up to ten seconds on the server, plus network latency.
const TIMEOUT: Duration = Duration::from_secs(15);
/// Bytes of dial data that a server may demand, and bytes per message.
const DATA: std::ops::RangeInclusive<u64> = 30_000..=100_000;
const CHUNK_BYTES: u64 = 4_096;

/// Asks a server to dial `address` and present `nonce`.
#[derive(Debug)]
pub(crate) struct DialRequest {
    pub(super) address: Multiaddr,
    pub(super) nonce: u64,
}

/// Handler events about the remote peer.
#[derive(Debug)]
pub(crate) enum HandlerEvent {
    /// The peer is an AutoNAT server, at this IP address if known.
    Serves(Option<IpAddr>),
    /// The result of a request; `works` is `None` if the server did not dial.
    Answer { nonce: u64, works: Option<bool> },
}

/// The handler for outbound connections.
pub(crate) struct DialRequests {
    /// `Some` if the peer may be used as a server, with its IP address if known.
    server: Option<Option<IpAddr>>,
    wanted: VecDeque<DialRequest>,
    events: VecDeque<HandlerEvent>,
    asking: FuturesUnordered<BoxFuture<'static, HandlerEvent>>,
}

impl DialRequests {
    pub(super) fn new(server: Option<Option<IpAddr>>) -> Self {
        Self {
            server,
            wanted: VecDeque::new(),
            events: VecDeque::new(),
            asking: FuturesUnordered::new(),
        }
    }
}

impl ConnectionHandler for DialRequests {
    type FromBehaviour = DialRequest;
    type ToBehaviour = HandlerEvent;
    type InboundProtocol = DeniedUpgrade;
    type OutboundProtocol = ReadyUpgrade<StreamProtocol>;
    type InboundOpenInfo = ();
    type OutboundOpenInfo = DialRequest;

    fn listen_protocol(&self) -> SubstreamProtocol<Self::InboundProtocol> {
        SubstreamProtocol::new(DeniedUpgrade, ())
    }

    fn poll(
        &mut self,
        cx: &mut Context<'_>,
    ) -> Poll<ConnectionHandlerEvent<Self::OutboundProtocol, DialRequest, HandlerEvent>> {
        if let Some(said) = self.events.pop_front() {
            return Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(said));
        }
        if let Some(request) = self.wanted.pop_front() {
            let protocol = SubstreamProtocol::new(ReadyUpgrade::new(NAME), request);
            return Poll::Ready(ConnectionHandlerEvent::OutboundSubstreamRequest { protocol });
        }
        match self.asking.poll_next_unpin(cx) {
            Poll::Ready(Some(said)) => Poll::Ready(ConnectionHandlerEvent::NotifyBehaviour(said)),
            _ => Poll::Pending,
        }
    }

    fn on_behaviour_event(&mut self, request: DialRequest) {
        self.wanted.push_back(request);
    }

    fn on_connection_event(
        &mut self,
        event: ConnectionEvent<'_, Self::InboundProtocol, Self::OutboundProtocol, (), DialRequest>,
    ) {
        match event {
            ConnectionEvent::RemoteProtocolsChange(ProtocolsChange::Added(mut new)) => {
                if let Some(ip) = self.server
                    && new.any(|name| *name == NAME)
                {
                    self.events.push_back(HandlerEvent::Serves(ip));
                }
            }
            ConnectionEvent::FullyNegotiatedOutbound(FullyNegotiatedOutbound {
                protocol: mut stream,
                info: request,
            }) => {
                let nonce = request.nonce;
                let asking = async move {
                    let works = within(TIMEOUT, ask(&mut stream, request)).await;
                    let works = works.flatten();
                    HandlerEvent::Answer { nonce, works }
                };
                self.asking.push(asking.boxed());
            }
            ConnectionEvent::DialUpgradeError(DialUpgradeError { info, .. }) => {
                let nonce = info.nonce;
                let works = None;
                self.events.push_back(HandlerEvent::Answer { nonce, works });
            }
            _ => {}
        }
    }
}

/// Runs `work`, returning `None` on error or timeout.
pub(super) async fn within<T>(
    longest: Duration,
    work: impl Future<Output = io::Result<T>> + Send,
) -> Option<T> {
    match select(std::pin::pin!(work), Delay::new(longest)).await {
        future::Either::Left((done, _)) => done.ok(),
        future::Either::Right(_) => None,
    }
}

/// Returns whether the server's dial succeeded, or `None` if it did not dial.
async fn ask(
    stream: &mut (impl AsyncRead + AsyncWrite + Unpin),
    request: DialRequest,
) -> io::Result<Option<bool>> {
    let request = Content::Request(Request {
        addresses: vec![request.address.to_vec()],
        nonce: request.nonce,
    });
    send(stream, request).await?;
    let mut answer = message::read::<Envelope>(stream).await?.content;
    if let Some(Content::DataWanted(DataWanted { bytes })) = answer {
        if !DATA.contains(&bytes) {
            return Err(io::ErrorKind::InvalidData.into());
        }
        let mut left = bytes;
        while left > 0 {
            let piece = left.min(CHUNK_BYTES);
            left -= piece;
            let data = vec![0; usize::try_from(piece).unwrap_or_default()];
            send(stream, Content::Data(Data { data })).await?;
        }
        answer = message::read::<Envelope>(stream).await?.content;
    }
    match answer {
        Some(Content::Response(Response { status, dialled })) => {
            Ok((status == OK).then_some(dialled == OK))
        }
        _ => Err(io::ErrorKind::InvalidData.into()),
    }
}

async fn send(stream: &mut (impl AsyncWrite + Unpin), content: Content) -> io::Result<()> {
    let content = Some(content);
    message::write(stream, &Envelope { content }).await
}
