//! The public address at which peers see this node, and noticing when it changes.
//!
//! QUIC connections survive a new IP address of the router, and peers go on reporting the old
//! one. Only a new connection shows the change, so one is opened now and then.

use std::collections::VecDeque;

use libp2p::{
    Multiaddr, PeerId,
    multiaddr::Protocol,
    swarm::{
        ConnectionId, FromSwarm, NetworkBehaviour as _, NewExternalAddrCandidate,
        dial_opts::DialOpts,
    },
};
use ourspace_protocol::time::Millis;

use super::Task;
use crate::{
    address::{is_ipv6, is_outside, is_quic, port},
    dial_filter,
    dial_filter::is_relayed,
};

/// Observations that are remembered.
const MAX_OBSERVATIONS: usize = 16;
/// Between checks: as a rule, and at least when there is reason to suspect a change.
const INTERVAL: Millis = 5 * 60_000;
const MIN_INTERVAL: Millis = 15_000;
/// DHT servers that one check dials, since some have gone.
const DIALS: usize = 2;
/// Circuits are reopened at most this often, whatever peers claim.
const REOPEN: Millis = 60_000;

/// What peers have reported.
#[derive(Debug, Default)]
pub(super) struct Observed {
    /// Addresses, newest first, and who saw each first.
    addresses: VecDeque<(Multiaddr, PeerId)>,
    checked_at: Millis,
    checks: usize,
    reopened_at: Millis,
}

impl Task {
    /// A peer says where it sees this node.
    pub(super) fn observed_at(&mut self, peer: PeerId, link: ConnectionId, address: &Multiaddr) {
        if self.reach.links.is_unsolicited(link) {
            self.confirm_observed(address);
        }
        if !is_outside(address) || !is_quic(address) || is_relayed(address) {
            return;
        }
        let now = self.now();
        let observed = &mut self.reach.links.observed;
        let known = observed.addresses.iter().find(|(one, _)| one == address);
        if let Some((_, first)) = known {
            // libp2p's identify replaces the port with the listen port, which defeats hole punching
            // behind a NAT that maps ports. A mapping that two peers agree on is offered as it is.
            if *first != peer {
                let dcutr = &mut self.swarm.behaviour_mut().reach.dcutr;
                dcutr.on_swarm_event(candidate(address));
            }
            return;
        }
        let first = observed.addresses.is_empty();
        let mut ips = observed
            .addresses
            .iter()
            .map(|(one, _)| dial_filter::ip(one));
        let new_ip = !ips.any(|ip| ip == dial_filter::ip(address));
        observed.addresses.push_front((address.clone(), peer));
        observed.addresses.truncate(MAX_OBSERVATIONS);
        if first {
            observed.checked_at = now;
        } else if new_ip && !is_ipv6(address) && observed.reopened_at + REOPEN <= now {
            observed.reopened_at = now;
            self.reopen_circuits(now);
        }
        if new_ip {
            self.probe_tcp(address);
        }
    }

    /// Has AutoNAT try the TCP port at an IP address that was seen over QUIC. A node may have no
    /// TCP connection at all, and Kubo refuses to probe UDP until its own UDP has proved itself.
    fn probe_tcp(&mut self, observed: &Multiaddr) {
        let tcp = |own: &&Multiaddr| {
            !is_relayed(own) && !is_quic(own) && is_ipv6(own) == is_ipv6(observed)
        };
        let own = self.swarm.listeners().find(tcp).and_then(port);
        if let (Some(ip), Some(port)) = (dial_filter::ip(observed), own) {
            let address = Multiaddr::from(ip).with(Protocol::Tcp(port));
            let autonat = &mut self.swarm.behaviour_mut().reach.autonat;
            autonat.on_swarm_event(candidate(&address));
        }
    }

    /// Opens new connections to IPFS DHT servers, if that is due.
    pub(super) fn check_public_address(&mut self, now: Millis, suspected: bool) {
        let observed = &mut self.reach.links.observed;
        let pause = if suspected { MIN_INTERVAL } else { INTERVAL };
        let ipfs = self.swarm.behaviour_mut().ipfs.as_mut();
        let Some(ipfs) = ipfs.filter(|_| observed.checked_at + pause <= now) else {
            return;
        };
        (observed.checked_at, observed.checks) = (now, observed.checks.wrapping_add(DIALS));
        let usable = |one: &&Multiaddr| is_outside(one) && is_quic(one) && !is_ipv6(one);
        let mut servers: Vec<(PeerId, Multiaddr)> = Vec::new();
        for bucket in ipfs.kbuckets() {
            servers.extend(bucket.iter().filter_map(|entry| {
                let address = entry.node.value.iter().find(usable)?;
                Some((*entry.node.key.preimage(), address.clone()))
            }));
        }
        servers.retain(|(peer, _)| !self.swarm.is_connected(peer));
        let turn = observed.checks.checked_rem(servers.len());
        servers.rotate_left(turn.unwrap_or_default());
        for (peer, address) in servers.into_iter().take(DIALS) {
            let dial = DialOpts::peer_id(peer).addresses(vec![address]).build();
            if let Err(error) = self.swarm.dial(dial) {
                tracing::debug!(%peer, %error, "could not check the public address");
            }
        }
    }
}

fn candidate(addr: &Multiaddr) -> FromSwarm<'_> {
    FromSwarm::NewExternalAddrCandidate(NewExternalAddrCandidate { addr })
}
