//! Periodic DHT maintenance, which keeps an account's records available while any node follows it.
//!
//! An entry is published when there is a new record, within a rate limit. Otherwise it is
//! only looked up, and republished if fewer than half of its replicas have it. The more followers
//! an account has, the less likely each is to republish, so per-node traffic does not grow with the
//! swarm. Likewise, 20 provider records are enough; other nodes publish theirs only once those
//! providers are gone.
//!
//! Each operation costs several dials, so a node with hundreds of follows must spread them out.
//! Provider searches wait until known peers have had time to send their subscriptions. A node
//! connected to one provider already receives announcements and has a day to find more. Provider
//! records are published gradually, since those from the previous run are still stored.
//!
//! Most followed accounts are absent at any time. Their retries share one rate, however many they
//! are, and a peer's hint of an author's return starts a search early.

mod provide_queue;
mod put_limit;
mod query_queue;

use std::collections::{BTreeMap, BTreeSet};

use self::{
    provide_queue::{ProvideQueue, START_DELAY},
    put_limit::PutLimit,
    query_queue::QueryQueue,
};
use super::{deadlines::Deadlines, rng::Rng};
use crate::{account::Account, backoff::Backoff, time::Millis};

/// Minimum interval between two walks that store one entry. Puts in between go to the nodes that the last has found.
pub const PUT_AGAIN: Millis = 10 * 60 * 1000;
/// Interval between checks of an entry (at least half of it after jitter), without and with a
/// connected follower that also checks it.
const LOOKUP_INTERVAL: Millis = 12 * 60 * 60 * 1000;
const SHARED_INTERVAL: Millis = 24 * 60 * 60 * 1000;
/// Initial and maximum backoff for provider searches while no provider is connected. The maximum
/// can be long, because nodes that join later search for existing ones.
const MIN_BACKOFF: Millis = 5_000;
const MAX_BACKOFF: Millis = 4 * 60 * 60 * 1000;
/// With more absent accounts than `FEW_ABSENT`, their retries are about `RETRY_GAP` apart.
const FEW_ABSENT: u64 = 64;
const RETRY_GAP: Millis = 30_000;
/// With more absent accounts than `MANY_FEEDS`, a retry's backoff grows by this many doublings, and an account is
/// looked up with at most one retry in `RETRY_LOOKUP_INTERVAL`.
const STEEP_BACKOFF: u32 = 3;
const RETRY_LOOKUP_INTERVAL: Millis = 30 * 60 * 1000;
/// Retries that are exempt from all that: of a new follow, and of an account that was just online.
const NEW_RETRIES: u32 = 8;
const RECENT_RETRIES: u32 = 2;
/// Time allowed for a search and for dialing the providers that it finds.
const DIAL_TIME: Millis = 30_000;
/// The time that a returning author needs to publish a provider record.
const RETURN_DELAY: Millis = START_DELAY + 3_000;
/// The shortest time between two searches for one account that hints cause.
const HINT_INTERVAL: Millis = 60_000;
/// Hints share a budget of `HINT_BURST` searches, and one more per `RETRY_GAP`.
const HINT_BURST: u64 = 64;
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
/// Maximum tasks of each kind per batch; batches are `BATCH_GAP` apart.
const BATCH_SIZE: usize = 16;
const BATCH_GAP: Millis = 1_000;
/// Bulk join threshold, and the delay of provider records that then applies to all but the local account, so
/// that startup downloads take priority.
const MANY_FEEDS: u64 = 16;
const LONG_START_DELAY: Millis = 60_000;

/// The shortest pause between two attempts to reach an account, while so many are absent.
pub fn shared_pause(absent: u64) -> Millis {
    absent.saturating_sub(FEW_ABSENT) * RETRY_GAP
}

/// A maintenance task for the caller to run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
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
#[derive(Clone, Copy, Debug, Default)]
struct FeedState {
    own: bool,
    puts: PutLimit,
    /// Retries left that only the account's own backoff delays.
    quick_retries: u32,
    /// The last lookup that a search has caused.
    retry_lookup: Millis,
    /// No hint is taken before this time.
    next_hint: Millis,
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
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum ProvideState {
    /// Publishes unless enough other nodes do.
    #[default]
    Willing,
    /// Relies on other providers.
    Silent,
    /// Always publishes: the feed is its own, or the other providers are gone.
    Firm,
}

/// The DHT maintenance scheduler.
#[derive(Debug)]
pub struct Upkeep {
    accounts: BTreeMap<Account, FeedState>,
    puts: Deadlines<Account>,
    lookups: Deadlines<Account>,
    /// Lookups that are made only if no provider has connected by then.
    fallbacks: Deadlines<Account>,
    searches: Deadlines<Account>,
    /// The number of accounts without a connected provider.
    absent: u64,
    /// When the budget of hints is full again.
    hints_refilled: Millis,
    unsaid: ProvideQueue,
    backlog: QueryQueue,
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
            puts: Deadlines::default(),
            lookups: Deadlines::default(),
            fallbacks: Deadlines::default(),
            searches: Deadlines::default(),
            absent: 0,
            hints_refilled: 0,
            unsaid: ProvideQueue::default(),
            backlog: QueryQueue::default(),
            rng,
            lately: (0, 0),
            pause: 0,
        }
    }

    /// Starts maintaining an account. `own` marks the local user's account.
    pub fn join(&mut self, account: Account, own: bool, now: Millis) {
        if self.accounts.contains_key(&account) {
            return;
        }
        let (since, joined) = &mut self.lately;
        if now > *since + BATCH_GAP {
            *joined = 0;
        }
        (*since, *joined) = (now, *joined + 1);
        let soon = MIN_BACKOFF + SEARCH_STAGGER * if own { 1 } else { *joined };
        let interval = if own { START_DELAY } else { SHARED_INTERVAL };
        self.lookups.set(account, now + self.rng.below(interval));
        self.searches
            .set(account, now + self.rng.below(soon) + MIN_BACKOFF / 2);
        let mut care = FeedState::default();
        if own {
            care.own = true;
            care.voice = ProvideState::Firm;
            care.quick_retries = u32::MAX;
        } else if *joined > MANY_FEEDS {
            self.unsaid.others_at = now + LONG_START_DELAY;
        } else {
            care.quick_retries = NEW_RETRIES;
        }
        self.accounts.insert(account, care);
        self.absent += 1;
        self.unsaid.put(account, own, now, &mut self.rng);
        self.unsaid.all = self.accounts.len() as u64;
    }

    /// Stops maintaining an account.
    pub fn leave(&mut self, account: Account) {
        self.accounts.remove(&account);
        for queue in [
            &mut self.puts,
            &mut self.lookups,
            &mut self.fallbacks,
            &mut self.searches,
        ] {
            queue.remove(account);
        }
        self.unsaid.remove(account);
        self.backlog.remove(account);
        self.unsaid.all = self.accounts.len() as u64;
    }

    /// Schedules a put for a new record and returns its time.
    pub fn published(&mut self, account: Account, now: Millis) -> Option<Millis> {
        let at = self.accounts.get(&account)?.puts.next(now);
        Some(self.puts.hasten(account, at))
    }

    /// Schedules an immediate put for a revocation, since a stolen key is trusted until then.
    pub fn revoked(&mut self, account: Account, now: Millis) {
        if self.accounts.contains_key(&account) {
            self.puts.set(account, now);
        }
    }

    /// Schedules a search, because a peer says that the account's author is back online.
    pub fn returned(&mut self, account: Account, members: usize, now: Millis) {
        let refilled = self.hints_refilled.max(now) + RETRY_GAP;
        if let Some(care) = self.accounts.get_mut(&account)
            && members < TARGET_PEERS
            && care.next_hint <= now
            && refilled <= now + HINT_BURST * RETRY_GAP
        {
            self.hints_refilled = refilled;
            care.next_hint = now + HINT_INTERVAL;
            care.searches = 1;
            care.quick_retries = care.quick_retries.max(RECENT_RETRIES);
            self.searches
                .hasten(account, now + RETURN_DELAY + self.rng.below(MIN_BACKOFF));
        }
    }

    /// Repeats searches that ran while no peer was connected.
    pub fn search_again(&mut self, accounts: &BTreeSet<Account>, now: Millis) {
        let soon = MIN_BACKOFF + SEARCH_STAGGER * accounts.len() as u64;
        for account in accounts
            .iter()
            .filter(|one| self.accounts.contains_key(one))
        {
            self.searches
                .hasten(*account, now + MIN_BACKOFF / 2 + self.rng.below(soon));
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
        if holders * 2 < wanted && likely && !care.puts.is_under_way(now) {
            self.published(account, now);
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
        // A retry comes with a lookup already.
        if providers == 0 && !care.accompanied && care.searches <= 1 {
            self.fallbacks.remove(account);
            self.lookups.set(account, 0);
        }
    }

    /// Schedules a search for each feed that lost its last connected provider. `members` is as in
    /// [`Upkeep::awake`].
    pub fn mind(&mut self, now: Millis, members: impl Fn(Account) -> usize) {
        let mut lost = 0;
        self.absent = 0;
        for (account, care) in &mut self.accounts {
            let alone = members(*account) == 0;
            if care.accompanied && alone {
                lost += 1;
                if !care.own {
                    care.quick_retries = if lost <= MANY_FEEDS {
                        RECENT_RETRIES
                    } else {
                        0
                    };
                }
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
                self.searches.hasten(*account, soon);
            }
            if alone {
                care.parted.1 = now;
                self.absent += 1;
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
        let next =
            [&self.puts, &self.lookups, &self.fallbacks, &self.searches].map(Deadlines::earliest);
        let next = next
            .into_iter()
            .chain([self.unsaid.wake(), self.backlog.wake()]);
        next.flatten().min().map(|at| at.max(self.pause))
    }

    /// Returns the tasks that are due. `members` counts an account's connected followers.
    pub fn awake(&mut self, now: Millis, members: impl Fn(Account) -> usize) -> Vec<Task> {
        let mut tasks = Vec::new();
        if now < self.pause {
            return tasks;
        }
        while tasks.len() < BATCH_SIZE
            && let Some(account) = self.puts.pop_due(now)
            && let Some(care) = self.accounts.get_mut(&account)
        {
            care.puts.count(now);
            tasks.push(Task::Put(account));
        }
        while let Some(account) = self.fallbacks.pop_due(now) {
            if members(account) == 0 {
                self.lookups.set(account, 0);
            }
        }
        let limit = tasks.len() + BATCH_SIZE;
        while tasks.len() < limit
            && let Some(account) = self.searches.pop_due(now)
        {
            tasks.extend(self.search(account, members(account), now));
        }
        let limit = tasks.len() + BATCH_SIZE;
        while tasks.len() < limit
            && let Some(account) = self.lookups.pop_due(now)
        {
            let pause = match members(account) {
                0 => LOOKUP_INTERVAL,
                _ => SHARED_INTERVAL,
            };
            self.lookups
                .set(account, now + pause / 2 + self.rng.below(pause));
            if self.is_my_turn(account, members(account)) {
                tasks.push(Task::Look(account));
            }
        }
        self.pace(now, &mut tasks);
        self.say(now, members, &mut tasks);
        if !tasks.is_empty() {
            self.pause = now + BATCH_GAP;
        }
        tasks
    }

    /// Whether to make a lookup that is due. Connected followers report new records, and share the checks of the entry.
    fn is_my_turn(&mut self, account: Account, members: usize) -> bool {
        let is_own = self.accounts.get(&account).is_some_and(|care| care.own);
        is_own
            || self
                .rng
                .below(members.min(TARGET_PROVIDERS as usize) as u64)
                == 0
    }

    /// Passes searches and lookups through the backlog, except for accounts with quick retries.
    fn pace(&mut self, now: Millis, tasks: &mut Vec<Task>) {
        let can_wait = |task: &mut Task| match task {
            Task::Search(account) | Task::Look(account) => self
                .accounts
                .get(account)
                .is_some_and(|care| care.quick_retries == 0),
            Task::Put(_) | Task::Provide(_) => false,
        };
        for task in tasks.extract_if(.., can_wait) {
            self.backlog.put(task, now);
        }
        tasks.extend(std::iter::from_fn(|| self.backlog.take(now)).take(2 * BATCH_SIZE));
    }

    /// Schedules an account's next search, and returns this one if it is needed.
    fn search(&mut self, account: Account, members: usize, now: Millis) -> Option<Task> {
        let care = self.accounts.get_mut(&account)?;
        // A node that starts with a connected provider has a day to find more.
        let first = !care.searched && members > 0;
        care.searched = true;
        care.accompanied = members > 0;
        let is_one_of_many = care.quick_retries == 0 && self.absent > MANY_FEEDS;
        let steps = care
            .searches
            .saturating_mul(if is_one_of_many { STEEP_BACKOFF } else { 1 });
        let backoff = Backoff::from_millis(MIN_BACKOFF, MAX_BACKOFF).millis(steps);
        let pause = if care.accompanied {
            TOP_UP_INTERVAL
        } else if care.quick_retries > 0 {
            care.quick_retries -= 1;
            backoff
        } else {
            let least = shared_pause(self.absent);
            backoff.max(Backoff::from_millis(least, least.max(MAX_BACKOFF)).millis(steps))
        };
        let least = if first { 0 } else { pause / 2 };
        self.searches
            .set(account, now + least + self.rng.below(pause));
        let may_look = !is_one_of_many || now.abs_diff(care.retry_lookup) >= RETRY_LOOKUP_INTERVAL;
        if members == 0 && may_look && care.searches > 0 {
            // The providers from the last search are unreachable.
            care.retry_lookup = now;
            self.lookups.set(account, 0);
        } else if members == 0 && may_look && pause > backoff {
            // They may be, and no retry will show that soon.
            care.retry_lookup = now;
            self.fallbacks.set(account, now + DIAL_TIME);
        }
        care.searches = if care.accompanied {
            0
        } else {
            care.searches + 1
        };
        if members >= TARGET_PEERS || first {
            return None;
        }
        if care.voice == ProvideState::Silent {
            care.voice = ProvideState::Firm;
            self.unsaid.put(account, false, now, &mut self.rng);
        }
        Some(Task::Search(account))
    }

    /// Adds tasks for due provider records. In a large swarm, only about 20 nodes publish one.
    fn say(&mut self, now: Millis, members: impl Fn(Account) -> usize, tasks: &mut Vec<Task>) {
        while let Some(account) = self.unsaid.take(now)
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
