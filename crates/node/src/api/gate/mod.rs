//! The gate before all that is encrypted for friends or a community, or shuts someone out of one (decision 0073).
//!
//! Such an action first asks this device's sources what it has missed. If none answers, the action joins the queue in
//! `waiting`, and goes by itself later. A caller that cannot block (a command that holds the write lock, or the browser
//! app) asks beforehand with [`Gate::ask`]. If it does not, its action merely waits.

mod default_audience;
mod intent;
mod perform;
mod revocation;

use std::time::Duration;

use ourspace_platform::{IN_BROWSER, task::block_on};
use ourspace_protocol::{account::Account, feed::model::ItemId};
use ourspace_store::Stage;

pub use self::intent::Intent;
use super::{HeldItem, Node, Wake, held::describe_queued};
use crate::{
    communities::CommunityError,
    handle::Gate,
    home::{catch_up::CatchUp, held::Scope},
    people::friends::FriendError,
    publishing::{
        clearance::{Clearance, Heard},
        compose::Posted,
        publish::PublishError,
    },
    waiting::{self, Action, Queued},
};

/// How long a starting node dials its sources for each question.
const STARTUP: Duration = Duration::from_secs(10);

type Result<T> = std::result::Result<T, CommunityError>;

/// The outcome of an action that passes the gate.
#[derive(Debug)]
pub enum Sent<T> {
    Done(T),
    /// It is stored, and goes by itself once a source has answered.
    Waiting(Box<HeldItem>),
}

impl<T> Sent<T> {
    /// The result, unless it waits.
    pub fn done(self) -> Option<T> {
        match self {
            Self::Done(value) => Some(value),
            Self::Waiting(_) => None,
        }
    }

    pub(crate) fn try_map<U, E>(
        self,
        change: impl FnOnce(T) -> std::result::Result<U, E>,
    ) -> std::result::Result<Sent<U>, E> {
        Ok(match self {
            Self::Done(value) => Sent::Done(change(value)?),
            Self::Waiting(item) => Sent::Waiting(item),
        })
    }
}

impl Sent<Posted> {
    /// The ID that a new post has, or will have.
    #[must_use]
    pub fn id(&self) -> Option<ItemId> {
        match self {
            Self::Done(posted) => Some(posted.id),
            Self::Waiting(item) => item.id.parse().ok(),
        }
    }
}

/// What to ask the sources of a scope for.
#[derive(Debug)]
struct Question {
    scope: Scope,
    wanted: Heard,
    /// The accounts or the device that are being shut out.
    targets: Vec<Account>,
}

impl Node {
    /// A handle whose calls use this answer of [`Gate::ask`] instead of asking again.
    #[must_use]
    pub fn with_clearance(mut self, clearance: Option<Clearance>) -> Self {
        self.clearance = clearance;
        self
    }

    /// With `true`, a handle whose calls go ahead although no source answers. Only the user can decide that.
    #[must_use]
    pub fn anyway(mut self, is_anyway: bool) -> Self {
        self.is_anyway = is_anyway;
        self
    }
}

impl Gate<'_> {
    fn due(self, scope: Scope) -> Result<Vec<Queued>> {
        Ok(waiting::due(
            self.0.home().store().read()?.private()?,
            scope,
        )?)
    }

    /// Whether a restore has yet to catch up, so that nothing is encrypted for friends.
    fn is_restoring(self) -> Result<bool> {
        Ok(!CatchUp::of(self.0.home().store().read()?.private()?).may_encrypt()?)
    }

    fn queued(self, id: ItemId) -> Result<Option<Queued>> {
        Ok(waiting::get(self.0.home().store().read()?.private()?, id)?)
    }

    /// The question for a new action together with those that wait.
    fn question(self, scope: Scope, wanted: Heard, target: Option<Account>) -> Result<Question> {
        let mut question = Question {
            scope,
            wanted,
            targets: Vec::from_iter(target),
        };
        for one in self.due(scope)? {
            question.wanted = question.wanted.max(self.needed(scope, &one.action)?);
            question.targets.extend(one.action.target());
        }
        Ok(question)
    }

    /// The answer of a device that asks nobody.
    fn known(self, question: &Question) -> Result<Heard> {
        let feed = self.0.own_feed();
        Ok(match question.scope {
            Scope::Community(id) => self.0.communities().known(id, &question.targets)?,
            Scope::Friends => {
                let waits = match question.targets.first() {
                    Some(lost) => feed.may_lack_work_of(*lost),
                    None => feed
                        .matters()
                        .and_then(|matters| Ok(matters && feed.needs_witness()?)),
                };
                match waits {
                    Ok(false) => Heard::Everything,
                    _ => Heard::Nothing,
                }
            }
        })
    }

    /// Whether asking has failed before, and no source has connected since. The node keeps dialing them.
    fn is_out_of_reach(self, scope: Scope) -> Result<bool> {
        let is_starting = self.0.daemon().events().is_some() && self.0.home().uptime() < STARTUP;
        if is_starting || self.due(scope)?.is_empty() {
            return Ok(false);
        }
        Ok(match scope {
            Scope::Friends => !self.0.own_feed().is_witness_connected().unwrap_or(false),
            Scope::Community(id) => !self.0.communities().is_holder_connected(id),
        })
    }

    async fn hear(self, question: &Question) -> Result<Clearance> {
        let feed = self.0.own_feed();
        let lost = question.targets.first().copied();
        let heard = match question.scope {
            scope
                if (lost.is_none() || scope != Scope::Friends)
                    && self.is_out_of_reach(scope)? =>
            {
                self.known(question)?
            }
            Scope::Community(id) => {
                let communities = self.0.communities();
                Box::pin(communities.hear(id, question.wanted, &question.targets)).await?
            }
            Scope::Friends if lost.is_none() && matches!(feed.matters(), Ok(false)) => {
                Heard::Everything
            }
            Scope::Friends => match Box::pin(feed.fetch(lost)).await {
                Ok(true) => Heard::Everything,
                Ok(false) => Heard::Nothing,
                Err(error) => {
                    tracing::debug!(%error, "could not ask for the changes of your other devices");
                    self.known(question)?
                }
            },
        };
        Ok(Clearance::new(question.scope, heard))
    }

    /// The answer that the handle has, or else a new one if the caller can wait for it.
    fn clearance(self, question: &Question) -> Result<Clearance> {
        let holds_lock = self.0.daemon().events().is_none() && self.0.home().store().is_writable();
        match self.0.clearance.filter(|one| one.scope == question.scope) {
            Some(clearance) => Ok(clearance),
            None if !IN_BROWSER && !holds_lock => block_on(self.hear(question)),
            None => Ok(Clearance::new(question.scope, self.known(question)?)),
        }
    }

    /// A handle that asks no more about a scope, for several actions in a row.
    pub(super) fn asked(self, scope: Scope) -> Result<Node> {
        let question = self.question(scope, Heard::Removals, None)?;
        let clearance = self.clearance(&question)?;
        Ok(self.0.clone().with_clearance(Some(clearance)))
    }

    /// Carries out an action, or else checks and queues it. The result is `None` for one that is not about an item.
    pub(super) fn submit(
        self,
        scope: Scope,
        action: Action,
        mut stage: Option<Stage<'_>>,
    ) -> Result<Sent<Option<Posted>>> {
        let home = self.0.home();
        for old in waiting::canceled_by(home.store().read()?.private()?, scope, &action)? {
            home.write(|writer| {
                waiting::remove(writer, &old)?;
                Ok::<_, FriendError>(waiting::hide_erased(
                    writer,
                    self.0.account(),
                    scope,
                    self.0.now(),
                )?)
            })?;
        }
        let needed = self.needed(scope, &action)?;
        let clearance = match needed {
            Heard::Nothing => Clearance::new(scope, needed),
            _ => self.clearance(&self.question(scope, needed, action.target())?)?,
        };
        let is_first = self.due(scope)?.is_empty();
        let is_restoring = scope == Scope::Friends && !action.shuts_out() && self.is_restoring()?;
        let heard = match is_first && !is_restoring {
            true if self.0.is_anyway => Heard::Everything,
            true if !action.is_for_default() && !self.awaits_revocation(scope, &action)? => {
                clearance.heard
            }
            _ => Heard::Nothing,
        };
        match self.perform(action.clone(), Clearance::new(scope, heard), &mut stage) {
            Err(error) if is_wait(&error) => {}
            Err(CommunityError::Publish(FriendError::Publish(PublishError::Behind)))
                if is_restoring => {}
            result => return result.map(Sent::Done),
        }
        let own = self.0.account();
        let now = self.0.safe_time();
        let queued = home.write(|writer| {
            Ok::<_, FriendError>(waiting::push(writer, own, scope, action, stage, now)?)
        })?;
        self.0.daemon().wake(Wake::Changed);
        self.0.refresh_clients();
        if !is_first && !is_restoring {
            self.flush(clearance)?;
            if self.0.is_anyway {
                match self.force(&queued) {
                    Err(CommunityError::ShutOutFirst) => {}
                    result => result?,
                }
            }
        }
        Ok(match self.queued(queued.id)? {
            Some(one) => {
                Sent::Waiting(Box::new(describe_queued(&home.store().read()?, own, &one)?))
            }
            None => Sent::Done(self.posted(&queued)?),
        })
    }

    /// [`submit`](Self::submit) for a post or an edit.
    pub(super) fn submit_item(
        self,
        scope: Scope,
        action: Action,
        stage: Option<Stage<'_>>,
    ) -> std::result::Result<Sent<Posted>, FriendError> {
        self.submit(scope, action, stage)?
            .try_map(|posted| posted.ok_or(FriendError::Unavailable))
    }

    /// Carries out the waiting actions of a scope in their order, as far as an answer allows.
    pub(crate) fn flush(self, clearance: Clearance) -> Result<()> {
        for one in self.due(clearance.scope)? {
            if clearance.heard < self.needed(one.scope, &one.action)?
                || self.awaits_revocation(one.scope, &one.action)?
                || self.awaits_default(&one.action)?
                || one.scope == Scope::Friends && !one.action.shuts_out() && self.is_restoring()?
            {
                break;
            }
            if let Err(error) = self.perform_queued(&one, clearance.heard)
                && may_pass(&error)
            {
                break;
            }
        }
        Ok(())
    }

    /// Sends a waiting action at the user's request. One that was held only rejoins the queue.
    pub(super) fn send(self, one: &Queued) -> Result<()> {
        if one.is_held {
            self.0.home().write(|writer| {
                for mut one in waiting::with_replies(writer.private(), one.id)? {
                    (one.is_held, one.problem) = (false, None);
                    writer.private().put_document(&one)?;
                }
                Ok::<_, FriendError>(())
            })?;
        }
        self.flush(self.clearance(&self.question(one.scope, Heard::Removals, None)?)?)?;
        match one.is_held {
            true => Ok(()),
            false => self.force(one),
        }
    }

    /// Carries out a waiting action without an answer, after earlier edits of its item, and before the rest of its thread.
    fn force(self, one: &Queued) -> Result<()> {
        let thread = waiting::with_replies(self.0.home().store().read()?.private()?, one.id)?;
        if thread.is_empty() {
            return Ok(());
        }
        let due = self.due(one.scope)?;
        if !one.action.shuts_out() && due.iter().any(|other| other.action.shuts_out()) {
            return Err(CommunityError::ShutOutFirst);
        }
        let edited = one.action.edited();
        let earlier = due.iter().filter(|other| {
            edited.is_some() && other.action.edited() == edited && other.date < one.date
        });
        earlier
            .chain(&thread)
            .try_for_each(|one| self.perform_queued(one, Heard::Everything))
    }

    /// Carries out an action of the queue. If it fails for good, it is held for the user.
    fn perform_queued(self, one: &Queued, heard: Heard) -> Result<()> {
        let clearance = Clearance {
            action: Some(one.id),
            ..Clearance::new(one.scope, heard)
        };
        let result = self.perform(self.updated(one), clearance, &mut None);
        self.0.home().write(|writer| {
            waiting::hide_erased(writer, self.0.account(), one.scope, self.0.now())?;
            let Some(mut left) = waiting::get(writer.private(), one.id)? else {
                return Ok(());
            };
            match &result {
                Err(error) if may_pass(error) || !one.action.is_automatic() => {
                    left.is_held |= !may_pass(error);
                    left.problem = Some(error.to_string());
                    writer.private().put_document(&left)?;
                }
                _ => waiting::remove(writer, &left)?,
            }
            Ok::<_, FriendError>(())
        })?;
        self.0.refresh_clients();
        result.map(drop)
    }

    /// Asks for a scope whose actions wait, and sends them.
    pub(crate) async fn send_waiting(self, scope: Scope) -> Result<()> {
        let question = self.question(scope, Heard::Removals, None)?;
        match self.hear(&question).await {
            // The user has left the community, so each action gets that as its problem.
            Err(CommunityError::NotFound) => self.flush(Clearance::new(scope, Heard::Everything)),
            clearance => self.flush(clearance?),
        }
    }
}

/// Whether an error only means that the action has to wait for other nodes.
fn is_wait(error: &CommunityError) -> bool {
    matches!(
        error,
        CommunityError::NoHistory
            | CommunityError::NoKey
            | CommunityError::Publish(FriendError::Publish(PublishError::Unheard))
    )
}

/// Whether another attempt could succeed, as after a full disk or with a renewed device.
fn may_pass(error: &CommunityError) -> bool {
    match error {
        CommunityError::Publish(FriendError::Publish(error)) => {
            !matches!(error, PublishError::Refused(_) | PublishError::Item(_))
        }
        error => is_wait(error) || matches!(error, CommunityError::NotSynced),
    }
}
