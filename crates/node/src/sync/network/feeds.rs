//! Polls each web feed independently when it is due, so a slow host or an hours-long download does
//! not block the others.

use std::{
    collections::BTreeMap,
    future::Future,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_platform::task::offload;
use ourspace_protocol::{account::Account, time::Millis};
use tokio::sync::Semaphore;

use super::adapters::{Adapters, EventBus, NodeEvent};
use crate::sync::{
    mirror::Quotas,
    webfeeds::{self, WebFeedError},
};

/// Concurrency limits for feed polls and for episode downloads.
const MAX_POLLS: usize = 8;
const MAX_DOWNLOADS: usize = 4;

/// Retry delay after a poll's result could not be stored.
const RETRY_DELAY: Millis = 10 * 60 * 1000;

/// The polls and downloads in progress.
#[derive(Clone, Debug)]
pub(super) struct Feeds {
    /// The earliest next poll of each deferred feed; `Millis::MAX` while one is running.
    busy: Arc<Mutex<BTreeMap<Account, Millis>>>,
    asked: Arc<Semaphore>,
    fetched: Arc<Semaphore>,
    events: EventBus,
}

/// Marks a feed as busy until dropped.
struct BusyGuard {
    feeds: Feeds,
    account: Account,
    /// The earliest time of the next poll.
    until: Millis,
}

impl Feeds {
    pub(super) fn new(events: EventBus) -> Self {
        Self {
            busy: Arc::default(),
            asked: Arc::new(Semaphore::new(MAX_POLLS)),
            fetched: Arc::new(Semaphore::new(MAX_DOWNLOADS)),
            events,
        }
    }

    /// Polls the feeds that are due and not busy. Returns the time of the next poll.
    pub(super) fn start_due(&self, parts: &Adapters, now: Millis) -> Option<Millis> {
        // A page may not read other sites.
        if ourspace_platform::IN_BROWSER {
            return None;
        }
        let due = webfeeds::due(&parts.home, now).unwrap_or_else(|error| {
            tracing::warn!(%error, "could not check which web feeds are due");
            Vec::new()
        });
        for account in due {
            let busy = self.busy().get(&account).is_some_and(|until| *until > now);
            if !busy {
                self.busy().insert(account, Millis::MAX);
                let turn = BusyGuard {
                    feeds: self.clone(),
                    account,
                    until: 0,
                };
                tokio::spawn(turn.take(parts.clone()));
            }
        }
        let all = parts.home.store().read().ok()?.web_feeds().ok()?;
        all.iter()
            .filter(|feed| !feed.gone)
            .map(|feed| feed.next)
            .min()
    }

    fn busy(&self) -> MutexGuard<'_, BTreeMap<Account, Millis>> {
        self.busy.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl BusyGuard {
    async fn take(mut self, parts: Adapters) {
        let clock = Arc::clone(&parts.clock);
        if let Err(error) = self.poll(parts).await {
            tracing::warn!(account = %self.account, %error, "could not refresh a web feed");
            self.until = clock() + RETRY_DELAY;
        }
    }

    async fn poll(&self, parts: Adapters) -> Result<(), WebFeedError> {
        let account = self.account;
        let feeds = &self.feeds;
        let response = feeds.asked.acquire().await;
        let home = Arc::clone(&parts.home);
        let web = Arc::clone(&parts.web);
        let now = (parts.clock)();
        let polled =
            beside(async move { webfeeds::poll(&home, web.as_ref(), (account, now)).await });
        let Some(polled) = polled.await.transpose()? else {
            return Ok(());
        };
        drop(response);
        if polled.posts > 0 {
            self.tell();
        }
        if !polled.has_episodes() {
            return Ok(());
        }
        let _fetched = feeds.fetched.acquire().await;
        let came = beside(async move {
            let quotas = Quotas::of(&parts.home).unwrap_or_default();
            webfeeds::episodes(&parts.home, parts.web.as_ref(), quotas, polled).await
        });
        if came.await.transpose()?.is_some_and(|came| came > 0) {
            self.tell();
        }
        Ok(())
    }

    fn tell(&self) {
        self.feeds.events.tell(NodeEvent::Feed(self.account));
    }
}

impl Drop for BusyGuard {
    fn drop(&mut self) {
        let mut busy = self.feeds.busy();
        match self.until {
            0 => busy.remove(&self.account),
            until => busy.insert(self.account, until),
        };
    }
}

/// Runs a future that does disk I/O on a blocking thread. Returns `None` on shutdown.
async fn beside<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> Option<T> {
    offload(work).await.ok()
}
