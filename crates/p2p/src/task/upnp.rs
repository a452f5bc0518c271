//! Schedules searches for a UPnP gateway.
//!
//! libp2p's behaviour searches once and reads the public IP address once. So it is replaced when the
//! computer joins a network or wakes from sleep, and with backoff while no port is mapped.

use std::{
    collections::{HashMap, HashSet},
    net::IpAddr,
};

use libp2p::{
    Multiaddr,
    core::transport::ListenerId,
    swarm::{FromSwarm, NetworkBehaviour as _, NewListenAddr},
};
use ourspace_protocol::{backoff::Backoff, time::Millis};

use super::{Task, retry::Retry};
use crate::dial_filter::{ip, is_relayed};

/// The delay of a search after a change: addresses and the default route come one by one.
const DEBOUNCE: Millis = 500;
/// The first and the longest delay between searches that map no port. One takes up to ten seconds.
const RETRY: Backoff = Backoff::from_millis(30_000, 30 * 60_000);

#[derive(Debug, Default)]
pub(super) struct Upnp {
    enabled: bool,
    /// The listen addresses that a gateway could map.
    listeners: HashMap<Multiaddr, ListenerId>,
    /// The external addresses of the current mappings.
    mapped: HashSet<Multiaddr>,
    retry: Retry,
    /// The time of the next search.
    pub(super) deadline: Option<Millis>,
    /// Whether that search is for a change, which a mapping from the last one must not cancel.
    is_stale: bool,
}

impl Upnp {
    pub(super) fn new(enabled: bool) -> Self {
        Self {
            enabled,
            ..Self::default()
        }
    }

    pub(super) fn address_added(&mut self, listener: ListenerId, address: &Multiaddr, now: Millis) {
        let is_private = matches!(ip(address), Some(IpAddr::V4(ip)) if ip.is_private());
        if self.enabled && is_private && !is_relayed(address) {
            self.listeners.insert(address.clone(), listener);
            self.search_soon(now);
        }
    }

    pub(super) fn address_removed(&mut self, address: &Multiaddr, now: Millis) {
        if self.listeners.remove(address).is_some() {
            self.search_soon(now);
        }
    }

    pub(super) fn search_soon(&mut self, now: Millis) {
        (self.retry, self.deadline, self.is_stale) = (Retry::default(), Some(now + DEBOUNCE), true);
    }

    pub(super) fn set_mapped(&mut self, address: Multiaddr, is_mapped: bool) {
        match is_mapped {
            true => self.mapped.insert(address),
            false => self.mapped.remove(&address),
        };
        if !self.is_stale {
            self.deadline = self.mapped.is_empty().then_some(self.retry.at);
        }
    }
}

impl Task {
    /// Starts a search if one is due.
    pub(super) fn tick_upnp(&mut self, now: Millis) {
        if self.upnp.deadline.take_if(|at| *at <= now).is_none() {
            return;
        }
        self.upnp.is_stale = false;
        for address in std::mem::take(&mut self.upnp.mapped) {
            self.swarm.remove_external_address(&address);
            self.add_configured_addresses();
            self.moved();
        }
        let search = (!self.upnp.listeners.is_empty()).then(|| {
            let mut search = crate::sockets::upnp();
            for (addr, &listener_id) in &self.upnp.listeners {
                search.on_swarm_event(FromSwarm::NewListenAddr(NewListenAddr {
                    listener_id,
                    addr,
                }));
            }
            self.upnp.retry.delay(now, RETRY);
            self.upnp.deadline = Some(self.upnp.retry.at);
            search
        });
        self.swarm.behaviour_mut().upnp = search.into();
    }
}
