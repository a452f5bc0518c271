//! Filters the addresses that the node may dial.
//!
//! Private and loopback addresses (192.168.1.2, 127.0.0.1) advertised by a remote peer lead to a
//! different host here, often this node itself. libp2p abandons a dial when the wrong peer answers,
//! even if another address would have worked. So once the node has talked to any peer on the public
//! internet, it dials a private address only if that specific peer is known to be there. The same
//! rule protects local services on loopback, unless the node listens only on loopback, in which
//! case it dials nothing beyond this machine.

use std::{
    collections::{BTreeSet, HashMap},
    net::IpAddr,
    pin::Pin,
    sync::{
        Arc, Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
    task::{Context, Poll},
    time::{Duration, Instant},
};

use libp2p::{
    Multiaddr, PeerId, Transport,
    core::transport::{DialOpts, ListenerId, TransportError, TransportEvent},
};
use ourspace_protocol::seams::is_public;

use crate::address::{host_name, is_supported};
pub(crate) use crate::address::{ip, is_relayed, peer};

/// Maximum private-network peers remembered; further ones are ignored.
const MAX_LOCAL_PEERS: usize = 1_024;
/// How long a router may let a host in after this node has dialled it.
const NAT_MAPPING: Duration = Duration::from_secs(5 * 60);
/// Dialled hosts that are remembered for that long.
const DIALLED: usize = 8_192;
/// Addresses of one relay that are advertised. Kubo lists a dozen, and libp2p refuses an identify
/// message of more than 4 KiB.
const RELAY_ADDRESSES: usize = 4;

/// The filter's state, shared with the components that update it.
#[derive(Clone, Debug, Default)]
pub(crate) struct Neighbours {
    shared: Arc<Shared>,
}

#[derive(Debug, Default)]
struct Shared {
    outside: AtomicBool,
    /// Whether the node listens on loopback (`here`) and on other interfaces (`open`).
    here: AtomicBool,
    open: AtomicBool,
    near: Mutex<BTreeSet<(PeerId, IpAddr)>>,
    /// Host names that the user gave.
    names: Mutex<BTreeSet<String>>,
    /// When public hosts were last dialled.
    dialled: Mutex<HashMap<IpAddr, Instant>>,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Neighbours {
    fn near(&self) -> MutexGuard<'_, BTreeSet<(PeerId, IpAddr)>> {
        lock(&self.shared.near)
    }

    /// Whether the node listens on loopback only.
    pub(crate) fn is_local(&self) -> bool {
        !self.shared.open.load(Ordering::Relaxed) && self.shared.here.load(Ordering::Relaxed)
    }

    /// Allows an address that the user gave to lead into a private network.
    pub(crate) fn trust(&self, address: &Multiaddr) {
        let mut names = lock(&self.shared.names);
        if names.len() < MAX_LOCAL_PEERS {
            names.extend(host_name(address));
        }
        if let Some(peer) = peer(address) {
            self.met(peer, address);
        }
    }

    /// Whether the user gave this host name.
    pub(crate) fn is_named_host(&self, name: &str) -> bool {
        lock(&self.shared.names).contains(name)
    }

    fn record_dial(&self, ip: IpAddr) {
        let mut dialled = lock(&self.shared.dialled);
        if dialled.len() >= DIALLED {
            dialled.retain(|_, at| at.elapsed() < NAT_MAPPING);
        }
        if dialled.len() < DIALLED {
            dialled.insert(ip, Instant::now());
        }
    }

    /// Whether a connection from this host may have come through a hole that our own dial punched.
    pub(crate) fn was_dialled(&self, ip: IpAddr) -> bool {
        let dialled = lock(&self.shared.dialled);
        let recent = |at: &Instant| at.elapsed() < NAT_MAPPING;
        dialled.len() >= DIALLED || dialled.get(&ip).is_some_and(recent)
    }

    /// Records a peer's private address, learned from the user, mDNS or a connection.
    pub(crate) fn met(&self, peer: PeerId, address: &Multiaddr) {
        let Some(ip) = ip(address) else {
            return;
        };
        if is_public(ip) {
            return;
        }
        let mut near = self.near();
        if near.len() < MAX_LOCAL_PEERS {
            near.insert((peer, ip));
        }
    }

    /// Records an established connection.
    pub(crate) fn connected(&self, peer: PeerId, address: &Multiaddr) {
        match ip(address).is_some_and(is_public) {
            true => self.shared.outside.store(true, Ordering::Relaxed),
            false => self.met(peer, address),
        }
    }

    /// Whether an address may be dialed. Addresses without a peer ID come from the user.
    fn admit(&self, address: &Multiaddr) -> bool {
        let Some(ip) = ip(address) else {
            return true;
        };
        let peer = peer(address);
        let open = self.shared.open.load(Ordering::Relaxed);
        if self.is_local() {
            return ip.is_loopback();
        }
        let foreign = self.shared.outside.load(Ordering::Relaxed) || ip.is_loopback() && open;
        is_public(ip) || !foreign || peer.is_none_or(|peer| self.near().contains(&(peer, ip)))
    }
}

/// A transport that dials only what is admitted, and reports only listen addresses that others can
/// use.
pub(crate) struct DialFilter<T> {
    inner: T,
    neighbours: Neighbours,
    /// The addresses that were reported for each relay reservation.
    relayed: HashMap<ListenerId, Vec<Multiaddr>>,
}

impl<T> DialFilter<T> {
    pub(crate) fn new(inner: T, neighbours: Neighbours) -> Self {
        Self {
            inner,
            neighbours,
            relayed: HashMap::new(),
        }
    }

    fn reports(&mut self, listener: ListenerId, address: &Multiaddr) -> bool {
        if !is_relayed(address) {
            return !is_link_local(address);
        }
        let reported = self.relayed.entry(listener).or_default();
        let usable = is_supported(address) && host_name(address).is_none();
        let new = usable && reported.len() < RELAY_ADDRESSES && !reported.contains(address);
        if new {
            reported.push(address.clone());
        }
        new
    }
}

/// A multiaddr has no zone, so nobody can dial these.
fn is_link_local(address: &Multiaddr) -> bool {
    matches!(ip(address), Some(IpAddr::V6(ip)) if ip.is_unicast_link_local())
}

impl<T: Transport + Unpin> Transport for DialFilter<T> {
    type Output = T::Output;
    type Error = T::Error;
    type ListenerUpgrade = T::ListenerUpgrade;
    type Dial = T::Dial;

    forward!(inner: remove_listener);

    fn listen_on(
        &mut self,
        id: ListenerId,
        address: Multiaddr,
    ) -> Result<(), TransportError<Self::Error>> {
        if let Some(ip) = ip(&address).filter(|_| !is_relayed(&address)) {
            let shared = &self.neighbours.shared;
            let which = match ip.is_loopback() {
                true => &shared.here,
                false => &shared.open,
            };
            which.store(true, Ordering::Relaxed);
        }
        self.inner.listen_on(id, address)
    }

    fn dial(
        &mut self,
        address: Multiaddr,
        options: DialOpts,
    ) -> Result<Self::Dial, TransportError<Self::Error>> {
        if !self.neighbours.admit(&address) {
            return Err(TransportError::MultiaddrNotSupported(address));
        }
        if let Some(ip) = ip(&address).filter(|ip| is_public(*ip)) {
            self.neighbours.record_dial(ip);
        }
        self.inner.dial(address, options)
    }

    fn poll(
        self: Pin<&mut Self>,
        cx: &mut Context<'_>,
    ) -> Poll<TransportEvent<Self::ListenerUpgrade, Self::Error>> {
        let this = self.get_mut();
        loop {
            let event = std::task::ready!(Pin::new(&mut this.inner).poll(cx));
            let reported = match &event {
                TransportEvent::NewAddress {
                    listener_id,
                    listen_addr,
                } => this.reports(*listener_id, listen_addr),
                TransportEvent::AddressExpired { listen_addr, .. } => !is_link_local(listen_addr),
                TransportEvent::ListenerClosed { listener_id, .. } => {
                    this.relayed.remove(listener_id);
                    true
                }
                _ => true,
            };
            if reported {
                return Poll::Ready(event);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn private_addresses_of_other_networks_are_not_dialed() {
        let one = PeerId::random();
        let other = PeerId::random();
        let at = |ip: &str, peer: PeerId| -> Multiaddr {
            format!("/ip4/{ip}/udp/4011/quic-v1/p2p/{peer}")
                .parse()
                .unwrap()
        };
        let neighbours = Neighbours::default();
        // With no public peers yet, private addresses are allowed.
        assert!(neighbours.admit(&at("192.168.1.2", one)));
        assert!(neighbours.admit(&at("127.0.0.1", one)));
        neighbours.shared.here.store(true, Ordering::Relaxed);
        for ip in ["192.168.1.2", "11.2.0.1"] {
            assert!(!neighbours.admit(&at(ip, one)), "{ip}");
        }
        assert!(neighbours.admit(&at("127.0.0.1", one)));
        neighbours.shared.open.store(true, Ordering::Relaxed);
        assert!(!neighbours.admit(&at("127.0.0.1", one)));
        assert!(neighbours.admit(&at("192.168.1.2", one)));
        neighbours.connected(other, &at("11.1.0.1", other));
        for ip in ["192.168.1.2", "127.0.0.1", "10.0.0.9"] {
            assert!(!neighbours.admit(&at(ip, one)), "{ip}");
        }
        assert!(neighbours.admit(&at("11.2.0.1", one)));
        // Only the peer seen at a private address may be dialed there.
        neighbours.met(one, &at("192.168.1.2", one));
        assert!(neighbours.admit(&at("192.168.1.2", one)));
        assert!(!neighbours.admit(&at("192.168.1.2", other)));
        // A user-supplied address may have no peer ID.
        assert!(neighbours.admit(&"/ip4/192.168.1.9/tcp/4011".parse().unwrap()));
        // Through a public relay.
        let through = format!("{}/p2p-circuit/p2p/{one}", at("11.1.0.1", other));
        assert!(neighbours.admit(&through.parse().unwrap()));
        let through = format!("{}/p2p-circuit/p2p/{one}", at("10.1.0.1", other));
        assert!(!neighbours.admit(&through.parse().unwrap()));
    }
}
