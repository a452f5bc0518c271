//! Leases: connections held beyond the connection limit because they deliver announcements.
//!
//! Regular peers cover popular accounts, but most accounts have few followers and need a dedicated
//! connection. Holding one costs a few bytes per second; finding and dialing the peer for each poll
//! costs 100 kB.
//!
//! Leases go to the member that delivered the account's last announcement and the longest-connected
//! one, so claiming to follow every account is not enough. Leases are not negotiated: a remote node
//! at capacity keeps the peers with which it shares rare follows ([`worth`]).

use std::collections::{BTreeMap, BTreeSet};

use crate::time::Millis;

/// Leases per account. With only one, the swarm would split into pairs.
const PER_ACCOUNT: usize = 2;
/// Maximum leases, as a multiple of the connection limit.
const PER_CONNECTION: usize = 3;

/// A swarm member's priority for a lease. Lower is better.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Claim {
    /// Delivered the account's last announcement.
    Source,
    /// Connected since this time.
    Since(Millis),
}

/// Selects peers to keep beyond the connection limit `budget`, given each followed account's
/// `members`. Every account gets one lease before any gets two.
#[must_use]
pub fn choose<P: Copy + Ord>(
    members: impl IntoIterator<Item = Vec<(Claim, P)>>,
    budget: usize,
) -> BTreeSet<P> {
    let mut ranked = Vec::new();
    for mut of_one in members {
        of_one.sort_unstable();
        ranked.extend(of_one.into_iter().take(PER_ACCOUNT).enumerate());
    }
    ranked.sort_unstable();
    let mut chosen = BTreeSet::new();
    for (_, (_, peer)) in ranked {
        if chosen.len() < budget.saturating_mul(PER_CONNECTION) {
            chosen.insert(peer);
        }
    }
    chosen
}

/// Scores peers by shared follows: each account splits a million points among its members.
#[must_use]
pub fn worth<P: Copy + Ord>(members: &[Vec<(Claim, P)>]) -> BTreeMap<P, u64> {
    let mut worth = BTreeMap::new();
    for of_one in members {
        for (_, peer) in of_one {
            *worth.entry(*peer).or_default() += 1_000_000 / of_one.len() as u64;
        }
    }
    worth
}

#[cfg(test)]
mod tests {
    use super::{Claim::*, *};

    #[test]
    fn new_peers_claiming_every_topic_do_not_displace_leases() {
        let with_attackers =
            |old: [(Claim, char); 2]| [[(Since(8), 'x'), (Since(9), 'y')], old].concat();
        let members = [
            [(Since(1), 'a'), (Since(2), 'b')],
            [(Since(3), 'c'), (Since(2), 'b')],
        ]
        .map(with_attackers);
        assert_eq!(choose(members, 150), ['a', 'b', 'c'].into());
    }

    #[test]
    fn forwarding_peer_outranks_older_idle_peers() {
        let members = vec![(Since(0), 'a'), (Since(1), 'b'), (Source, 'c')];
        assert_eq!(choose([members], 150), ['a', 'c'].into());
    }

    #[test]
    fn one_rare_account_outweighs_ten_popular_ones() {
        let mut members = vec![(0..100).map(|peer| (Since(1), peer)).collect(); 10];
        members.push(vec![(Since(1), 100), (Since(1), 101), (Since(1), 102)]);
        let worth = worth(&members);
        assert!(worth[&102] > worth[&0]);
    }

    #[test]
    fn every_account_gets_one_lease_before_any_gets_two() {
        let members = (0..3).map(|n| vec![(Since(n), (n, 0)), (Since(n), (n, 1))]);
        assert_eq!(choose(members, 1), [(0, 0), (1, 0), (2, 0)].into());
    }
}
