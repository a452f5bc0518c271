//! What a mirror's backup of this device lacks, and when that is sent.

use ourspace_protocol::time::Millis;
use ourspace_store::BackupChain;
use serde::{Deserialize, Serialize};

use crate::hosting::BackupCause;

const MINUTE: Millis = 60_000;
/// The limits of the time between scheduled full backups. The browser app is open only briefly.
const MIN_INTERVAL: Millis = if ourspace_platform::IN_BROWSER {
    MINUTE / 6
} else {
    10 * MINUTE
};
const MAX_INTERVAL: Millis = 24 * 60 * MINUTE;
/// Their average rate, 7.2 MB an hour. The browser app sends up to 1.2 MB a minute while it is in use.
const BYTES_PER_MILLISECOND: u64 = if ourspace_platform::IN_BROWSER { 20 } else { 2 };
/// The least interval and the rate of full backups that have a change which no increment can carry.
const URGENT_INTERVAL: Millis = 2_000;
const URGENT_BYTES_PER_MILLISECOND: u64 = 20;
const FIRST_RETRY: Millis = 5_000;

/// The user's choice for one mirror, and the last attempt.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Schedule {
    pub(crate) enabled: bool,
    /// Whether the user has turned it on since the last success, which overrides an earlier choice on another device.
    #[serde(default)]
    pub(crate) is_chosen: bool,
    /// Counts the user's requests that are still open: to send a backup now or, while it is off, to delete them.
    pub(crate) requests: u32,
    /// The time of the last full backup or failure.
    pub(crate) attempted: Millis,
    /// The size of the last full backup.
    pub(crate) size: u64,
    /// The date of the last backup or increment that the mirror has acknowledged, and its number of messages.
    #[serde(default)]
    pub(crate) kept: Option<Millis>,
    #[serde(default)]
    pub(crate) messages: u64,
    /// The date of the last of those that may have changed which files of messages there are.
    #[serde(default)]
    pub(crate) files_changed: Option<Millis>,
    pub(crate) failures: u32,
    pub(crate) problem: Option<String>,
    pub(crate) cause: Option<BackupCause>,
}

/// What a mirror needs in order to have everything.
pub(crate) enum Need {
    Nothing(BackupChain),
    Increment(BackupChain),
    Full,
}

#[derive(Clone, Copy, Debug)]
pub(crate) enum Urgency {
    /// The mirror has no backup of this device.
    First,
    /// It lacks a change that no increment can carry.
    Urgent,
    Usual,
    Daily,
}

impl Schedule {
    /// The time until the next full backup.
    pub(crate) fn delay(&self, urgency: Urgency, now: Millis) -> Millis {
        let paced = |rate: u64, least| (self.size / rate).clamp(least, MAX_INTERVAL);
        let interval = match urgency {
            _ if self.requests > 0 => 0,
            _ if self.failures > 0 => return self.retry_delay(now),
            Urgency::First => URGENT_INTERVAL,
            Urgency::Urgent => paced(URGENT_BYTES_PER_MILLISECOND, URGENT_INTERVAL),
            Urgency::Usual => paced(BYTES_PER_MILLISECOND, MIN_INTERVAL),
            Urgency::Daily => MAX_INTERVAL,
        };
        // A clock that was set back makes one due.
        interval.saturating_sub(self.attempted.abs_diff(now))
    }

    /// The time until a failed upload is repeated.
    pub(crate) fn retry_delay(&self, now: Millis) -> Millis {
        let Some(retries) = self.failures.checked_sub(1) else {
            return 0;
        };
        let usual = (self.size / BYTES_PER_MILLISECOND).clamp(MIN_INTERVAL, MAX_INTERVAL);
        let interval = (FIRST_RETRY << retries.min(16)).min(usual);
        interval.saturating_sub(self.attempted.abs_diff(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn larger_and_unchanged_data_is_sent_less_often() {
        let minutes = |size, urgency| {
            let schedule = Schedule {
                size,
                ..Schedule::default()
            };
            schedule.delay(urgency, 0) / MINUTE
        };
        let sizes = [100_000, 7_200_000, 1 << 30];
        assert_eq!(
            sizes.map(|size| minutes(size, Urgency::Usual)),
            [10, 60, 1_440]
        );
        assert_eq!(
            sizes.map(|size| minutes(size, Urgency::Urgent)),
            [0, 6, 894]
        );
        assert_eq!(minutes(100_000, Urgency::Daily), 1_440);
    }
}
