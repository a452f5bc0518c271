//! External addresses that the user configured.
//!
//! They are advertised at once, until probes show that they do not work. Links hold IP addresses
//! only and AutoNAT probes nothing else, so names are resolved here, again and again for dynamic DNS.

use std::collections::BTreeSet;

use futures::future::join_all;
use libp2p::Multiaddr;
use ourspace_protocol::time::Millis;
use tokio::task::JoinSet;

use super::Task;
use crate::{
    address::{host_name, is_outside, is_quic},
    autonat::ProbeResult,
    dial_filter, sockets,
};

/// Between lookups of the names: after an answer, and after a failure.
const REFRESH: Millis = 5 * 60_000;
const RETRY: Millis = 30_000;

/// External addresses that did not come from AutoNAT.
#[derive(Debug, Default)]
pub(super) struct External {
    /// From the user, with an IP address or a name.
    given: Vec<Multiaddr>,
    /// The public addresses of those names; none before the first lookup has ended.
    resolved: Option<Vec<Multiaddr>>,
    /// Those of both that the latest probe reached.
    verified: BTreeSet<Multiaddr>,
    pub(super) lookups: JoinSet<Vec<Multiaddr>>,
    lookup_at: Millis,
    /// From strangers who connected to them, one for each transport and IP version.
    pub(super) observed: Vec<Multiaddr>,
}

impl External {
    pub(super) fn new(given: Vec<Multiaddr>) -> Self {
        Self {
            given,
            ..Self::default()
        }
    }

    fn configured(&self) -> Vec<Multiaddr> {
        let resolved = self.resolved.iter().flatten();
        self.given.iter().chain(resolved).cloned().collect()
    }
}

impl Task {
    /// Advertises the configured addresses, and has them probed.
    pub(super) fn add_configured_addresses(&mut self) {
        for address in self.reach.external.configured() {
            self.add_probed(&address);
        }
    }

    fn add_probed(&mut self, address: &Multiaddr) {
        self.add_external(address);
        self.swarm.behaviour_mut().reach.probe(address);
    }

    /// Starts a lookup of the configured names, if one is due.
    pub(super) fn resolve_configured_names(&mut self, now: Millis) {
        let reach = &mut self.reach;
        let mut names = reach.external.given.clone();
        names.retain(|address| host_name(address).is_some());
        if names.is_empty() || now < reach.external.lookup_at || reach.neighbours.is_local() {
            return;
        }
        reach.external.lookup_at = now + RETRY;
        reach.external.lookups.spawn(async {
            let answers = join_all(names.into_iter().map(sockets::resolve)).await;
            let all = answers.into_iter().flatten().flatten();
            all.filter(is_outside).collect()
        });
    }

    /// A lookup has ended. After a failure the earlier addresses stay.
    pub(super) fn names_resolved(&mut self, new: &[Multiaddr]) {
        let now = self.now();
        let external = &mut self.reach.external;
        let resolved = external.resolved.get_or_insert_default();
        if new.is_empty() {
            return;
        }
        let old = std::mem::replace(resolved, new.to_vec());
        external.lookup_at = now + REFRESH;
        for address in old.iter().filter(|address| !new.contains(address)) {
            self.reach.external.verified.remove(address);
            self.swarm.remove_external_address(address);
        }
        for address in new.iter().filter(|address| !old.contains(address)) {
            self.add_probed(address);
        }
    }

    /// When probes fail at a configured address, the untested transports of that IP address are
    /// withdrawn too: servers may refuse to test them.
    pub(super) fn configured_address_tried(&mut self, tried: &ProbeResult) {
        let external = &mut self.reach.external;
        let configured = external.configured();
        if !configured.contains(&tried.address) {
            return;
        }
        if tried.failed == 0 {
            external.verified.insert(tried.address.clone());
        } else if !tried.works && tried.changed {
            external.verified.remove(&tried.address);
            let same_ip =
                |one: &&Multiaddr| dial_filter::ip(one) == dial_filter::ip(&tried.address);
            for address in configured.iter().filter(same_ip) {
                if !external.verified.contains(address) {
                    self.swarm.remove_external_address(address);
                }
            }
        }
    }

    /// The configured addresses that do not resolve, or that probes did not reach.
    pub(super) fn failed_configured_addresses(&self) -> Vec<String> {
        let External {
            given, resolved, ..
        } = &self.reach.external;
        let works = |address: &Multiaddr| self.confirmed().any(|known| known == address);
        let failed = |address: &&Multiaddr| match (host_name(address), resolved) {
            (None, _) => !works(address),
            (Some(_), None) => false,
            (Some(_), Some(all)) => {
                let mut same = all.iter().filter(|one| is_quic(one) == is_quic(address));
                !same.any(works)
            }
        };
        let failed = given.iter().filter(failed);
        failed.map(Multiaddr::to_string).collect()
    }
}
