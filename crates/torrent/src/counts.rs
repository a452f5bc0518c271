//! Lookup and announcement counters since startup.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};

/// Lookup and announcement statistics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Number of lookups.
    pub lookups: u64,
    /// Addresses that lookups yielded.
    pub found: u64,
    /// Addresses rejected as invalid, private or over the limit.
    pub refused: u64,
    /// Announcements that the DHT accepted.
    pub announced: u64,
    /// Announcements skipped because enough other peers had announced.
    pub held_back: u64,
    /// Announcements that no DHT node accepted.
    pub failed: u64,
}

#[derive(Debug, Default)]
pub(crate) struct Counters {
    pub(crate) lookups: AtomicU64,
    pub(crate) found: AtomicU64,
    pub(crate) refused: AtomicU64,
    pub(crate) announced: AtomicU64,
    pub(crate) held_back: AtomicU64,
    pub(crate) failed: AtomicU64,
}

impl Counters {
    pub(crate) fn counts(&self) -> Counts {
        Counts {
            lookups: self.lookups.load(Relaxed),
            found: self.found.load(Relaxed),
            refused: self.refused.load(Relaxed),
            announced: self.announced.load(Relaxed),
            held_back: self.held_back.load(Relaxed),
            failed: self.failed.load(Relaxed),
        }
    }
}

pub(crate) fn add(counter: &AtomicU64, count: u64) {
    counter.fetch_add(count, Relaxed);
}
