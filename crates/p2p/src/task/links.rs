//! The connections of a node, and replacing relayed ones with better ones.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::IpAddr,
};

use libp2p::{
    Multiaddr, PeerId,
    core::ConnectedPoint,
    swarm::{
        ConnectionId,
        dial_opts::{DialOpts, PeerCondition},
    },
};
use ourspace_protocol::time::Millis;

use super::{Task, observed::Observed};
use crate::{
    address::{is_onion, is_outside, is_supported},
    dial_filter,
    dial_filter::is_relayed,
};

/// A connection is closed so long after there is a better one: what was in flight has arrived by then.
const GRACE: Millis = 5_000;

/// What a connection can carry, the best first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Quality {
    Direct,
    Onion,
    Relayed,
    Limited,
}

#[derive(Clone, Copy, Debug)]
struct Link {
    peer: PeerId,
    quality: Quality,
    since: Millis,
    /// The remote IP address, if the connection is direct.
    ip: Option<IpAddr>,
    /// The relay that this node dialled it through.
    relay: Option<PeerId>,
    /// Whether it came from the public internet without this node having dialled that host.
    unsolicited: bool,
    /// Whether the peer's other addresses were dialled for a better one.
    upgraded: bool,
}

/// All connections.
#[derive(Debug, Default)]
pub(super) struct Links {
    all: BTreeMap<ConnectionId, Link>,
    pub(super) observed: Observed,
}

impl Links {
    /// The remote IP address of a direct connection.
    pub(super) fn remote(&self, id: ConnectionId) -> Option<IpAddr> {
        self.all.get(&id)?.ip
    }

    pub(super) fn is_unsolicited(&self, id: ConnectionId) -> bool {
        self.all.get(&id).is_some_and(|link| link.unsolicited)
    }

    /// The relays that outbound connections go through.
    pub(super) fn relays(&self) -> impl Iterator<Item = PeerId> {
        self.all.values().filter_map(|link| link.relay)
    }

    pub(super) fn remove(&mut self, id: ConnectionId) {
        self.all.remove(&id);
    }
}

impl Task {
    /// A connection has begun.
    pub(super) fn linked(&mut self, peer: PeerId, id: ConnectionId, endpoint: &ConnectedPoint) {
        let since = self.now();
        let circuits = self.swarm.behaviour().bitswap.circuits();
        let quality = match (endpoint.is_relayed(), circuits.is_limited(peer, endpoint)) {
            (false, _) if is_onion(endpoint.get_remote_address()) => Quality::Onion,
            (false, _) => Quality::Direct,
            (true, false) => Quality::Relayed,
            (true, true) => Quality::Limited,
        };
        let remote = endpoint.get_remote_address();
        let reach = &mut self.reach;
        let ip = dial_filter::ip(remote).filter(|_| quality == Quality::Direct);
        if ip.is_some() {
            reach.neighbours.connected(peer, remote);
        }
        let unsolicited = endpoint.is_listener()
            && is_outside(remote)
            && ip.is_some_and(|ip| !reach.neighbours.was_dialled(ip));
        let link = Link {
            peer,
            quality,
            since,
            ip,
            relay: dial_filter::peer(remote).filter(|_| is_relayed(remote)),
            unsolicited,
            upgraded: false,
        };
        reach.links.all.insert(id, link);
        if unsolicited {
            self.confirm_own_addresses(remote);
        }
        if quality > Quality::Onion {
            self.check_public_address(since, true);
        }
    }

    /// A relayed peer has listed its addresses. Dials its public ones, as a gateway has them, and
    /// in place of a limited circuit its other relays.
    pub(super) fn upgrade_link(&mut self, id: ConnectionId, listed: &[Multiaddr]) {
        let links = &mut self.reach.links.all;
        let Some(link) = links.get_mut(&id).filter(|link| !link.upgraded) else {
            return;
        };
        link.upgraded = true;
        let Link { peer, quality, .. } = *link;
        let mut others = links
            .iter()
            .filter(|(other, one)| **other != id && one.peer == peer);
        if quality <= Quality::Onion || others.any(|(_, other)| other.quality <= quality) {
            return;
        }
        let circuits = self.swarm.behaviour().bitswap.circuits().clone();
        let public = listed
            .iter()
            .filter(|one| is_outside(one) && is_supported(one));
        let (mut relayed, direct): (Vec<_>, Vec<_>) = public.cloned().partition(is_relayed);
        let mut seen = BTreeSet::new();
        relayed.retain(|address| {
            let untried = |relay| !circuits.limits(relay) && seen.insert(relay);
            quality == Quality::Limited && dial_filter::peer(address).is_some_and(untried)
        });
        // Each relay by itself: the first one to answer may be another limited one.
        let relayed = relayed.into_iter().take(3).map(|address| vec![address]);
        let direct = direct.into_iter().take(8).collect::<Vec<_>>();
        for addresses in relayed.chain([direct]).filter(|some| !some.is_empty()) {
            let dial = DialOpts::peer_id(peer).condition(PeerCondition::Always);
            if let Err(error) = self.swarm.dial(dial.addresses(addresses).build()) {
                tracing::debug!(%peer, %error, "could not dial a better route");
            }
        }
    }

    /// Reconnects to peers that are reached only through relays. Hole punching is tried once per
    /// circuit, with the addresses that were known when it opened.
    pub(super) fn reopen_circuits(&mut self, now: Millis) {
        let links = self.reach.links.all.values();
        let (direct, relayed): (Vec<&Link>, Vec<&Link>) =
            links.partition(|link| link.quality <= Quality::Onion);
        let peers = relayed.iter().map(|link| link.peer);
        let peers: BTreeSet<PeerId> = peers
            .filter(|peer| self.peers.speaks(peer) && direct.iter().all(|one| one.peer != *peer))
            .collect();
        for peer in peers {
            self.swarm.behaviour_mut().peer_protocol.hang_up(peer);
            self.reconnect.note(peer, None, now);
        }
    }

    /// Closes connections to peers that there is a better one to.
    pub(super) fn close_replaced_links(&mut self, now: Millis) {
        let links = &self.reach.links.all;
        let mut best: BTreeMap<PeerId, Quality> = BTreeMap::new();
        for link in links.values().filter(|link| link.since + GRACE <= now) {
            let best = best.entry(link.peer).or_insert(link.quality);
            *best = link.quality.min(*best);
        }
        let replaced = |link: &Link| {
            best.get(&link.peer)
                .is_some_and(|best| *best < link.quality)
        };
        for (id, _) in links.iter().filter(|(_, link)| replaced(link)) {
            self.swarm.close_connection(*id);
        }
    }
}
