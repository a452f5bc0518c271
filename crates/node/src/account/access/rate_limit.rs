//! The rate limit on password attempts.
//!
//! It counts per channel, not per client: addresses on a local network are free to take, and Tor
//! has none. Guesses from the network therefore never lock out this computer, or a pairing code.

use std::{
    collections::BTreeMap,
    sync::{Mutex, PoisonError},
};

use ourspace_protocol::{backoff::Backoff, time::Millis};

use super::{AccessError, Channel};

/// The delay starts after this many failures in a row, and doubles with each further one.
const FREE_ATTEMPTS: u32 = 5;
const LOCKOUT: Backoff = Backoff::from_millis(60_000, 60 * 60_000);

/// For each channel, the failures in a row and the time of the last.
#[derive(Debug, Default)]
pub(crate) struct RateLimit(Mutex<BTreeMap<Channel, (u32, Millis)>>);

impl RateLimit {
    /// Runs `check` if the limit allows. One runs at a time, because each takes 256 MiB.
    pub(crate) fn attempt<T>(
        &self,
        channel: Channel,
        now: Millis,
        check: impl FnOnce() -> Result<T, AccessError>,
    ) -> Result<T, AccessError> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (failures, last) = all.entry(channel).or_default();
        let delay = failures
            .checked_sub(FREE_ATTEMPTS)
            .map_or(0, |more| LOCKOUT.millis(more));
        let remaining = delay.saturating_sub(now.abs_diff(*last));
        if remaining > 0 {
            return Err(AccessError::RateLimited(remaining.div_ceil(1000)));
        }
        (*failures, *last) = (failures.saturating_add(1), now);
        check().inspect(|_| *failures = 0)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_day_of_guessing_gets_few_attempts_and_a_success_resets_the_delay() {
        let limit = RateLimit::default();
        let mut attempts = 0;
        let mut guess = |now| {
            drop(limit.attempt::<()>(Channel::Lan, now, || {
                attempts += 1;
                Err(AccessError::NoPassword)
            }));
            attempts
        };
        let day = 24 * LOCKOUT.millis(u32::MAX);
        assert_eq!((0..day).step_by(1000).map(&mut guess).max(), Some(33));
        assert!(limit.attempt(Channel::Lan, 2 * day, || Ok(())).is_ok());
        assert_eq!([2 * day; 9].map(guess)[8], 33 + FREE_ATTEMPTS);
    }
}
