//! Rates: so much at once, and so much a second (the leaky bucket as a meter; Turner, 1986).
//!
//! What is counted, and what happens to what is too much, is up to whoever keeps the bucket.

use crate::time::Millis;

/// A level is in thousandths, so that a whole number of them leaks in each millisecond.
const FINE: u64 = 1_000;

/// How much of something is allowed.
#[derive(Clone, Copy, Debug)]
pub struct Rate {
    /// At once, after a pause.
    pub burst: u64,
    /// Each second; more than none.
    pub second: u64,
}

/// What has been used of a [`Rate`]. A clock that is set back neither fills nor empties it.
#[derive(Clone, Debug)]
pub struct Bucket {
    rate: Rate,
    level: u64,
    at: Millis,
}

impl Bucket {
    /// Nothing has been used.
    #[must_use]
    pub fn new(rate: Rate) -> Self {
        Self {
            rate,
            level: 0,
            at: 0,
        }
    }

    /// Uses so much if it is allowed, and says so; else nothing.
    pub fn take(&mut self, much: u64, now: Millis) -> bool {
        let fits = much <= self.brim().saturating_sub(self.leak(now)) / FINE;
        if fits {
            self.charge(much, now);
        }
        fits
    }

    /// Uses so much, allowed or not: for what is only known when it has happened.
    pub fn charge(&mut self, much: u64, now: Millis) {
        self.level = self.leak(now).saturating_add(much.saturating_mul(FINE));
    }

    /// Where more was charged than is allowed: for how many milliseconds that is still so.
    pub fn overdrawn(&mut self, now: Millis) -> Option<Millis> {
        let over = self.leak(now).saturating_sub(self.brim());
        (over > 0).then(|| over.div_ceil(self.rate.second.max(1)))
    }

    /// Whether it is as good as a new one, and need not be kept.
    pub fn has_drained(&mut self, now: Millis) -> bool {
        self.leak(now) == 0
    }

    fn brim(&self) -> u64 {
        self.rate.burst.saturating_mul(FINE)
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
    fn a_flood_gets_the_burst_and_the_rate_however_long_the_pause_was() {
        let mut bucket = Bucket::new(RATE);
        assert!(!bucket.take(11, 0) && !bucket.take(u64::MAX, 0));
        for begin in [0, 1_000_000] {
            let taken = (begin..=begin + 5_000).filter(|now| bucket.take(1, *now));
            assert_eq!(taken.count(), 10 + 5 * 4);
        }
    }

    #[test]
    fn a_debt_is_paid_off_also_where_the_clock_is_set_back() {
        let mut bucket = Bucket::new(RATE);
        bucket.charge(14, 3_600_000);
        assert_eq!(bucket.overdrawn(0), Some(1_000));
        assert_eq!(bucket.overdrawn(1_000), None);
        assert!(!bucket.has_drained(3_499) && bucket.has_drained(3_500));
    }
}
