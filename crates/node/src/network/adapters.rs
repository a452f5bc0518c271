//! What a node is built of, what comes to it, and what it tells.

use std::{
    collections::hash_map::RandomState,
    hash::BuildHasher as _,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    seams::{Push, Resolver, Transport, Web},
    time::Millis,
};
use tokio::sync::broadcast;

use crate::home::Home;

/// Gives the time.
pub type Clock = Arc<dyn Fn() -> Millis + Send + Sync>;

/// What a node is built of.
#[derive(Clone)]
pub struct Adapters {
    /// Its home, [resident](Home::open_resident).
    pub home: Arc<Home>,
    /// What tells followers.
    pub push: Arc<dyn Push>,
    /// What brings blocks, in the order in which they are asked.
    pub transports: Vec<Arc<dyn Transport>>,
    /// What finds the newest records.
    pub ways: Vec<Arc<dyn Resolver>>,
    /// What asks the ordinary web.
    pub web: Arc<dyn Web>,
    /// How many others are known to mirror an account; asked in a thread that may wait.
    pub mirrors: Arc<dyn Fn(Account) -> u32 + Send + Sync>,
    /// How many others this node is connected to; asked in the same way.
    pub peers: Arc<dyn Fn() -> usize + Send + Sync>,
    /// The time.
    pub clock: Clock,
}

impl std::fmt::Debug for Adapters {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Parts")
            .field("home", &self.home.path())
            .finish_non_exhaustive()
    }
}

/// What comes to a node.
#[derive(Clone, Debug)]
pub enum Input {
    /// News of an account that is followed: verified, not applied.
    News(Arc<Announcement>),
    /// A command has changed something in the home.
    Changed,
    /// There may be more to fetch of everybody: there is more room, or something is no longer
    /// kept out.
    Again,
    /// A person asks for an account: its newest records are looked for, also at these
    /// locations, and what is missing of its feed is fetched.
    Find(Account, Vec<String>),
}

/// What happened in a node, for open pages and progress bars.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeEvent {
    /// An account's feed is different.
    Feed(Account),
    /// Something waits for an account that was not there before, or is different.
    Notices(Account),
    /// Nothing more can be had of an account for now; it is tried again later.
    Waiting(Account),
}

/// Of so many that nobody has heard yet, the oldest are forgotten.
const KEPT: usize = 256;

/// Where it is told what happens in a node.
#[derive(Clone, Debug)]
pub struct EventBus {
    told: broadcast::Sender<NodeEvent>,
    /// Which run of the program this is, and how much has changed in it.
    run: u64,
    changes: Arc<AtomicU64>,
}

impl EventBus {
    /// Nothing has happened yet.
    #[must_use]
    pub fn new() -> Self {
        Self {
            told: broadcast::channel(KEPT).0,
            run: RandomState::new().hash_one(()),
            changes: Arc::default(),
        }
    }

    /// Tells whoever listens, which may be nobody.
    pub fn tell(&self, happened: NodeEvent) {
        if !matches!(happened, NodeEvent::Waiting(_)) {
            self.changes.fetch_add(1, Ordering::SeqCst);
        }
        drop(self.told.send(happened));
    }

    /// What happens from now on.
    #[must_use]
    pub fn hear(&self) -> broadcast::Receiver<NodeEvent> {
        self.told.subscribe()
    }

    /// Stands for all that has changed until now: as long as it is the same, nothing has. Who takes it before
    /// they read the home, and again after they have begun to [hear](Self::hear), knows whether they missed
    /// something.
    #[must_use]
    pub fn mark(&self) -> String {
        format!("{:x}-{:x}", self.run, self.changes.load(Ordering::SeqCst))
    }
}

impl Default for EventBus {
    fn default() -> Self {
        Self::new()
    }
}
