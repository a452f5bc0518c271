//! An iterative Kademlia lookup over disjoint paths (spec 8.2).
//!
//! A path learns only the referrals of the nodes that it has asked, and no node is asked twice. It asks a node only
//! while fewer than `width` closer ones have answered or are awaited, so waiting for a close node sends nothing.

use std::collections::BTreeMap;

use super::{Position, table::Table};
use crate::{machine::rng::Rng, time::Millis};

/// The most referrals that are taken from one response.
const MAX_REFERRALS: usize = 20;
/// On the way to the target, a node that needs a dial ranks as if it were this many times as far.
const DIAL_PENALTY: u128 = 4;

/// How wide a walk is.
#[derive(Clone, Copy, Debug)]
pub(super) struct Plan {
    pub(super) paths: usize,
    /// The number of closest nodes that must answer on each path.
    pub(super) width: usize,
    /// The requests in flight on each path to nodes that are not near the target.
    pub(super) parallel: usize,
    /// The most requests in all.
    pub(super) budget: u32,
    /// The time after which a node is no longer waited for, although its response is still taken.
    pub(super) stall_timeout: Millis,
    /// The distance up to which a node is near the target.
    pub(super) near: u128,
    /// The distance up to which nodes are asked in a secret order, so that being the closest gains an attacker nothing.
    pub(super) shuffled: u128,
    pub(super) salt: u64,
    /// A Sybil cluster to avoid: its center and radius.
    pub(super) cluster: Option<(Position, u128)>,
}

impl Plan {
    fn avoids(&self, node: Position) -> bool {
        self.cluster
            .is_some_and(|(center, radius)| node.distance(center) <= radius)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum State {
    /// Awaited until this time.
    Pending(Millis),
    Stalled,
    Answered,
    Failed,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Candidate {
    rank: u128,
    node: Position,
    /// The number of responses that lead to its own, including that.
    hops: u8,
}

#[derive(Clone, Copy, Debug)]
struct Asked {
    path: usize,
    hops: u8,
    state: State,
}

/// What a path can do next.
enum Step {
    Ask(Candidate),
    Wait,
    /// It has no candidate left.
    Borrow,
    Done,
}

#[derive(Debug)]
pub(super) struct Walk {
    pub(super) target: Position,
    pub(super) plan: Plan,
    /// Each path's candidates, sorted.
    paths: Vec<Vec<Candidate>>,
    asked: BTreeMap<Position, Asked>,
    /// The nodes that only the first path asks.
    reserved: Vec<Position>,
    turn: usize,
}

impl Walk {
    /// Begins at the table's closest nodes. The `remembered` ones go to the first path, and in a sample only to that,
    /// so that if they lie, the other paths do not depend on them.
    pub(super) fn new(
        target: Position,
        plan: Plan,
        table: &Table,
        remembered: &[Position],
        now: Millis,
    ) -> Self {
        let mut walk = Self {
            target,
            plan,
            paths: vec![Vec::new(); plan.paths],
            asked: BTreeMap::new(),
            reserved: remembered
                .iter()
                .copied()
                .filter(|_| plan.shuffled > 0)
                .collect(),
            turn: 0,
        };
        let mut seeds = table.seeds(target, |node| plan.avoids(node), now);
        seeds.sort_by_cached_key(|node| walk.rank(*node, table));
        for (at, seed) in seeds.into_iter().enumerate() {
            walk.add(plan.paths - 1 - at % plan.paths, seed, 1, table);
        }
        for node in remembered {
            walk.add(0, *node, 1, table);
        }
        walk
    }

    fn rank(&self, node: Position, table: &Table) -> u128 {
        let distance = node.distance(self.target);
        if distance < self.plan.shuffled {
            let folded = (node.0 >> 64) as u64 ^ node.0 as u64;
            let share = Rng::new(folded.rotate_left(1) ^ self.plan.salt).roll();
            (self.plan.shuffled >> 64) * u128::from(share)
        } else if distance / 2 <= self.plan.near || table.is_connected(node) {
            distance
        } else {
            distance.saturating_mul(DIAL_PENALTY)
        }
    }

    fn add(&mut self, path: usize, node: Position, hops: u8, table: &Table) {
        let is_known = self.paths[path].iter().any(|one| one.node == node);
        let is_reserved = path > 0 && self.reserved.contains(&node);
        if !is_known && !is_reserved && !self.plan.avoids(node) {
            let rank = self.rank(node, table);
            self.insert(path, Candidate { rank, node, hops });
        }
    }

    fn insert(&mut self, path: usize, candidate: Candidate) {
        let at = self.paths[path].partition_point(|one| *one < candidate);
        self.paths[path].insert(at, candidate);
    }

    fn step(&self, path: usize) -> Step {
        let mut answered = 0;
        let mut pending = 0;
        for candidate in &self.paths[path] {
            match self.asked.get(&candidate.node) {
                Some(asked) if asked.path != path => {}
                Some(asked) => {
                    answered += usize::from(asked.state == State::Answered);
                    pending += usize::from(matches!(asked.state, State::Pending(_)));
                }
                None if pending < self.plan.parallel
                    || candidate.node.distance(self.target) <= self.plan.near =>
                {
                    return Step::Ask(*candidate);
                }
                None => return Step::Wait,
            }
            if answered + pending >= self.plan.width {
                return if pending == 0 { Step::Done } else { Step::Wait };
            }
        }
        if pending == 0 {
            Step::Borrow
        } else {
            Step::Wait
        }
    }

    /// Gives a path the closest candidate of the others that nobody has asked.
    fn borrow(&mut self, path: usize) -> Option<Candidate> {
        let all = self.paths.iter().flatten();
        let candidate = *all
            .filter(|one| !self.asked.contains_key(&one.node))
            .min()?;
        self.insert(path, candidate);
        Some(candidate)
    }

    /// The next node to ask, if any may be asked now.
    pub(super) fn next(&mut self, now: Millis) -> Option<Position> {
        let mut pending = 0;
        for asked in self.asked.values_mut() {
            match asked.state {
                State::Pending(until) if until <= now => asked.state = State::Stalled,
                State::Pending(_) => pending += 1,
                _ => {}
            }
        }
        let Plan { paths, width, .. } = self.plan;
        if self.requests() >= self.plan.budget || pending >= paths * (width + self.plan.parallel) {
            return None;
        }
        for _ in 0..paths {
            self.turn = (self.turn + 1) % paths;
            let path = self.turn;
            let candidate = match self.step(path) {
                Step::Ask(candidate) => Some(candidate),
                Step::Borrow => self.borrow(path),
                Step::Wait | Step::Done => None,
            };
            if let Some(Candidate { node, hops, .. }) = candidate {
                let state = State::Pending(now + self.plan.stall_timeout);
                self.asked.insert(node, Asked { path, hops, state });
                return Some(node);
            }
        }
        None
    }

    /// Records a response, and returns how many responses have led to it.
    pub(super) fn answered(&mut self, node: Position, referrals: &[Position], table: &Table) -> u8 {
        let Some(asked) = self.asked.get_mut(&node) else {
            return 0;
        };
        asked.state = State::Answered;
        let Asked { path, hops, .. } = *asked;
        for referral in referrals.iter().take(MAX_REFERRALS) {
            self.add(path, *referral, hops.saturating_add(1), table);
        }
        hops
    }

    pub(super) fn failed(&mut self, node: Position) {
        if let Some(asked) = self.asked.get_mut(&node) {
            asked.state = State::Failed;
        }
    }

    /// Whether it has ended, given that [`Walk::next`] has nobody to ask. Stalled nodes matter only to a path that lacks others.
    pub(super) fn is_over(&self) -> bool {
        let has_stalled = self.asked.values().any(|one| one.state == State::Stalled);
        let is_done = |path| matches!(self.step(path), Step::Done);
        (0..self.plan.paths).all(is_done) || self.wake().is_none() && !has_stalled
    }

    /// When the next request stalls.
    pub(super) fn wake(&self) -> Option<Millis> {
        let until = |one: &Asked| match one.state {
            State::Pending(until) => Some(until),
            _ => None,
        };
        self.asked.values().filter_map(until).min()
    }

    pub(super) fn requests(&self) -> u32 {
        self.asked.len() as u32
    }

    /// The nodes that have answered, or else the others that were asked; the closest first.
    pub(super) fn closest(&self, have_answered: bool) -> Vec<Position> {
        let asked = self.asked.iter();
        let chosen = asked.filter(|(_, one)| (one.state == State::Answered) == have_answered);
        let mut nodes: Vec<Position> = chosen.map(|(node, _)| *node).collect();
        nodes.sort_unstable_by_key(|node| node.distance(self.target));
        nodes
    }

    /// Every node that it may yet ask.
    pub(super) fn candidates(&self) -> impl Iterator<Item = Position> {
        self.paths.iter().flatten().map(|one| one.node)
    }
}
