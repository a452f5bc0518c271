//! What a device signs or asks for in its groups without the user.

use ourspace_e2ee::group::Operation;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError};

use super::{
    links,
    manage::{Editor, edit},
    owners,
    state::{ChatState, Group},
};
use crate::home::catch_up::{CatchUp, transitions};
use crate::{home::Home, messages::ChatError};

/// The shortest time between two requests that only serve as receipts; in a large group, for each member.
const RECEIPT_INTERVAL: Millis = 10_000;
/// How often a device asks for missing entries without a cause, and an admin repeats invitations.
const REQUEST_INTERVAL: Millis = 7 * 24 * 3_600_000;
/// For how long a removal is sent again with each of those periodic requests.
const REMOVAL_NOTICE: Millis = 13 * REQUEST_INTERVAL;

impl Editor<'_> {
    /// Does the upkeep that [`is_due`] checks for.
    pub(super) fn maintain(&mut self) -> Result<(), ChatError> {
        let own = self.own();
        if let Some(member) = self.group.roster.members.get(&own).copied() {
            match self.group.accepted.take() {
                Some(true) if !member.joined => {
                    self.operate(Operation::Join {
                        round: member.round,
                        pass: None,
                    })?;
                    if self.group.is_large() {
                        self.group.pacing.accept(self.now);
                    }
                }
                Some(false) => self.leave()?,
                _ => {}
            }
        }
        // A restored roster may be outdated, so no change of owner or admins is signed from it (spec 16.7).
        if CatchUp::of(self.writer.private()).may_send_to_groups()? {
            self.settle_owner()?;
        }
        let confirmation =
            links::confirmation_time(self.writer.private(), &self.group, own, self.now)?;
        if confirmation.is_some_and(|at| at <= self.now) {
            self.confirm_joins()?;
        }
        if must_enter(&self.group, own, self.now) {
            self.group.enter(self.now);
        }
        if self
            .group
            .pacing
            .awaited_until(self.now)
            .is_some_and(|at| at <= self.now)
        {
            self.group.pacing.stop_awaiting();
        }
        if self.group.pacing.must_relay(self.now) {
            self.group.relay(self.writer.private(), self.now)?;
        }
        if needs_request(&self.group, own, self.now) {
            // A device that has been away first reads the feeds that it has missed.
            self.group.pacing.last_operation = self.now;
            if self.group.request.is_some() {
                self.group.widen_request(self.now);
            }
            self.group.request_soon(self.now);
            // Someone who was removed while away has no other way to learn of it.
            for (account, one) in &self.group.roster.former {
                if one.by != *account && one.date.abs_diff(self.now) < REMOVAL_NOTICE {
                    self.writer
                        .private()
                        .queue_entry(one.operation, None, self.now)?;
                }
            }
            if self
                .group
                .roster
                .members
                .values()
                .any(|one| one.by == own && !one.joined)
            {
                self.queue_operations()?;
            }
        } else if request_time(&self.group, self.now).is_some_and(|at| at <= self.now) {
            self.group.pacing.has_narrow_request = false;
            self.group.request_missing(self.now);
        }
        Ok(())
    }
}

fn needs_request(group: &Group, own: Account, now: Millis) -> bool {
    group.state(own) == ChatState::Joined
        && group.pacing.owes_request.is_none()
        && group
            .request
            .as_ref()
            .is_none_or(|(_, at)| at.abs_diff(now) >= REQUEST_INTERVAL)
}

fn must_enter(group: &Group, own: Account, now: Millis) -> bool {
    let awaits_inviter = group.is_large() && group.inviter(own).is_some_and(|one| group.has(one));
    group
        .pacing
        .entry_time(&group.roster, now)
        .is_some_and(|at| at <= now || group.has(own) && !awaits_inviter)
}

/// When a receipt or a postponed request is due.
fn request_time(group: &Group, now: Millis) -> Option<Millis> {
    let factor = if group.is_large() {
        group.roster.members.len() as u64
    } else {
        1
    };
    let last = group.request.as_ref().filter(|_| group.owes_receipt);
    let receipt = last.map(|(_, at)| at + factor * RECEIPT_INTERVAL);
    receipt
        .into_iter()
        .chain(group.pacing.request_time(now))
        .min()
}

fn is_due(
    private: Private<'_>,
    group: &Group,
    own: Account,
    now: Millis,
) -> Result<bool, StoreError> {
    Ok(group.accepted.is_some() && group.has(own)
        || needs_request(group, own, now)
        || group.pacing.must_relay(now)
        || group.pacing.awaited_until(now).is_some_and(|at| at <= now)
        || must_enter(group, own, now)
        || links::confirmation_time(private, group, own, now)?.is_some_and(|at| at <= now)
        || request_time(group, now).is_some_and(|at| at <= now)
        || CatchUp::of(private).may_send_to_groups()?
            && owners::duty(private, group, own)?.is_some())
}

/// When the next request or confirmation is due.
pub(crate) fn deadline(
    private: Private<'_>,
    own: Account,
    now: Millis,
) -> Result<Option<Millis>, StoreError> {
    let mut all = Vec::new();
    for group in Group::all(private)? {
        all.extend([
            request_time(&group, now),
            group.pacing.entry_time(&group.roster, now),
            group.pacing.awaited_until(now),
            group.vault.is_due.then(|| group.pacing.vault_time(now)),
            links::confirmation_time(private, &group, own, now)?,
        ]);
    }
    Ok(all.into_iter().flatten().filter(|at| *at > now).min())
}

/// Signs answers that were waiting for the roster, replaces owners and admins who are gone, and asks
/// for missing entries. True if any group has changed. One that fails does not hold up the others.
pub(crate) fn maintain(home: &Home, own: Account, now: Millis) -> Result<bool, ChatError> {
    let reader = home.store().read()?;
    if may_trust_rosters(reader.private()?, own)? {
        home.store().write(transitions::confirm_groups)?;
        return Ok(true);
    }
    let mut due = Vec::new();
    for group in Group::all(reader.private()?)? {
        due.extend(is_due(reader.private()?, &group, own, now)?.then_some(group.id));
    }
    drop(reader);
    let mut result = Ok(());
    for id in &due {
        result = result.and(home.store().write(|writer| {
            let group = Group::load(writer.private(), id.peer())?.ok_or(ChatError::Unknown)?;
            edit(home, writer, group, now, |editor| editor.maintain())
        }));
    }
    result.map(|()| !due.is_empty())
}

/// Whether the rosters can be trusted again after a copy or a restore, without asking the user.
///
/// That holds once the user's feed has synced, if they are an admin nowhere: only an admin can have removed a
/// member in a history that is lost.
fn may_trust_rosters(private: Private<'_>, own: Account) -> Result<bool, StoreError> {
    let state = CatchUp::of(private);
    Ok(!state.may_send_to_groups()?
        && !state.is_unsynced()?
        && !Group::all(private)?
            .iter()
            .any(|group| group.roster.is_admin(own)))
}
