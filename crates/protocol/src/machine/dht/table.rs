//! The routing table: all connected DHT servers, and others up to k for each bucket.

use super::Position;
use crate::{backoff::Backoff, machine::rows::thin_out, time::Millis};

/// How long after its last connection a node is taken to be online.
const FRESH: Millis = 30 * 60 * 1000;
/// The wait before a node that has failed is tried again, and the failures in a row that remove it.
const RETRY: Backoff = Backoff::from_millis(1_000, 15 * 60 * 1000);
const MAX_FAILURES: u8 = 16;

#[derive(Clone, Copy, Debug)]
struct Entry {
    node: Position,
    /// When it was last connected, or last failed.
    date: Millis,
    is_connected: bool,
    failures: u8,
}

impl Entry {
    fn is_fresh(&self, now: Millis) -> bool {
        self.is_connected || self.failures == 0 && now < self.date.saturating_add(FRESH)
    }
}

/// A Kademlia routing table. A bucket has the nodes whose positions share the same number of first bits with this node's.
#[derive(Debug)]
pub struct Table {
    own: Position,
    bucket_size: usize,
    /// Sorted by distance from this node, so that each bucket is a slice.
    entries: Vec<Entry>,
    connections: usize,
}

impl Table {
    pub(super) fn new(own: Position, bucket_size: usize) -> Self {
        Self {
            own,
            bucket_size,
            entries: Vec::new(),
            connections: 0,
        }
    }

    fn find(&self, node: Position) -> Result<usize, usize> {
        let distance = node.distance(self.own);
        self.entries
            .binary_search_by_key(&distance, |one| one.node.distance(self.own))
    }

    fn bucket(&self, shared_bits: u32) -> &[Entry] {
        let bits = |one: &Entry| one.node.shared_bits(self.own);
        let start = self.entries.partition_point(|one| bits(one) > shared_bits);
        let end = self.entries.partition_point(|one| bits(one) >= shared_bits);
        &self.entries[start..end]
    }

    /// All nodes, the closest to this one first.
    pub fn nodes(&self) -> impl ExactSizeIterator<Item = Position> {
        self.entries.iter().map(|one| one.node)
    }

    /// The nodes that have not failed, the closest to this one first.
    pub(super) fn neighbors(&self) -> impl Iterator<Item = Position> {
        let working = self.entries.iter().filter(|one| one.failures == 0);
        working.map(|one| one.node)
    }

    pub(super) fn is_connected(&self, node: Position) -> bool {
        self.find(node)
            .is_ok_and(|at| self.entries[at].is_connected)
    }

    pub(super) fn fresh_in_bucket(&self, shared_bits: u32, now: Millis) -> usize {
        let bucket = self.bucket(shared_bits).iter();
        bucket.filter(|one| one.is_fresh(now)).count()
    }

    /// Adds a node, or records that it is connected. Returns whether it was unknown or had failed.
    pub(super) fn insert(&mut self, node: Position, is_connected: bool, now: Millis) -> bool {
        let entry = Entry {
            node,
            date: now,
            is_connected,
            failures: 0,
        };
        let is_new = match self.find(node) {
            _ if node == self.own => return false,
            Ok(at) if self.entries[at].is_connected => return false,
            Ok(at) => std::mem::replace(&mut self.entries[at], entry).failures > 0,
            Err(at) => {
                self.entries.insert(at, entry);
                true
            }
        };
        match is_connected {
            true => self.connections += 1,
            false => self.trim(node, now),
        }
        is_new
    }

    pub(super) fn disconnected(&mut self, node: Position, now: Millis) {
        if let Ok(at) = self.find(node)
            && std::mem::take(&mut self.entries[at].is_connected)
        {
            self.entries[at].date = now;
            self.connections -= 1;
            self.trim(node, now);
        }
    }

    /// Removes a node from the overfull bucket of `newest`. Fresh nodes stay, so that a burst of new peer IDs cannot
    /// flush the table.
    fn trim(&mut self, newest: Position, now: Millis) {
        let bucket = self.bucket(newest.shared_bits(self.own));
        if bucket.len() > self.bucket_size {
            let stale = bucket.iter().filter(|one| !one.is_fresh(now));
            let worst = stale.min_by_key(|one| (one.failures == 0, one.date));
            self.remove(worst.map_or(newest, |one| one.node));
        }
    }

    /// Counts a failed dial, unless there is no connection at all, in which case the fault may be this node's.
    pub(super) fn failed(&mut self, node: Position, now: Millis) {
        if let Ok(at) = self.find(node)
            && self.connections > 0
            && !self.entries[at].is_connected
        {
            let entry = &mut self.entries[at];
            entry.failures += 1;
            entry.date = now;
            if entry.failures == MAX_FAILURES {
                self.remove(node);
            }
        }
    }

    pub(super) fn remove(&mut self, node: Position) {
        if let Ok(at) = self.find(node) {
            self.connections -= usize::from(self.entries.remove(at).is_connected);
        }
    }

    /// Up to `count` of the nodes that pass `filter`, the closest to `target` first.
    fn closest(
        &self,
        target: Position,
        count: usize,
        filter: impl Fn(&Entry) -> bool,
    ) -> Vec<Position> {
        let passed = self.entries.iter().filter(|one| filter(one));
        let mut distances: Vec<u128> = passed.map(|one| one.node.distance(target)).collect();
        if distances.len() > count {
            distances.select_nth_unstable(count);
            distances.truncate(count);
        }
        distances.sort_unstable();
        let nodes = distances.into_iter();
        nodes
            .map(|distance| Position(distance ^ target.0))
            .collect()
    }

    /// The connected nodes that are closest to `target`.
    pub(super) fn closest_connected(&self, target: Position) -> Vec<Position> {
        self.closest(target, self.bucket_size, |one| one.is_connected)
    }

    /// The nodes at which a walk to `target` begins.
    pub(super) fn seeds(
        &self,
        target: Position,
        is_excluded: impl Fn(Position) -> bool,
        now: Millis,
    ) -> Vec<Position> {
        let is_small = self.entries.len() <= 2 * self.bucket_size;
        let may_dial = |one: &Entry| match one.failures {
            0 => true,
            _ if self.connections == 0 => true,
            failures => is_small && now.abs_diff(one.date) >= RETRY.millis(failures.into()),
        };
        let mut seeds = self.closest(target, self.bucket_size, |one| {
            one.is_connected && !is_excluded(one.node)
        });
        seeds.extend(self.closest(target, self.bucket_size, |one| {
            !one.is_connected && may_dial(one) && !is_excluded(one.node)
        }));
        seeds
    }

    /// The nodes that a response to `requester` lists (spec 8.2). `holds` says whether it also has a value.
    pub fn referrals(
        &self,
        target: Position,
        requester: Position,
        holds: bool,
        now: Millis,
    ) -> Vec<Position> {
        // A node that was last seen long ago is listed only by its neighbors, and in a bucket that has few others.
        let shared_bits = target.shared_bits(self.own);
        let has_enough = self.fresh_in_bucket(shared_bits, now) >= self.bucket_size / 2;
        let mut nodes = self.closest(target, self.bucket_size, |one| {
            one.node != requester && one.failures == 0 && (!has_enough || one.is_fresh(now))
        });
        thin_out(&mut nodes, |node| node.key(), &self.own.key(), holds);
        nodes
    }
}
