//! libp2p over Tor: dials onion services and, in Tor-only mode, public TCP addresses through
//! exits. It listens on the node's onion service, whose streams the caller passes in.

use std::{
    collections::VecDeque,
    fmt, io,
    pin::Pin,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll, Waker},
};

use futures::future::{BoxFuture, Ready, ready};
use libp2p::{
    Multiaddr, Transport,
    core::transport::{DialOpts, ListenerId, TransportError, TransportEvent},
    multiaddr::Protocol,
};
use ourspace_protocol::seams::{Dial, Net, Stream};
use tokio::sync::mpsc;

use crate::{
    address::{anonymous, host_name, ip, is_outside, onion, without_peer},
    internet::TorOptions,
};

/// Inbound streams that wait for the swarm; more are closed.
const BACKLOG: usize = 64;

type Upgrade = Ready<io::Result<Box<dyn Stream>>>;

/// A stream that came to the onion service.
pub(crate) struct Inbound(pub(crate) Box<dyn Stream>);

impl fmt::Debug for Inbound {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Inbound")
    }
}

/// The task's end of the transport.
#[derive(Debug, Default)]
pub(crate) struct TorControl {
    /// Whether everything goes through Tor.
    pub(crate) only: bool,
    /// Whether onion addresses are dialled.
    on: Arc<AtomicBool>,
    inbound: Option<mpsc::Sender<Inbound>>,
}

impl TorControl {
    pub(crate) fn is_on(&self) -> bool {
        self.only || self.on.load(Ordering::Relaxed)
    }

    pub(crate) fn switch(&self, on: bool) {
        self.on
            .store(on && self.inbound.is_some(), Ordering::Relaxed);
    }

    /// Passes a stream to the swarm, and says whether there was room for it.
    pub(crate) fn accept(&self, stream: Inbound) -> bool {
        let inbound = self.inbound.as_ref();
        inbound.is_some_and(|inbound| inbound.try_send(stream).is_ok())
    }
}

pub(crate) struct TorTransport {
    net: Arc<dyn Net>,
    exits: bool,
    on: Arc<AtomicBool>,
    inbound: mpsc::Receiver<Inbound>,
    listener: Option<(ListenerId, Multiaddr)>,
    events: VecDeque<TransportEvent<Upgrade, io::Error>>,
    waker: Option<Waker>,
}

impl TorTransport {
    pub(crate) fn new(options: &TorOptions) -> (Self, TorControl) {
        let (sender, inbound) = mpsc::channel(BACKLOG);
        let on = Arc::new(AtomicBool::new(options.on));
        let control = TorControl {
            only: options.only,
            on: Arc::clone(&on),
            inbound: Some(sender),
        };
        let transport = Self {
            net: Arc::clone(&options.net),
            exits: options.only,
            on,
            inbound,
            listener: None,
            events: VecDeque::new(),
            waker: None,
        };
        (transport, control)
    }

    /// The host and port to ask Tor for.
    fn target(&self, address: &Multiaddr) -> Option<(String, u16)> {
        let address = without_peer(address);
        match address.iter().take(3).collect::<Vec<_>>().as_slice() {
            [Protocol::Onion3(host)] if self.exits || self.on.load(Ordering::Relaxed) => {
                Some((onion(&address)?.to_string(), host.port()))
            }
            [_, Protocol::Tcp(port)] if self.exits => {
                let public = ip(&address).filter(|_| is_outside(&address));
                let host = public.map(|ip| ip.to_string()).or(host_name(&address))?;
                Some((host, *port))
            }
            _ => None,
        }
    }

    fn emit(&mut self, event: TransportEvent<Upgrade, io::Error>) {
        self.events.push_back(event);
        if let Some(waker) = self.waker.take() {
            waker.wake();
        }
    }
}

impl Transport for TorTransport {
    type Output = Box<dyn Stream>;
    type Error = io::Error;
    type ListenerUpgrade = Upgrade;
    type Dial = BoxFuture<'static, io::Result<Box<dyn Stream>>>;

    fn listen_on(
        &mut self,
        listener_id: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<io::Error>> {
        if onion(&address).is_none() || self.listener.is_some() {
            return Err(TransportError::MultiaddrNotSupported(address));
        }
        self.listener = Some((listener_id, address.clone()));
        self.emit(TransportEvent::NewAddress {
            listener_id,
            listen_addr: address,
        });
        Ok(())
    }

    fn remove_listener(&mut self, listener_id: ListenerId) -> bool {
        let removed = self.listener.take_if(|(id, _)| *id == listener_id);
        if removed.is_some() {
            self.emit(TransportEvent::ListenerClosed {
                listener_id,
                reason: Ok(()),
            });
        }
        removed.is_some()
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        _: DialOpts,
    ) -> Result<Self::Dial, TransportError<io::Error>> {
        let Some((host, port)) = self.target(&address) else {
            return Err(TransportError::MultiaddrNotSupported(address));
        };
        let net = Arc::clone(&self.net);
        Ok(Box::pin(async move {
            let to = Dial {
                host: &host,
                port,
                private: false,
            };
            net.dial(to).await
        }))
    }

    fn poll(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Upgrade, io::Error>> {
        let this = self.get_mut();
        if let Some(event) = this.events.pop_front() {
            return Poll::Ready(event);
        }
        while let Poll::Ready(Some(Inbound(stream))) = this.inbound.poll_recv(cx) {
            if let Some((listener_id, address)) = &this.listener {
                return Poll::Ready(TransportEvent::Incoming {
                    listener_id: *listener_id,
                    upgrade: ready(Ok(stream)),
                    local_addr: address.clone(),
                    send_back_addr: anonymous(),
                });
            }
        }
        this.waker = Some(cx.waker().clone());
        Poll::Pending
    }
}
