//! When this device sends a mirror its backup.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use super::BackupCause;

const MINUTE: Millis = 60_000;
/// The browser app is open only briefly.
const MIN_INTERVAL: Millis = if ourspace_platform::IN_BROWSER {
    MINUTE / 6
} else {
    10 * MINUTE
};
const MAX_INTERVAL: Millis = 24 * 60 * MINUTE;
/// The average rate of uploads, 7.2 MB an hour. The browser app sends up to 1.2 MB a minute while it is in use.
const BYTES_PER_MILLISECOND: u64 = if ourspace_platform::IN_BROWSER { 20 } else { 2 };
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
    pub(crate) attempted: Millis,
    pub(crate) size: u64,
    /// The [`summary`] at the last success.
    pub(crate) summary: String,
    pub(crate) failures: u32,
    pub(crate) problem: Option<String>,
    pub(crate) cause: Option<BackupCause>,
}

/// Differs after most changes that the user would miss. The others wait for the daily backup.
pub(crate) fn summary(reader: &Reader<'_>, own: Account) -> Result<String, StoreError> {
    Ok(format!(
        "{:?} {} {} {}",
        // A restore holds back the group messages that are newer.
        crate::sync::replication_status::reached(reader)?,
        reader.private_summary()?,
        reader.heads(own)?.epoch(),
        reader
            .root(own)?
            .map(|root| root.cid.to_string())
            .unwrap_or_default()
    ))
}

impl Schedule {
    /// The time until the next backup. `is_kept` if the mirror has one of this device.
    pub(crate) fn delay(&self, summary: &str, is_kept: bool, now: Millis) -> Millis {
        let usual = (self.size / BYTES_PER_MILLISECOND).clamp(MIN_INTERVAL, MAX_INTERVAL);
        let interval = match self.failures {
            _ if self.requests > 0 => 0,
            failures @ 1.. => (FIRST_RETRY << (failures - 1).min(16)).min(usual),
            0 if !is_kept => FIRST_RETRY,
            0 if self.summary != summary => usual,
            0 => MAX_INTERVAL,
        };
        // A clock that was set back makes one due.
        interval.saturating_sub(self.attempted.abs_diff(now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn larger_and_unchanged_data_is_sent_less_often() {
        let minutes = |size, summary| {
            Schedule {
                size,
                ..Schedule::default()
            }
            .delay(summary, true, 0)
                / MINUTE
        };
        assert_eq!(
            [100_000, 7_200_000, 1 << 30].map(|size| minutes(size, "new")),
            [10, 60, 1_440]
        );
        assert_eq!(minutes(100_000, ""), 1_440);
    }
}
