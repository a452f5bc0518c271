//! Computes a feed's next poll time, without I/O.

use std::time::Duration;

use ourspace_protocol::{account::Account, backoff::Backoff, time::Millis};

/// Default poll interval.
const DEFAULT_INTERVAL: Duration = Duration::from_secs(3600);
/// Minimum poll interval.
const MIN_INTERVAL: Duration = Duration::from_secs(15 * 60);
/// Maximum poll interval for a working feed, regardless of its hints.
const MAX_INTERVAL: Duration = Duration::from_secs(24 * 3600);
/// Maximum backoff for a failing feed.
const MAX_BACKOFF: Duration = Duration::from_secs(3 * 24 * 3600);

/// The first retries of an onion service, whose circuits often fail once.
const ONION_RETRIES: [u64; 3] = [5, 15, 60];

/// Next poll after a success: waits for the longer of the feed's `ttl` and the HTTP cache lifetime,
/// clamped to the limits.
pub(super) fn after_answer(account: Account, now: Millis, hints: &[Option<Duration>]) -> Millis {
    let longest = hints.iter().flatten().max().copied();
    let wait = longest
        .unwrap_or(DEFAULT_INTERVAL)
        .clamp(MIN_INTERVAL, MAX_INTERVAL);
    now.saturating_add(apart(account, wait))
}

/// Next poll after `failures` consecutive failures, honoring the delay that the host requested.
pub(super) fn after_failure(
    account: Account,
    now: Millis,
    failures: u32,
    options: Option<Duration>,
) -> Millis {
    let doubled = Backoff::new(MIN_INTERVAL, MAX_BACKOFF).delay(failures.saturating_sub(1));
    let wait = doubled.max(options.unwrap_or_default()).min(MAX_BACKOFF);
    now.saturating_add(apart(account, wait))
}

/// Like [`after_failure`], for a feed on an onion service.
pub(super) fn after_onion_failure(
    account: Account,
    now: Millis,
    failures: u32,
    wait: Option<Duration>,
) -> Millis {
    match ONION_RETRIES.get(failures.saturating_sub(1) as usize) {
        Some(seconds) => {
            let wait = Duration::from_secs(*seconds)
                .max(wait.unwrap_or_default())
                .min(MAX_BACKOFF);
            now.saturating_add(apart(account, wait))
        }
        None => after_failure(account, now, failures - ONION_RETRIES.len() as u32, wait),
    }
}

/// Adds up to 10% of per-feed jitter, so that feeds are not all polled at once.
fn apart(account: Account, wait: Duration) -> Millis {
    let millis = u64::try_from(wait.as_millis()).unwrap_or(u64::MAX);
    let share = u64::from(u16::from_be_bytes([account.0[0], account.0[1]]));
    millis + millis / 10 * share / 0x1_0000
}

#[cfg(test)]
mod tests {
    use super::*;

    const MINUTE: u64 = 60_000;

    fn minutes(count: u64) -> Option<Duration> {
        Some(Duration::from_secs(count * 60))
    }

    #[test]
    fn poll_interval_follows_feed_hints_within_bounds() {
        let after = |hints: &[_]| after_answer(Account([0; 20]), 0, hints) / MINUTE;
        assert_eq!(after(&[]), 60);
        assert_eq!(after(&[None, minutes(120)]), 120);
        assert_eq!(after(&[minutes(240), minutes(30)]), 240);
        assert_eq!(after(&[minutes(0)]), 15);
        assert_eq!(after(&[minutes(1_000_000)]), 24 * 60);
    }

    #[test]
    fn failures_back_off_exponentially() {
        let after =
            |failures, options| after_failure(Account([0; 20]), 0, failures, options) / MINUTE;
        assert_eq!([1, 2, 3, 4].map(|n| after(n, None)), [15, 30, 60, 120]);
        assert_eq!(after(1, minutes(600)), 600);
        assert_eq!(after(u32::MAX, minutes(1)), 3 * 24 * 60);
        assert_eq!(after(1, Some(Duration::MAX)), 3 * 24 * 60);
    }

    #[test]
    fn an_onion_service_is_retried_quickly_at_first() {
        let after =
            |failures, wait| after_onion_failure(Account([0; 20]), 0, failures, wait) / 1_000;
        assert_eq!(
            [1, 2, 3, 4, 5].map(|n| after(n, None)),
            [5, 15, 60, 900, 1_800]
        );
        assert_eq!(after(1, minutes(2)), 120);
    }

    #[test]
    fn poll_times_are_jittered_per_feed() {
        let at = |byte| after_answer(Account([byte; 20]), 0, &[]);
        assert!(at(0) < at(100) && at(100) < at(255));
        assert!(at(255) < 67 * MINUTE);
    }
}
