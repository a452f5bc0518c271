//! Feeds of the ordinary web: each is asked by itself when it is due. A host that is slow, or a recording that takes
//! hours, holds up nobody else.

use std::{
    collections::BTreeMap,
    future::Future,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_protocol::{account::Account, time::Millis};
use tokio::{runtime::Handle, sync::Semaphore, task::spawn_blocking};

use super::adapters::{Adapters, EventBus, NodeEvent};
use crate::{
    mirror::Quotas,
    webfeeds::{self, WebFeedError},
};

/// Feeds that are asked at once, and feeds whose recordings come at once.
const ASKED: usize = 8;
const FETCHED: usize = 4;

/// Where what a feed said cannot be written, it is not asked again before.
const LATER: Millis = 10 * 60 * 1000;

/// What is under way.
#[derive(Clone, Debug)]
pub(super) struct Feeds {
    /// Those that are not asked before some time, or not while somebody is at it.
    busy: Arc<Mutex<BTreeMap<Account, Millis>>>,
    asked: Arc<Semaphore>,
    fetched: Arc<Semaphore>,
    happened: EventBus,
}

/// One feed, until nothing more is done for it.
struct Turn {
    feeds: Feeds,
    account: Account,
    /// Nothing more before then.
    until: Millis,
}

impl Feeds {
    pub(super) fn new(happened: EventBus) -> Self {
        Self {
            busy: Arc::default(),
            asked: Arc::new(Semaphore::new(ASKED)),
            fetched: Arc::new(Semaphore::new(FETCHED)),
            happened,
        }
    }

    /// Asks those that are due and not under way.
    pub(super) fn go(&self, parts: &Adapters, now: Millis) {
        let due = webfeeds::due(&parts.home, now).unwrap_or_else(|error| {
            tracing::warn!(%error, "could not check which web feeds are due");
            Vec::new()
        });
        for account in due {
            let busy = self.busy().get(&account).is_some_and(|until| *until > now);
            if !busy {
                self.busy().insert(account, Millis::MAX);
                let turn = Turn {
                    feeds: self.clone(),
                    account,
                    until: 0,
                };
                tokio::spawn(turn.take(parts.clone()));
            }
        }
    }

    fn busy(&self) -> MutexGuard<'_, BTreeMap<Account, Millis>> {
        self.busy.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Turn {
    async fn take(mut self, parts: Adapters) {
        let clock = Arc::clone(&parts.clock);
        if let Err(error) = self.poll(parts).await {
            tracing::warn!(account = %self.account, %error, "could not refresh a web feed");
            self.until = clock() + LATER;
        }
    }

    async fn poll(&self, parts: Adapters) -> Result<(), WebFeedError> {
        let (account, feeds) = (self.account, &self.feeds);
        let asked = feeds.asked.acquire().await;
        let (home, web, now) = (
            Arc::clone(&parts.home),
            Arc::clone(&parts.web),
            (parts.clock)(),
        );
        let polled =
            beside(async move { webfeeds::poll(&home, web.as_ref(), (account, now)).await });
        let Some(polled) = polled.await.transpose()? else {
            return Ok(());
        };
        drop(asked);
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
        // Nobody may be listening.
        self.feeds.happened.tell(NodeEvent::Feed(self.account));
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        let mut busy = self.feeds.busy();
        match self.until {
            0 => busy.remove(&self.account),
            until => busy.insert(self.account, until),
        };
    }
}

/// Does what reads and writes the disk where that holds up nothing; none when the program ends.
async fn beside<T: Send + 'static>(work: impl Future<Output = T> + Send + 'static) -> Option<T> {
    let handle = Handle::current();
    spawn_blocking(move || handle.block_on(work)).await.ok()
}
