//! Signs the user's messages and operations.

use std::collections::BTreeMap;

use ourspace_e2ee::{
    chat::MessageId,
    details::{Details, Event},
    group::{
        Body, Content, Context, Entry, GroupId, MAX_DESCRIPTION, MAX_MEMBERS, MAX_PICTURE,
        MAX_SEEN, NAME_CHARS, Operation,
    },
};
use ourspace_protocol::{account::Account, feed::clean, time::Millis};
use ourspace_store::{MessageBody, Private, Writer};

use super::{
    audience,
    exchange::MAX_QUEUED,
    order::{Arrival, Source},
    state::{ChatState, Group},
};
use crate::{
    home::{Home, copies},
    identity::{Identity, successors},
    messages::{
        ChatError, MessageError,
        history::{self, MAX_AHEAD},
        readers::Here,
    },
    people::friends::FriendError,
    publishing::attach,
};

const MAX_GROUPS: usize = 20;
/// The queue is cut to so many bytes of messages, which fit the outbox in Base64. That happens only once
/// in `TRIM_INTERVAL` entries, because it encrypts the oldest envelope again.
const MAX_QUEUED_BYTES: usize = 320 * 1024;
pub(crate) const TRIM_INTERVAL: u32 = 32;
/// After a restore, this device skips at least so many sequence numbers, and at most twice as many.
const SEQ_GAP: u32 = 1 << 20;

/// A change to a group.
#[derive(Clone, Debug)]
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
    /// Makes a member the owner. The user stays an admin.
    Owner(Account),
    /// Sets the description, or removes it if it is blank.
    Describe(String),
}

/// A group within a transaction.
pub(crate) struct Editor<'a> {
    pub(super) writer: &'a Writer<'a>,
    identity: Identity,
    pub(super) now: Millis,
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

/// Fails if the user is in the most groups that they can be in, besides this one.
pub(crate) fn check_group_limit(
    private: Private<'_>,
    own: Account,
    id: GroupId,
) -> Result<(), ChatError> {
    let others = Group::all(private)?.into_iter().filter(|one| one.id != id);
    let joined = others.filter(|one| one.state(own) == ChatState::Joined);
    (joined.count() < MAX_GROUPS)
        .then_some(())
        .ok_or(ChatError::TooManyGroups)
}

impl Editor<'_> {
    pub(super) fn own(&self) -> Account {
        self.identity.account
    }

    pub(super) fn device(&self) -> Account {
        self.identity.device.address()
    }

    /// This device's next sequence number. After a restore it skips ahead, because the lost history of the
    /// data directory may have used the next ones.
    fn next_seq(&mut self) -> Result<u32, ChatError> {
        let next = self.group.held.next(self.device());
        let rollbacks = copies::rollbacks(self.writer.private())?;
        if std::mem::replace(&mut self.group.rollbacks, rollbacks) == rollbacks {
            return Ok(next);
        }
        Ok(next.saturating_add(SEQ_GAP + u32::from_le_bytes(attach::rng()?.bytes()) % SEQ_GAP))
    }

    /// The date for a new entry: the clock's time, but later than whatever the entry replaces or follows
    /// (spec 16.4, "Dates"). A date that is far ahead is followed only if the entry replaces it.
    fn date(&self, body: &Body) -> Result<Millis, ChatError> {
        let private = self.writer.private();
        let group = &self.group;
        let replaced = match body {
            Body::Message { details, .. } if let Some(target) = details.target() => {
                let events = private.message_events(group.id.peer(), target)?;
                events
                    .iter()
                    .find(|one| one.author == self.own())
                    .map(|one| one.date)
            }
            Body::Operation(operation) if let Some(id) = group.roster.setting(operation) => private
                .operations(group.id)?
                .iter()
                .find(|one| one.id == id)
                .map(|one| one.date),
            _ => None,
        };
        let last = private
            .messages(group.id.peer(), None, 1)?
            .pop()
            .map(|one| one.date);
        let recent = last
            .into_iter()
            .chain([group.latest])
            .filter(|date| *date < self.now + MAX_AHEAD);
        let earlier = recent.chain(replaced).max().unwrap_or(0);
        Ok(self.now.max(earlier.min(history::MAX_DATE) + 1))
    }

    /// The context of a new entry, which fixes a message's readers and what survives a removal (spec 16.4).
    fn context(&self, body: &Body) -> Result<Context, ChatError> {
        let private = self.writer.private();
        let group = &self.group;
        let mut context = Context::default();
        match body {
            Body::Message { details, .. } if let Some(target) = details.target() => {
                // An edit or a reaction has its target's audience, so it reveals nothing to members who were
                // added since.
                let original = private.edit_context(target)?.unwrap_or_default();
                match details.event {
                    Some(Event::Edit { .. }) => context = original,
                    _ => context.members = original.members,
                }
            }
            Body::Message { .. } => {
                context.after = private
                    .messages(group.id.peer(), None, 1)?
                    .pop()
                    .map(|one| one.id);
                // A roster without the user is incomplete. Without an audience, the date decides who reads.
                if group.has(self.own()) {
                    context.members = group.roster.audience();
                }
            }
            Body::Operation(operation) if let Some(account) = operation.removed() => {
                // A former member can still sign with any date, so the removal lists the entries that came before it.
                let theirs = private
                    .operations(group.id)?
                    .into_iter()
                    .filter(|one| one.author == account);
                context.seen = private.latest_entries_by(group.id, account, MAX_SEEN)?;
                context
                    .seen
                    .extend(theirs.rev().take(MAX_SEEN).map(|one| one.id));
            }
            Body::Operation(_) => {}
        }
        Ok(context)
    }

    fn sign(&mut self, body: Body, file: MessageBody) -> Result<MessageId, ChatError> {
        let own = self.own();
        if !matches!(body, Body::Operation(Operation::Join { .. })) {
            self.group.enter(self.now);
            self.group.pacing.stop_awaiting();
        }
        let date = self.date(&body)?;
        let content = Content {
            group: self.group.id,
            seq: self.next_seq()?,
            under: self
                .group
                .roster
                .appointment(own)
                .filter(|_| matches!(body, Body::Operation(_))),
            context: Some(self.context(&body)?),
            body,
        };
        let Identity { grant, device, .. } = &self.identity;
        let payload = content
            .sign(date, (grant.get(), device))
            .map_err(FriendError::from)?;
        let entry = &Entry::verify(&payload).map_err(FriendError::from)?;
        let arrival = Arrival {
            writer: self.writer,
            own,
            now: self.now,
            entry,
        };
        self.group.insert(&arrival, &payload, Source::User(file))?;
        self.writer
            .private()
            .queue_entry(entry.id, None, self.now)?;
        if entry.operation().is_none() {
            let here = Here {
                own,
                device: self.device(),
                now: self.now,
            };
            audience::complete_if_alone(self.writer.private(), here, &self.group, entry.id)?;
        }
        self.group.relay(self.writer.private(), self.now)?;
        if entry.content.seq % TRIM_INTERVAL == 0 {
            self.writer
                .private()
                .trim_queue(self.group.id, MAX_QUEUED_BYTES, MAX_QUEUED)?;
        }
        Ok(entry.id)
    }

    pub(super) fn operate(&mut self, operation: Operation) -> Result<(), ChatError> {
        self.sign_operation(operation).map(drop)
    }

    pub(super) fn sign_operation(&mut self, operation: Operation) -> Result<MessageId, ChatError> {
        if self.group.is_exhausted(self.writer.private(), self.own())? {
            return Err(ChatError::TooManyChanges);
        }
        self.sign(Body::Operation(operation), MessageBody::Text)
    }

    fn check_joined(&self) -> Result<(), ChatError> {
        match self.group.state(self.own()) {
            ChatState::Joined => Ok(()),
            ChatState::Invited => Err(ChatError::NotJoined),
            ChatState::Left | ChatState::Removed => Err(ChatError::NotInGroup),
        }
    }

    /// Fails unless the user is an admin. An heir first claims an ownerless group, and so becomes one.
    ///
    /// It also confirms the joins by links, so that no change that follows voids one that the user knows of.
    pub(super) fn check_admin(&mut self) -> Result<(), ChatError> {
        self.check_joined()?;
        self.settle_owner()?;
        match self.group.roster.is_admin(self.own()) {
            true => self.confirm_joins(),
            false => Err(ChatError::NotAdmin),
        }
    }

    fn check_group_limit(&self) -> Result<(), ChatError> {
        check_group_limit(self.writer.private(), self.own(), self.group.id)
    }

    pub(crate) fn create(&mut self, name: &str, members: &[Account]) -> Result<GroupId, ChatError> {
        self.check_group_limit()?;
        let salt = MessageId(attach::rng()?.bytes());
        self.group.id = GroupId::new(self.own(), salt);
        self.operate(Operation::Create { salt })?;
        self.change(ChatChange::Rename(name.to_owned()))?;
        self.add(members, None)?;
        Ok(self.group.id)
    }

    pub(crate) fn send(
        &mut self,
        text: String,
        body: MessageBody,
        mut details: Details,
    ) -> Result<MessageId, ChatError> {
        self.check_joined()?;
        // An edit may have to stand in for its target.
        if let Some(Event::Edit { target, .. }) = details.event
            && let Some(message) = self
                .writer
                .private()
                .message(self.group.id.peer(), target)?
        {
            details.reply_to = self
                .writer
                .private()
                .details(message.number)?
                .and_then(|one| one.details.reply_to);
        }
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

    /// Applies a change that the user has asked for. A picture must come from [`shrink`].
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
                self.group.pacing.accept(self.now);
                self.maintain()
            }
            ChatChange::Leave => {
                self.group.accepted = Some(false);
                self.maintain()
            }
            // All remaining changes are for admins only.
            _ if let Err(error) = self.check_admin() => Err(error),
            ChatChange::Add(accounts) => self.add(&accounts, None),
            ChatChange::Remove(account)
            | ChatChange::Admin(account, _)
            | ChatChange::Owner(account)
                if !self.group.has(account) =>
            {
                Err(ChatError::NotAMember(account))
            }
            ChatChange::Remove(account) => self
                .set_admin(account, false)
                .and_then(|()| self.remove(account)),
            ChatChange::Admin(account, is_admin) => self.set_admin(account, is_admin),
            ChatChange::Owner(account) => self.hand_over(account),
            ChatChange::Rename(name) => match clean::line(&name, usize::MAX) {
                Some(name) if name == self.group.name() => Ok(()),
                Some(name) if name.chars().count() <= NAME_CHARS => {
                    self.operate(Operation::Name { name })
                }
                _ => Err(ChatError::Name),
            },
            ChatChange::Picture(webp) => self.operate(Operation::Picture { webp }),
            ChatChange::Describe(text) => match clean::text(&text).trim() {
                text if text.len() > MAX_DESCRIPTION => Err(ChatError::Description),
                text if text == self.group.description() => Ok(()),
                text => self.operate(Operation::Description {
                    text: text.to_owned(),
                }),
            },
        }
    }

    /// Invites accounts. `link` is the key of the link that they have used.
    pub(super) fn add(
        &mut self,
        accounts: &[Account],
        link: Option<Account>,
    ) -> Result<(), ChatError> {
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
            // A former member needs the next round, because a removal beats an addition of the same one.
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
            let own = self.own();
            // Earlier messages get their audience first, so that no wrong date lets the new members read them.
            self.group.close_history(self.writer.private(), own)?;
            self.operate(Operation::Add { members, link })?;
        }
        self.queue_operations()
    }

    /// Queues all operations again, because a new member needs them to verify the invitation.
    pub(super) fn queue_operations(&self) -> Result<(), ChatError> {
        let private = self.writer.private();
        Ok(private
            .operations(self.group.id)?
            .iter()
            .try_for_each(|one| private.queue_entry(one.id, None, self.now))?)
    }

    pub(super) fn remove(&mut self, account: Account) -> Result<(), ChatError> {
        let round = self
            .group
            .roster
            .members
            .get(&account)
            .ok_or(ChatError::NotAMember(account))?
            .round;
        self.operate(Operation::Remove { account, round })?;
        // Another admin may have accepted more of their messages. A large group leaves those to the next
        // request, because this one would make the version too large to be pushed.
        if !self.group.is_large() {
            self.group.pacing.has_narrow_request = false;
            self.group.request_missing(self.now);
        }
        Ok(())
    }

    /// Appoints or dismisses an admin. Only the owner may, and not for themselves.
    ///
    /// Removing a member calls this first, so only the owner can remove an admin, and nobody the owner.
    pub(super) fn set_admin(&mut self, account: Account, is_admin: bool) -> Result<(), ChatError> {
        let roster = &self.group.roster;
        match is_admin {
            _ if roster.is_admin(account) == is_admin => Ok(()),
            _ if roster.owner != Some(self.own()) || account == self.own() => {
                Err(ChatError::NotOwner)
            }
            true => self.operate(Operation::Appoint { account }),
            false => {
                // A dismissal ends the admin's links.
                self.confirm_joins()?;
                let dismissals = self.group.roster.dismissals(account);
                dismissals.into_iter().try_for_each(|one| self.operate(one))
            }
        }
    }
}

/// Scales an image down to a group's picture, in WebP.
pub(crate) fn shrink(image: Vec<u8>) -> Result<Vec<u8>, ChatError> {
    let image = attach::decodable(image).map_err(ChatError::Picture)?;
    match ourspace_media::icon(&image, 128).map_err(ChatError::Picture)? {
        webp if webp.len() <= MAX_PICTURE => Ok(webp),
        _ => ourspace_media::icon(&image, 48).map_err(ChatError::Picture),
    }
}
