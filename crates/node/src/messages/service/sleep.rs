//! Decides how long the message loop sleeps.

use std::time::Duration;

use super::Service;

/// The tick for a while after an input, and while a timer runs.
const ACTIVE_TICK: Duration = Duration::from_secs(2);
const BUSY_TICK: Duration = Duration::from_millis(250);
/// The longest delay between retries of a lasting error, as on a revoked device.
const MAX_BACKOFF: Duration = Duration::from_secs(60);
/// The tick while a download is being stored.
const STORING_TICK: Duration = Duration::from_millis(20);

impl Service<'_> {
    /// How long to wait for the next input.
    pub(super) fn timeout(&self) -> Duration {
        let due = &self.due;
        let now = self.here.now;
        let planned = due.planned.as_ref();
        let jobs = [
            (planned.and_then(|one| one.commits), due.next_publish),
            (due.refreshed, due.next_refresh),
            (due.maintained, due.next_upkeep),
            (due.files_checked, due.next_files),
        ];
        let postponed = jobs
            .into_iter()
            .filter(|(commits, at)| {
                *at > now && !self.is_paused && self.has_changed_since(*commits)
            })
            .map(|(_, at)| at);
        let deadline = postponed
            .chain(due.next_timer)
            .chain(planned.and_then(|one| one.deadline))
            .fold(due.next_expiry, u64::min);
        let is_active = (now < due.awake_until || self.downloads.is_waiting())
            && !self.link.connections.is_empty()
            || !self.home.changes().is_monitored();
        let until_due = Duration::from_millis(deadline.saturating_sub(now));
        if self.downloads.is_storing() {
            STORING_TICK
        } else if self.link.is_busy()
            || self.calls.is_busy()
            || !self.calls.signals.all.is_empty()
            || !self.progress.is_empty()
        {
            BUSY_TICK
        } else if is_active {
            until_due.clamp(STORING_TICK, ACTIVE_TICK)
        } else if let Some(since) = due.failing_since {
            Duration::from_millis(now.saturating_sub(since)).clamp(ACTIVE_TICK, MAX_BACKOFF)
        } else if self.is_paused && now < due.awake_until {
            ACTIVE_TICK
        } else {
            until_due
        }
    }
}
