//! The node runtime's dependencies (adapters), its inputs, and the event bus that it publishes to.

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
    record::SignedRecord,
    seams::{Push, Resolver, Transport, Web},
    time::Millis,
    verify::Verified,
};
use tokio::sync::broadcast;

use crate::home::Home;

/// A source of the current time.
pub type Clock = Arc<dyn Fn() -> Millis + Send + Sync>;

/// The dependencies of the node runtime.
#[derive(Clone)]
pub struct Adapters {
    /// The data directory, opened as [resident](Home::open_resident).
    pub home: Arc<Home>,
    /// Sends announcements to followers.
    pub push: Arc<dyn Push>,
    /// Block transports, in order of preference.
    pub transports: Vec<Arc<dyn Transport>>,
    /// Resolvers that find the newest records.
    pub ways: Vec<Arc<dyn Resolver>>,
    /// The HTTP client.
    pub web: Arc<dyn Web>,
    /// Counts the other known mirrors of an account. Called on a thread that may block.
    pub mirrors: Arc<dyn Fn(Account) -> u32 + Send + Sync>,
    /// Counts connected peers. Called on a thread that may block.
    pub peers: Arc<dyn Fn() -> usize + Send + Sync>,
    /// The clock.
    pub clock: Clock,
}

impl std::fmt::Debug for Adapters {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Parts")
            .field("home", &self.home.path())
            .finish_non_exhaustive()
    }
}

/// An input to the node runtime.
#[derive(Clone, Debug)]
pub enum Input {
    /// A followed account's announcement, verified but not yet applied.
    News(Arc<Announcement>),
    /// A peer has the tree of this record of the user's.
    Acknowledged(Box<Verified<SignedRecord>>),
    /// A command modified the data directory.
    Changed,
    /// Recheck all feeds, because space was freed or a restriction was lifted.
    Again,
    /// A user request to resolve an account, also trying these locations, and fetch the missing
    /// parts of its feed.
    Find(Account, Vec<String>),
}

/// A node event, used to update open pages and progress bars.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NodeEvent {
    /// An account's feed changed.
    Feed(Account),
    /// A notice for an account was added or changed.
    Notices(Account),
    /// No more of an account's feed is available for now; the fetch is retried later.
    Waiting(Account),
}

/// Event buffer capacity. A lagging subscriber loses the oldest events.
const EVENT_CAPACITY: usize = 256;

/// Broadcasts node events to subscribers.
#[derive(Clone, Debug)]
pub struct EventBus {
    told: broadcast::Sender<NodeEvent>,
    /// Random ID of this process run; `changes` counts the changes within it.
    run: u64,
    changes: Arc<AtomicU64>,
}

impl EventBus {
    /// Creates an event bus.
    #[must_use]
    pub fn new() -> Self {
        Self {
            told: broadcast::channel(EVENT_CAPACITY).0,
            run: RandomState::new().hash_one(()),
            changes: Arc::default(),
        }
    }

    /// Sends an event to all subscribers, if any.
    pub fn tell(&self, events: NodeEvent) {
        if !matches!(events, NodeEvent::Waiting(_)) {
            self.changes.fetch_add(1, Ordering::SeqCst);
        }
        drop(self.told.send(events));
    }

    /// Subscribes to future events.
    #[must_use]
    pub fn hear(&self) -> broadcast::Receiver<NodeEvent> {
        self.told.subscribe()
    }

    /// Returns a token that differs after every change. To detect missed events, compare a token
    /// taken before reading the store with one taken after [subscribing](Self::hear).
    #[must_use]
    pub fn mark(&self) -> String {
        self.mark_at(self.changes.load(Ordering::SeqCst))
    }

    fn mark_at(&self, changes: u64) -> String {
        format!("{:x}-{changes:x}", self.run)
    }

    /// Sends an event, and moves a mark past it unless that would also skip another one.
    pub(crate) fn tell_others(&self, event: NodeEvent, mark: &mut String) {
        let before = self.changes.fetch_add(1, Ordering::SeqCst);
        if *mark == self.mark_at(before) {
            *mark = self.mark_at(before + 1);
        }
        drop(self.told.send(event));
    }
}

impl Default for EventBus {
    fn default() -> Self {
        Self::new()
    }
}
