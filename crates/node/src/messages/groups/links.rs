//! The links of a group, for its admins: making and revoking them, and admitting those who use them (spec 16.11).

use std::collections::BTreeMap;

use ourspace_e2ee::group::{LinkTerms, Operation};
use ourspace_protocol::{
    account::Account,
    host::invitation::{Denial, GRACE_PERIOD},
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Private, StoreError, Writer};

use super::{
    ChatState, Group,
    manage::{self, Editor},
};
use crate::{
    home::{Home, catch_up::CatchUp},
    messages::{ChatError, MessageError},
    people::links::ManagedLink,
};

/// The most links of a group that have not expired.
const MAX_LINKS: usize = 50;
/// How long the first admin waits for more joins before confirming them. Each further admin waits that much longer.
const CONFIRMATION_DELAY: Millis = 5_000;
/// How long a revocation waits for the link's mirror to report the last joins.
const CLOSING_TIMEOUT: Millis = 15_000;

impl Editor<'_> {
    pub(crate) fn create_link(&mut self, terms: LinkTerms) -> Result<(), ChatError> {
        self.check_admin()?;
        let links = self.group.roster.links.values();
        if links.filter(|one| one.terms.expires >= self.now).count() >= MAX_LINKS {
            return Err(ChatError::TooManyLinks);
        }
        self.operate(Operation::Link(terms))
    }

    /// Revokes a link. The members whom it has admitted stay, because [`Self::check_admin`] confirms them.
    pub(crate) fn revoke_link(&mut self, link: Account) -> Result<(), ChatError> {
        self.check_admin()?;
        match self.group.roster.links.contains_key(&link) {
            true => self.operate(Operation::Revoke { link }),
            false => Ok(()),
        }
    }

    /// Invites someone who has used a link, or says why it does not admit them.
    pub(crate) fn admit(
        &mut self,
        key: Account,
        account: Account,
    ) -> Result<Result<(), Denial>, ChatError> {
        let roster = &self.group.roster;
        match roster.links.get(&key) {
            _ if self.group.has(account) => return Ok(Ok(())),
            None => return Ok(Err(Denial::Revoked)),
            Some(_) if roster.banned.contains(&account) => return Ok(Err(Denial::Declined)),
            Some(link) if !link.has_room(account) => return Ok(Err(Denial::UsedUp)),
            Some(_) => {}
        }
        let added = self
            .check_admin()
            .and_then(|()| self.add(&[account], Some(key)));
        match added {
            Ok(()) => Ok(Ok(())),
            Err(ChatError::Full) => Ok(Err(Denial::GroupFull)),
            Err(error) if is_transient(&error) => Err(error),
            Err(_) => Ok(Err(Denial::Declined)),
        }
    }

    /// Signs an `add` for the members who have joined by a link. Their membership then outlasts the link.
    pub(super) fn confirm_joins(&mut self) -> Result<(), ChatError> {
        let mut by_link: BTreeMap<Account, BTreeMap<Account, u32>> = BTreeMap::new();
        let mut joins = Vec::new();
        for (account, one) in &self.group.roster.members {
            if let Some(link) = one.link {
                by_link.entry(link).or_default().insert(*account, one.round);
                joins.push(one.operation);
            }
        }
        for (link, members) in by_link {
            let link = Some(link);
            self.operate(Operation::Add { members, link })?;
        }
        let private = self.writer.private();
        Ok(joins
            .into_iter()
            .try_for_each(|id| private.queue_entry(id, None, self.now))?)
    }
}

/// Whether an error is one of reading or publishing, after which a request is tried again.
fn is_transient(error: &ChatError) -> bool {
    matches!(
        error,
        ChatError::Message(MessageError::Read(_) | MessageError::Publish(_))
    )
}

/// Whether this device may sign an admin's operations without the user. A restored roster may be outdated.
fn acts_as_admin(private: Private<'_>, group: &Group, own: Account) -> Result<bool, StoreError> {
    Ok(group.roster.is_admin(own)
        && group.has(own)
        && group.state(own) == ChatState::Joined
        && CatchUp::of(private).may_send_to_groups()?
        && !group.is_exhausted(private, own)?)
}

/// When this device confirms the members who have joined by a link. The owner's turn is first.
pub(super) fn confirmation_time(
    private: Private<'_>,
    group: &Group,
    own: Account,
    now: Millis,
) -> Result<Option<Millis>, StoreError> {
    let roster = &group.roster;
    if roster.members.values().all(|one| one.link.is_none()) || !acts_as_admin(private, group, own)?
    {
        return Ok(None);
    }
    let earlier = roster.appointments.values().filter(|one| **one < own);
    let turn = match roster.owner == Some(own) {
        true => 1,
        false => 2 + earlier.count() as u64,
    };
    Ok(Some(super::pacing::after(
        group.pacing.last_operation,
        turn * CONFIRMATION_DELAY,
        now,
    )))
}

/// What an admin's device does about a group's links without the user.
enum Task {
    /// Admits or refuses those who have sent this link's ticket.
    Admit(Box<ManagedLink>),
    /// Signs a revocation that was interrupted, or that of a link which has ended, so that no backdated join counts.
    Revoke(Account),
}

/// `confirmed` gives the time that a peer confirms, without which no link ends.
fn tasks(
    private: Private<'_>,
    own: Account,
    now: Millis,
    confirmed: impl Fn() -> Millis,
) -> Result<Vec<(Peer, Task)>, StoreError> {
    let mut all = Vec::new();
    for group in Group::all(private)? {
        let mut due = Vec::new();
        for (key, link) in &group.roster.links {
            let row = private.document::<ManagedLink>(&link.terms.id)?;
            let row = row.filter(|row| row.group == Some(group.id));
            let is_revoked = |row: &ManagedLink| {
                row.revoked
                    .is_some_and(|at| row.hosted.is_closed || at.abs_diff(now) >= CLOSING_TIMEOUT)
            };
            let end = link.terms.expires + GRACE_PERIOD;
            if now > end && confirmed() > end || row.as_ref().is_some_and(is_revoked) {
                due.push(Task::Revoke(*key));
            } else if let Some(row) =
                row.filter(|row| !row.terms.approve && !row.applicants.is_empty())
            {
                due.push(Task::Admit(Box::new(row)));
            }
        }
        if !due.is_empty() && acts_as_admin(private, &group, own)? {
            all.extend(due.into_iter().map(|task| (group.id.peer(), task)));
        }
    }
    Ok(all)
}

pub(crate) fn has_tasks(
    private: Private<'_>,
    own: Account,
    now: Millis,
    confirmed: impl Fn() -> Millis,
) -> Result<bool, StoreError> {
    Ok(!tasks(private, own, now, confirmed)?.is_empty())
}

/// Does what [`has_tasks`] checks for.
pub(crate) fn run_tasks(
    home: &Home,
    writer: &Writer<'_>,
    now: Millis,
    confirmed: Millis,
) -> Result<(), ChatError> {
    let private = writer.private();
    for (id, task) in tasks(private, home.account()?, now, || confirmed)? {
        let Some(group) = Group::load(private, id)? else {
            continue;
        };
        manage::edit(home, writer, group, now, |editor| match task {
            Task::Admit(mut row) => {
                for applicant in std::mem::take(&mut row.applicants) {
                    let account = applicant.account;
                    let is_spent =
                        editor
                            .group
                            .roster
                            .links
                            .get(&row.terms.key)
                            .is_some_and(|link| {
                                let taken = link.users.union(&row.hosted.admitted);
                                taken.filter(|one| **one != account).count()
                                    >= link.terms.limit() as usize
                            });
                    let outcome = match is_spent && !editor.group.has(account) {
                        true => Err(Denial::UsedUp),
                        false => editor.admit(row.terms.key, account)?,
                    };
                    if let Err(denial) = outcome {
                        row.answer(applicant, Some(denial));
                    }
                }
                Ok(private.put_document(&*row)?)
            }
            Task::Revoke(key) => editor.revoke_link(key),
        })?;
    }
    Ok(())
}
