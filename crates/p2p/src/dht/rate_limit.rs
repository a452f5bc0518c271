//! Rate limiting of DHT entry verification, per peer and per IP prefix. Each signature check costs
//! about 50 microseconds, and any peer can trigger one.

use std::collections::HashMap;

use libp2p::{Multiaddr, PeerId, kad::store::RecordStore};
use ourspace_protocol::{machine::rate::Rate, time::Millis};

use crate::token_bucket::{Left, Part};

/// Entry rate limit per peer. The burst lets a follower of a thousand accounts republish them all.
const PEER_RATE: Rate = Rate {
    burst: 1_000,
    second: 10,
};
/// Entry rate limit per IP prefix.
const PREFIX_RATE: Rate = Rate {
    burst: 4_000,
    second: 40,
};

/// A record store with rate limits for its senders.
pub(crate) trait Budgeted: RecordStore + Send + 'static {
    fn budgets(&mut self) -> &mut Budgets;
}

/// The budgets of all senders.
#[derive(Debug)]
pub(crate) struct Budgets {
    /// The sender of the current request.
    pub(super) sender: Option<PeerId>,
    /// Entries dropped unverified since this counter was last read.
    pub(super) refused: u64,
    peers: Left<PeerId>,
    parts: Left<Part>,
    /// IP prefixes of connected peers.
    places: HashMap<PeerId, Part>,
}

impl Default for Budgets {
    fn default() -> Self {
        Self {
            sender: None,
            refused: 0,
            peers: Left::new(PEER_RATE),
            parts: Left::new(PREFIX_RATE),
            places: HashMap::new(),
        }
    }
}

impl Budgets {
    /// Records a connected peer's IP prefix.
    pub(super) fn connected(&mut self, peer: PeerId, address: &Multiaddr) {
        if let Some(part) = Part::of(address) {
            self.places.insert(peer, part);
        }
    }

    /// The network that a connected peer is in; `None` on this machine.
    pub(super) fn network(&self, peer: &PeerId) -> Option<Part> {
        self.places.get(peer).copied()
    }

    /// Forgets a disconnected peer's IP prefix.
    pub(super) fn gone(&mut self, peer: &PeerId) {
        self.places.remove(peer);
    }

    /// Charges the current sender for one entry and returns whether it may be verified. Local
    /// entries are not limited.
    pub(super) fn take_one(&mut self, now: Millis) -> bool {
        let may = self.sender.is_none_or(|peer| self.take(peer, now));
        self.refused += u64::from(!may);
        may
    }

    /// Charges a peer for one entry and returns whether it may be verified.
    pub(super) fn take(&mut self, peer: PeerId, now: Millis) -> bool {
        let part = self.places.get(&peer).copied();
        // An entry over the peer's limit is not charged to its IP prefix.
        self.peers.take(peer, now) && part.is_none_or(|part| self.parts.take(part, now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn taken(budgets: &mut Budgets, peer: PeerId, rows: usize, now: Millis) -> usize {
        (0..rows).filter(|_| budgets.take(peer, now)).count()
    }

    #[test]
    fn flooding_peer_does_not_consume_other_peers_budgets() {
        let mut budgets = Budgets::default();
        let flood = PeerId::random();
        let honest = PeerId::random();
        let mut flooded = 0;
        let mut worked = 0;
        for second in 0..60 {
            flooded += taken(&mut budgets, flood, 10_000, second * 1000);
            worked += taken(&mut budgets, honest, 8, second * 1000);
        }
        assert_eq!(worked, 480);
        assert!(flooded <= 1_000 + 10 * 60, "{flooded}");
    }

    #[test]
    fn peers_in_one_subnet_share_a_budget() {
        let mut budgets = Budgets::default();
        let many: Vec<PeerId> = (0..50).map(|_| PeerId::random()).collect();
        for (at, peer) in many.iter().enumerate() {
            let address = format!("/ip4/8.8.{at}.1/tcp/4011");
            budgets.connected(*peer, &address.parse().unwrap());
        }
        let elsewhere = PeerId::random();
        budgets.connected(elsewhere, &"/ip4/9.9.9.9/tcp/1".parse().unwrap());
        let all = many.iter();
        let all: usize = all.map(|peer| taken(&mut budgets, *peer, 900, 5)).sum();
        assert_eq!(all, 4_000);
        assert_eq!(taken(&mut budgets, elsewhere, 900, 5), 900);
    }
}
