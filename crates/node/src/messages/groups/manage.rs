//! Signs the user's messages and operations.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    chat::MessageId,
    details::Details,
    group::{Body, Content, Entry, GroupId, MAX_MEMBERS, MAX_NAME, MAX_PICTURE, Operation},
};
use ourspace_protocol::{account::Account, feed::clean, time::Millis};
use ourspace_store::{MessageBody, Writer};

use super::state::{ChatState, Group, Source};
use crate::{
    home::Home,
    identity::{Identity, successors},
    messages::{ChatError, MessageError, history},
    people::friends::FriendError,
    publishing::attach,
};

const MAX_GROUPS: usize = 20;
/// How often a device asks for missing entries without a cause, and an admin repeats invitations.
const REQUEST_INTERVAL: Millis = 7 * 24 * 3_600_000;
/// For how long removals are repeated with that.
const REMOVAL_NOTICE: Millis = 13 * REQUEST_INTERVAL;

/// A change to a group.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ChatChange {
    /// Accepts the invitation.
    Join,
    /// Leaves, or declines the invitation.
    Leave,
    /// Invites accounts.
    Add(Vec<Account>),
    /// Removes a member, or withdraws an invitation.
    Remove(Account),
    /// Makes a member an admin, or no longer one.
    Admin(Account, bool),
    /// Sets the name.
    Rename(String),
    /// Sets the picture from an image file, or removes it if there are no bytes.
    Picture(Vec<u8>),
}

/// A group within a transaction.
pub(crate) struct Editor<'a> {
    writer: &'a Writer<'a>,
    identity: Identity,
    now: Millis,
    pub(crate) group: Group,
}

/// Runs a job on a group, and stores the result.
pub(crate) fn edit<T>(
    home: &Home,
    writer: &Writer<'_>,
    group: Group,
    now: Millis,
    job: impl FnOnce(&mut Editor<'_>) -> Result<T, ChatError>,
) -> Result<T, ChatError> {
    let mut editor = Editor {
        writer,
        identity: Identity::load(home).map_err(FriendError::from)?,
        now,
        group,
    };
    let value = job(&mut editor)?;
    editor.group.save(writer, editor.own(), now)?;
    Ok(value)
}

impl Editor<'_> {
    fn own(&self) -> Account {
        self.identity.account
    }

    fn sign(&mut self, body: Body, file: MessageBody) -> Result<MessageId, ChatError> {
        let own = self.own();
        let Identity { grant, device, .. } = &self.identity;
        let under = self
            .group
            .roster
            .appointment(own)
            .filter(|_| matches!(body, Body::Operation(_)));
        let content = Content {
            group: self.group.id,
            seq: self.group.held.next(device.address()),
            under,
            body,
        };
        let payload = content
            .sign(
                self.now.max(self.group.last_date + 1),
                (grant.get(), device),
            )
            .map_err(FriendError::from)?;
        let entry = Entry::verify(&payload).map_err(FriendError::from)?;
        self.group.insert(
            self.writer,
            own,
            self.now,
            &entry,
            &payload,
            Source::User(file),
        )?;
        self.writer
            .private()
            .queue_entry(entry.id, None, self.now)?;
        Ok(entry.id)
    }

    fn operate(&mut self, operation: Operation) -> Result<(), ChatError> {
        if self.group.is_exhausted(self.writer.private(), self.own())? {
            return Err(ChatError::TooManyChanges);
        }
        self.sign(Body::Operation(operation), MessageBody::Text)
            .map(drop)
    }

    fn check_joined(&self) -> Result<(), ChatError> {
        match self.group.state(self.own()) {
            ChatState::Joined => Ok(()),
            ChatState::Invited => Err(ChatError::NotJoined),
            ChatState::Left | ChatState::Removed => Err(ChatError::NotInGroup),
        }
    }

    fn check_admin(&self) -> Result<(), ChatError> {
        self.check_joined()?;
        self.group
            .roster
            .is_admin(self.own())
            .then_some(())
            .ok_or(ChatError::NotAdmin)
    }

    fn check_group_limit(&self) -> Result<(), ChatError> {
        let joined = Group::all(self.writer.private())?
            .into_iter()
            .filter(|one| one.state(self.own()) == ChatState::Joined);
        (joined.count() < MAX_GROUPS)
            .then_some(())
            .ok_or(ChatError::TooManyGroups)
    }

    pub(crate) fn create(&mut self, name: &str, members: &[Account]) -> Result<GroupId, ChatError> {
        self.check_group_limit()?;
        let salt = MessageId(attach::rng()?.bytes());
        self.group.id = GroupId::new(self.own(), salt);
        self.operate(Operation::Create { salt })?;
        self.change(ChatChange::Rename(name.to_owned()))?;
        self.add(members)?;
        Ok(self.group.id)
    }

    pub(crate) fn send(
        &mut self,
        text: String,
        body: MessageBody,
        details: Details,
    ) -> Result<MessageId, ChatError> {
        self.check_joined()?;
        let timer =
            Some(self.group.timer()).filter(|seconds| *seconds > 0 && details.event.is_none());
        self.sign(
            Body::Message {
                text,
                file: history::shared_file(&body),
                details: Details {
                    timer: timer.or(details.timer),
                    ..details
                },
            },
            body,
        )
    }

    pub(crate) fn set_timer(&mut self, seconds: u32) -> Result<(), ChatError> {
        self.check_admin()?;
        self.operate(Operation::Timer { seconds })
    }

    /// A picture must come from [`shrink`].
    pub(crate) fn change(&mut self, change: ChatChange) -> Result<(), ChatError> {
        let own = self.own();
        let state = self.group.state(self.own());
        match change {
            ChatChange::Remove(account) if account == own => self.change(ChatChange::Leave),
            // A refusal that nobody has been told of can be taken back.
            ChatChange::Join
                if state != ChatState::Invited && self.group.accepted != Some(false) =>
            {
                self.check_joined()
            }
            ChatChange::Leave if matches!(state, ChatState::Left | ChatState::Removed) => Ok(()),
            ChatChange::Join => {
                self.check_group_limit()?;
                (self.group.accepted, self.group.request) = (Some(true), None);
                self.maintain()
            }
            ChatChange::Leave => {
                self.group.accepted = Some(false);
                self.maintain()
            }
            _ if let Err(error) = self.check_admin() => Err(error),
            ChatChange::Add(accounts) => self.add(&accounts),
            ChatChange::Remove(account) | ChatChange::Admin(account, _)
                if !self.group.has(account) =>
            {
                Err(ChatError::NotAMember(account))
            }
            ChatChange::Remove(account) => self
                .set_admin(account, false)
                .and_then(|()| self.remove(account)),
            ChatChange::Admin(account, is_admin) => self.set_admin(account, is_admin),
            ChatChange::Rename(name) => {
                match clean::line(&name, usize::MAX).filter(|name| name.len() <= MAX_NAME) {
                    Some(name) if name == self.group.name() => Ok(()),
                    Some(name) => self.operate(Operation::Name { name }),
                    None => Err(ChatError::Name),
                }
            }
            ChatChange::Picture(webp) => self.operate(Operation::Picture { webp }),
        }
    }

    fn add(&mut self, accounts: &[Account]) -> Result<(), ChatError> {
        let roster = &self.group.roster;
        let mut members = BTreeMap::new();
        for account in accounts
            .iter()
            .copied()
            .filter(|account| !self.group.has(*account))
        {
            if self.writer.denies_account(account)? {
                return Err(MessageError::Blocked(account).into());
            }
            if let Some(moved) = successors::suspension(self.writer.private(), account)? {
                return Err(MessageError::Target(moved.refusal("nobody was invited")).into());
            }
            members.insert(
                account,
                roster
                    .former
                    .get(&account)
                    .map_or(1, |old| old.round.saturating_add(1)),
            );
        }
        if roster.members.len() + members.len() > MAX_MEMBERS {
            return Err(ChatError::Full);
        }
        if !members.is_empty() {
            self.operate(Operation::Add { members })?;
        }
        self.queue_operations()
    }

    /// A new member needs all operations to verify the invitation.
    fn queue_operations(&self) -> Result<(), ChatError> {
        let private = self.writer.private();
        Ok(private
            .operations(self.group.id)?
            .iter()
            .try_for_each(|one| private.queue_entry(one.id, None, self.now))?)
    }

    fn remove(&mut self, account: Account) -> Result<(), ChatError> {
        let round = self
            .group
            .roster
            .members
            .get(&account)
            .ok_or(ChatError::NotAMember(account))?
            .round;
        self.operate(Operation::Remove { account, round })?;
        // Others may have accepted more of their messages.
        self.group.request_missing(self.now);
        Ok(())
    }

    fn set_admin(&mut self, account: Account, is_admin: bool) -> Result<(), ChatError> {
        let roster = &self.group.roster;
        match is_admin {
            _ if roster.is_admin(account) == is_admin => Ok(()),
            _ if roster.owner != Some(self.own()) || account == self.own() => {
                Err(ChatError::NotOwner)
            }
            true => self.operate(Operation::Appoint { account }),
            false => roster
                .dismissals(account)
                .into_iter()
                .try_for_each(|one| self.operate(one)),
        }
    }

    /// An owner who is the last admin appoints the longest-standing member first.
    fn leave(&mut self) -> Result<(), ChatError> {
        let own = self.own();
        let roster = &self.group.roster;
        let others = roster
            .members
            .iter()
            .filter(|(account, _)| **account != own);
        let heir = others
            .min_by_key(|(account, one)| (!one.joined, !roster.is_admin(**account), one.date));
        if let Some(account) = heir
            .map(|(account, _)| *account)
            .filter(|_| roster.owner == Some(own))
        {
            self.set_admin(account, true)?;
        }
        self.remove(own)
    }

    /// Does what [`is_due`] finds.
    fn maintain(&mut self) -> Result<(), ChatError> {
        let own = self.own();
        if let Some(member) = self.group.roster.members.get(&own).copied() {
            match self.group.accepted.take() {
                Some(true) if !member.joined => self.operate(Operation::Join {
                    round: member.round,
                })?,
                Some(false) => self.leave()?,
                _ => {}
            }
        }
        while let Some(admin) = departed_admin(&self.group, own) {
            self.set_admin(admin, false)?;
        }
        if needs_request(&self.group, own, self.now) {
            self.group.request_missing(self.now);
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
        }
        Ok(())
    }
}

/// An image as a group's picture.
pub(crate) fn shrink(image: Vec<u8>) -> Result<Vec<u8>, ChatError> {
    let image = attach::decodable(image).map_err(ChatError::Picture)?;
    match ourspace_media::icon(&image, 128).map_err(ChatError::Picture)? {
        webp if webp.len() <= MAX_PICTURE => Ok(webp),
        _ => ourspace_media::icon(&image, 48).map_err(ChatError::Picture),
    }
}

/// An admin who has left, if the user is the owner and so has to dismiss them.
fn departed_admin(group: &Group, own: Account) -> Option<Account> {
    let mut admins = group.roster.appointments.values().copied();
    admins.find(|admin| {
        group.roster.former.contains_key(admin) && group.roster.owner == Some(own) && group.has(own)
    })
}

fn needs_request(group: &Group, own: Account, now: Millis) -> bool {
    group.state(own) == ChatState::Joined
        && group
            .request
            .as_ref()
            .is_none_or(|(_, at)| at.abs_diff(now) >= REQUEST_INTERVAL)
}

fn is_due(group: &Group, own: Account, now: Millis) -> bool {
    group.accepted.is_some() && group.has(own)
        || departed_admin(group, own).is_some()
        || needs_request(group, own, now)
}

/// Signs answers that were waiting for the roster, dismisses admins who have left, and asks for
/// missing entries. True if any group has changed.
pub(crate) fn maintain(home: &Home, own: Account, now: Millis) -> Result<bool, ChatError> {
    let mut due = Group::all(home.store().read()?.private()?)?;
    due.retain(|group| is_due(group, own, now));
    for one in &due {
        home.store().write(|writer| {
            let group = Group::load(writer.private(), one.id.peer())?.ok_or(ChatError::Unknown)?;
            edit(home, writer, group, now, |editor| editor.maintain())
        })?;
    }
    Ok(!due.is_empty())
}
