//! Reconnects to lost peers with exponential backoff.
//!
//! A network outage, a router restart or a laptop waking from sleep drops all connections at once.
//! The node remembers its previous peers and the user's bootstrap peers across that.
//!
//! A node with enough peers reconnects only to receive announcements. In a large network every node
//! drops connections at its limit, and each reconnect would evict another peer, endlessly.

use std::collections::{BTreeMap, BTreeSet};

use libp2p::{
    Multiaddr, PeerId,
    core::{ConnectedPoint, transport::ListenerId},
    multiaddr::Protocol,
    swarm::ConnectionError,
};
use ourspace_protocol::{backoff::Backoff, time::Millis};

use super::{Task, peers::Peer};
use crate::{address::is_ipv6, dial_filter};

/// Initial backoff, doubled after each attempt.
const MIN_BACKOFF: Millis = 2_000;
/// The delay of the first dial on a new network, whose routes follow its address.
const NEW_NETWORK_DELAY: Millis = 250;
/// Maximum backoff.
const MAX_BACKOFF: Millis = 5 * 60 * 1000;
/// Attempts before giving up. Peers specified by the user or known from the last run are then
/// retried hourly instead.
const TRIES: u32 = 16;
/// Attempts for a lease of a node that has enough peers. After that, a search finds other followers.
const LEASE_TRIES: u32 = 5;
const SLOW_RETRY: Millis = 60 * 60 * 1000;
/// Maximum user-specified peers remembered.
const MAX_EXPLICIT: usize = 64;
/// Maximum lost peers tracked, including all leases; the most retried is evicted.
const MAX_LOST: usize = 512;
/// Maximum dials per batch.
const DIAL_BATCH: usize = 8;
/// Peer count that is considered low regardless of the connection limit.
const LOW_PEERS: usize = 8;
/// A peer at its connection limit drops a new connection within this time.
const STABLE_AFTER: Millis = 60 * 1000;

/// Disconnected peers and their reconnect backoff state.
#[derive(Debug, Default)]
pub(super) struct Reconnect {
    lost: BTreeMap<PeerId, Lost>,
    /// Bootstrap peers that the user configured.
    named: BTreeMap<PeerId, Multiaddr>,
    /// Peers that the user dialled later; that alone does not trigger a reconnect.
    dialled: BTreeSet<PeerId>,
    /// Peers to redial as soon as their dead connections are closed.
    closing: BTreeSet<PeerId>,
}

#[derive(Clone, Debug, Default)]
struct Lost {
    /// The peer's address, if this node dialed it.
    address: Option<Multiaddr>,
    tries: u32,
    /// Whether it is wanted only as one of several followers.
    is_replaceable: bool,
    at: Millis,
}

impl Reconnect {
    /// Registers a bootstrap peer.
    pub(super) fn name(&mut self, address: &Multiaddr, now: Millis) {
        let Some(Protocol::P2p(peer)) = address.iter().last() else {
            return;
        };
        if self.named.len() < MAX_EXPLICIT {
            self.named.insert(peer, address.clone());
            // Schedule a retry in case the current dial fails.
            self.note(peer, Some(address.clone()), now);
        }
    }

    /// Registers a peer that the user dialed.
    pub(super) fn dialled(&mut self, address: &Multiaddr) {
        if let Some(Protocol::P2p(peer)) = address.iter().last()
            && self.dialled.len() < MAX_EXPLICIT
        {
            self.dialled.insert(peer);
        }
    }

    /// Whether the user configured or dialed this peer.
    pub(super) fn is_named(&self, peer: &PeerId) -> bool {
        self.named.contains_key(peer) || self.dialled.contains(peer)
    }

    /// Peers that the user configured or dialed, or that are known from the last run.
    pub(super) fn named(&self) -> impl Iterator<Item = &PeerId> {
        let later = self.dialled.iter();
        let later = later.filter(|peer| !self.named.contains_key(peer));
        self.named.keys().chain(later)
    }

    pub(super) fn note(&mut self, peer: PeerId, address: Option<Multiaddr>, now: Millis) {
        let lost = Lost {
            address,
            tries: 0,
            is_replaceable: false,
            at: now.saturating_add(MIN_BACKOFF),
        };
        let at = lost.at;
        let lost = self.lost.entry(peer).or_insert(lost);
        if lost.tries == 0 {
            lost.at = lost.at.min(at);
        }
        if self.lost.len() > MAX_LOST {
            let stays = |one: &PeerId| *one == peer || self.named.contains_key(one);
            let others = self.lost.iter().filter(|(one, _)| !stays(one));
            let worst = others.max_by_key(|(_, lost)| lost.tries);
            if let Some(worst) = worst.map(|(peer, _)| *peer) {
                self.lost.remove(&worst);
            }
        }
    }

    /// Restarts the backoff of every lost peer, because earlier failures say nothing about a new
    /// network.
    fn reset_backoff(&mut self, now: Millis) {
        for lost in self.lost.values_mut() {
            (lost.tries, lost.at) = (0, lost.at.min(now + NEW_NETWORK_DELAY));
        }
    }

    /// Time of the next dial.
    pub(super) fn wake(&self) -> Option<Millis> {
        self.lost.values().map(|lost| lost.at).min()
    }

    /// Peers to dial now, with addresses to try in addition to the known ones.
    fn due(&mut self, now: Millis) -> Vec<(PeerId, Vec<Multiaddr>)> {
        let mut due = Vec::new();
        for (peer, lost) in &mut self.lost {
            if lost.at > now || due.len() == DIAL_BATCH {
                continue;
            }
            lost.tries += 1;
            let wait = match lost.tries < TRIES {
                true => Backoff::from_millis(MIN_BACKOFF, MAX_BACKOFF).millis(lost.tries),
                false => SLOW_RETRY,
            };
            lost.at = now.saturating_add(wait);
            let named = self.named.get(peer);
            due.push((*peer, lost.address.iter().chain(named).cloned().collect()));
        }
        let named = &self.named;
        self.lost.retain(|peer, lost| {
            lost.tries
                < if lost.is_replaceable {
                    LEASE_TRIES
                } else {
                    TRIES
                }
                || named.contains_key(peer)
        });
        due
    }
}

impl Task {
    /// Handles the close of the last connection to a peer.
    pub(super) fn lost(
        &mut self,
        peer: PeerId,
        endpoint: &ConnectedPoint,
        cause: Option<&ConnectionError>,
    ) {
        let now = self.now();
        let named = self.reconnect.named.contains_key(&peer);
        let known = self.peers.get(&peer);
        let spoke = known.is_some_and(|known| known.speaks);
        // No cause means a local close, and a keep-alive timeout means an idle connection.
        let lost = matches!(cause, Some(ConnectionError::IO(_)));
        let was_dead = self.reconnect.closing.remove(&peer);
        if self.peers.is_silenced(&peer, now) || !(named || was_dead || spoke && lost) {
            return;
        }
        let address = match endpoint {
            ConnectedPoint::Dialer { address, .. } => Some(address.clone()),
            ConnectedPoint::Listener { .. } => self.home_of(peer),
        };
        let lasted = known.is_some_and(|known| known.since + STABLE_AFTER <= now);
        let leased = self.leases.peers.contains(&peer);
        let few = self.peers.speaking() <= LOW_PEERS.max(self.leases.budget / 2);
        if was_dead {
            self.reconnect.lost.remove(&peer);
            self.reconnect
                .note(peer, address, now.saturating_sub(MIN_BACKOFF));
        } else if few || leased && lasted {
            self.reconnect.note(peer, address, now);
            if let Some(lost) = self.reconnect.lost.get_mut(&peer) {
                lost.is_replaceable = !few;
            }
        } else if leased || named {
            // The peer is at its limit. Each reconnect still syncs all follows in common.
            self.reconnect.note(peer, address, now + MAX_BACKOFF);
        }
        self.check_public_address(now, true);
    }

    /// The address at which a connected peer can be redialed.
    fn home_of(&self, peer: PeerId) -> Option<Multiaddr> {
        let known = self.peers.get(&peer).filter(|known| known.lasting)?;
        Some(known.address.clone())
    }

    /// Replaces all connections after the computer has slept. The other sides have dropped them, but
    /// this node's timers stood still and would take another 30 seconds to notice.
    pub(super) fn resume(&mut self, now: Millis) {
        self.reconnect.reset_backoff(now);
        self.ipfs.bootstrap.network_changed();
        self.upnp.search_soon(now);
        for (peer, known) in self.peers.iter() {
            self.reconnect.closing.extend(known.speaks.then_some(*peer));
            self.swarm.behaviour_mut().peer_protocol.hang_up(*peer);
        }
    }

    /// Handles a new local address, through which lost peers may be reachable.
    pub(super) fn address_added(&mut self, listener: ListenerId, address: &Multiaddr) {
        if !dial_filter::is_relayed(address)
            && dial_filter::ip(address).is_some_and(|ip| !ip.is_loopback())
        {
            let now = self.now();
            self.reconnect.reset_backoff(now);
            self.upnp.address_added(listener, address, now);
        }
    }

    /// Handles the loss of a local address after a network change. Its connections are dead, but
    /// that takes a minute or more to detect, so OurSpace peers are redialed right away.
    pub(super) fn address_gone(&mut self, address: &Multiaddr) {
        if dial_filter::ip(address).is_none_or(|ip| ip.is_loopback()) {
            return;
        }
        let now = self.now();
        self.upnp.address_removed(address, now);
        // Temporary IPv6 addresses expire every day, which IPv4 connections survive.
        let away = |known: &Peer| {
            let remote = dial_filter::ip(&known.address).is_some_and(|ip| !ip.is_loopback());
            remote && is_ipv6(&known.address) == is_ipv6(address)
        };
        let all = self.peers.iter().filter(|(_, known)| away(known));
        let all: Vec<(PeerId, bool)> = all.map(|(peer, known)| (*peer, known.speaks)).collect();
        for (peer, speaks) in all {
            if speaks {
                let address = self.home_of(peer);
                self.reconnect.note(peer, address, now);
            }
            self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
        }
    }

    /// Redials lost peers that are due.
    pub(super) fn redial_due(&mut self, now: Millis) {
        let swarm = &self.swarm;
        self.reconnect
            .lost
            .retain(|peer, _| !swarm.is_connected(peer));
        for (peer, addresses) in self.reconnect.due(now) {
            let opts = self.rows().background_dial(peer, addresses);
            if let Err(error) = self.swarm.dial(opts) {
                tracing::debug!(%peer, %error, "could not redial peer");
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn peer(at: u8) -> PeerId {
        let hash = multihash(&[at; 32]);
        PeerId::from_bytes(&hash).unwrap()
    }

    /// Wraps a SHA-256 digest in a multihash, as in peer IDs.
    fn multihash(digest: &[u8; 32]) -> Vec<u8> {
        [&[0x12, 32], &digest[..]].concat()
    }

    #[test]
    fn retries_back_off_and_stop_except_for_configured_peers() {
        let named: Multiaddr = format!("/ip4/192.0.2.7/tcp/4011/p2p/{}", peer(1))
            .parse()
            .unwrap();
        let mut again = Reconnect::default();
        again.name(&named, 0);
        again.note(peer(2), None, 0);
        assert!(again.due(MIN_BACKOFF - 1).is_empty());
        let both = again.due(MIN_BACKOFF);
        assert_eq!(both.len(), 2);
        assert!(both.contains(&(peer(2), Vec::new())));
        assert!(again.due(MIN_BACKOFF + 1).is_empty());
        let mut now = MIN_BACKOFF;
        let mut tries = 1;
        while again.lost.contains_key(&peer(2)) {
            now += MAX_BACKOFF;
            tries += 1;
            again.due(now);
        }
        assert_eq!(tries, TRIES);
        now += MAX_BACKOFF;
        assert!(again.due(now).is_empty());
        assert_eq!(again.due(now + SLOW_RETRY).len(), 1, "the named one");
    }

    #[test]
    fn reconnect_list_is_bounded() {
        let mut again = Reconnect::default();
        for _ in 0..2 * MAX_LOST {
            again.note(PeerId::random(), None, 0);
        }
        assert_eq!(again.lost.len(), MAX_LOST);
        assert_eq!(again.due(MIN_BACKOFF).len(), DIAL_BATCH);
    }
}
