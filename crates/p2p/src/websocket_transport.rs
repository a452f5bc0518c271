//! libp2p over secure WebSockets, between a mirror and its users (spec 15.10). The caller supplies the
//! dialer and the inbound streams, so that they share the port, the certificate and the proxies of HTTPS.

use std::{
    collections::HashMap,
    io,
    net::SocketAddr,
    pin::Pin,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll},
    time::Duration,
};

use futures::future::{BoxFuture, Ready, ready};
use libp2p::{
    Multiaddr, PeerId, Transport,
    core::transport::{DialOpts, ListenerId, TransportError, TransportEvent},
    multiaddr::Protocol,
};
use ourspace_protocol::seams::{Dial, Net, Stream};
use tokio::sync::mpsc;

use crate::{
    address::{host_name, is_relayed, is_websocket, peer, port},
    dial_filter::Neighbours,
};

/// Inbound streams that wait for the swarm; more are closed.
const BACKLOG: usize = 256;
/// The head start of TCP and QUIC, which cost less.
const DIAL_DELAY: Duration = Duration::from_secs(if ourspace_platform::IN_BROWSER { 0 } else { 1 });

type Upgrade = Ready<io::Result<Box<dyn Stream>>>;
type Inbound = (Box<dyn Stream>, SocketAddr);

#[derive(Default)]
struct Shared {
    dialer: OnceLock<Arc<dyn Net>>,
    has_dialed: AtomicBool,
    /// The addresses that each of the user's mirrors has reported. Other peers' WebSockets are not dialed.
    reported: Mutex<HashMap<PeerId, Vec<Multiaddr>>>,
}

/// The caller's end of the transport.
#[derive(Clone)]
pub struct WebSockets {
    shared: Arc<Shared>,
    inbound: mpsc::Sender<Inbound>,
}

impl std::fmt::Debug for WebSockets {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("WebSockets")
    }
}

impl WebSockets {
    /// Sets the dialer. Only the first call counts.
    pub fn set_dialer(&self, dialer: Arc<dyn Net>) {
        self.shared.dialer.get_or_init(|| dialer);
    }

    /// Whether a dial has ever fallen back from TCP and QUIC to a WebSocket.
    #[must_use]
    pub fn has_dialed(&self) -> bool {
        self.shared.has_dialed.load(Ordering::Relaxed)
    }

    /// Passes a client's stream to the swarm, or closes it if too many wait.
    pub fn accept(&self, stream: Box<dyn Stream>, client: SocketAddr) {
        drop(self.inbound.try_send((stream, client)));
    }

    pub(crate) fn allow(&self, mirror: PeerId, addresses: Vec<Multiaddr>) {
        self.shared
            .reported
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .insert(mirror, addresses);
    }
}

pub(crate) struct WebSocketTransport {
    shared: Arc<Shared>,
    neighbours: Neighbours,
    inbound: mpsc::Receiver<Inbound>,
    listener_id: ListenerId,
}

impl WebSocketTransport {
    pub(crate) fn new(neighbours: Neighbours) -> (Self, WebSockets) {
        let (sender, inbound) = mpsc::channel(BACKLOG);
        let shared = Arc::default();
        let control = WebSockets {
            shared: Arc::clone(&shared),
            inbound: sender,
        };
        (
            Self {
                shared,
                neighbours,
                inbound,
                listener_id: ListenerId::next(),
            },
            control,
        )
    }

    fn connect(&self, address: &Multiaddr) -> Option<<Self as Transport>::Dial> {
        let host = host_name(address).filter(|_| is_websocket(address) && !is_relayed(address))?;
        let port = port(address)?;
        let private = self.neighbours.is_named_host(&host);
        let reported = self
            .shared
            .reported
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if !private && !reported.get(&peer(address)?)?.contains(address) {
            return None;
        }
        let dialer = Arc::clone(self.shared.dialer.get()?);
        let shared = Arc::clone(&self.shared);
        Some(Box::pin(async move {
            tokio::time::sleep(DIAL_DELAY).await;
            shared.has_dialed.store(true, Ordering::Relaxed);
            dialer
                .dial(Dial {
                    host: &host,
                    port,
                    private,
                })
                .await
        }))
    }
}

impl Transport for WebSocketTransport {
    type Output = Box<dyn Stream>;
    type Error = io::Error;
    type ListenerUpgrade = Upgrade;
    type Dial = BoxFuture<'static, io::Result<Box<dyn Stream>>>;

    fn listen_on(
        &mut self,
        _: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        Err(TransportError::MultiaddrNotSupported(address))
    }

    fn remove_listener(&mut self, _: ListenerId) -> bool {
        false
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        _: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        self.connect(&address)
            .ok_or(TransportError::MultiaddrNotSupported(address))
    }

    fn poll(
        mut self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Upgrade, io::Error>> {
        let Poll::Ready(Some((stream, client))) = self.inbound.poll_recv(cx) else {
            return Poll::Pending;
        };
        let secure = |start: Multiaddr| start.with(Protocol::Tls).with(Protocol::Ws("/".into()));
        Poll::Ready(TransportEvent::Incoming {
            listener_id: self.listener_id,
            upgrade: ready(Ok(stream)),
            local_addr: secure(Multiaddr::empty()),
            send_back_addr: secure(Multiaddr::from(client.ip()).with(Protocol::Tcp(client.port()))),
        })
    }
}
