//! Paces the puts of one entry.

use crate::time::Millis;

/// Puts are at least `GAP` apart, and after a burst of `BURST`, `INTERVAL`.
const GAP: Millis = 1_000;
const BURST: u64 = 20;
const INTERVAL: Millis = 60_000;
/// Time allowed for a put to reach the replicas. A lookup that ends sooner may have raced it.
const GRACE: Millis = 60_000;

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct PutLimit {
    last: Option<Millis>,
    /// When the budget is full again.
    refilled: Millis,
}

impl PutLimit {
    /// The earliest time for the next put.
    pub(super) fn next(self, now: Millis) -> Millis {
        let allowed = self.refilled.saturating_sub((BURST - 1) * INTERVAL);
        self.last
            .map_or(now, |last| now.max(last + GAP).max(allowed))
    }

    pub(super) fn count(&mut self, now: Millis) {
        self.last = Some(now);
        self.refilled = self.refilled.max(now) + INTERVAL;
    }

    pub(super) fn is_under_way(self, now: Millis) -> bool {
        self.last.is_some_and(|last| now < last + GRACE)
    }
}
