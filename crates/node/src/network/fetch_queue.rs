//! Schedules feed fetches. Text and media have separate queues, so videos cannot starve text.

use std::{collections::BTreeMap, future::pending, sync::Arc};

use ourspace_protocol::{account::Account, time::Millis};
use tokio::{
    runtime::Handle,
    sync::Notify,
    task::{JoinError, JoinSet},
};
use tokio_util::sync::CancellationToken;

use super::jobs::{Done, Part, Queue, Retry, Tools};

/// Accounts whose trees, and accounts whose media, are fetched at once.
const AT_ONCE: usize = 4;

/// Those who wait for one part, and those for whom it is being fetched.
#[derive(Debug, Default)]
struct Line {
    queue: Queue,
    running: JoinSet<Option<Done>>,
}

/// What is missing, and who is at it.
#[derive(Debug, Default)]
pub(super) struct Work {
    trees: Line,
    media: Line,
    /// Accounts for which something is being fetched: how often that was tried, and what tells of news.
    tried: BTreeMap<Account, (Retry, Arc<Notify>)>,
}

impl Work {
    /// Asks for what is missing of an account, at once.
    pub(super) fn push(&mut self, account: Account, now: Millis) {
        self.trees.queue.push(account, now);
        // Its media come after that, whatever was tried before.
        self.media.queue.forget(&account);
        if let Some((retry, _)) = self.tried.get_mut(&account) {
            *retry = Retry::default();
        }
    }

    /// Tells whoever is fetching something of an account that there is news.
    pub(super) fn news(&self, account: &Account) {
        if let Some((_, job)) = self.tried.get(account) {
            job.notify_one();
        }
    }

    /// When something can be begun; none where nothing waits or all places are taken.
    pub(super) fn wake(&self) -> Option<Millis> {
        let busy = |account: &Account| self.tried.contains_key(account);
        let free = |line: &&Line| line.running.len() < AT_ONCE;
        let lines = [&self.trees, &self.media].into_iter().filter(free);
        lines.filter_map(|line| line.queue.wake(busy)).min()
    }

    /// Begins what is due and has a place.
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
            while line.running.len() < AT_ONCE {
                let busy = |account: &Account| self.tried.contains_key(account);
                let Some((account, retry)) = line.queue.pop(now, busy) else {
                    break;
                };
                let news = Arc::new(Notify::new());
                self.tried.insert(account, (retry, Arc::clone(&news)));
                let run = Box::pin(tools(account, news).run(account, part));
                let (handle, stop) = (Handle::current(), stop.clone());
                // A web host may send a film for hours: what has come by then is kept.
                let run = async move { stop.run_until_cancelled(run).await };
                line.running.spawn_blocking(move || handle.block_on(run));
            }
        }
    }

    /// The next job that has ended.
    pub(super) async fn ended(&mut self) -> Result<Option<Done>, JoinError> {
        match (self.trees.running.is_empty(), self.media.running.is_empty()) {
            (true, true) => pending().await,
            _ => tokio::select! {
                Some(done) = self.trees.running.join_next() => done,
                Some(done) = self.media.running.join_next() => done,
            },
        }
    }

    /// Notes what became of a job: what is missing is tried again, and media come after trees.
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

    /// Ends all that is under way.
    pub(super) async fn shutdown(&mut self) {
        self.trees.running.shutdown().await;
        self.media.running.shutdown().await;
    }
}
