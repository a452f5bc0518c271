//! Schedules feed fetches. Text and media have separate queues, so videos cannot starve text.

use std::{collections::BTreeMap, future::pending, panic::AssertUnwindSafe, sync::Arc};

use futures::FutureExt as _;
use ourspace_platform::task::offload_in;
use ourspace_protocol::{account::Account, time::Millis};
use tokio::{
    sync::Notify,
    task::{JoinError, JoinSet},
};
use tokio_util::sync::CancellationToken;

use super::jobs::{Done, Part, Queue, Retry, Tools};

/// Maximum concurrent jobs per queue.
const MAX_JOBS: usize = 4;

/// The queued and running jobs for either trees or media.
#[derive(Debug, Default)]
struct Line {
    queue: Queue,
    running: JoinSet<Option<Done>>,
}

/// All queued and running fetch jobs.
#[derive(Debug, Default)]
pub(super) struct Work {
    trees: Line,
    media: Line,
    /// Accounts with a running job: its retry state and its announcement signal.
    tried: BTreeMap<Account, (Retry, Arc<Notify>)>,
}

impl Work {
    /// Schedules an immediate fetch of an account's missing data.
    pub(super) fn push(&mut self, account: Account, now: Millis) {
        self.trees.queue.push(account, now);
        // Media is requeued after the trees, regardless of earlier attempts.
        self.media.queue.forget(&account);
        if let Some((retry, _)) = self.tried.get_mut(&account) {
            *retry = Retry::default();
        }
    }

    /// Retries an incomplete feed soon, because a peer that may have it has connected.
    pub(super) fn hasten_retry(&mut self, account: Account, now: Millis) {
        self.trees.queue.hasten_retry(account, now);
        self.media.queue.hasten_retry(account, now);
    }

    /// Notifies an account's running job of an announcement.
    pub(super) fn notify_job(&self, account: &Account) {
        if let Some((_, job)) = self.tried.get(account) {
            job.notify_one();
        }
    }

    /// When the next job can start, or `None` if nothing is queued or all slots are busy.
    pub(super) fn wake(&self) -> Option<Millis> {
        let busy = |account: &Account| self.tried.contains_key(account);
        let free = |line: &&Line| line.running.len() < MAX_JOBS;
        let lines = [&self.trees, &self.media].into_iter().filter(free);
        lines.filter_map(|line| line.queue.wake(busy)).min()
    }

    /// Starts due jobs in the free slots.
    pub(super) fn begin(
        &mut self,
        now: Millis,
        stop: &CancellationToken,
        tools: impl Fn(Account, Arc<Notify>) -> Tools,
    ) {
        for (part, line) in [
            (Part::Trees, &mut self.trees),
            (Part::Media, &mut self.media),
        ] {
            while line.running.len() < MAX_JOBS {
                let busy = |account: &Account| self.tried.contains_key(account);
                let Some((account, retry)) = line.queue.pop(now, busy) else {
                    break;
                };
                let announced = Arc::new(Notify::new());
                self.tried.insert(account, (retry, Arc::clone(&announced)));
                let run = Box::pin(tools(account, announced).run(account, part));

                let stop = stop.clone();
                // A video download can take hours, so allow cancellation. Received data is kept.
                let run = async move { stop.run_until_cancelled(run).await };
                offload_in(&mut line.running, async move {
                    // One feed must not stop the others, so a panic is retried like missing data.
                    AssertUnwindSafe(run)
                        .catch_unwind()
                        .await
                        .unwrap_or(Some(Done {
                            account,
                            part,
                            new: false,
                            missing: true,
                            lacks_media: false,
                        }))
                });
            }
        }
    }

    /// Waits for the next job to finish.
    pub(super) async fn ended(&mut self) -> Result<Option<Done>, JoinError> {
        match (self.trees.running.is_empty(), self.media.running.is_empty()) {
            (true, true) => pending().await,
            _ => tokio::select! {
                Some(done) = self.trees.running.join_next() => done,
                Some(done) = self.media.running.join_next() => done,
            },
        }
    }

    /// Handles a finished job: schedules a retry if incomplete, and media after trees.
    pub(super) fn done(&mut self, done: &Done, now: Millis) {
        let Some((retry, _)) = self.tried.remove(&done.account) else {
            return;
        };
        let before = if done.new { Retry::default() } else { retry };
        let line = match done.part {
            Part::Trees => &mut self.trees,
            Part::Media => &mut self.media,
        };
        if done.missing {
            line.queue.again(done.account, before, now);
        }
        match (done.lacks_media, done.new) {
            (true, true) => self.media.queue.push(done.account, now),
            (true, false) => self.media.queue.push_new(done.account, now),
            _ => {}
        }
    }

    /// Stops all running jobs.
    pub(super) async fn shutdown(&mut self) {
        self.trees.running.shutdown().await;
        self.media.running.shutdown().await;
    }
}
