//! Everything that opens sockets or asks the operating system. In a browser, `no_sockets` takes its place.

use std::{io, time::Duration};

use futures::{AsyncRead, AsyncWrite};
use libp2p::{
    Multiaddr, PeerId, Transport,
    core::{muxing::StreamMuxerBox, transport::Boxed},
    identity::Keypair,
    mdns, memory_connection_limits, quic, tcp, upnp,
};
use socket2::{SockRef, TcpKeepalive};

pub(crate) use crate::dns::resolve;
use crate::{dial_filter::Neighbours, dns::Dns, port_fallback::PortFallback};

/// Keep-alive interval, which stops NAT mappings from expiring.
const KEEP_ALIVE: Duration = Duration::from_secs(20);
/// Interval between unanswered TCP keep-alive probes.
const PROBE_INTERVAL: Duration = Duration::from_secs(3);
/// Timeout for an unresponsive connection.
const IDLE_TIMEOUT: Duration = Duration::from_secs(30);

pub(crate) type Stack = Boxed<(PeerId, StreamMuxerBox)>;
pub(crate) type Mdns = mdns::tokio::Behaviour;
pub(crate) type Upnp = upnp::tokio::Behaviour;
pub(crate) type MemoryLimit = memory_connection_limits::Behaviour;

pub(crate) fn tcp() -> impl Transport<
    Output: AsyncRead + AsyncWrite + Send + Unpin,
    Error: Send + Sync,
    Dial: Send,
    ListenerUpgrade: Send,
> {
    let tcp = tcp::tokio::Transport::new(tcp::Config::default().nodelay(true));
    PortFallback(tcp).map(|stream, _| watched(stream))
}

pub(crate) fn quic(key: &Keypair) -> quic::tokio::Transport {
    let mut config = quic::Config::new(key);
    config.keep_alive_interval = KEEP_ALIVE;
    config.max_idle_timeout = u32::try_from(IDLE_TIMEOUT.as_millis()).unwrap_or(u32::MAX);
    quic::tokio::Transport::new(config)
}

pub(crate) fn with_dns(inner: Stack, neighbours: &Neighbours) -> Stack {
    Dns::new(inner, neighbours.clone()).boxed()
}

pub(crate) fn mdns(own: PeerId) -> io::Result<Mdns> {
    Mdns::new(mdns::Config::default(), own)
}

pub(crate) fn discovered(event: mdns::Event) -> Vec<(PeerId, Multiaddr)> {
    match event {
        mdns::Event::Discovered(found) => found,
        mdns::Event::Expired(_) => Vec::new(),
    }
}

pub(crate) fn upnp() -> Upnp {
    Upnp::default()
}

/// The external address of an event, and whether it is now mapped.
pub(crate) fn mapping(event: upnp::Event) -> Option<(Multiaddr, bool)> {
    match event {
        upnp::Event::NewExternalAddr { external_addr, .. } => Some((external_addr, true)),
        upnp::Event::ExpiredExternalAddr { external_addr, .. } => Some((external_addr, false)),
        upnp::Event::GatewayNotFound | upnp::Event::NonRoutableGateway => None,
    }
}

pub(crate) fn memory_limit(bytes: usize) -> MemoryLimit {
    MemoryLimit::with_max_bytes(bytes)
}

/// Enables TCP keep-alive. Otherwise a dead peer takes 15 minutes to detect, during which
/// announcements are lost. QUIC has this built in.
fn watched(stream: tcp::tokio::TcpStream) -> tcp::tokio::TcpStream {
    let socket = SockRef::from(&stream.0);
    let asking = TcpKeepalive::new()
        .with_time(KEEP_ALIVE)
        .with_interval(PROBE_INTERVAL);
    let set = socket.set_tcp_keepalive(&asking);
    // Keep-alive does not apply while sent data is unacknowledged.
    let set = set.and_then(|()| ourspace_platform::tcp::set_user_timeout(&socket, IDLE_TIMEOUT));
    if let Err(error) = set {
        tracing::debug!(
            "could not set TCP keepalive; dead connections will be detected late: {error}"
        );
    }
    stream
}
