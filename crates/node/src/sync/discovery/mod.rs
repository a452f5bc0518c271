//! Peer discovery: finding the nodes of followed accounts in public directories (the IPFS DHT,
//! Mainline) when no mirror of them is connected, and recording what was tried.
//!
//! This module schedules the searches, and knows only the `Directory` trait. The `daemon` crate
//! implements it for both DHTs and for onion addresses.

mod schedule;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    seams::{BoxFuture, Presence},
    time::Millis,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Notify, mpsc},
    task::JoinSet,
};
use tokio_util::sync::CancellationToken;

use self::schedule::{Need, Schedule, Target};
use crate::{
    Home,
    sync::network::{Clock, Input},
};

/// How often the connected peers are checked while the user waits, and at most otherwise.
const BUSY: Duration = Duration::from_millis(500);
const MIN_INTERVAL: Duration = Duration::from_secs(2);
/// A round looks at every followed account, so rounds are further apart with more. Requested ones wait a fraction.
const REST_PER_ACCOUNT: Duration = Duration::from_millis(10);
/// The short interval holds so long after a person's request.
const BUSY_FOR: Millis = 60_000;
/// With fewer mirrors of an account, or no more remote peers than this, more are sought now and then.
const FEW_MIRRORS: usize = 3;
const FEW_PEERS: usize = 8;

/// Where nodes are looked for.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "snake_case")]
pub enum Method {
    /// Connected OurSpace nodes and their DHT.
    Peers,
    /// Provider records in the IPFS DHT.
    Ipfs,
    /// BitTorrent's Mainline DHT.
    Mainline,
    /// The account's onion addresses.
    Tor,
}

/// What came of a search.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum Outcome {
    /// The first one is still running.
    Searching,
    /// This node is not connected to the directory.
    Offline,
    /// No node is listed.
    NotFound,
    /// Nodes are listed, but none of them answered.
    Unreachable,
    /// A listed node is connected.
    Connected,
}

/// The latest search by one method.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Attempt {
    /// Where.
    pub method: Method,
    /// When it ended, or began if it is still running.
    pub timestamp: Millis,
    /// What came of it.
    pub outcome: Outcome,
}

/// The search for a followed account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct Search {
    /// The account being searched for.
    pub account: Account,
    /// Whether their feed has never arrived.
    pub pending: bool,
    /// The latest search by each method.
    pub attempts: Vec<Attempt>,
    /// When the next search starts; none while all are running, or no directory is online.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub next_timestamp: Option<Millis>,
}

/// A public directory of nodes.
pub trait Directory: Send + Sync {
    /// Which one it is.
    fn method(&self) -> Method;

    /// Whether it can search for this at all. It is asked often, and may block.
    fn covers(&self, _account: Option<Account>, _requested: bool) -> bool {
        true
    }

    /// Looks for the nodes of an account, or for any nodes, and connects to them.
    fn search(&self, account: Option<Account>) -> BoxFuture<'_, Outcome>;
}

/// Reports who is connected; none once the network has stopped.
pub type Connected = Arc<dyn Fn() -> BoxFuture<'static, Option<Presence>> + Send + Sync>;

/// The handle of peer discovery; cheap to clone.
#[derive(Clone)]
pub struct Discovery(Arc<Shared>);

struct Shared {
    home: Arc<Home>,
    own: Account,
    inputs: mpsc::Sender<Input>,
    clock: Clock,
    state: Mutex<State>,
    wake: Notify,
}

#[derive(Debug, Default)]
struct State {
    presence: Presence,
    /// Followed accounts whose feed has never arrived.
    pending: BTreeSet<Account>,
    /// Requests that the schedules have not seen yet: when, and whether it is a retry.
    requests: BTreeMap<Account, (Millis, bool)>,
    requested_at: Millis,
    needs: BTreeMap<Target, Need>,
    schedules: BTreeMap<Method, Schedule>,
    attempts: BTreeMap<Account, BTreeMap<Method, Attempt>>,
}

impl std::fmt::Debug for Discovery {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Discovery").finish_non_exhaustive()
    }
}

impl Discovery {
    /// Nothing is searched for before [`run`](Self::run). `inputs` are those of the node's runtime.
    ///
    /// # Errors
    /// [`HomeError`](crate::HomeError) when the home cannot be read.
    pub fn new(
        home: Arc<Home>,
        inputs: mpsc::Sender<Input>,
        clock: Clock,
    ) -> Result<Self, crate::HomeError> {
        let follows = home.store().read()?.follows()?;
        let state = State {
            pending: follows.iter().map(|follow| follow.account).collect(),
            ..State::default()
        };
        Ok(Self(Arc::new(Shared {
            own: home.account()?,
            home,
            inputs,
            clock,
            state: Mutex::new(state),
            wake: Notify::new(),
        })))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// A person has followed an account: it is searched for unless connected peers have it.
    pub fn followed(&self, account: Account) {
        self.request(account, false);
    }

    /// Searches for an account again at once, in every way.
    pub fn retry(&self, account: Account) {
        self.request(account, true);
        self.fetch(account);
    }

    fn request(&self, account: Account, retry: bool) {
        let now = (self.0.clock)();
        let mut state = self.state();
        state.pending.insert(account);
        state.requests.insert(account, (now, retry));
        state.requested_at = now;
        let outcome = match state.presence.peers {
            0 => Outcome::Offline,
            _ => Outcome::NotFound,
        };
        state.record(Some(account), Method::Peers, outcome, now);
        self.0.wake.notify_one();
    }

    /// Has the runtime ask the connected peers for an account.
    fn fetch(&self, account: Account) {
        let find = Input::Find(account, Vec::new());
        if self.0.inputs.try_send(find).is_err() {
            tracing::debug!(%account, "runtime is busy; sync postponed");
        }
    }

    /// The followed accounts that are pending or have no connected mirror.
    #[must_use]
    pub fn searches(&self) -> Vec<Search> {
        let state = self.state();
        let missing = state
            .needs
            .iter()
            .filter(|(_, need)| **need == Need::Missing);
        let mut accounts: BTreeSet<Account> = missing.filter_map(|(target, _)| *target).collect();
        accounts.extend(&state.pending);
        accounts.remove(&self.0.own);
        let search = |account| {
            let attempts = state.attempts.get(&account);
            // A directory that is offline is only checked, every few seconds.
            let online = |method: &Method| {
                let last = attempts.and_then(|all| all.get(method));
                last.is_none_or(|last| last.outcome != Outcome::Offline)
            };
            let schedules = state.schedules.iter().filter(|(method, _)| online(method));
            let attempts = attempts.into_iter();
            Search {
                account,
                pending: state.pending.contains(&account),
                attempts: attempts.flat_map(BTreeMap::values).copied().collect(),
                next_timestamp: schedules.filter_map(|(_, one)| one.next(account)).min(),
            }
        };
        accounts.into_iter().map(search).collect()
    }

    /// The accounts whose connected mirrors are all behind relays that carry no media.
    #[must_use]
    pub fn limited(&self) -> Vec<Account> {
        let state = self.state();
        let all = state.presence.accounts.iter();
        let limited = all.filter(|(_, mirrors)| mirrors.limited >= mirrors.connected.max(1));
        limited.map(|(account, _)| *account).collect()
    }

    /// Those of [`limited`](Self::limited) of which wanted media is missing.
    #[must_use]
    pub fn media_waiting(&self) -> Vec<Account> {
        let home = &self.0.home;
        let lacks = |account: Account| -> Result<bool, crate::sync::mirror::MirrorError> {
            let wanted = crate::sync::mirror::wants_media(home, account)?;
            Ok(wanted && home.store().read()?.lacks_media(account)?)
        };
        let mut accounts = self.limited();
        accounts.retain(|account| lacks(*account).unwrap_or(false));
        accounts
    }

    /// Searches until it is told to stop.
    pub async fn run(
        self,
        directories: Vec<Arc<dyn Directory>>,
        connected: Connected,
        stop: CancellationToken,
    ) {
        // A run that has panicked leaves its searches marked as running.
        self.state().schedules.clear();
        let mut running = JoinSet::new();
        let mut watcher = self
            .0
            .home
            .changes()
            .watch_all(MIN_INTERVAL)
            .ignoring_messages();
        while let Some(presence) = connected().await {
            let requests = std::mem::take(&mut self.state().requests);
            let this = self.clone();
            let directories = directories.clone();
            let update = spawn_blocking(move || {
                let busy = this.update(presence);
                let mut due = Vec::new();
                for directory in &directories {
                    let targets = this.due(&**directory, &requests).into_iter();
                    due.extend(targets.map(|target| (Arc::clone(directory), target)));
                }
                (busy, due)
            });
            let (busy, due) = update.await.unwrap_or_default();
            for (directory, target) in due {
                running.spawn(self.clone().search(directory, target));
            }
            let deadline = self
                .state()
                .schedules
                .values()
                .filter_map(Schedule::deadline)
                .min();
            let rest = REST_PER_ACCOUNT.mul_f64(self.state().presence.accounts.len() as f64);
            watcher.wake_at(deadline, (self.0.clock)());
            stop.run_until_cancelled(tokio::time::sleep(rest / 16))
                .await;
            tokio::select! {
                () = stop.cancelled() => return,
                () = self.0.wake.notified() => {}
                Some(_) = running.join_next() => {}
                () = tokio::time::sleep(BUSY.max(rest / 4)), if busy => {}
                () = async { tokio::time::sleep(rest).await; watcher.wait().await } => {}
            }
        }
    }

    /// Works out what has to be searched for; says whether a person is waiting for something.
    fn update(&self, presence: Presence) -> bool {
        let now = (self.0.clock)();
        let mut state = self.state();
        let own = self.0.own;
        let mut needs = needs(&presence, own);
        let unknown = presence.accounts.iter().filter(|(_, one)| !one.has_record);
        state.pending.extend(unknown.map(|(account, _)| *account));
        state.pending.remove(&own);
        if let Ok(awaited) = self
            .0
            .home
            .store()
            .read()
            .and_then(|reader| reader.awaited_feeds())
        {
            state.pending.retain(|account| {
                let has_record = awaited.get(account);
                if has_record == Some(&false) {
                    needs.insert(Some(*account), Need::Missing);
                }
                has_record.is_some()
            });
        }
        let is_concealed = |account: &Account| {
            presence
                .accounts
                .get(account)
                .is_some_and(|one| one.is_concealed)
        };
        needs.retain(|target, _| !target.as_ref().is_some_and(is_concealed));
        let State {
            attempts, pending, ..
        } = &mut *state;
        attempts.retain(|account, _| {
            pending.contains(account) || needs.get(&Some(*account)) == Some(&Need::Missing)
        });
        (state.presence, state.needs) = (presence, needs);
        !state.pending.is_empty() && now < state.requested_at + BUSY_FOR
    }

    /// The searches to start in one directory.
    fn due(
        &self,
        directory: &dyn Directory,
        requests: &BTreeMap<Account, (Millis, bool)>,
    ) -> Vec<Target> {
        let method = directory.method();
        let mut requests = requests.clone();
        requests.retain(|account, _| directory.covers(Some(*account), true));
        let mut needs = self.state().needs.clone();
        needs.retain(|target, _| directory.covers(*target, false));
        let now = (self.0.clock)();
        let mut guard = self.state();
        let state = &mut *guard;
        let schedule = state.schedules.entry(method).or_default();
        schedule.update(&needs, now);
        for (account, (at, retry)) in requests {
            schedule.request(account, at, retry);
        }
        let due: Vec<Target> = std::iter::from_fn(|| schedule.start(now)).collect();
        for account in due.iter().flatten() {
            let attempts = state.attempts.entry(*account).or_default();
            attempts.entry(method).or_insert(Attempt {
                method,
                timestamp: now,
                outcome: Outcome::Searching,
            });
        }
        due
    }

    async fn search(self, directory: Arc<dyn Directory>, target: Target) {
        let outcome = directory.search(target).await;
        let now = (self.0.clock)();
        let method = directory.method();
        let mut state = self.state();
        if let Some(schedule) = state.schedules.get_mut(&method) {
            schedule.ended(target, outcome == Outcome::Offline, now);
        }
        state.record(target, method, outcome, now);
        // Nobody pushes to a quiet follow, and a fetch that failed earlier is waiting to retry.
        if let (Some(account), Outcome::Connected) = (target, outcome) {
            self.fetch(account);
        }
    }
}

impl State {
    fn record(&mut self, target: Target, method: Method, outcome: Outcome, timestamp: Millis) {
        if let Some(account) = target {
            let attempt = Attempt {
                method,
                timestamp,
                outcome,
            };
            self.attempts
                .entry(account)
                .or_default()
                .insert(method, attempt);
        }
    }
}

/// What the connected peers leave to be searched for.
fn needs(presence: &Presence, own: Account) -> BTreeMap<Target, Need> {
    let accounts = presence.accounts.iter().filter_map(|(account, mirrors)| {
        let need = match mirrors.connected {
            0 if *account == own => Need::Alone,
            0 => Need::Missing,
            1..FEW_MIRRORS => Need::Thin,
            _ => return None,
        };
        Some((Some(*account), need))
    });
    let network = match presence.remote_peers {
        0 => Some((None, Need::Alone)),
        1..=FEW_PEERS => Some((None, Need::Thin)),
        _ => None,
    };
    accounts.chain(network).collect()
}
