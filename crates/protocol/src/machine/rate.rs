//! Rate limiting with a leaky bucket as a meter (Turner, 1986).
//!
//! The caller chooses the unit and handles any excess.

use crate::time::Millis;

/// Levels are in thousandths, so the leak per millisecond is an integer.
const SCALE: u64 = 1_000;

/// A rate limit.
#[derive(Clone, Copy, Debug)]
pub struct Rate {
    /// Burst size.
    pub burst: u64,
    /// Sustained rate per second. Must be nonzero.
    pub second: u64,
}

/// Tracks usage of a [`Rate`]. Setting the clock back does not change the level.
#[derive(Clone, Debug)]
pub struct Bucket {
    rate: Rate,
    level: u64,
    at: Millis,
}

impl Bucket {
    /// Creates an empty bucket.
    #[must_use]
    pub fn new(rate: Rate) -> Self {
        Self {
            rate,
            level: 0,
            at: 0,
        }
    }

    /// Charges `much` if it is within the limit, and returns whether it was.
    pub fn take(&mut self, much: u64, now: Millis) -> bool {
        let fits = much <= self.brim().saturating_sub(self.leak(now)) / SCALE;
        if fits {
            self.charge(much, now);
        }
        fits
    }

    /// Charges `much` unconditionally, for costs that are known only afterward.
    pub fn charge(&mut self, much: u64, now: Millis) {
        self.level = self.leak(now).saturating_add(much.saturating_mul(SCALE));
    }

    /// If the bucket is over its limit, returns the milliseconds until it no longer is.
    pub fn overdrawn(&mut self, now: Millis) -> Option<Millis> {
        let over = self.leak(now).saturating_sub(self.brim());
        (over > 0).then(|| over.div_ceil(self.rate.second.max(1)))
    }

    /// Whether the bucket is empty and can be discarded.
    pub fn has_drained(&mut self, now: Millis) -> bool {
        self.leak(now) == 0
    }

    fn brim(&self) -> u64 {
        self.rate.burst.saturating_mul(SCALE)
    }

    fn leak(&mut self, now: Millis) -> u64 {
        let leaked = now.saturating_sub(self.at).saturating_mul(self.rate.second);
        (self.level, self.at) = (self.level.saturating_sub(leaked), now);
        self.level
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RATE: Rate = Rate {
        burst: 10,
        second: 4,
    };

    #[test]
    fn flood_is_limited_to_burst_plus_rate_after_any_idle_time() {
        let mut bucket = Bucket::new(RATE);
        assert!(!bucket.take(11, 0) && !bucket.take(u64::MAX, 0));
        for begin in [0, 1_000_000] {
            let taken = (begin..=begin + 5_000).filter(|now| bucket.take(1, *now));
            assert_eq!(taken.count(), 10 + 5 * 4);
        }
    }

    #[test]
    fn overdraft_is_repaid_even_if_the_clock_goes_backward() {
        let mut bucket = Bucket::new(RATE);
        bucket.charge(14, 3_600_000);
        assert_eq!(bucket.overdrawn(0), Some(1_000));
        assert_eq!(bucket.overdrawn(1_000), None);
        assert!(!bucket.has_drained(3_499) && bucket.has_drained(3_500));
    }
}
