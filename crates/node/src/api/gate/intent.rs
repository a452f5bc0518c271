//! What an action has to ask, and whom.

use ourspace_e2ee::{group::GroupId, post::PostId};
use ourspace_protocol::{account::Account, feed::model::ItemId, tox::Peer};
use ourspace_store::StoreError;

use super::{Question, Result};
use crate::{
    blog::articles::ArticleDraft,
    communities::{
        CommunityChange, Decision, MemberState, PostingMode,
        groups::messages,
        membership::{self, Membership, id_of},
    },
    handle::{Gate, offload::offload},
    home::held::Scope,
    messages::ChatChange,
    publishing::{
        clearance::{Clearance, Heard},
        compose::Relation,
    },
    waiting::Action,
};

/// What the user is about to do.
#[derive(Clone, Debug)]
pub enum Intent {
    /// Write for an audience, with the arguments of [`Node::composer`](crate::api::Node::composer).
    Post(Option<String>, Relation),
    /// Edit or like a post, or vote in its poll.
    Item(PostId),
    /// Publish a scheduled post now.
    Draft(ItemId),
    /// Change a community, or its picture.
    Change(Peer, CommunityChange),
    Decide(Peer, Decision),
    Leave(Peer),
    /// Revoke one of the account's devices.
    Revoke(Account),
    /// Send something that waits.
    Send(ItemId),
}

impl ChatChange {
    /// What to ask a group's holders before this change, if anything.
    #[must_use]
    pub fn intent(&self, group: Peer) -> Option<Intent> {
        let decision = match *self {
            Self::Leave => return Some(Intent::Leave(group)),
            Self::Remove(account) => Decision::Ban {
                account,
                erase: false,
            },
            Self::Admin(account, false) => Decision::Dismiss(account),
            _ => return None,
        };
        Some(Intent::Decide(group, decision))
    }
}

impl Gate<'_> {
    /// Asks the sources that an intent depends on; `None` if it needs no answer. A command must not hold the write lock.
    pub async fn ask(self, intent: Intent) -> Option<Clearance> {
        offload!(self.0, [], |node| node.gate().ask(intent));
        self.hear(&self.question_for(intent).ok()??).await.ok()
    }

    /// Whether a command should start a node to [`ask`](Self::ask), if none is running.
    #[must_use]
    pub fn has_source(self, intent: Intent) -> bool {
        let Ok(Some(Question { scope, targets, .. })) = self.question_for(intent) else {
            return false;
        };
        let has_source = match scope {
            Scope::Friends => matches!(
                self.0.own_feed().has_source(targets.first().copied()),
                Ok(true)
            ),
            Scope::Community(id) => self.0.communities().has_holders(id),
        };
        has_source && matches!(self.0.home().is_tor_only(), Ok(false))
    }

    /// Asks a community's holders for all that they have.
    pub(crate) async fn ask_holders(self, id: GroupId) -> Result<Clearance> {
        let question = self.question(Scope::Community(id), Heard::Everything, None)?;
        self.hear(&question).await
    }

    /// Asks a group's holders before its messages are encrypted; `None` if those have to wait.
    pub(crate) async fn ask_to_write(self, id: GroupId) -> Result<Option<Clearance>> {
        let membership = Membership::load(self.0.home().store().read()?.private()?, id)?;
        let Some(parent) = membership.and_then(|membership| membership.shared.parent) else {
            return self.ask_for_removals(id).await;
        };
        // A ban in the community also ends a membership of its chat.
        let both = futures::future::join(self.ask_for_removals(id), self.ask_for_removals(parent));
        let (chat, community) = Box::pin(both).await;
        Ok(community?.and(chat?))
    }

    async fn ask_for_removals(self, id: GroupId) -> Result<Option<Clearance>> {
        let scope = Scope::Community(id);
        if self.due(scope)?.iter().any(|one| one.action.shuts_out())
            || self.awaits_revocation(scope, &Action::Relay)?
        {
            return Ok(None);
        }
        let clearance = self
            .hear(&self.question(scope, Heard::Removals, None)?)
            .await?;
        Ok(Some(clearance).filter(|one| one.heard >= Heard::Removals))
    }

    /// Callers ignore an error, because the action itself reports it.
    fn question_for(self, intent: Intent) -> Result<Option<Question>> {
        let of_post = |audience: Option<&str>, relation| self.0.scope_of_post(audience, &relation);
        let within = |id| id_of(id).map(|id| Some(Scope::Community(id)));
        let (scope, action) = match intent {
            Intent::Post(audience, relation) => (of_post(audience.as_deref(), relation)?, None),
            Intent::Item(post) => (self.scope_of(post)?, None),
            Intent::Draft(id) => {
                let reader = self.0.home().store().read()?;
                let draft = reader.private()?.draft::<ArticleDraft>(id)?;
                let post = draft.and_then(|draft| draft.post);
                let destination = post.as_ref().map(|post| post.destination());
                let scope = destination.map(|(audience, relation)| of_post(audience, relation));
                (scope.transpose()?.flatten(), None)
            }
            Intent::Change(id, change) => (within(id)?, Some(Action::Change(change))),
            Intent::Decide(id, decision) => (within(id)?, Some(Action::Decide(decision))),
            Intent::Leave(id) => (within(id)?, Some(Action::Leave)),
            Intent::Revoke(device) => {
                return self
                    .question(Scope::Friends, Heard::Everything, Some(device))
                    .map(Some);
            }
            Intent::Send(id) => self.queued(id)?.map(|one| (one.scope, one.action)).unzip(),
        };
        let Some(scope) = scope else {
            return Ok(None);
        };
        let needed = match &action {
            Some(action) => self.needed(scope, action)?,
            None => self.needed_to_write(scope)?,
        };
        let target = action.as_ref().and_then(Action::target);
        let question = (needed > Heard::Nothing).then(|| self.question(scope, needed, target));
        question.transpose()
    }

    /// The scope of a post's edits, replies and likes; `None` for one in a public feed.
    pub(crate) fn scope_of(self, post: PostId) -> std::result::Result<Option<Scope>, StoreError> {
        let reader = self.0.home().store().read()?;
        let private = reader.private()?;
        Ok(match private.item(post)?.and_then(|row| row.community()) {
            Some(id) => Some(Scope::Community(id)),
            None => private.is_private(post)?.then_some(Scope::Friends),
        })
    }

    fn needed_to_write(self, scope: Scope) -> Result<Heard> {
        let reader = self.0.home().store().read()?;
        Ok(match scope {
            Scope::Community(id) if !membership::is_private(reader.private()?, id)? => {
                Heard::Nothing
            }
            _ => Heard::Removals,
        })
    }

    /// What to ask for. The code that encrypts and signs checks the answer by itself.
    pub(super) fn needed(self, scope: Scope, action: &Action) -> Result<Heard> {
        Ok(match (action, scope) {
            _ if action.shuts_out() => Heard::Everything,
            (Action::Change(change), _) if change.posting == Some(PostingMode::Approved) => {
                Heard::Everything
            }
            (Action::Leave, Scope::Community(id)) => {
                let has_messages = !messages::unsealed(
                    self.0.home().store().read()?.private()?,
                    self.0.account(),
                    id,
                )?
                .is_empty();
                match self.0.snapshot()?.log(id.peer()).map(|one| one.state) {
                    Ok(MemberState::Moderator) => Heard::Everything,
                    // What the user has written in a group goes first.
                    Ok(MemberState::Member) if has_messages => Heard::Removals,
                    _ => Heard::Nothing,
                }
            }
            (Action::Decide(_), _) => Heard::Nothing,
            _ => self.needed_to_write(scope)?,
        })
    }
}
