//! Periodic DHT maintenance, which keeps an account's records available while any node follows it.
//!
//! An entry is published when there is a new record, at most every ten minutes. Otherwise it is
//! only looked up, and republished if fewer than half of its replicas have it. The more followers
//! an account has, the less likely each is to republish, so per-node traffic does not grow with the
//! swarm. Likewise, 20 provider records are enough; other nodes publish theirs only once those
//! providers are gone.
//!
//! Each operation costs about 20 queries, so a node with hundreds of follows must spread them out.
//! Provider searches wait until known peers have had time to send their subscriptions. A node
//! connected to one provider already receives announcements and has a day to find more. Provider
//! records are published gradually, since those from the previous run are still stored.

use std::collections::{BTreeMap, btree_map::Entry};

use super::rng::Rng;
use crate::{account::Account, backoff::Backoff, time::Millis};

/// Minimum interval between puts of one entry.
pub const PUT_AGAIN: Millis = 10 * 60 * 1000;
/// Time allowed for a put to reach the replicas. A lookup that ends sooner may have raced it.
const PUT_GRACE: Millis = 60_000;
/// Interval between checks of an entry (at least half of it after jitter), without and with a
/// connected follower that also checks it.
const LOOKUP_INTERVAL: Millis = 12 * 60 * 60 * 1000;
const SHARED_INTERVAL: Millis = 24 * 60 * 60 * 1000;
/// Initial and maximum backoff for provider searches while no provider is connected. The maximum
/// can be long, because nodes that join later search for existing ones.
const MIN_BACKOFF: Millis = 5_000;
const MAX_BACKOFF: Millis = 4 * 60 * 60 * 1000;
/// Extra delay of the first search per account in a bulk join, such as at startup. Gives known
/// peers time to connect.
const SEARCH_STAGGER: Millis = 60;
/// Search interval while some, but too few, providers are connected.
const TOP_UP_INTERVAL: Millis = 48 * 60 * 60 * 1000;
/// Repeated disconnects mean that no provider has capacity for this node. After `MAX_DROPS` of them
/// it backs off to at most `POLL`, catching up on each reconnect.
const MAX_DROPS: u32 = 3;
const POLL: Millis = 15 * 60 * 1000;
/// Connections that outlast this do not count toward `MAX_DROPS`.
const STABLE_AFTER: Millis = 2 * 60 * 1000;
/// Target number of connected providers per feed.
const TARGET_PEERS: usize = 3;
/// Target number of provider records per feed.
const TARGET_PROVIDERS: u64 = 20;
/// Maximum tasks per batch; batches are `BATCH_GAP` apart.
const BATCH_SIZE: usize = 16;
const BATCH_GAP: Millis = 1_000;
/// Delay from startup to the first provider records. They are rate limited: an initial burst of
/// `PROVIDE_INITIAL`, later bursts of `PROVIDE_BURST`, and one per `PROVIDE_GAP`, or faster if needed to
/// publish all before the first expires (`PROVIDE_CYCLE`).
const START_DELAY: Millis = 5_000;
/// Bulk join threshold, and the longer delay that then applies to all but the local account, so
/// that startup downloads take priority.
const MANY_FEEDS: u64 = 16;
const LONG_START_DELAY: Millis = 60_000;
const PROVIDE_INITIAL: u64 = 4;
const PROVIDE_BURST: u64 = 16;
const PROVIDE_GAP: Millis = 240 * 1000;
const PROVIDE_CYCLE: Millis = 36 * 60 * 60 * 1000;

/// A maintenance task for the caller to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Task {
    /// Publish the account's DHT entry.
    Put(Account),
    /// Look up the entry and report the result to [`Upkeep::looked`].
    Look(Account),
    /// Search for providers of the feed.
    Search(Account),
    /// Publish a provider record for the feed.
    Provide(Account),
}

/// Per-account maintenance state.
#[derive(Clone, Copy, Debug)]
struct FeedState {
    put: Option<Millis>,
    put_at: Option<Millis>,
    look_at: Millis,
    search_at: Millis,
    /// Number of searches since a provider was last connected.
    searches: u32,
    /// Whether a provider was connected at the last check.
    accompanied: bool,
    /// Consecutive early losses of the last provider, and when none was last connected.
    parted: (u32, Millis),
    /// Whether a search has been due at least once.
    searched: bool,
    voice: ProvideState,
}

/// Whether this node publishes a provider record for a feed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ProvideState {
    /// Publishes unless enough other nodes do.
    Willing,
    /// Relies on other providers.
    Silent,
    /// Always publishes: the feed is its own, or the other providers are gone.
    Firm,
}

/// A rate-limited queue of provider records to publish.
#[derive(Debug, Default)]
struct ProvideQueue {
    /// Accounts with their coarse enqueue times. The local account goes first, then the newest.
    accounts: Vec<(Millis, Account)>,
    /// Tokens available as of `counted`.
    free: u64,
    counted: Millis,
    /// Until this time, only the local account's record is published.
    others_at: Millis,
    /// Total number of accounts, queued or not.
    all: u64,
}

impl ProvideQueue {
    /// Interval between provider records.
    fn pause(&self) -> Millis {
        PROVIDE_GAP.min(PROVIDE_CYCLE / self.all.max(1))
    }

    fn put(&mut self, account: Account, own: bool, now: Millis) {
        if self.counted == 0 {
            (self.free, self.counted) = (PROVIDE_INITIAL, now + START_DELAY);
        }
        let since = if own { Millis::MAX } else { now / PROVIDE_GAP };
        self.accounts.push((since, account));
    }

    /// Removes an account and returns whether it was queued.
    fn remove(&mut self, account: Account) -> bool {
        let before = self.accounts.len();
        self.accounts.retain(|(_, one)| *one != account);
        self.accounts.len() < before
    }

    fn wake(&self) -> Option<Millis> {
        let pause = if self.free > 0 { 0 } else { self.pause() };
        let latest = self.accounts.iter().map(|(since, _)| *since).max()?;
        let least = if latest == Millis::MAX {
            0
        } else {
            self.others_at
        };
        Some((self.counted + pause).max(least))
    }

    fn take(&mut self, now: Millis, rng: &mut Rng) -> Option<Account> {
        if self.wake().is_none_or(|at| at > now) {
            return None;
        }
        let pause = self.pause();
        let more = (now - self.counted) / pause;
        self.counted += more * pause;
        self.free = (self.free + more).min(PROVIDE_BURST) - 1;
        let latest = self.accounts.iter().map(|(since, _)| *since).max()?;
        let (mut all, others): (Vec<_>, Vec<_>) = std::mem::take(&mut self.accounts)
            .into_iter()
            .partition(|(since, _)| *since == latest);
        let chosen = usize::try_from(rng.below(all.len() as u64)).unwrap_or(0);
        let (_, account) = all.swap_remove(chosen);
        all.extend(others);
        self.accounts = all;
        Some(account)
    }
}

/// The DHT maintenance scheduler.
#[derive(Debug)]
pub struct Upkeep {
    accounts: BTreeMap<Account, FeedState>,
    unsaid: ProvideQueue,
    rng: Rng,
    /// Time of the last join, and the number of joins in that burst.
    lately: (Millis, u64),
    /// No tasks run before this time.
    pause: Millis,
}

impl Upkeep {
    /// Creates a scheduler with no accounts.
    #[must_use]
    pub fn new(rng: Rng) -> Self {
        Self {
            accounts: BTreeMap::new(),
            unsaid: ProvideQueue::default(),
            rng,
            lately: (0, 0),
            pause: 0,
        }
    }

    /// Starts maintaining an account. `own` marks the local user's account.
    pub fn join(&mut self, account: Account, own: bool, now: Millis) {
        let (since, joined) = &mut self.lately;
        if now > *since + BATCH_GAP {
            *joined = 0;
        }
        (*since, *joined) = (now, *joined + 1);
        let soon = MIN_BACKOFF + SEARCH_STAGGER * *joined;
        let mut within = |end: Millis| now + self.rng.below(end);
        let care = FeedState {
            put: None,
            put_at: None,
            look_at: within(if own { START_DELAY } else { SHARED_INTERVAL }),
            search_at: within(soon) + MIN_BACKOFF / 2,
            searches: 0,
            accompanied: false,
            parted: (0, 0),
            searched: false,
            voice: if own {
                ProvideState::Firm
            } else {
                ProvideState::Willing
            },
        };
        if self.lately.1 > MANY_FEEDS {
            self.unsaid.others_at = now + LONG_START_DELAY;
        }
        if let Entry::Vacant(new) = self.accounts.entry(account) {
            new.insert(care);
            self.unsaid.put(account, own, now);
        }
        self.unsaid.all = self.accounts.len() as u64;
    }

    /// Stops maintaining an account.
    pub fn leave(&mut self, account: Account) {
        self.accounts.remove(&account);
        self.unsaid.remove(account);
        self.unsaid.all = self.accounts.len() as u64;
    }

    /// Schedules a put for a new record and returns its time.
    pub fn published(&mut self, account: Account, now: Millis) -> Option<Millis> {
        let care = self.accounts.get_mut(&account)?;
        let at = care.put.map_or(now, |put| now.max(put + PUT_AGAIN));
        care.put_at = Some(care.put_at.map_or(at, |before| before.min(at)));
        care.put_at
    }

    /// Schedules an immediate put for a revocation, since a stolen key is trusted until then.
    pub fn revoked(&mut self, account: Account, now: Millis) {
        if let Some(care) = self.accounts.get_mut(&account) {
            care.put_at = Some(now);
        }
    }

    /// Reports that `holders` of the `wanted` replicas have the newest entry. `members` is the
    /// number of connected followers. Ignored while a put is in flight.
    pub fn looked(
        &mut self,
        account: Account,
        (holders, wanted): (usize, usize),
        members: usize,
        now: Millis,
    ) {
        let likely = TARGET_PROVIDERS > self.rng.below(members as u64 + 1);
        let Some(care) = self.accounts.get_mut(&account) else {
            return;
        };
        let under_way = care.put.is_some_and(|put| now < put + PUT_GRACE);
        if holders * 2 < wanted && likely && !under_way {
            let at = care.put.map_or(now, |put| now.max(put + PUT_AGAIN));
            care.put_at.get_or_insert(at);
        }
    }

    /// Reports how many providers a search found. With none, no announcements will arrive, so the
    /// entry is looked up instead.
    pub fn kept_by(&mut self, account: Account, providers: usize) {
        let Some(care) = self.accounts.get_mut(&account) else {
            return;
        };
        if providers as u64 >= TARGET_PROVIDERS
            && care.voice == ProvideState::Willing
            && self.unsaid.remove(account)
        {
            care.voice = ProvideState::Silent;
        }
        if providers == 0 && !care.accompanied {
            care.look_at = 0;
        }
    }

    /// Schedules a search for each feed that lost its last connected provider. `members` is as in
    /// [`Upkeep::awake`].
    pub fn mind(&mut self, now: Millis, members: impl Fn(Account) -> usize) {
        for (account, care) in &mut self.accounts {
            let alone = members(*account) == 0;
            if care.accompanied && alone {
                care.searches = 0;
                let (times, last) = care.parted;
                let times = if now < last + STABLE_AFTER {
                    times + 1
                } else {
                    1
                };
                care.parted.0 = times.min(16);
                let pause =
                    Backoff::from_millis(MIN_BACKOFF, POLL).millis(times.saturating_sub(MAX_DROPS));
                let soon = now + pause / 2 + self.rng.below(pause);
                care.search_at = care.search_at.min(soon);
            }
            if alone {
                care.parted.1 = now;
            }
            care.accompanied = !alone;
        }
    }

    /// Pauses all tasks until `until`. Used while there are no peers, when a task would have no
    /// effect yet count as done for minutes or hours.
    pub fn wait(&mut self, until: Millis) {
        self.pause = self.pause.max(until);
    }

    /// The next timer deadline.
    #[must_use]
    pub fn wake(&self) -> Option<Millis> {
        let all = self.accounts.values();
        let next = all.flat_map(|care| [care.put_at, Some(care.look_at), Some(care.search_at)]);
        let next = next.chain([self.unsaid.wake()]);
        next.flatten().min().map(|at| at.max(self.pause))
    }

    /// Returns the tasks that are due. `members` counts an account's connected followers.
    pub fn awake(&mut self, now: Millis, members: impl Fn(Account) -> usize) -> Vec<Task> {
        let mut tasks = Vec::new();
        if now < self.pause {
            return tasks;
        }
        for (account, care) in &mut self.accounts {
            if tasks.len() >= BATCH_SIZE {
                break;
            }
            if care.put_at.is_some_and(|at| at <= now) {
                (care.put, care.put_at) = (Some(now), None);
                tasks.push(Task::Put(*account));
            }
            if care.look_at <= now {
                let pause = match members(*account) {
                    0 => LOOKUP_INTERVAL,
                    _ => SHARED_INTERVAL,
                };
                care.look_at = now + pause / 2 + self.rng.below(pause);
                tasks.push(Task::Look(*account));
            }
            if care.search_at <= now {
                let members = members(*account);
                // A node that starts with a connected provider has a day to find more.
                let first = !care.searched && members > 0;
                care.searched = true;
                care.accompanied = members > 0;
                let pause = match care.accompanied {
                    true => TOP_UP_INTERVAL,
                    false => Backoff::from_millis(MIN_BACKOFF, MAX_BACKOFF).millis(care.searches),
                };
                let least = if first { 0 } else { pause / 2 };
                care.search_at = now + least + self.rng.below(pause);
                if members < TARGET_PEERS && !first {
                    tasks.push(Task::Search(*account));
                    if care.voice == ProvideState::Silent {
                        care.voice = ProvideState::Firm;
                        self.unsaid.put(*account, false, now);
                    }
                }
                // The providers from the last search are unreachable.
                if members == 0 && care.searches > 0 {
                    tasks.push(Task::Look(*account));
                }
                care.searches = if care.accompanied {
                    0
                } else {
                    care.searches + 1
                };
            }
        }
        self.say(now, members, &mut tasks);
        if !tasks.is_empty() {
            self.pause = now + BATCH_GAP;
        }
        tasks
    }

    /// Adds tasks for due provider records. In a large swarm, only about 20 nodes publish one.
    fn say(&mut self, now: Millis, members: impl Fn(Account) -> usize, tasks: &mut Vec<Task>) {
        while tasks.len() < BATCH_SIZE
            && let Some(account) = self.unsaid.take(now, &mut self.rng)
            && let Some(care) = self.accounts.get_mut(&account)
        {
            let swarm = members(account) as u64 + 1;
            let spare = care.voice == ProvideState::Willing && swarm > TARGET_PROVIDERS;
            if spare && self.rng.below(swarm) >= TARGET_PROVIDERS {
                care.voice = ProvideState::Silent;
            } else {
                tasks.push(Task::Provide(account));
            }
        }
    }
}
