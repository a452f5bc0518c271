//! Followers refer each other, because the 20 announced providers of a large swarm cannot keep a link to all (spec 8.5).

use std::collections::{BTreeMap, BTreeSet};

use super::{
    rate::{Bucket, Rate},
    rng::Rng,
};
use crate::{message::referral::REFERRED, time::Millis};

/// The links that a node wants in a swarm, and that it needs to refer others.
pub const LINKS: usize = 8;
/// How long a dial counts as a link that is on its way.
const DIAL_TIME: Millis = 10_000;
/// Referred followers that a node dials for one swarm: one more every five minutes. The bucket counts seconds.
const DIAL_COST: u64 = 300;
const DIALS: Rate = Rate {
    burst: 48 * DIAL_COST,
    second: 1,
};

/// The links that a node wants in each swarm, given its number of public follows and its connection limit.
#[must_use]
pub fn wanted_links(follows: usize, connections: usize) -> usize {
    LINKS.min(2 + connections / follows.max(1))
}

/// A node's referrals in one swarm.
#[derive(Clone, Debug)]
pub struct Referrals<P> {
    /// The members that were asked, and whether their response is still due.
    asked: BTreeMap<P, bool>,
    /// The members that have asked. Only these are referred, because others may follow quietly.
    askers: BTreeSet<P>,
    /// The number of members at the last review.
    links: usize,
    /// The dials that have brought no member yet, and when the last began.
    dialing: usize,
    dialed_at: Millis,
    dials: Bucket,
}

impl<P> Default for Referrals<P> {
    fn default() -> Self {
        Self {
            asked: BTreeMap::new(),
            askers: BTreeSet::new(),
            links: 0,
            dialing: 0,
            dialed_at: 0,
            dials: Bucket::new(DIALS),
        }
    }
}

impl<P: Copy + Ord> Referrals<P> {
    /// Returns the members to ask, after they may have changed: the new ones, and after a loss one more.
    pub fn review(&mut self, members: &[P], wanted: usize, rng: &mut Rng) -> Vec<P> {
        let before = std::mem::replace(&mut self.links, members.len());
        self.dialing = self
            .dialing
            .saturating_sub(members.len().saturating_sub(before));
        if members.len() >= wanted {
            return Vec::new();
        }
        self.asked.retain(|peer, _| members.contains(peer));
        let new = members.iter().filter(|peer| !self.asked.contains_key(peer));
        let mut chosen = Vec::from_iter(new.copied());
        if members.len() < before && chosen.is_empty() {
            chosen = rng.take(members.to_vec(), 1);
        }
        self.asked.extend(chosen.iter().map(|peer| (*peer, true)));
        chosen
    }

    /// Returns the members to refer a peer to. In a small swarm there are none, because a search finds them.
    pub fn respond(&mut self, peer: P, members: &[P], rng: &mut Rng) -> Vec<P> {
        let others = members
            .iter()
            .filter(|one| **one != peer && self.askers.contains(one));
        let others = Vec::from_iter(others.copied());
        self.askers = others.iter().copied().collect();
        if !members.contains(&peer) {
            return Vec::new();
        }
        self.askers.insert(peer);
        rng.take(others, if members.len() > LINKS { REFERRED } else { 0 })
    }

    /// Returns how many of the followers that a peer has referred to may be dialed.
    pub fn accept(&mut self, peer: P, referred: usize, wanted: usize, now: Millis) -> usize {
        if !self.asked.get_mut(&peer).is_some_and(std::mem::take) {
            return 0;
        }
        if self.dialed_at.abs_diff(now) >= DIAL_TIME {
            self.dialing = 0;
        }
        let missing = wanted.saturating_sub(self.links + self.dialing);
        let allowed = (0..missing.min(referred)).take_while(|_| self.dials.take(DIAL_COST, now));
        let count = allowed.count();
        if count > 0 {
            self.dialing += count;
            self.dialed_at = now;
        }
        count
    }
}
