//! Periodic polling for feeds that do not push updates.
//!
//! Quiet follows are never queried in a batch: each is looked up separately,
//! on its own schedule. Web feeds are polled when they are due.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use ourspace_platform::task::{spawn_blocking, try_block_on};
use ourspace_store::{Named, StoreError, Writer};

use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    heads::Heads,
    machine::{deadlines::Deadlines, rng::Rng},
    time::Millis,
};
use tokio::{sync::mpsc, task::JoinHandle};

use super::{
    adapters::{Adapters, EventBus, Input},
    feeds::Feeds,
    resolver::{ResolverKind, resolve},
};
use crate::{
    home::{Home, changes::Watcher},
    sync::mirror::{self, Quotas},
};

/// Mean polling interval for a quiet follow, with 50% jitter.
const QUIET_INTERVAL: Millis = 15 * 60 * 1000;
/// Quiet follows share a budget of `QUIET_BURST` polls, and one more per `QUIET_GAP`.
const QUIET_BURST: u64 = 90;
const QUIET_GAP: Millis = 10_000;
/// Mean polling interval for a feed's user-supplied web hosts, with 50% jitter.
const HINT_INTERVAL: Millis = 15 * 60 * 1000;
/// Timeout for a lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(30);
/// Post pages indexed per batch.
const PAGES: usize = 256;
/// Interval between quota checks.
const EVICT_INTERVAL: Millis = 10 * 60 * 1000;
/// The name of the resolver that queries web hosts.
const WEB: &str = "http";
/// Maximum user-supplied locations per account.
const HINTS: usize = 8;

/// The polling schedule.
#[derive(Debug)]
pub(super) struct Rounds {
    quiet: Deadlines<Account>,
    /// When the budget of polls of quiet follows is full again.
    quiet_refilled: Millis,
    /// Each feed's user-supplied locations and next poll time.
    named: BTreeMap<Account, (Vec<String>, Millis)>,
    rng: Rng,
    inputs: mpsc::WeakSender<Input>,
    web_feeds: Feeds,
    cleanup: Option<JoinHandle<()>>,
    evict_at: Millis,
    /// The earliest time to rewrite packs; postponed after a failure.
    free_at: Arc<AtomicU64>,
    /// Bytes stored at the last check.
    kept: Arc<AtomicU64>,
}

impl Rounds {
    pub(super) fn new(inputs: &mpsc::Sender<Input>, events: EventBus) -> Self {
        let mut seed = [0; 8];
        // If this fails, the only harm is the same jitter on every start.
        getrandom::fill(&mut seed).unwrap_or_default();
        Self {
            quiet: Deadlines::default(),
            quiet_refilled: 0,
            named: BTreeMap::new(),
            rng: Rng::new(u64::from_le_bytes(seed)),
            inputs: inputs.downgrade(),
            web_feeds: Feeds::new(events),
            cleanup: None,
            evict_at: 0,
            free_at: Arc::default(),
            kept: Arc::default(),
        }
    }

    /// Sets the quiet follows to poll. One whose announcements were pushed until now is up to date.
    pub(super) fn set_quiet(
        &mut self,
        quiet: BTreeSet<Account>,
        was_pushed: impl Fn(&Account) -> bool,
        now: Millis,
    ) {
        let old = std::mem::take(&mut self.quiet);
        for account in quiet {
            let at = match old.get(account) {
                Some(at) => at,
                None if was_pushed(&account) => now + self.quiet_interval(),
                None => now,
            };
            self.quiet.set(account, at);
        }
    }

    fn quiet_interval(&mut self) -> Millis {
        QUIET_INTERVAL / 2 + self.rng.below(QUIET_INTERVAL)
    }

    /// The quiet follows being polled.
    pub(super) fn quiet(&self) -> impl Iterator<Item = Account> {
        self.quiet.iter().map(|(_, account)| account)
    }

    fn next_quiet_poll(&self) -> Option<Millis> {
        Some(
            self.quiet
                .earliest()?
                .max(self.quiet_refilled.saturating_sub(QUIET_BURST * QUIET_GAP)),
        )
    }

    /// Sets the user-supplied feed locations.
    pub(super) fn set_named(&mut self, mut all: BTreeMap<Account, Named>, now: Millis) {
        self.named.retain(|account, _| all.contains_key(account));
        for (account, (urls, at)) in &mut self.named {
            if let Some(named) = all.remove(account)
                && named.urls != *urls
            {
                (*urls, *at) = (named.urls, now);
            }
        }
        let new = all.into_iter().map(|(who, named)| (who, (named.urls, now)));
        self.named.extend(new);
    }

    /// A feed's user-supplied locations.
    pub(super) fn hints(&self, account: Account) -> Vec<String> {
        self.named
            .get(&account)
            .map_or_else(Vec::new, |(urls, _)| urls.clone())
    }

    /// Looks up an account's newest records and delivers them as announcements.
    pub(super) fn find(
        &mut self,
        parts: &Adapters,
        account: Account,
        locations: Vec<String>,
        now: Millis,
    ) {
        let known = parts.home.store().read();
        let known = known.and_then(|reader| reader.heads(account));
        let known = known.unwrap_or_else(|error| {
            tracing::warn!(%account, %error, "could not read stored records");
            Heads::new()
        });
        let mut all = self.hints(account);
        all.extend(locations.into_iter().take(HINTS));
        let named = !all.is_empty();
        let newest = known.newest().map(|head| head.record().locations.clone());
        all.extend(newest.unwrap_or_default());
        let Some(inputs) = self.inputs.upgrade() else {
            return;
        };
        let ways = parts.ways.clone();
        let home = Arc::clone(&parts.home);
        tokio::spawn(async move {
            let mut resolved = resolve(&ways, account, (known, all), now);
            let listen = async {
                let mut trouble = None;
                while let Some(way) = resolved.recv().await {
                    let found = match way {
                        ResolverKind::Found(found) => found,
                        ResolverKind::Refused {
                            source, from, why, ..
                        } => {
                            if source == WEB {
                                trouble = Some(format!("{from}: {why}"));
                            }
                            continue;
                        }
                        ResolverKind::Ended { source, why, .. } => {
                            if named && source == WEB {
                                note_trouble(Arc::clone(&home), account, why.or(trouble.take()));
                            }
                            continue;
                        }
                    };
                    let Ok(announcement) = Announcement::of(found.record, None) else {
                        continue;
                    };
                    if inputs
                        .send(Input::News(Arc::new(announcement)))
                        .await
                        .is_err()
                    {
                        return;
                    }
                }
            };
            if tokio::time::timeout(LOOKUP_TIMEOUT, listen).await.is_err() {
                tracing::debug!(%account, "lookup timed out");
            }
        });
    }

    /// Starts the polls that are due. Returns the quiet follow that was polled, if any.
    pub(super) fn start_due(
        &mut self,
        parts: &Adapters,
        watcher: &mut Watcher,
        now: Millis,
    ) -> Option<Account> {
        let quiet = self
            .next_quiet_poll()
            .filter(|at| *at <= now)
            .and_then(|_| self.quiet.pop_due(now));
        if let Some(account) = quiet {
            let next = now + self.quiet_interval();
            self.quiet.set(account, next);
            self.quiet_refilled = self.quiet_refilled.max(now) + QUIET_GAP;
            self.find(parts, account, Vec::new(), now);
        }
        let due = self.named.iter_mut().find(|(_, (_, at))| *at <= now);
        if let Some((account, (_, at))) = due {
            *at = now + HINT_INTERVAL / 2 + self.rng.below(HINT_INTERVAL);
            let account = *account;
            self.find(parts, account, Vec::new(), now);
        }
        let hosts = self.named.values().map(|(_, at)| at);
        watcher.wake_at(hosts.copied().chain(self.next_quiet_poll()).min(), now);
        watcher.wake_at(self.web_feeds.start_due(parts, now), now);
        match self.cleanup.as_ref().is_none_or(JoinHandle::is_finished) {
            true => self.cleanup = Some(self.start_cleanup(parts, now)),
            false => watcher.wake_in(Duration::ZERO),
        }
        quiet
    }

    /// Indexes pending pages and evicts excess files.
    fn start_cleanup(&mut self, parts: &Adapters, now: Millis) -> JoinHandle<()> {
        let evicts = self.evict_at <= now;
        if evicts {
            self.evict_at = now + EVICT_INTERVAL;
        }
        let home = Arc::clone(&parts.home);
        let kept = Arc::clone(&self.kept);
        let inputs = self.inputs.upgrade();
        let free_at = Arc::clone(&self.free_at);
        let mirrors = Arc::clone(&parts.mirrors);
        spawn_blocking(move || {
            if free_at.load(Ordering::Relaxed) <= now
                && let Err(error) = home.store().free_space()
            {
                tracing::warn!(%error, "could not reclaim disk space");
                free_at.store(now + EVICT_INTERVAL, Ordering::Relaxed);
            }
            if let Err(error) = mirror::index_pages(&home, PAGES) {
                tracing::warn!(%error, "could not index pages");
            }
            if let Err(error) = mirror::partial::tidy(&home) {
                tracing::debug!(%error, "could not tidy unfinished downloads");
            }
            if let Err(error) = crate::home::disk::keep_emergency_space(home.path()) {
                tracing::debug!(%error, "could not set emergency disk space aside");
            }
            let most = Quotas::of(&home).unwrap_or_default().total;
            if evicts && let Err(error) = mirror::evict(&home, most, &*mirrors) {
                tracing::warn!(%error, "could not evict mirrored data to free disk space");
            }
            match mirror::has_room_again(&home, kept.load(Ordering::Relaxed)) {
                Ok((now, free)) => {
                    kept.store(now, Ordering::Relaxed);
                    if let Some(inputs) = inputs.filter(|_| free) {
                        drop(try_block_on(inputs.send(Input::Again)));
                    }
                }
                Err(error) => tracing::warn!(%error, "could not measure storage use"),
            }
        })
    }
}

/// Records a feed's web host error for diagnostics.
fn note_trouble(home: Arc<Home>, account: Account, trouble: Option<String>) {
    spawn_blocking(move || {
        let note = |writer: &Writer<'_>| writer.locations_said(account, trouble.as_deref());
        if let Err::<(), StoreError>(error) = home.store().write(note) {
            tracing::warn!(%account, %error, "could not save a feed's sync status");
        }
    });
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_member_who_has_just_been_removed_is_not_looked_up() {
        let mut rounds = Rounds::new(&mpsc::channel(1).0, EventBus::new());
        let [removed, new] = [1, 2].map(|byte| Account([byte; 20]));
        rounds.set_quiet([removed, new].into(), |one| *one == removed, 0);
        let due = [0, 60_000, 2 * QUIET_INTERVAL].map(|now| rounds.quiet.pop_due(now));
        assert_eq!(due, [Some(new), None, Some(removed)]);
    }
}
