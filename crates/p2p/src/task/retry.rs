//! The schedule of an operation that is retried with backoff.

use ourspace_protocol::{backoff::Backoff, time::Millis};

/// When something may be tried next.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Retry {
    failures: u32,
    pub(super) at: Millis,
}

impl Retry {
    /// Counts a failure, and delays the next try.
    pub(super) fn delay(&mut self, now: Millis, backoff: Backoff) {
        self.at = now.saturating_add(backoff.millis(self.failures));
        self.failures = self.failures.saturating_add(1);
    }

    /// Whether the delay is over.
    pub(super) fn is_due(&self, now: Millis) -> bool {
        self.at <= now
    }
}
