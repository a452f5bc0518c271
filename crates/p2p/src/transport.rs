//! The transport stack: TCP, QUIC, Tor, WebSocket, relayed and in-memory connections, all encrypted and
//! authenticated.

use std::time::Duration;

use futures::{AsyncRead, AsyncWrite};
use libp2p::{
    Multiaddr, PeerId, Transport,
    core::{
        muxing::{StreamMuxer, StreamMuxerBox},
        transport::{Boxed, MemoryTransport, OptionalTransport},
        upgrade::Version,
    },
    identity::Keypair,
    multiaddr::Protocol,
    relay,
};
use ourspace_noise::Noise;

use crate::{
    NodeError,
    bitswap::muxer,
    config::Config,
    dial_filter::{DialFilter, Neighbours},
    inbound_limit::InboundLimit,
    internet::TorOptions,
    latency::Slow,
    lingering::Lingering,
    metering::Meter,
    sockets::{self, Stack},
    tor_transport::{TorControl, TorTransport},
    websocket_transport::{WebSocketTransport, WebSockets},
};

/// Handshake timeout, from the first packet. An AutoNAT server must respond within ten seconds, so
/// it must detect a NAT that drops packets before then.
const HANDSHAKE: Duration = Duration::from_secs(8);
/// The same with a DNS lookup, TLS and perhaps a proxy.
const WEBSOCKET_HANDSHAKE: Duration = Duration::from_secs(15);
/// The same through Tor, which may have to bootstrap first and then build several circuits.
const TOR_HANDSHAKE: Duration = Duration::from_secs(90);

/// The transport stack, its relay client, and the meters for relayed and in-memory traffic.
pub(crate) struct Built {
    pub(crate) transport: Boxed<(PeerId, StreamMuxerBox)>,
    pub(crate) relay: relay::client::Behaviour,
    pub(crate) relayed: Meter,
    pub(crate) memory: Meter,
    pub(crate) neighbours: Neighbours,
    pub(crate) tor: TorControl,
    pub(crate) websockets: WebSockets,
}

/// The transports that a node listens on. It opens no other sockets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Kinds {
    tcp: bool,
    quic: bool,
    memory: bool,
}

impl Kinds {
    pub(crate) fn of(listen: &[Multiaddr]) -> Self {
        let any = |wanted: fn(&Protocol<'_>) -> bool| {
            listen
                .iter()
                .any(|address| address.iter().any(|part| wanted(&part)))
        };
        Self {
            tcp: any(|part| matches!(part, Protocol::Tcp(_))),
            quic: any(|part| matches!(part, Protocol::QuicV1)),
            memory: any(|part| matches!(part, Protocol::Memory(_))),
        }
    }

    /// Whether anything leaves this process.
    pub(crate) fn is_real(self) -> bool {
        self.tcp || self.quic
    }
}

/// Builds the stack. In Tor-only mode it has neither a socket transport nor a DNS resolver.
///
/// # Errors
/// [`NodeError::Key`] when the key cannot be used for noise.
pub(crate) fn build(
    key: &Keypair,
    kinds: Kinds,
    config: &Config,
    tor: Option<&TorOptions>,
) -> Result<Built, NodeError> {
    let noise = Noise::new(key).map_err(|error| NodeError::Key(error.to_string()))?;
    let (relay, relay_behaviour) = relay::client::new(key.public().to_peer_id());
    let relayed = Meter::default();
    let memory = Meter::default();
    let neighbours = Neighbours::default();
    let meter = relayed.clone();
    let relay = relay.map(move |connection, _| meter.count(connection));
    let (tor, control) = tor.map(TorTransport::new).unzip();
    let tor = optional(tor);
    let control = control.unwrap_or_default();
    let (websocket, websockets) = WebSocketTransport::new(neighbours.clone());
    let timeout = if control.only {
        TOR_HANDSHAKE
    } else {
        WEBSOCKET_HANDSHAKE
    };
    let websocket = upgraded(websocket, noise.clone(), timeout);
    let all = if control.only {
        let all = upgraded(tor.or_transport(relay), noise, TOR_HANDSHAKE);
        DialFilter::new(all, neighbours.clone()).boxed()
    } else {
        let meter = memory.clone();
        let counted = move |connection, _| meter.count(connection);
        let in_memory = || Slow::new(MemoryTransport::default(), config.memory_delay).map(counted);
        let streams = optional(kinds.tcp.then(sockets::tcp))
            .or_transport(optional(kinds.memory.then(in_memory)))
            .or_transport(relay);
        let streams = upgraded(streams, noise.clone(), HANDSHAKE);
        let quic = optional(kinds.quic.then(|| sockets::quic(key)));
        let direct = either(
            quic.map(|(peer, muxer), _| (peer, boxed(muxer))).boxed(),
            streams,
        );
        let all = either(direct, upgraded(tor, noise, TOR_HANDSHAKE));
        let all = DialFilter::new(all, neighbours.clone()).boxed();
        sockets::with_dns(all, &neighbours)
    };
    Ok(Built {
        transport: InboundLimit::new(either(websocket, all), config.clock.clone()).boxed(),
        websockets,
        neighbours,
        relay: relay_behaviour,
        relayed,
        memory,
        tor: control,
    })
}

/// Adds encryption and multiplexing to a transport of byte streams.
fn upgraded<T>(transport: T, noise: Noise, timeout: Duration) -> Stack
where
    T: Transport + Send + Unpin + 'static,
    T::Output: AsyncRead + AsyncWrite + Send + Unpin,
    T::Error: Send + Sync,
    T::Dial: Send,
    T::ListenerUpgrade: Send,
{
    let secured = transport.upgrade(Version::V1Lazy).authenticate(noise);
    let muxed = secured.multiplex(muxer()).timeout(timeout);
    muxed.map(|(peer, muxer), _| (peer, boxed(muxer))).boxed()
}

fn either(first: Stack, second: Stack) -> Stack {
    let both = first.or_transport(second);
    both.map(|output, _| output.into_inner()).boxed()
}

/// Type-erases a muxer and makes its dropped streams linger.
fn boxed<M>(connection: M) -> StreamMuxerBox
where
    M: StreamMuxer + Unpin + Send + 'static,
    M::Substream: Unpin + Send + 'static,
    M::Error: Send + Sync + 'static,
{
    StreamMuxerBox::new(Lingering::new(connection))
}

fn optional<T>(transport: Option<T>) -> OptionalTransport<T> {
    transport.map_or_else(OptionalTransport::none, OptionalTransport::some)
}
