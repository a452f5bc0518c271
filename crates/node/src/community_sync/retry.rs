//! Backoff for the work with a holder that may achieve nothing.

use std::collections::BTreeSet;

use ourspace_protocol::{backoff::Backoff, dag::Cid, time::Millis};

/// Work that is put off for longer each time that it achieves nothing.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Retry {
    due: Option<Millis>,
    pub(super) failures: u32,
}

impl Retry {
    /// Whether it is time. The first call starts the wait, and notes its end in `wake`.
    pub(super) fn is_due(
        &mut self,
        delay: Backoff,
        now: Millis,
        wake: &mut Option<Millis>,
    ) -> bool {
        let wait = delay.millis(self.failures);
        // Devices must not all do the same work at once.
        let jitter = u64::from(getrandom::u32().unwrap_or(0)) % (wait / 2 + 1);
        let due = self
            .due
            .filter(|due| *due <= now + 2 * wait)
            .unwrap_or(now + wait + jitter);
        self.due = Some(due);
        if due > now {
            *wake = Some(wake.map_or(due, |other| other.min(due)));
        }
        due <= now
    }

    pub(super) fn finish(&mut self, was_useful: bool) {
        self.due = None;
        self.failures = if was_useful { 0 } else { self.failures + 1 };
    }
}

/// The state of the exchange of files.
#[derive(Debug, Default)]
pub(super) struct Transfers {
    /// Whether this device has just passed on entries of others, whose files the holder then lacks.
    pub(super) has_sent: bool,
    pub(super) upload: Retry,
    /// Whether the holder has rejected a file in the last attempt.
    pub(super) was_rejected: bool,
    /// The files that the holder did not have when it had stored this many.
    pub(super) absent: BTreeSet<Cid>,
    pub(super) files: u64,
    /// The next attempt, after a large file has not fit in the user's quota.
    pub(super) over_quota: Option<Retry>,
}
