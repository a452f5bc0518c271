//! Group chats.

use ourspace_e2ee::{community::Admission, group::GroupId};
use ourspace_protocol::{account::Account, limits::CLOCK_SKEW, time::Millis, tox::Peer};
use ourspace_store::ChangeScope;

use super::{Chats, FollowOptions, FollowTarget, FollowsError, Snapshot};
use crate::{
    communities::{
        CommunityError, Decision,
        editor::Editor,
        groups::{children, entering, messages},
        keys, membership,
    },
    home::held::Scope,
    identity::Identity,
    messages::{ChatAccess, ChatChange, ChatError, ChatState, ChatView, groups::Group, shrink},
    payments::names::LookupError,
    people::friends::FriendError,
    publishing::clearance::{Clearance, Heard},
    reading::read::ReadError,
    waiting::{self, Action},
};

/// Methods fail with a [`ChatError`], and change nothing then.
impl Chats<'_> {
    /// Creates a group that the user owns, and invites its members.
    pub fn create(self, name: &str, members: &[Account]) -> Result<ChatView, ChatError> {
        self.create_in(None, ChatAccess::Invitation, name, members)
    }

    /// The same inside a community, if one is given. Only its moderators can create a chat that needs no invitation.
    pub fn create_in(
        self,
        community: Option<Peer>,
        access: ChatAccess,
        name: &str,
        members: &[Account],
    ) -> Result<ChatView, ChatError> {
        let identity = Identity::load(self.0.home()).map_err(FriendError::from)?;
        let now = self.0.safe_time();
        let admission = match access {
            ChatAccess::Everyone => Admission::Everyone,
            ChatAccess::Open => Admission::Open,
            ChatAccess::Invitation => Admission::Invitation,
        };
        let created = self.0.communities().write(|writer| {
            let parent = |id| {
                children::new_parent(
                    writer.private(),
                    identity.account,
                    membership::id_of(id)?,
                    admission,
                )
            };
            let parent = community.map(parent).transpose()?;
            Ok(Editor::create_group(writer, &identity, name, members, parent, now)?.id)
        });
        self.0
            .snapshot()?
            .chat(created.map_err(CommunityError::of_chat)?.peer())
    }

    /// Applies changes to a group. A removal, a dismissal and an admin's departure wait at the gate if no holder answers.
    pub fn change(self, id: Peer, changes: Vec<ChatChange>) -> Result<ChatView, ChatError> {
        let own = self.0.account();
        let mut gated = Vec::new();
        let mut edits = Vec::new();
        for change in changes {
            match change {
                ChatChange::Join => self.join(id)?,
                ChatChange::Leave => gated.push(Action::Leave),
                ChatChange::Remove(account) if account == own => gated.push(Action::Leave),
                ChatChange::Remove(account) => gated.push(Action::Decide(Decision::Ban {
                    account,
                    erase: false,
                })),
                ChatChange::Admin(account, false) => {
                    gated.push(Action::Decide(Decision::Dismiss(account)))
                }
                ChatChange::Picture(image) if !image.is_empty() => {
                    edits.push(ChatChange::Picture(shrink(image)?))
                }
                change => edits.push(change),
            }
        }
        if !edits.is_empty() {
            self.edit(id, |editor| {
                edits.into_iter().try_for_each(|one| {
                    waiting::take_back(editor, &one)?;
                    editor.change_group(one)
                })
            })?;
        }
        for action in gated {
            let group = self.load(id)?;
            match group.check_joined(own) {
                Err(_) if action == Action::Leave => self.answer(id, false)?,
                checked => {
                    checked?;
                    let sent = self
                        .0
                        .gate()
                        .submit(Scope::Community(group.id), action, None);
                    sent.map_err(CommunityError::of_chat)?;
                }
            }
        }
        self.0.snapshot()?.chat(id)
    }

    fn load(self, id: Peer) -> Result<Group, ChatError> {
        Group::load(self.0.home().store().read()?.private()?, id)?.ok_or(ChatError::Unknown)
    }

    /// Signs entries in a group that the user is in.
    pub(crate) fn edit(
        self,
        id: Peer,
        job: impl FnOnce(&mut Editor<'_, '_>) -> Result<(), CommunityError>,
    ) -> Result<(), ChatError> {
        let group = self.load(id)?;
        group.check_joined(self.0.account())?;
        self.0
            .communities()
            .edit(group.id, job)
            .map_err(CommunityError::of_chat)
    }

    /// Accepts an invitation, or joins a chat that one of the user's communities lists.
    fn join(self, id: Peer) -> Result<(), ChatError> {
        if self
            .load(id)
            .is_ok_and(|group| matches!(group.state, ChatState::Invited | ChatState::Joined))
        {
            return self.answer(id, true);
        }
        let now = self.0.safe_time();
        let entered = self.0.communities().write(|writer| {
            let id = membership::id_of(id)?;
            let listed = children::find_listed(writer.private(), id)?;
            let enter = |(parent, name): (GroupId, String)| {
                children::enter(writer, self.0.account(), parent, id, &name, now)
            };
            listed.map(enter).transpose()
        });
        entered
            .map_err(CommunityError::of_chat)?
            .map_or_else(|| self.answer(id, true), Ok)
    }

    /// Leaves the chats inside a community that the user has left.
    pub(super) fn depart_from(self, parent: GroupId) -> Result<(), CommunityError> {
        let all = Group::all(self.0.home().store().read()?.private()?)?;
        for group in all.iter().filter(|group| group.parent == Some(parent)) {
            match group.state {
                // No holder of the chat answers the user any longer.
                ChatState::Joined => self.depart(Clearance::new(
                    Scope::Community(group.id),
                    Heard::Everything,
                ))?,
                _ => self
                    .answer(group.id.peer(), false)
                    .map_err(CommunityError::Chat)?,
            }
        }
        Ok(())
    }

    /// Accepts or declines an invitation.
    fn answer(self, id: Peer, is_accepted: bool) -> Result<(), ChatError> {
        let group = self.load(id)?;
        if group.state != ChatState::Invited {
            return if is_accepted {
                group.check_joined(self.0.account())
            } else {
                Ok(())
            };
        }
        let identity = Identity::load(self.0.home()).map_err(FriendError::from)?;
        let now = self.0.safe_time();
        let answered = self.0.communities().write(|writer| match is_accepted {
            true => entering::accept(writer, identity.account, &group, now),
            false => entering::decline(writer, &identity, group, now),
        });
        answered.map_err(CommunityError::of_chat)
    }

    /// Leaves a group, after the user's last messages.
    pub(super) fn depart(self, clearance: Clearance) -> Result<(), CommunityError> {
        self.0.communities().edit_with(clearance, |editor| {
            if editor.is_member()? {
                if !messages::unsealed(editor.ledger.writer.private(), editor.own, editor.id)?
                    .is_empty()
                {
                    editor.send_messages(self.corrected_time())?;
                }
                editor.leave_group()?;
            }
            Ok(membership::end(
                editor.ledger.writer,
                editor.own,
                editor.id,
                ChatState::Left,
                editor.ledger.now,
            )?)
        })
    }

    /// The peers' time, if this device's clock is wrong.
    fn corrected_time(self) -> Option<Millis> {
        self.0
            .daemon()
            .peer_time()
            .filter(|time| time.abs_diff(self.0.now()) > CLOCK_SKEW)
    }

    /// Encrypts a group's queued messages, once a holder has answered. Returns whether that is done.
    pub(crate) async fn send_queued(self, id: GroupId) -> Result<bool, CommunityError> {
        let store = self.0.home().store();
        let awaits_key = keys::awaits_key(store.read()?.private()?, id, self.0.safe_time())?;
        if !awaits_key
            && self.0.home().may_sign_unasked()?
            && let Some(clearance) = self.0.gate().ask_to_write(id).await?
        {
            return self.0.communities().edit_with(clearance, |editor| {
                editor.ledger.writer.set_scope(ChangeScope::People);
                if editor.defers_to_others()? {
                    return Ok(false);
                }
                editor.send_messages(self.corrected_time())?;
                Ok(messages::unsealed(editor.ledger.writer.private(), editor.own, id)?.is_empty())
            });
        }
        Ok(false)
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

    /// The accounts that are due an invitation, and whose feeds are not followed yet.
    pub(super) fn new_chat_members(self) -> Result<Vec<Account>, ourspace_store::StoreError> {
        let reader = self.0.home().store().read()?;
        let mut new = Vec::new();
        for account in reader.private()?.chat_members()? {
            new.extend(
                (reader.follow(account)?.is_none() && !reader.denies_account(account)?)
                    .then_some(account),
            );
        }
        Ok(new)
    }
}

impl Snapshot<'_> {
    /// The groups that the user is in, was in or is invited to, by name.
    pub fn chats(&self) -> Result<Vec<ChatView>, ReadError> {
        let mut all = Group::all(self.reader.private()?)?;

        all.sort_by_cached_key(|one| one.name.to_lowercase());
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
        Ok(Group::load(self.reader.private()?, id)?
            .ok_or(ChatError::Unknown)?
            .picture
            .0)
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
