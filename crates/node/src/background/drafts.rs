//! Publishes scheduled articles when they are due.
//!
//! The clock alone does not decide that, because it may have jumped. Peers have to confirm the time,
//! or else the node has to have been running for about that long.

use std::{
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_protocol::{feed::model::ItemId, limits::CLOCK_SKEW, time::Millis};

use crate::{
    api::Node,
    blog::articles::{ArticleError, drafts},
    publishing::{attach::AttachError, publish::PublishError},
};

const MIN_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after a failure that may pass, such as a full disk or an expired device.
const RETRY: Duration = Duration::from_secs(30);
/// How far ahead of the confirmed time the clock is believed.
const MAX_JUMP: Millis = 3_600_000;
/// How often the confirmed times are stored.
const SAVE_INTERVAL: Duration = Duration::from_mins(5);
const UNCONFIRMED: &str = "waiting for a peer to confirm the time, because the clock has jumped or the node was off; \
                           if the clock is right, you can publish it now";

impl Node {
    pub(super) async fn watch_drafts(self: &Arc<Self>) {
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        let mut saved = Instant::now();
        loop {
            let elapsed = saved.elapsed();
            if elapsed >= SAVE_INTERVAL {
                saved = Instant::now();
                self.run_job(move |node| node.advance_confirmed_times(elapsed))
                    .await;
            }
            let Some(next) = self.run_job(Self::publish_due_drafts).await else {
                tokio::time::sleep(RETRY).await;
                continue;
            };
            watcher.set_dormant(next.is_none());
            watcher.wake_at(next, self.now());
            watcher.wait().await;
        }
    }

    fn advance_confirmed_times(&self, elapsed: Duration) -> Result<(), ArticleError> {
        let store = self.home().store();
        let schedule = drafts::schedule(store.read()?.private()?)?;
        for id in schedule.into_keys() {
            let counted = self.draft_time(id)? + elapsed.as_secs() * 1_000;
            let time = self.daemon().peer_time().unwrap_or(counted).min(self.now());
            store.write(|writer| drafts::confirm_time(writer, id, time))?;
        }
        Ok(())
    }

    fn draft_time(&self, id: ItemId) -> Result<Millis, ArticleError> {
        let reader = self.home().store().read()?;
        Ok(drafts::confirmed_times(reader.private()?)?
            .remove(&id)
            .unwrap_or(0))
    }

    /// Whether the time of a draft has really come. If that is unknown, the draft says so.
    fn is_draft_due(&self, id: ItemId, due: Millis) -> Result<bool, ArticleError> {
        let store = self.home().store();
        let seems_due = due <= self.now() && due <= self.safe_time();
        let must_wait = seems_due
            && match self.daemon().peer_time() {
                Some(time) => due > time + CLOCK_SKEW,
                None => due > self.draft_time(id)? + MAX_JUMP,
            };
        let draft = drafts::get(store.read()?.private()?, id)?;
        if draft.is_some_and(|draft| must_wait != (draft.problem.as_deref() == Some(UNCONFIRMED))) {
            let problem = must_wait.then(|| UNCONFIRMED.to_owned());
            store.write(|writer| drafts::update(writer, id, |draft| draft.problem = problem))?;
        }
        Ok(seems_due && !must_wait)
    }

    /// Returns when the next draft is due.
    fn publish_due_drafts(&self) -> Result<Option<Millis>, ArticleError> {
        let store = self.home().store();
        let mut schedule = Vec::from_iter(drafts::schedule(store.read()?.private()?)?);
        schedule.sort_by_key(|(_, due)| *due);
        let mut next = None;
        for (id, due) in schedule {
            next = next.or(Some(due));
            if !self.is_draft_due(id, due)? {
                continue;
            }
            let error = match self.articles().publish_draft_at(id, Some(due)) {
                Ok(_) | Err(ArticleError::Conflict | ArticleError::NotFound) => {
                    self.refresh_clients();
                    continue;
                }
                Err(error) => error,
            };
            let may_pass = match &error {
                ArticleError::Publish(error) => {
                    !matches!(error, PublishError::Refused(_) | PublishError::Item(_))
                }
                error => matches!(
                    error,
                    ArticleError::Read(_) | ArticleError::Attach(AttachError::Store(_))
                ),
            };
            let problem = Some(error.to_string());
            if may_pass {
                store
                    .write(|writer| drafts::update(writer, id, |draft| draft.problem = problem))?;
                return Err(error);
            }
            store.write(|writer| drafts::reschedule(writer, id, None, problem))?;
        }
        Ok(next)
    }
}
