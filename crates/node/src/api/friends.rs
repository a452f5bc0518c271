//! Friends and audiences.

use ourspace_e2ee::request::Request;
use ourspace_protocol::account::Account;
use ourspace_store::EventAnswer;

use ourspace_store::Writer;

use super::{FollowTarget, FollowsError, Intent, LookError, Snapshot, Wake};
use crate::{
    blog::articles::{ArticleDraft, PlannedPost, drafts},
    handle::Friends,
    home::catch_up::CatchUp,
    home::held::Scope,
    people::friends::{
        AudienceView, FriendError, FriendState, FriendStats, FriendView, GroupEdit, UnreadablePost,
        manage, receive, relay, roster, share, view,
    },
    publishing::{compose::Relation, publish::PublishError},
    reading::read::ReadError,
    sync::network::NodeEvent,
    waiting::{self, Action},
};

/// Methods fail with a [`FriendError`], and change nothing then.
impl Friends<'_> {
    /// The account that an address, a name or an invite link stands for. A link's peers are dialed.
    pub fn target(self, target: &FollowTarget) -> Result<Account, FollowsError> {
        match self.0.locate(target) {
            Err(LookError::Name(error)) => Err(error.into()),
            located => located.map_err(|_| FriendError::NotAPerson.into()),
        }
    }

    /// Sends friend requests, or accepts them. The accounts are followed quietly unless they are
    /// followed already. With `history` they may read the user's earlier posts for friends.
    pub fn add(self, accounts: &[Account], history: bool) -> Result<(), FriendError> {
        self.0.recovery().accept_moves_to(accounts)?;
        self.changed(manage::add(self.0.home(), self.0.now(), accounts, history))?;
        for account in accounts {
            self.0.daemon().find(*account, Vec::new());
        }
        Ok(())
    }

    /// Removes friends, cancels requests or declines them.
    pub fn remove(self, accounts: &[Account]) -> Result<(), FriendError> {
        self.changed(manage::remove(self.0.home(), self.0.now(), accounts))
    }

    /// Confirms some or all of the friends and group members that a revoked device added, or that
    /// a restored list has. Naming a friend who has moved confirms their successor.
    pub fn confirm(self, only: Option<&[Account]>) -> Result<(), FriendError> {
        let only = only
            .map(|accounts| self.0.recovery().accept_moves_of(accounts))
            .transpose()?;
        self.changed(manage::confirm(
            self.0.home(),
            self.0.now(),
            only.as_deref(),
        ))
    }

    /// Creates a group or changes its members.
    pub fn edit_group(self, name: &str, edit: &GroupEdit) -> Result<(), FriendError> {
        self.changed(manage::edit_group(self.0.home(), self.0.now(), name, edit))
    }

    /// Closes a group to new posts. Those that are scheduled for it stay as drafts.
    pub fn delete_group(self, name: &str) -> Result<(), FriendError> {
        let store = self.0.home().store();
        let group = roster::group(store.read()?.private()?, name)?;
        let group = group.ok_or_else(|| FriendError::UnknownAudience(name.to_owned()))?;
        let posts = self.scheduled_for(name)?;
        let unschedule = |writer: &Writer<'_>, id| {
            let problem = FriendError::DeletedAudience(group.name.clone()).to_string();
            drafts::reschedule(writer, id, None, Some(problem))?;
            drafts::update(writer, id, |draft| {
                draft
                    .post
                    .iter_mut()
                    .for_each(|post| post.audience_id = Some(group.id));
            })
        };
        store
            .write(|writer| {
                posts
                    .iter()
                    .try_for_each(|post| unschedule(writer, post.id).map(drop))
            })
            .map_err(|error| PublishError::refused(error.to_string()))?;
        self.changed(manage::delete_group(self.0.home(), self.0.now(), name))
    }

    /// The posts that are scheduled for a group.
    pub fn scheduled_for(self, name: &str) -> Result<Vec<ArticleDraft>, FriendError> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        let id = roster::group(private, name)?.map(|group| group.id);
        let is_meant = |post: &PlannedPost| match post.audience_id {
            Some(planned) => Some(planned) == id,
            None => post.audience.trim().to_lowercase() == name.trim().to_lowercase(),
        };
        let mut all = private.drafts::<ArticleDraft>()?;
        all.retain(|draft| draft.post.as_ref().is_some_and(is_meant));
        Ok(all)
    }

    /// Decrypts what has arrived, and publishes the keys, answers and relays that are due. The
    /// daemon calls this after every change; it only reads if there is nothing to do.
    pub fn sync(self) -> Result<(), FriendError> {
        match self.has_relays_due()? {
            true => self.publish_relays(),
            false => Ok(()),
        }
    }

    /// The same in a running node. A relay is encrypted for friends, so it first asks for removals.
    pub(crate) async fn sync_online(self) -> Result<(), FriendError> {
        if !self.has_relays_due()? {
            return Ok(());
        }
        let intent = Intent::Post(Some("friends".to_owned()), Relation::Post);
        let node = self
            .0
            .clone()
            .with_clearance(self.0.gate().ask(intent).await);
        node.friends().publish_relays()
    }

    /// Syncs the rest, and returns whether relays are due that do not wait at the gate already.
    fn has_relays_due(self) -> Result<bool, FriendError> {
        crate::people::avatar::refresh(self.0.home(), self.0.account())?;
        if !self.sync_keys()? || !relay::is_due(self.0.home())? {
            return Ok(false);
        }
        let queue = waiting::due(self.0.home().store().read()?.private()?, Scope::Friends)?;
        Ok(queue.iter().all(|one| one.action != Action::Relay))
    }

    /// Everything but the relays. Returns whether the node may sign.
    fn sync_keys(self) -> Result<bool, FriendError> {
        self.decrypt()?;
        let own = self.0.account();
        let now = self.0.now();
        while receive::requests(
            self.0.home(),
            now,
            |writer, from, name, request| match request {
                Request::Rsvp {
                    event,
                    answer,
                    date,
                } => {
                    let answer = EventAnswer {
                        event,
                        account: from,
                        answer,
                        date,
                        came: now,
                    };
                    crate::people::events::guests::receive(writer, &answer, name)
                }
                request => {
                    crate::messages::requests::receive(writer, own, now, from, name, request)
                }
            },
        )? {
            if let Some(messenger) = self.0.daemon().messenger() {
                messenger.notify();
            }
            self.0.refresh_clients();
        }
        if !self.0.home().may_sign_unasked()? {
            return Ok(false);
        }
        if let Err(error) = self.0.invitations().answer() {
            tracing::debug!(%error, "could not answer an accepted invitation yet");
        }
        let members = self.0.chats().new_chat_members()?;
        if share::publish_due(self.0.home(), self.0.now(), || self.0.safe_time())? {
            self.0.daemon().wake(Wake::Changed);
            members
                .into_iter()
                .for_each(|account| self.0.daemon().find(account, Vec::new()));
        }
        Ok(true)
    }

    fn publish_relays(self) -> Result<(), FriendError> {
        self.0.gate().submit(Scope::Friends, Action::Relay, None)?;
        Ok(())
    }

    /// Processes the carriers that were added, changed or deleted.
    pub(super) fn decrypt(self) -> Result<(), FriendError> {
        loop {
            let feeds = receive::carriers(self.0.home(), self.0.now())?;
            if feeds.is_empty() {
                return Ok(());
            }
            if let Some(events) = self.0.daemon().events() {
                feeds
                    .into_iter()
                    .for_each(|feed| events.tell(NodeEvent::Feed(feed)));
            }
            self.0.refresh_clients();
            if let Some(messenger) = self.0.daemon().messenger() {
                messenger.wake();
            }
        }
    }

    pub(crate) fn changed(self, result: Result<(), FriendError>) -> Result<(), FriendError> {
        result.inspect(|()| {
            self.0.daemon().wake(Wake::Changed);
            self.0.refresh_clients();
        })
    }
}

impl Snapshot<'_> {
    /// Incoming requests, sent requests and friends, each by name.
    pub fn friends(&self) -> Result<Vec<FriendView>, ReadError> {
        view::friends(&self.reader, self.own, None)
    }

    /// The number of friends, without requests.
    pub fn friend_count(&self) -> Result<usize, ReadError> {
        let states = roster::Roster::load(self.reader.private()?, self.own)?
            .accounts()
            .into_values();
        Ok(states
            .filter(|state| *state == FriendState::Friends)
            .count())
    }

    /// The friendship with one account.
    pub fn friend(&self, account: Account) -> Result<Option<FriendView>, ReadError> {
        Ok(view::friends(&self.reader, self.own, Some(account))?.pop())
    }

    /// The state of that friendship alone, which is cheaper.
    pub fn friend_state(&self, account: Account) -> Result<Option<FriendState>, ReadError> {
        Ok(roster::state_of(self.reader.private()?, account)?)
    }

    /// Whether the user has added an account as a friend. A snapshot without private data says no, so that
    /// it does not reveal the friend list.
    pub fn is_friend(&self, account: Account) -> Result<bool, ReadError> {
        Ok(self.shows_private && self.reader.private()?.is_added_friend(account)?)
    }

    /// Whether a thread of so many replies is shown whole, because a friend has started it.
    pub fn shows_all_replies(&self, author: Account, replies: usize) -> Result<bool, ReadError> {
        const MAX_UNFOLDED: usize = 100;
        Ok(replies <= MAX_UNFOLDED && self.is_friend(author)?)
    }

    /// The number of friends that a revoked device added, and the user has yet to confirm.
    pub fn unconfirmed_friends(&self) -> Result<usize, ReadError> {
        Ok(roster::unconfirmed(self.reader.private()?, self.own)?)
    }

    /// Whether this device has yet to get the friend list and the keys from another one.
    pub fn lacks_friend_keys(&self) -> Result<bool, ReadError> {
        Ok(view::lacks_keys(self.reader.private()?, self.own)?)
    }

    /// The user's encrypted posts that this device cannot read, newest first. They can be deleted.
    pub fn unreadable_posts(&self) -> Result<Vec<UnreadablePost>, ReadError> {
        Ok(view::unreadable(self.reader.private()?, self.own)?)
    }

    /// Whether the friend list may lack removals, as after a restore.
    pub fn has_stale_friends(&self) -> Result<bool, ReadError> {
        Ok(CatchUp::of(self.reader.private()?).has_stale_friends()?)
    }

    /// The audience of all friends, then the user's groups.
    pub fn audiences(&self) -> Result<Vec<AudienceView>, ReadError> {
        Ok(view::audiences(self.reader.private()?, self.own)?)
    }

    /// The names of the user's groups.
    pub fn group_names(&self) -> Result<Vec<String>, ReadError> {
        let groups = roster::groups(self.reader.private()?)?;
        Ok(groups.into_iter().map(|group| group.name).collect())
    }

    /// Counts of encrypted data that was dropped or is not for the user.
    pub fn friend_stats(&self) -> Result<FriendStats, ReadError> {
        Ok(view::stats(self.reader.private()?)?)
    }
}
