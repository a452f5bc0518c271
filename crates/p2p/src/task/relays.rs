//! Reservations on relays (circuit relay v2), through which a node behind NAT is reached.
//!
//! OurSpace relays are preferred, since they carry media. Stock IPFS relays are enough to punch a
//! hole or to pass text, and unlike OurSpace relays they always exist.

use std::{
    collections::{BTreeMap, BTreeSet, HashMap},
    time::Duration,
};

use libp2p::{Multiaddr, PeerId, StreamProtocol, core::transport::ListenerId, multiaddr::Protocol};
use ourspace_protocol::{backoff::Backoff, time::Millis};

use super::{Task, peers::Peer, retry::Retry};
use crate::{address::without_peer, dial_filter, dial_filter::is_relayed};

/// The protocol that relays speak.
pub(super) const HOP: StreamProtocol = StreamProtocol::new("/libp2p/circuit/relay/0.2.0/hop");

const MINUTE: Millis = 60_000;
/// How long a relay that refused is left alone.
const REFUSAL_BACKOFF: Backoff = Backoff::from_millis(10 * MINUTE, 10 * MINUTE);
/// First and longest pause before a relay that dropped the connection is asked again.
const DROP_BACKOFF: Backoff = Backoff::from_millis(2_000, 10 * MINUTE);
/// A relay's failures are forgotten so long after its last pause.
const FAILURE_TTL: Millis = 30 * MINUTE;
/// First and longest pause between walks of the IPFS DHT in search of relays.
const EXPLORE: Backoff = Backoff::from_millis(5_000, 15 * MINUTE);

/// The reservations that a node should hold.
#[derive(Clone, Copy, Debug)]
pub(super) struct Wanted {
    /// On OurSpace relays.
    pub(super) ourspace: usize,
    /// In all; stock relays make up the difference.
    pub(super) total: usize,
}

/// The reservations that it holds.
#[derive(Debug, Default)]
pub(super) struct Relays {
    reservations: HashMap<ListenerId, Reservation>,
    /// Relays that refused or dropped this node.
    paused: BTreeMap<PeerId, Retry>,
    explore: Retry,
    /// Why the last reservation ended.
    pub(super) error: Option<String>,
}

#[derive(Debug)]
struct Reservation {
    relay: PeerId,
    ourspace: bool,
    /// When the relay accepted it.
    granted: Option<Millis>,
    /// The external addresses that were added for it.
    addresses: Vec<Multiaddr>,
}

fn is_ourspace(peer: &Peer) -> bool {
    // The peer protocol may be opened a moment after identify.
    peer.speaks || peer.agent.starts_with("ourspace/")
}

impl Task {
    /// The relays used for inbound or outbound connections.
    pub(super) fn relays_in_use(&self) -> BTreeSet<PeerId> {
        let own = self.reach.relays.reservations.values();
        let own = own.map(|reservation| reservation.relay);
        own.chain(self.reach.links.relays()).collect()
    }

    pub(super) fn has_relay(&self) -> bool {
        self.swarm.listeners().any(is_relayed)
    }

    /// Makes and gives up reservations until they are as wanted.
    pub(super) fn keep_relays(&mut self, wanted: Wanted, now: Millis) {
        let relays = &mut self.reach.relays;
        relays
            .paused
            .retain(|_, pause| now < pause.at + FAILURE_TTL);
        // A mirror that connects after other relays is used in addition to them.
        let held = self.reach.relays.reservations.values().map(|one| one.relay);
        let mut relays = held.chain(self.relay_candidates(true, now).map(|(relay, _)| relay));
        let has_mirror =
            wanted.ourspace > 0 && relays.any(|relay| self.hosts.mirrors.contains(&relay));
        drop(relays);
        let ourspace = self.keep_kind(true, wanted.ourspace + usize::from(has_mirror), now);
        // A stock relay stays beside OurSpace ones: its address is in provider records and links.
        let held = self.reservations(false).len().min(wanted.total);
        let missing = wanted.total.saturating_sub(ourspace);
        let stock = self.keep_kind(false, missing.max(held), now);
        if ourspace + stock < wanted.total
            && self.reach.relays.explore.is_due(now)
            && self.explore_ipfs()
        {
            self.reach.relays.explore.delay(now, EXPLORE);
        }
    }

    fn reservations(&self, ourspace: bool) -> Vec<ListenerId> {
        let all = self.reach.relays.reservations.iter();
        let of_kind = all.filter(|(_, reservation)| reservation.ourspace == ourspace);
        of_kind.map(|(listener, _)| *listener).collect()
    }

    /// Keeps so many reservations of one kind, as far as there are relays; returns how many there are.
    fn keep_kind(&mut self, ourspace: bool, wanted: usize, now: Millis) -> usize {
        let held = self.reservations(ourspace);
        for listener in held.iter().skip(wanted) {
            // One that has not been answered yet is given up when it has.
            let reservation = self.reach.relays.reservations.get(listener);
            if reservation.is_some_and(|reservation| reservation.granted.is_some()) {
                self.forget_reservation(*listener);
                self.swarm.remove_listener(*listener);
            }
        }
        let missing = wanted.saturating_sub(held.len());
        for (relay, address) in self.relay_candidates(ourspace, now).take(missing) {
            let circuit = without_peer(&address).with(Protocol::P2p(relay));
            match self.swarm.listen_on(circuit.with(Protocol::P2pCircuit)) {
                Ok(listener) => {
                    let reservation = Reservation {
                        relay,
                        ourspace,
                        granted: None,
                        addresses: Vec::new(),
                    };
                    let reservations = &mut self.reach.relays.reservations;
                    reservations.insert(listener, reservation);
                }
                Err(error) => {
                    tracing::debug!(%relay, %error, "could not request a relay reservation")
                }
            }
        }
        self.reservations(ourspace).len()
    }

    /// Connected relays that may be asked: the user's mirrors, then the nearest.
    fn relay_candidates(
        &self,
        ourspace: bool,
        now: Millis,
    ) -> impl Iterator<Item = (PeerId, Multiaddr)> + use<> {
        let relays = &self.reach.relays;
        let is_free = |id: &PeerId| {
            relays.reservations.values().all(|held| held.relay != *id)
                && relays.paused.get(id).is_none_or(|pause| pause.is_due(now))
        };
        let usable = self.peers.iter().filter(|(id, peer)| {
            let direct = peer.lasting && !peer.relayed && !is_relayed(&peer.address);
            peer.relays && direct && is_ourspace(peer) == ourspace && is_free(id)
        });
        let mut usable: Vec<_> = usable.collect();
        usable.sort_by_key(|(id, peer)| {
            (
                !self.hosts.mirrors.contains(id),
                peer.round_trip.unwrap_or(Duration::MAX),
            )
        });
        let usable = usable.into_iter();
        let usable: Vec<_> = usable
            .map(|(id, peer)| (*id, peer.address.clone()))
            .collect();
        usable.into_iter()
    }

    fn forget_reservation(&mut self, listener: ListenerId) -> Option<Reservation> {
        let reservation = self.reach.relays.reservations.remove(&listener)?;
        for address in &reservation.addresses {
            self.swarm.remove_external_address(address);
        }
        Some(reservation)
    }

    /// A relay has accepted or renewed a reservation.
    pub(super) fn granted(&mut self, relay: PeerId) {
        let now = self.now();
        let relays = &mut self.reach.relays;
        relays.error = None;
        let all = relays.reservations.values_mut();
        for reservation in all.filter(|reservation| reservation.relay == relay) {
            reservation.granted.get_or_insert(now);
        }
        self.keep_reach(now);
    }

    /// A relay has named one of its addresses. libp2p advertises only the one that this node
    /// dialled, whose transport the next person's network may block.
    pub(super) fn relay_address(&mut self, listener: ListenerId, address: &Multiaddr) {
        let Some(reservation) = self.reach.relays.reservations.get_mut(&listener) else {
            return;
        };
        if dial_filter::peer(address) == Some(reservation.relay) {
            reservation.addresses.push(address.clone());
            self.add_external(address);
        }
    }

    /// A reservation was refused, or has ended with the connection to its relay.
    pub(super) fn relay_gone(&mut self, listener: ListenerId, error: Option<String>) {
        let Some(Reservation { relay, granted, .. }) = self.forget_reservation(listener) else {
            return;
        };
        let now = self.now();
        let refused = granted.is_none() && self.swarm.is_connected(&relay);
        let relays = &mut self.reach.relays;
        let pause = if refused {
            REFUSAL_BACKOFF
        } else {
            DROP_BACKOFF
        };
        relays.paused.entry(relay).or_default().delay(now, pause);
        relays.error =
            Some(error.unwrap_or_else(|| "the connection to the relay closed".to_owned()));
        if granted.is_some_and(|at| at + MINUTE < now) {
            relays.explore = Retry::default();
        }
        self.count("relays_lost", 1);
        self.keep_reach(now);
    }
}
