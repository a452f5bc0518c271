//! Truncated exponential backoff.

use std::time::Duration;

use crate::time::Millis;

/// A delay that doubles with each retry, up to a limit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Backoff {
    /// The delay before the first retry.
    pub first: Duration,
    /// The longest delay.
    pub max: Duration,
}

impl Backoff {
    /// Doubles from `first` up to `max`.
    #[must_use]
    pub const fn new(first: Duration, max: Duration) -> Self {
        Self { first, max }
    }

    /// Like [`new`](Self::new), in milliseconds.
    #[must_use]
    pub const fn from_millis(first: Millis, max: Millis) -> Self {
        Self::new(Duration::from_millis(first), Duration::from_millis(max))
    }

    /// The delay after this many earlier retries.
    #[must_use]
    pub fn delay(self, retries: u32) -> Duration {
        let factor = 2_u32.saturating_pow(retries);
        self.first.saturating_mul(factor).min(self.max)
    }

    /// Like [`delay`](Self::delay), in milliseconds.
    #[must_use]
    pub fn millis(self, retries: u32) -> Millis {
        Millis::try_from(self.delay(retries).as_millis()).unwrap_or(Millis::MAX)
    }

    /// The delay that follows `previous`, for a loop that counts no retries. Zero is followed by the
    /// first.
    #[must_use]
    pub fn after(self, previous: Duration) -> Duration {
        previous.saturating_mul(2).max(self.first).min(self.max)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const BACKOFF: Backoff = Backoff::from_millis(500, 3_000);

    #[test]
    fn the_delay_doubles_up_to_the_limit() {
        let mut previous = Duration::ZERO;
        for (retries, expected) in (0..).zip([500, 1_000, 2_000, 3_000, 3_000]) {
            previous = BACKOFF.after(previous);
            assert_eq!(BACKOFF.millis(retries), expected);
            assert_eq!(previous, Duration::from_millis(expected));
        }
    }

    #[test]
    fn large_values_saturate() {
        assert_eq!(BACKOFF.millis(u32::MAX), 3_000);
        assert_eq!(BACKOFF.after(Duration::MAX), BACKOFF.max);
        let unlimited = Backoff::new(Duration::MAX, Duration::MAX);
        assert_eq!(unlimited.millis(1), Millis::MAX);
    }
}
