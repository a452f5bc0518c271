//! A deadline queue: keys ordered by when they are due.

use std::collections::{BTreeMap, BTreeSet};

use crate::time::Millis;

/// Each key has at most one deadline. All operations take logarithmic time.
#[derive(Debug)]
pub struct Deadlines<K> {
    by_key: BTreeMap<K, Millis>,
    by_time: BTreeSet<(Millis, K)>,
}

impl<K> Default for Deadlines<K> {
    fn default() -> Self {
        Self {
            by_key: BTreeMap::new(),
            by_time: BTreeSet::new(),
        }
    }
}

impl<K: Copy + Ord> Deadlines<K> {
    /// Sets or replaces a key's deadline.
    pub fn set(&mut self, key: K, at: Millis) {
        self.remove(key);
        self.by_key.insert(key, at);
        self.by_time.insert((at, key));
    }

    /// Sets a key's deadline, unless it has an earlier one. Returns the one that it has now.
    pub fn hasten(&mut self, key: K, at: Millis) -> Millis {
        let at = self.get(key).map_or(at, |old| old.min(at));
        self.set(key, at);
        at
    }

    pub fn get(&self, key: K) -> Option<Millis> {
        self.by_key.get(&key).copied()
    }

    pub fn remove(&mut self, key: K) {
        if let Some(at) = self.by_key.remove(&key) {
            self.by_time.remove(&(at, key));
        }
    }

    /// The earliest deadline.
    pub fn earliest(&self) -> Option<Millis> {
        self.by_time.first().map(|(at, _)| *at)
    }

    /// All deadlines, earliest first.
    pub fn iter(&self) -> impl Iterator<Item = (Millis, K)> {
        self.by_time.iter().copied()
    }

    /// Removes the most overdue key.
    pub fn pop_due(&mut self, now: Millis) -> Option<K> {
        let (_, key) = *self.by_time.first().filter(|(at, _)| *at <= now)?;
        self.remove(key);
        Some(key)
    }
}
