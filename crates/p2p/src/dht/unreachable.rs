//! The peers that queries do not dial for a while. Kademlia keeps dead peers in a routing table that has
//! room for them, and every query would wait for each.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use libp2p::PeerId;
use ourspace_protocol::backoff::Backoff;

/// The failures in a row after which a peer is skipped, and for how long.
const FAILURES: u32 = 3;
const BACKOFF: Backoff = Backoff::from_millis(30_000, 15 * 60_000);
const MAX_PEERS: usize = 1_024;

#[derive(Debug, Default)]
pub(super) struct Unreachable {
    /// Each peer's failures in a row, and the time of the last.
    failures: BTreeMap<PeerId, (u32, Instant)>,
    connections: usize,
}

impl Unreachable {
    pub(super) fn connected(&mut self, peer: PeerId) {
        self.connections += 1;
        self.failures.remove(&peer);
    }

    pub(super) fn disconnected(&mut self) {
        self.connections = self.connections.saturating_sub(1);
        if self.connections == 0 {
            self.failures.clear();
        }
    }

    /// Counts a failed dial, unless this node has no connection at all, in which case the fault may be its own.
    pub(super) fn failed(&mut self, peer: PeerId, now: Instant) {
        if self.connections == 0 {
            return;
        }
        let count = self.failures.remove(&peer).map_or(0, |(count, _)| count);
        if self.failures.len() >= MAX_PEERS {
            self.failures.retain(|_, (_, at)| now < *at + BACKOFF.max);
        }
        if self.failures.len() < MAX_PEERS {
            self.failures.insert(peer, (count.saturating_add(1), now));
        }
    }

    pub(super) fn contains(&self, peer: PeerId, now: Instant) -> bool {
        self.failures.get(&peer).is_some_and(|(count, at)| {
            *count >= FAILURES
                && now < *at + Duration::from_millis(BACKOFF.millis(count - FAILURES))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_dead_peer_is_dialed_a_few_times_an_hour_unless_this_node_is_offline() {
        let dead = PeerId::random();
        let start = Instant::now();
        let dials = |peers: &mut Unreachable| {
            let mut count = 0;
            for second in 0..3_600 {
                let now = start + Duration::from_secs(second);
                if !peers.contains(dead, now) {
                    peers.failed(dead, now);
                    count += 1;
                }
            }
            count
        };
        let mut peers = Unreachable::default();
        assert_eq!(dials(&mut peers), 3_600);
        peers.connected(PeerId::random());
        assert_eq!(dials(&mut peers), 10);
        peers.connected(dead);
        assert!(!peers.contains(dead, start));
    }
}
