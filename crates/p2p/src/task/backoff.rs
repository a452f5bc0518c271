//! Exponential backoff.

use ourspace_protocol::time::Millis;

/// When something may be tried next.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Backoff {
    failures: u32,
    pub(super) at: Millis,
}

impl Backoff {
    /// Delays the next try: by `first`, then twice as long each time, up to `longest`.
    pub(super) fn delay(&mut self, now: Millis, (first, longest): (Millis, Millis)) {
        let pause = first.saturating_mul(1 << self.failures.min(20));
        self.at = now.saturating_add(pause.min(longest));
        self.failures = self.failures.saturating_add(1);
    }

    /// Whether the delay is over.
    pub(super) fn is_due(&self, now: Millis) -> bool {
        self.at <= now
    }
}
