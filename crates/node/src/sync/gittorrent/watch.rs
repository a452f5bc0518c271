//! Keeps one public follow up to date over GitTorrent, while that is useful.

use std::{
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use ourspace_protocol::{
    account::Account, backoff::Backoff, gittorrent::request::WAIT_SECONDS,
    machine::upkeep::shared_pause,
};
use tokio::{
    sync::watch,
    time::{Instant, sleep, timeout},
};

use super::follower::Follower;

/// The first and the longest pause after a sync that brought nothing.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_secs(15 * 60));
/// The least time between two syncs.
const PAUSE: Duration = Duration::from_millis(100);
/// How often the record of an account that is not on GitTorrent is checked again.
const RECHECK: Duration = Duration::from_mins(10);

/// For how long after a change or a request an account skips the shared pause, and has only its own backoff.
const URGENT: Duration = Duration::from_mins(2);

/// What a watcher depends on. Any change ends a pause.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Conditions {
    /// Whether this node seeds, and so wants every history.
    pub(super) seeding: bool,
    /// Mirrors that are connected over libp2p. Without seeding, GitTorrent is only a fallback.
    pub(super) mirrors: usize,
    /// Counts the changes of the feed, and the user's requests for it.
    pub(super) changes: u64,
}

impl Conditions {
    fn need_gittorrent(&self) -> bool {
        self.seeding || self.mirrors == 0
    }
}

/// Runs until the sender of `conditions` is dropped. `absent` counts the follows without a connected mirror.
pub(super) async fn watch(
    follower: Arc<Follower>,
    account: Account,
    mut conditions: watch::Receiver<Conditions>,
    absent: Arc<AtomicU64>,
) {
    let mut backoff = BACKOFF.first;
    let mut notifier = None;
    let mut changes = 0;
    let mut urgent_until = Instant::now();
    // The jitter comes from the address, and spreads the accounts' attempts over time.
    let jitter = 0.5 + f64::from(account.0[0]) / 256.0;
    while conditions.has_changed().is_ok() {
        let current = *conditions.borrow_and_update();
        if std::mem::replace(&mut changes, current.changes) != current.changes {
            urgent_until = Instant::now() + URGENT;
        }
        let least = match Instant::now() < urgent_until {
            true => Duration::ZERO,
            false => {
                Duration::from_millis(shared_pause(absent.load(Ordering::Relaxed))).mul_f64(jitter)
            }
        };
        // Without any record, a search is a guess, which is made for few accounts only.
        if !current.need_gittorrent() || !follower.is_listed(account).unwrap_or(least.is_zero()) {
            drop(timeout(RECHECK.max(least), conditions.changed()).await);
            backoff = BACKOFF.first;
            continue;
        }
        let from = notifier.take();
        // Boxed, because there is a watcher for each follow and most only sleep.
        let progressed = Box::pin(follower.sync(account, from)).await;
        let started = Instant::now();
        // A seeder whose reported commit brought nothing is not asked again before a pause.
        if progressed || from.is_none() {
            notifier = tokio::select! {
                seeder = Box::pin(follower.wait(account)) => seeder,
                _ = conditions.wait_for(|now| !now.need_gittorrent()) => None,
            };
        }
        let has_waited = started.elapsed() >= Duration::from_secs(WAIT_SECONDS / 2);
        if progressed || has_waited {
            backoff = BACKOFF.first;
        }
        if notifier.is_none() && !has_waited {
            sleep(BACKOFF.first).await;
            drop(timeout(backoff.max(least) - BACKOFF.first, conditions.changed()).await);
            backoff = BACKOFF.after(backoff);
        } else {
            sleep(PAUSE.saturating_sub(started.elapsed())).await;
        }
    }
}
