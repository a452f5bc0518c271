//! Group chats.

use ourspace_e2ee::group::{Body, Entry, Link, Operation};
use ourspace_protocol::{account::Account, tox::Peer};

use super::{FollowOptions, FollowTarget, FollowsError, Snapshot, Wake};
use crate::{
    handle::Chats,
    hosting::client::{self, Host},
    messages::{
        ChatChange, ChatError, ChatState, ChatView, contacts,
        groups::{Group, manage},
    },
    payments::names::LookupError,
    reading::read::ReadError,
};

/// Methods fail with a [`ChatError`], and change nothing then.
impl Chats<'_> {
    /// Creates a group that the user owns, and invites its members.
    pub fn create(self, name: &str, members: &[Account]) -> Result<ChatView, ChatError> {
        contacts::refresh(self.0.home(), self.0.account(), self.0.now())?;
        let id = self.0.messages().write(|writer| {
            manage::edit(
                self.0.home(),
                writer,
                Group::default(),
                self.0.now(),
                |editor| editor.create(name, members),
            )
        })?;
        self.chat_changed(id.peer())
    }

    /// Applies changes to a group, all or none of them.
    pub fn change(self, id: Peer, mut changes: Vec<ChatChange>) -> Result<ChatView, ChatError> {
        for change in &mut changes {
            if let ChatChange::Picture(image) = change
                && !image.is_empty()
            {
                *image = manage::shrink(std::mem::take(image))?;
            }
        }
        self.0.messages().write(|writer| {
            let group = Group::load(writer.private(), id)?.ok_or(ChatError::Unknown)?;
            manage::edit(self.0.home(), writer, group, self.0.now(), |editor| {
                changes.into_iter().try_for_each(|one| editor.change(one))
            })
        })?;
        self.chat_changed(id)
    }

    /// Follows the members of a group whom the user does not follow yet, and returns them. The follows are quiet,
    /// because a public list would reveal the group.
    pub fn follow_members(self, chat: &ChatView) -> Result<Vec<Account>, FollowsError> {
        let snapshot = self.0.snapshot().map_err(LookupError::from)?;
        let new = snapshot
            .unfollowed_members(chat)
            .map_err(LookupError::from)?;
        drop(snapshot);
        let options = FollowOptions {
            quiet: Some(true),
            ..FollowOptions::default()
        };
        for account in &new {
            self.0.follow(&FollowTarget::Account(*account), &options)?;
        }
        Ok(new)
    }

    /// The members of groups whose feeds are not followed yet. In a large group, only the inviter looks
    /// a member up, and passes the record on.
    pub(super) fn new_chat_members(self) -> Result<Vec<Account>, ourspace_store::StoreError> {
        let reader = self.0.home().store().read()?;
        let mut new = Vec::new();
        let follows = reader.follow_modes()?;
        for account in reader.private()?.chat_members()? {
            new.extend(
                (!follows.quiet.contains(&account)
                    && !follows.public.contains(&account)
                    && !reader.denies_account(account)?)
                .then_some(account),
            );
        }
        if !new.is_empty() {
            let own = self.0.account();
            // Nobody passes on the records of those who join by a link, except a mirror to its users.
            let has_mirror = client::hosts(&reader)?.iter().any(Host::is_active);
            for group in Group::all(reader.private()?)?
                .iter()
                .filter(|one| one.is_large())
            {
                new.retain(|account| {
                    let roster = &group.roster;
                    let has_used =
                        |link: &Link| link.users.contains(account) || link.users.contains(&own);
                    roster.members.get(account).is_none_or(|one| one.by == own)
                        || !has_mirror && roster.links.values().any(has_used)
                });
            }
        }
        Ok(new)
    }

    fn chat_changed(self, id: Peer) -> Result<ChatView, ChatError> {
        self.0.daemon().wake(Wake::Changed);
        self.0.refresh_clients();
        self.0.snapshot()?.chat(id)
    }
}

impl Snapshot<'_> {
    /// The groups that the user is in, was in or is invited to, by name.
    pub fn chats(&self) -> Result<Vec<ChatView>, ReadError> {
        let mut all = Group::all(self.reader.private()?)?;
        all.retain(|one| !one.name().is_empty());
        all.sort_by_cached_key(|one| one.name().to_lowercase());
        all.iter()
            .map(|one| ChatView::new(&self.reader, self.own, self.now, one))
            .collect()
    }

    /// One group.
    pub fn chat(&self, id: Peer) -> Result<ChatView, ChatError> {
        let group = Group::load(self.reader.private()?, id)?.ok_or(ChatError::Unknown)?;
        Ok(ChatView::new(&self.reader, self.own, self.now, &group)?)
    }

    /// A group's picture, as WebP. It is empty if there is none.
    pub fn chat_picture(&self, id: Peer) -> Result<Vec<u8>, ChatError> {
        let private = self.reader.private()?;
        let picture = Group::load(private, id)?
            .ok_or(ChatError::Unknown)?
            .roster
            .picture;
        let payload = picture
            .map(|(id, _)| private.entry_payload(id))
            .transpose()?
            .flatten();
        Ok(
            match payload
                .and_then(|payload| Entry::verify(&payload).ok())
                .map(|entry| entry.content.body)
            {
                Some(Body::Operation(Operation::Picture { webp })) => webp,
                _ => Vec::new(),
            },
        )
    }

    /// The members who have joined a group that the user is in, and whom the user neither follows, mutes nor blocks.
    pub fn unfollowed_members(&self, chat: &ChatView) -> Result<Vec<Account>, ReadError> {
        let mut all = Vec::new();
        for one in chat
            .members
            .iter()
            .filter(|one| one.joined && chat.state == ChatState::Joined)
        {
            all.extend(self.may_suggest(one.account)?.then_some(one.account));
        }
        Ok(all)
    }
}
