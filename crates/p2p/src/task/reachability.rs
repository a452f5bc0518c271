//! Reachability: whether others can dial this node, and what follows from that.
//!
//! An address counts once AutoNAT has reached it, a stranger has connected to it, or the user has
//! configured it. Until an IPv4 address does, the node holds reservations on relays; when probes
//! fail, it also stops serving the OurSpace DHT. A node that can be dialled relays for others.

use std::collections::BTreeSet;

use libp2p::{Multiaddr, kad};
use ourspace_protocol::{machine::rows::Key, seams::is_public, time::Millis};

use super::{
    Task,
    external::External,
    links::Links,
    onion::Onions,
    relays::{Relays, Wanted},
};
use crate::{
    address::{
        host_name, is_ipv6, is_onion, is_outside, is_quic, is_supported, is_websocket, port,
        without_peer,
    },
    autonat::ProbeResult,
    dial_filter,
    dial_filter::{Neighbours, is_relayed},
    metering::Meter,
};

/// Relays of a node that cannot be dialled.
const RELAYS: usize = 2;
/// Provider records republished per batch after an address change.
const REPROVIDE_BATCH: usize = 16;

/// Reachability state.
#[derive(Debug, Default)]
pub(super) struct Reach {
    /// Whether an IPv4 address has failed two probes, and none has worked since.
    pub(super) probes_failed: bool,
    pub(super) relays: Relays,
    pub(super) links: Links,
    /// Whether the node only asks in the OurSpace DHT.
    dht_client: bool,
    relay: bool,
    pub(super) external: External,
    /// Provider keys still to republish with the current addresses.
    untold: Vec<Key>,
    /// Traffic on this node's relayed connections.
    pub(super) relayed: Meter,
    /// Peers on the same private networks.
    pub(super) neighbours: Neighbours,
    pub(super) onions: Onions,
}

impl Reach {
    pub(super) fn new(
        relayed: Meter,
        neighbours: Neighbours,
        configured: Vec<Multiaddr>,
        onions: Onions,
    ) -> Self {
        Self {
            onions,
            relayed,
            neighbours,
            external: External::new(configured),
            ..Self::default()
        }
    }
}

/// Whether two addresses have the same transport and IP version.
fn is_same_kind(one: &Multiaddr, other: &Multiaddr) -> bool {
    [is_quic, is_websocket, is_ipv6]
        .iter()
        .all(|has| has(one) == has(other))
}

impl Task {
    /// Handles an AutoNAT probe result.
    pub(super) fn tried(&mut self, tried: &ProbeResult) {
        if self.is_wide(&tried.address) && !is_ipv6(&tried.address) {
            let failed = &mut self.reach.probes_failed;
            *failed = !tried.works && (*failed || tried.failed > 1);
        }
        self.configured_address_tried(tried);
        let now = self.now();
        self.keep_reach(now);
    }

    /// Advertises an address.
    pub(super) fn add_external(&mut self, address: &Multiaddr) {
        if self.swarm.external_addresses().all(|one| one != address) {
            self.swarm.add_external_address(address.clone());
            self.external_added(address);
        }
    }

    /// An address is advertised from now on.
    pub(super) fn external_added(&mut self, address: &Multiaddr) {
        let now = self.now();
        self.ipfs.address_added(address, now);
        self.moved();
    }

    /// A stranger at `remote` has connected: public addresses that this machine has itself work.
    pub(super) fn confirm_own_addresses(&mut self, remote: &Multiaddr) {
        let own = self.swarm.listeners();
        let own =
            own.filter(|own| is_outside(own) && !is_relayed(own) && is_same_kind(own, remote));
        for address in own.cloned().collect::<Vec<_>>() {
            self.add_external(&address);
        }
    }

    /// A stranger who connected says which address it dialled: a forwarded port or 1:1 NAT. It may
    /// lie, so AutoNAT decides where it can, and only the IP address is taken on its word.
    pub(super) fn confirm_observed(&mut self, observed: &Multiaddr) {
        let address = without_peer(observed);
        let mut own = self.swarm.listeners();
        let listens = own.any(|own| {
            !is_relayed(own) && is_same_kind(own, &address) && port(own) == port(&address)
        });
        drop(own);
        let plausible = is_outside(&address) && is_supported(&address) && !is_relayed(&address);
        if !listens || !plausible || self.confirmed().any(|known| *known == address) {
            return;
        }
        if self.swarm.behaviour_mut().reach.probe(&address) {
            return;
        }
        let observed = &mut self.reach.external.observed;
        for old in observed.extract_if(.., |old| is_same_kind(old, &address)) {
            self.swarm.remove_external_address(&old);
        }
        observed.push(address.clone());
        self.add_external(&address);
        self.swarm.behaviour_mut().reach.probe(&address);
    }

    /// Handles a change of external addresses.
    pub(super) fn moved(&mut self) {
        self.reach.untold = self.rows().client.provided().keys().copied().collect();
        let now = self.now();
        self.keep_reach(now);
    }

    /// Adjusts relays and roles to whether others can dial this node.
    pub(super) fn keep_reach(&mut self, now: Millis) {
        // Many people have no IPv6, so that alone does not count.
        let direct = self.confirmed().any(|address| !is_ipv6(address));
        // Routing tables and lists of relays would lead from a mirror to the nodes that hide behind it.
        let dht_client = !direct && self.reach.probes_failed || self.is_hidden();
        let is_public = direct && !self.is_hidden();
        if std::mem::replace(&mut self.reach.dht_client, dht_client) != dht_client {
            let mode = match dht_client {
                true => kad::Mode::Client,
                false => kad::Mode::Server,
            };
            self.rows().set_serving(!dht_client);
            self.contact_dht().set_mode(Some(mode));
            tracing::info!(reachable = !dht_client, "reachability changed");
        }
        if std::mem::replace(&mut self.reach.relay, is_public) != is_public
            && let Some(relay) = self.swarm.behaviour_mut().reach.relay.as_mut()
        {
            relay.switch(is_public);
        }
        self.ipfs.set_reachable(is_public);
        self.keep_relays(self.wanted_relays(direct), now);
        self.close_replaced_links(now);
        self.resolve_configured_names(now);
        self.tell_addresses();
    }

    fn wanted_relays(&self, direct: bool) -> Wanted {
        let own: BTreeSet<&Multiaddr> = self.swarm.listeners().collect();
        let mut confirmed = self.confirmed().filter(|address| !is_ipv6(address));
        let (ourspace, total) = match direct {
            false => (RELAYS, RELAYS),
            true if confirmed.any(|address| own.contains(address)) => (0, 0),
            // Some NATs let a probe in only because of a recent connection, and routers get new
            // addresses. One stock relay covers both.
            true => (0, 1),
        };
        Wanted { ourspace, total }
    }

    /// Addresses without a relay or Tor at which others reach this node.
    pub(super) fn confirmed(&self) -> impl Iterator<Item = &Multiaddr> {
        let all = self.swarm.external_addresses();
        all.filter(|address| !is_relayed(address) && !is_onion(address) && self.is_wide(address))
    }

    /// Whether an address indicates general reachability. A private one does not, unless the node
    /// listens only on loopback.
    fn is_wide(&self, address: &Multiaddr) -> bool {
        let beyond = |own: &Multiaddr| {
            !is_relayed(own) && dial_filter::ip(own).is_some_and(|own| !own.is_loopback())
        };
        // A name counts by the addresses that it resolves to.
        host_name(address).is_none()
            && (dial_filter::ip(address).is_none_or(is_public)
                || !self.swarm.listeners().any(beyond))
    }

    /// Publishes provider records again, so that they carry the current addresses.
    fn tell_addresses(&mut self) {
        let untold = &mut self.reach.untold;
        for key in untold.split_off(untold.len().saturating_sub(REPROVIDE_BATCH)) {
            if let Some(&effort) = self.rows().client.provided().get(&key) {
                self.provide(key, effort);
            }
        }
    }
}
