//! Decides when the message loop plans and publishes the outbox.

use std::collections::BTreeSet;

use ourspace_protocol::{account::Account, time::Millis};

use super::{ACTIVE, IDLE_INTERVAL, MIN_INTERVAL, Service};
use crate::messages::{
    MessageError,
    outbox::{self, Here},
    view,
};

/// What the last plan depends on.
pub(super) struct Planned {
    pub(super) commits: Option<u64>,
    connected: BTreeSet<Account>,
    pub(super) deadline: Option<Millis>,
}

impl Service<'_> {
    pub(super) fn publish(&mut self) -> Result<(), MessageError> {
        let now = self.here.now;
        let commits = self.commits();

        let connected = self.link.connected_devices();
        if self
            .due
            .planned
            .take_if(|old| old.deadline.is_some_and(|at| at <= now))
            .is_some()
        {
            self.due.last_input.0 = now;
            self.due.awake_until = now + ACTIVE;
        }
        if self.due.planned.as_ref().is_some_and(|old| {
            commits.is_some() && old.commits == commits && old.connected == connected
        }) {
            return Ok(());
        }
        let reader = self.home.store().read()?;
        let generation = reader.private()?.generation()?;
        let was_blocked = reader.setting(view::BLOCKED)?.unwrap_or(false);
        drop(reader);
        if self.due.last_input.1 != generation || self.due.last_input.0 + IDLE_INTERVAL <= now {
            self.due.last_input = (now, generation);
        }
        if self.is_paused
            || now < self.due.next_publish
            || self.due.last_input.0 + ACTIVE < now && !was_blocked
        {
            return Ok(());
        }
        let result = outbox::publish(
            self.home,
            Here {
                now: self.host.signing_time(),
                ..self.here
            },
            now,
            &connected,
            &self.calls.signals.all,
        );
        if result.is_err() != was_blocked {
            if let Err(error) = &result {
                tracing::warn!(%error, "could not publish messages");
            }
            self.home
                .store()
                .write(|writer| writer.put_setting(view::BLOCKED, &result.is_err()))?;
            self.messenger.notify();
        }
        let outcome = result?;
        self.due.planned = Some(Planned {
            // The commit that published the plan does not outdate it.
            commits: commits.map(|count| count + u64::from(outcome.has_published)),
            connected,
            deadline: outcome.deadline,
        });
        if outcome.has_published {
            for seen in [
                &mut self.due.refreshed,
                &mut self.due.files_checked,
                &mut self.due.signed,
            ] {
                *seen = seen.filter(|_| *seen == commits).map(|count| count + 1);
            }
            self.due.next_publish = now + MIN_INTERVAL;
            self.host.published();
            self.messenger.notify();
        }
        Ok(())
    }
}
