//! Change notifications, which let background services sleep until they have work (decision 0049).

use std::{
    collections::BTreeSet,
    sync::{
        Arc, Mutex, OnceLock, PoisonError,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{ChangeScope, StoreError, Writer};
use tokio::{
    sync::watch,
    time::{Instant, sleep_until},
};

/// The longest sleep. Services need not report deadlines that are hours or days away.
const MAX_SLEEP: Duration = Duration::from_mins(10);
/// The default delay after a change, so that background work does not compete with its delivery.
const DEBOUNCE: Duration = Duration::from_millis(100);

/// What a starting node does before it signs anything without the user.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Startup {
    /// It asks its peers for records of its own device.
    Forks = 1,
    /// It merges the changes of the user's other devices.
    OtherDevices = 2,
}

/// Signals changes to a data directory and to its node's connections. Clones share their state.
#[derive(Clone, Debug, Default)]
pub struct Changes {
    /// For each scope, the signal of the changes that are at least that wide.
    store: [watch::Sender<()>; 3],
    all: [watch::Sender<()>; 3],
    /// The [`Startup`] steps that are not done, as bits.
    starting: watch::Sender<u8>,
    has_witness: Arc<AtomicBool>,
    is_monitored: Arc<AtomicBool>,
    commits: Arc<AtomicU64>,

    new_providers: Arc<Mutex<BTreeSet<Account>>>,
    max_delay: Arc<OnceLock<Duration>>,
}

impl Changes {
    /// Wakes all watchers.
    pub fn notify(&self) {
        self.notify_within(ChangeScope::Any);
    }

    /// The store calls this after each commit.
    pub(crate) fn notify_within(&self, scope: ChangeScope) {
        self.commits.fetch_add(1, Ordering::SeqCst);
        for (store, all) in self.store.iter().zip(&self.all).take(scope as usize + 1) {
            store.send_replace(());
            all.send_replace(());
        }
    }

    /// Counts the calls of [`notify`](Self::notify).
    pub(crate) fn commits(&self) -> u64 {
        self.commits.load(Ordering::SeqCst)
    }

    /// Reports a change of peers or addresses.
    pub fn notify_network(&self) {
        self.all.iter().for_each(|signal| signal.send_replace(()));
    }

    /// Notes that a peer mirrors these accounts. Its connection or subscription is reported separately.
    pub fn note_provider(&self, accounts: &[Account]) {
        self.new_providers
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
            .extend(accounts);
    }

    /// The accounts that have had a new provider since the last call.
    pub(crate) fn take_providers(&self) -> BTreeSet<Account> {
        std::mem::take(
            &mut self
                .new_providers
                .lock()
                .unwrap_or_else(PoisonError::into_inner),
        )
    }

    /// Promises that network changes, clock jumps and other processes' commits will be reported.
    /// Without that, watchers poll at their minimum interval.
    pub fn set_monitored(&self) {
        self.is_monitored.store(true, Ordering::Relaxed);
    }

    /// Makes later watchers wake within `delay` of a change, whatever their minimum interval. Only the
    /// first call counts.
    pub fn limit_delay(&self, delay: Duration) {
        self.max_delay.get_or_init(|| delay);
    }

    /// Sets whether a step of the node's start is still to come.
    pub(crate) fn set_starting(&self, step: Startup, is_pending: bool) {
        let bit = step as u8;
        let mut was_pending = false;
        self.starting.send_modify(|steps| {
            was_pending = *steps & bit != 0;
            *steps = if is_pending {
                *steps | bit
            } else {
                *steps & !bit
            };
        });
        if was_pending {
            self.notify();
        }
    }

    pub(crate) fn is_starting(&self) -> bool {
        *self.starting.borrow() != 0
    }

    /// Waits until the node has asked its peers, or has found none.
    pub(crate) async fn started(&self) {
        drop(
            self.starting
                .subscribe()
                .wait_for(|steps| *steps == 0)
                .await,
        );
    }

    /// Notes that a mirror or another device of the user's has named the account's records.
    pub(crate) fn note_witness(&self) {
        if !self.has_witness.swap(true, Ordering::SeqCst) {
            self.notify_network();
        }
    }

    /// Whether one has since the node started.
    pub(crate) fn has_witness(&self) -> bool {
        self.has_witness.load(Ordering::SeqCst)
    }

    pub(crate) fn is_monitored(&self) -> bool {
        self.is_monitored.load(Ordering::Relaxed)
    }

    /// A watcher of the store that wakes at most once per `min_interval`.
    #[must_use]
    pub fn watch_store(&self, min_interval: Duration) -> Watcher {
        self.watch(&self.store, min_interval)
    }

    /// Watches both the store and the network.
    #[must_use]
    pub fn watch_all(&self, min_interval: Duration) -> Watcher {
        self.watch(&self.all, min_interval)
    }

    fn watch(&self, signals: &[watch::Sender<()>; 3], min_interval: Duration) -> Watcher {
        let max_interval = if self.is_monitored() {
            MAX_SLEEP
        } else {
            min_interval
        };
        Watcher {
            changes: signals.each_ref().map(watch::Sender::subscribe),
            scope: ChangeScope::Messages,
            min_interval,
            max_interval,
            debounce: DEBOUNCE,
            max_delay: self.max_delay.get().copied(),
            earliest: Instant::now() + min_interval,
            deadline: Instant::now() + max_interval,
        }
    }
}

/// Runs a transaction's job that sends or receives messages, and sets the scope of its commit.
pub(crate) fn of_messages<T, E: From<StoreError>>(
    writer: &Writer<'_>,
    job: impl FnOnce() -> Result<T, E>,
) -> Result<T, E> {
    if writer.has_changes() {
        return job();
    }
    let generation = writer.private().generation()?;
    writer.set_scope(ChangeScope::Messages);
    let value = job()?;
    if writer.private().generation()? != generation {
        writer.set_scope(ChangeScope::People);
    }
    Ok(value)
}

/// The timer of a service that does its work, sets its deadlines, and then calls
/// [`wait`](Self::wait). A change during the work causes another round.
#[derive(Debug)]
pub struct Watcher {
    changes: [watch::Receiver<()>; 3],
    /// The narrowest scope of the commits that wake it.
    scope: ChangeScope,
    min_interval: Duration,
    max_interval: Duration,
    debounce: Duration,
    max_delay: Option<Duration>,
    earliest: Instant,
    deadline: Instant,
}

impl Watcher {
    /// Sets the delay after a change.
    #[must_use]
    pub fn with_debounce(self, debounce: Duration) -> Self {
        Self { debounce, ..self }
    }

    /// Wakes at once after each change. Its minimum interval then only paces the polling of an unmonitored store.
    #[must_use]
    pub(crate) fn immediate(self) -> Self {
        Self {
            debounce: Duration::ZERO,
            min_interval: Duration::ZERO,
            earliest: Instant::now(),
            ..self
        }
    }

    /// Sleeps through commits that only send or receive messages.
    #[must_use]
    pub fn ignoring_messages(self) -> Self {
        Self {
            scope: ChangeScope::People,
            ..self
        }
    }

    /// Sets whether it sleeps through all messages and other people's changes, as a service does that is off.
    pub fn set_dormant(&mut self, is_dormant: bool) {
        self.scope = if is_dormant {
            ChangeScope::Any
        } else {
            ChangeScope::Messages
        };
    }

    /// Sets a deadline for the next wait, unless it has an earlier one.
    pub fn wake_in(&mut self, delay: Duration) {
        self.deadline = self.deadline.min(Instant::now() + delay.min(MAX_SLEEP));
    }

    /// Sets a deadline as a wall-clock time.
    pub(crate) fn wake_at(&mut self, time: Option<Millis>, now: Millis) {
        if let Some(time) = time {
            self.wake_in(Duration::from_millis(time.saturating_sub(now)));
        }
    }

    /// Asks for another round after the minimum interval, as after an error.
    pub fn retry_if(&mut self, is_unfinished: bool) {
        if is_unfinished {
            self.wake_in(Duration::ZERO);
        }
    }

    /// Waits for a change or the deadline. It is cancel safe.
    pub async fn wait(&mut self) {
        tokio::select! {
            () = sleep_until(self.deadline.max(self.earliest)) => {}
            Ok(()) = self.changes[self.scope as usize].changed() => {
                self.wake_in(self.debounce);
                if let Some(delay) = self.max_delay {
                    self.wake_in(delay);
                    self.earliest = self.earliest.min(Instant::now() + delay);
                }
            }
        }
        sleep_until(self.deadline.max(self.earliest)).await;
        self.changes
            .iter_mut()
            .for_each(watch::Receiver::mark_unchanged);
        self.earliest = Instant::now() + self.min_interval;
        self.deadline = Instant::now() + self.max_interval;
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::timeout;

    use super::*;

    const SHORT: Duration = Duration::from_millis(10);

    async fn wakes(watcher: &mut Watcher) -> bool {
        timeout(Duration::from_secs(30), watcher.wait())
            .await
            .is_ok()
    }

    async fn sleeps(watcher: &mut Watcher) -> bool {
        timeout(DEBOUNCE * 2, watcher.wait()).await.is_err()
    }

    #[tokio::test]
    async fn a_watcher_wakes_once_for_its_changes_and_deadlines() {
        let changes = Changes::default();
        assert!(
            wakes(&mut changes.watch_store(SHORT)).await,
            "it polls without a monitor"
        );
        changes.set_monitored();
        let mut store = changes.watch_store(SHORT);
        let mut all = changes.watch_all(SHORT);
        changes.notify_network();
        assert!(wakes(&mut all).await && sleeps(&mut store).await);
        changes.notify();
        changes.notify();
        assert!(wakes(&mut store).await && sleeps(&mut store).await);
        store.wake_in(SHORT);
        assert!(wakes(&mut store).await && sleeps(&mut store).await);
    }

    #[tokio::test]
    async fn a_watcher_sleeps_through_narrower_changes_until_it_needs_them() {
        let changes = Changes::default();
        changes.set_monitored();
        let mut watcher = changes.watch_store(SHORT).ignoring_messages();
        changes.notify_within(ChangeScope::Messages);
        assert!(sleeps(&mut watcher).await);
        changes.notify_within(ChangeScope::People);
        assert!(wakes(&mut watcher).await);
        watcher.set_dormant(true);
        changes.notify_within(ChangeScope::People);
        assert!(sleeps(&mut watcher).await);
        changes.notify();
        assert!(wakes(&mut watcher).await);
        changes.notify_within(ChangeScope::Messages);
        watcher.set_dormant(false);
        assert!(wakes(&mut watcher).await && sleeps(&mut watcher).await);
    }

    #[tokio::test]
    async fn a_limited_delay_hastens_changes_but_not_retries() {
        let changes = Changes::default();
        changes.set_monitored();
        changes.limit_delay(SHORT);
        let mut watcher = changes.watch_store(MAX_SLEEP).with_debounce(MAX_SLEEP);
        watcher.retry_if(true);
        assert!(sleeps(&mut watcher).await);
        changes.notify();
        assert!(wakes(&mut watcher).await && sleeps(&mut watcher).await);
    }

    #[tokio::test]
    async fn canceled_waits_lose_no_change_and_keep_the_minimum_interval() {
        let changes = Changes::default();
        let start = Instant::now();
        changes.set_monitored();
        let mut watcher = changes.watch_store(DEBOUNCE * 3);
        changes.notify();
        while timeout(SHORT, watcher.wait()).await.is_err() {
            assert!(start.elapsed() < Duration::from_secs(30));
        }
        assert!(start.elapsed() >= DEBOUNCE * 3);
    }
}
