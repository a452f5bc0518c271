//! The time for which a failing or throttling host is left alone.

use std::time::Duration;

use ourspace_protocol::backoff::Backoff;
use tokio::time::Instant;

/// Consecutive failures tolerated before backing off.
const TOLERATED_FAILURES: u32 = 2;
/// Initial backoff, doubled on each further failure.
const MIN_BACKOFF: Duration = Duration::from_secs(2);
/// Maximum backoff, whether caused by failures or requested by the host.
const MAX_BACKOFF: Duration = Duration::from_secs(3600);
/// Cooldown when a host rate-limits us without `Retry-After`.
const DEFAULT_RETRY_AFTER: Duration = Duration::from_secs(30);

#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Cooldown {
    failures: u32,
    until: Option<Instant>,
}

impl Cooldown {
    /// The remaining backoff, if any.
    pub(super) fn wait(&self, now: Instant) -> Option<Duration> {
        let wait = self.until?.saturating_duration_since(now);
        (!wait.is_zero()).then_some(wait)
    }

    /// Resets the backoff after a response.
    pub(super) fn answered(&mut self) {
        *self = Self::default();
    }

    /// Records a missing response or a server error.
    pub(super) fn failed(&mut self, now: Instant) {
        self.failures = self.failures.saturating_add(1);
        if let Some(steps) = self.failures.checked_sub(TOLERATED_FAILURES + 1) {
            let wait = Backoff::new(MIN_BACKOFF, MAX_BACKOFF).delay(steps);
            self.leave(now + wait);
        }
    }

    /// Records a request to back off, with its `Retry-After` delay if any.
    pub(super) fn throttled(&mut self, now: Instant, wait: Option<Duration>) {
        self.leave(now + wait.unwrap_or(DEFAULT_RETRY_AFTER).min(MAX_BACKOFF));
    }

    fn leave(&mut self, until: Instant) {
        self.until = Some(self.until.map_or(until, |known| known.max(until)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn consecutive_failures_increase_backoff() {
        let now = Instant::now();
        let mut cooldown = Cooldown::default();
        cooldown.failed(now);
        cooldown.failed(now);
        assert_eq!(cooldown.wait(now), None);
        for seconds in [2, 4, 8, 16] {
            cooldown.failed(now);
            assert_eq!(cooldown.wait(now), Some(Duration::from_secs(seconds)));
        }
        (0..100).for_each(|_| cooldown.failed(now));
        assert_eq!(cooldown.wait(now), Some(MAX_BACKOFF));
        assert_eq!(cooldown.wait(now + MAX_BACKOFF), None);
        cooldown.answered();
        assert_eq!(cooldown.wait(now), None);
    }

    #[tokio::test(start_paused = true)]
    async fn retry_after_is_honored_up_to_a_cap() {
        let now = Instant::now();
        let mut cooldown = Cooldown::default();
        cooldown.throttled(now, Some(Duration::from_secs(90)));
        cooldown.throttled(now, Some(Duration::from_secs(5)));
        assert_eq!(cooldown.wait(now), Some(Duration::from_secs(90)));
        cooldown.throttled(now, Some(Duration::from_secs(u64::MAX)));
        assert_eq!(cooldown.wait(now), Some(MAX_BACKOFF));
        let mut cooldown = Cooldown::default();
        cooldown.throttled(now, None);
        assert_eq!(cooldown.wait(now), Some(DEFAULT_RETRY_AFTER));
    }
}
