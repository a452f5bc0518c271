//! Follow coverage of one node among millions of accounts: how many follows its peers cover, and
//! how many leases the rest need.
//!
//! All nodes follow equally many accounts, and account n is followed 1/n as often as the first.
//! There is no social clustering, which is the worst case for overlap. Only this node's peers are
//! generated, so network size does not affect the cost. Each peer has capacity for the connection.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{
    machine::{leases, leases::Claim, rng::Rng},
    time::Millis,
};

use crate::{
    figures::{Report, Values, number},
    world::CONNECTIONS,
};

const FOLLOWS: usize = 500;
/// Nodes sampled per network size.
const SAMPLES: u64 = 100;

/// How the follows of one node are covered.
#[derive(Clone, Copy, Debug)]
pub struct Cover {
    /// Follows whose announcements arrive from a random peer.
    pub by_neighbours: usize,
    /// Providers that had to be looked up for the remaining follows.
    pub searched: usize,
    /// Connections held beyond the connection limit.
    pub leases: usize,
    /// Follows whose announcements arrive over a lease.
    pub by_leases: usize,
}

/// Samples an account by popularity: its index is log-uniform.
pub fn popular(dice: &mut Rng, accounts: u64) -> u64 {
    let chance = (dice.roll() >> 11) as f64 / (1_u64 << 53) as f64;
    ((accounts as f64).powf(chance) as u64 - 1).min(accounts - 1)
}

fn follows(dice: &mut Rng, accounts: u64) -> BTreeSet<u64> {
    let mut all = BTreeSet::new();
    while all.len() < FOLLOWS {
        all.insert(popular(dice, accounts));
    }
    all
}

/// Simulates a node with 500 follows among `accounts` accounts (at least 1,000).
#[must_use]
pub fn cover(accounts: u64, dice: &mut Rng) -> Cover {
    type Members = BTreeMap<u64, Vec<(Claim, usize)>>;
    let own = follows(dice, accounts);
    let mut members: Members = own.iter().map(|one| (*one, Vec::new())).collect();
    let mut peers = 0;
    let mut meet = |members: &mut Members, keeper_of: Option<u64>| {
        let mut theirs = follows(dice, accounts);
        theirs.extend(keeper_of);
        for shared in theirs.intersection(&own) {
            members
                .entry(*shared)
                .or_default()
                .push((Claim::Since(peers as Millis), peers));
        }
        peers += 1;
    };
    (0..CONNECTIONS).for_each(|_| meet(&mut members, None));
    let by_neighbours = members.values().filter(|all| !all.is_empty()).count();
    for account in &own {
        if members[account].is_empty() {
            meet(&mut members, Some(*account));
        }
    }
    let leased = leases::choose(members.values().cloned(), CONNECTIONS);
    let kept = |all: &&Vec<(Claim, usize)>| all.iter().any(|(_, peer)| leased.contains(peer));
    Cover {
        by_neighbours,
        searched: peers - CONNECTIONS,
        leases: leased.len(),
        by_leases: members.values().filter(kept).count(),
    }
}

/// The table for ten thousand, a million and a hundred million accounts.
#[must_use]
pub fn report() -> Report {
    let title =
        format!("A node of {FOLLOWS} follows and {CONNECTIONS} neighbours, mean of {SAMPLES}");
    let mut report = Report::new(&title, &["10,000 accounts", "1 million", "100 million"]);
    let mut dice = Rng::new(11);
    let tried = |accounts| (0..SAMPLES).map(|_| cover(accounts, &mut dice)).collect();
    let all: [Vec<Cover>; 3] = [10_000, 1_000_000, 100_000_000].map(tried);
    let mut line = |what: &str, of: fn(&Cover) -> usize| {
        let values = |some: &Vec<Cover>| some.iter().map(|one| of(one) as f64).collect::<Values>();
        report.line(
            what,
            &all.each_ref().map(|some| number(values(some).mean(), 0)),
        );
    };
    line("follows that neighbours cover", |one| one.by_neighbours);
    line("keepers that are searched for", |one| one.searched);
    line("leases", |one| one.leases);
    line(
        "follows that leases cover, where keepers have room",
        |one| one.by_leases,
    );
    report
}
