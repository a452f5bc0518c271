//! Leases: the connections that are kept beyond a node's budget, because news comes over them.
//!
//! Neighbours cover the accounts that many follow. Most accounts have few followers, and each of
//! these needs a connection of its own. To hold one costs some bytes a second; to find and make it
//! anew for each poll costs a hundred kilobytes.
//!
//! Of an account's members, whoever brought its last news is taken, and who has been connected
//! longest: to claim to follow everybody is not enough. Nothing is said of a lease, and the other
//! side may have no room: it keeps those with whom it shares what is rare ([`worth`]).

use std::collections::{BTreeMap, BTreeSet};

use crate::time::Millis;

/// Members of one account that are kept: with one, its swarm would fall apart into pairs.
const OF_AN_ACCOUNT: usize = 2;
/// Leases for each connection of the budget, at most.
const FOR_A_CONNECTION: usize = 3;

/// Why a member of an account's swarm would be kept; the better claim is the lesser.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Claim {
    /// It brought the account's last news.
    Source,
    /// It has been connected since then.
    Since(Millis),
}

/// The peers that are kept beside a `budget` of connections. `members` are those of each followed
/// account. Every account has one before any has two.
#[must_use]
pub fn choose<P: Copy + Ord>(
    members: impl IntoIterator<Item = Vec<(Claim, P)>>,
    budget: usize,
) -> BTreeSet<P> {
    let mut ranked = Vec::new();
    for mut of_one in members {
        of_one.sort_unstable();
        ranked.extend(of_one.into_iter().take(OF_AN_ACCOUNT).enumerate());
    }
    ranked.sort_unstable();
    let mut chosen = BTreeSet::new();
    for (_, (_, peer)) in ranked {
        if chosen.len() < budget.saturating_mul(FOR_A_CONNECTION) {
            chosen.insert(peer);
        }
    }
    chosen
}

/// What each of the same members is worth: every account has a million to share among its own.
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
    fn newcomers_who_follow_everybody_displace_nobody() {
        let with_liars =
            |old: [(Claim, char); 2]| [[(Since(8), 'x'), (Since(9), 'y')], old].concat();
        let members = [
            [(Since(1), 'a'), (Since(2), 'b')],
            [(Since(3), 'c'), (Since(2), 'b')],
        ]
        .map(with_liars);
        assert_eq!(choose(members, 150), ['a', 'b', 'c'].into());
    }

    #[test]
    fn who_brings_news_comes_before_who_has_only_waited() {
        let members = vec![(Since(0), 'a'), (Since(1), 'b'), (Source, 'c')];
        assert_eq!(choose([members], 150), ['a', 'c'].into());
    }

    #[test]
    fn one_rare_account_is_worth_more_than_ten_that_everybody_follows() {
        let mut members = vec![(0..100).map(|peer| (Since(1), peer)).collect(); 10];
        members.push(vec![(Since(1), 100), (Since(1), 101), (Since(1), 102)]);
        let worth = worth(&members);
        assert!(worth[&102] > worth[&0]);
    }

    #[test]
    fn every_account_has_one_before_any_has_two() {
        let members = (0..3).map(|n| vec![(Since(n), (n, 0)), (Since(n), (n, 1))]);
        assert_eq!(choose(members, 1), [(0, 0), (1, 0), (2, 0)].into());
    }
}
