//! Publishes scheduled articles when they are due.

use std::{sync::Arc, time::Duration};

use ourspace_protocol::time::Millis;

use crate::{
    api::Node,
    blog::articles::{ArticleError, drafts},
    publishing::{attach::AttachError, publish::PublishError},
};

const MIN_INTERVAL: Duration = Duration::from_secs(2);
/// The pause after a failure that may pass, such as a full disk or an expired device.
const RETRY: Duration = Duration::from_secs(30);

impl Node {
    pub(super) async fn watch_drafts(self: &Arc<Self>) {
        let mut watcher = self.home().changes().watch_store(MIN_INTERVAL);
        loop {
            let Some(next) = self.run_job(Self::publish_due_drafts).await else {
                tokio::time::sleep(RETRY).await;
                continue;
            };
            watcher.wake_at(next, self.now());
            watcher.wait().await;
        }
    }

    /// Returns when the next draft is due.
    fn publish_due_drafts(&self) -> Result<Option<Millis>, ArticleError> {
        let store = self.home().store();
        let schedule = drafts::schedule(store.read()?.private()?)?;
        for (&id, &due) in schedule.iter().filter(|(_, due)| **due <= self.safe_time()) {
            let error = match self.publish_draft_at(id, Some(due)) {
                Ok(_) | Err(ArticleError::Conflict | ArticleError::NotFound) => continue,
                Err(error) => error,
            };
            let may_pass = match &error {
                ArticleError::Publish(error) => !matches!(
                    error,
                    PublishError::AccountOptions(_) | PublishError::Item(_)
                ),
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
        Ok(schedule.into_values().min())
    }
}
