//! The [`Node`] itself, with its daemon, its snapshots and its features' handles. The layers above add their methods.

pub(crate) mod daemon;
mod features;
pub(crate) mod offload;
pub(crate) mod snapshot;

use std::{fmt, sync::Arc};

use ourspace_protocol::{account::Account, limits::CLOCK_SKEW, time::Millis};

pub use self::features::*;
use self::{
    daemon::{Daemon, Wake},
    offload::offload,
    snapshot::Snapshot,
};
use crate::{
    account::access::rate_limit::RateLimit,
    communities::serve::Uploads,
    foreign::runtime::Runtime,
    home::{Home, HomeError},
    people::moderation::block_lists,
    publishing::clearance::Clearance,
    reading::read::ReadError,
    sync::{
        connectivity::Invite,
        network::{EventBus, NodeEvent},
        services::{Offline, Online},
    },
};

/// An account's data directory, and the daemon that syncs it. Clones share all state.
#[derive(Clone)]
pub struct Node {
    home: Arc<Home>,
    daemon: Arc<dyn Daemon>,
    account: Account,
    block_lists: Arc<block_lists::Cache>,
    pub(crate) password_attempts: Arc<RateLimit>,
    pub(crate) foreign: Arc<Runtime>,
    pub(crate) uploads: Arc<Uploads>,
    /// What the sources have answered for the calls on this handle.
    pub(crate) clearance: Option<Clearance>,
    /// Whether those calls go ahead without an answer.
    pub(crate) is_anyway: bool,
}

impl fmt::Debug for Node {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Node({})", self.account)
    }
}

impl Node {
    /// A handle on `home`, which may be open for reading only.
    ///
    /// # Errors
    /// [`HomeError::NoAccount`].
    pub fn new(home: Arc<Home>, daemon: Arc<dyn Daemon>) -> Result<Self, HomeError> {
        let account = home.account()?;
        Ok(Self::with_account(home, account, daemon))
    }

    /// Like [`new`](Self::new), for a caller that has already read [`Home::account`].
    #[must_use]
    pub fn with_account(home: Arc<Home>, account: Account, daemon: Arc<dyn Daemon>) -> Self {
        Self {
            home,
            daemon,
            account,
            block_lists: Arc::default(),
            password_attempts: Arc::default(),
            foreign: Arc::default(),
            uploads: Arc::default(),
            clearance: None,
            is_anyway: false,
        }
    }

    /// The data directory, for jobs on it as a whole: backup, import, export, devices.
    #[must_use]
    pub fn home(&self) -> &Arc<Home> {
        &self.home
    }

    /// The daemon, for network status, streaming and link previews.
    #[must_use]
    pub fn daemon(&self) -> &dyn Daemon {
        &*self.daemon
    }

    /// The user's account.
    #[must_use]
    pub fn account(&self) -> Account {
        self.account
    }

    /// The current time.
    #[must_use]
    pub fn now(&self) -> Millis {
        self.daemon.now()
    }

    /// The time for what is signed without the user. If peers say that the clock is ahead, theirs is
    /// used, because a record from the future would keep this device from publishing.
    pub(crate) fn safe_time(&self) -> Millis {
        let now = self.now();
        let Some(peers) = self
            .daemon()
            .peer_time()
            .filter(|peers| peers + CLOCK_SKEW < now)
        else {
            return now;
        };
        let heads = self
            .home()
            .store()
            .read()
            .and_then(|reader| reader.heads(self.account()))
            .unwrap_or_default();
        heads
            .newest()
            .map_or(now, |head| head.record().timestamp.max(peers).min(now))
    }

    /// The current time, as far as a peer confirms it. Only that is a reason to delete what has expired.
    pub(crate) fn confirmed_time(&self) -> Option<Millis> {
        Some(self.daemon().peer_time()?.min(self.now()))
    }

    /// A consistent view of the store, with the user's mutes and block lists.
    pub fn snapshot(&self) -> Result<Snapshot<'_>, ReadError> {
        Snapshot::new(&self.home, self.now(), &self.block_lists)
    }

    /// Runs a job that publishes through the data directory (an import, a device change), then
    /// wakes the daemon. It wakes it after a failure too, because a job may be partly done.
    pub fn publish_with<T>(&self, job: impl FnOnce(&Home, Millis) -> T) -> T {
        let result = job(&self.home, self.now());
        self.daemon.wake(Wake::Changed);
        result
    }

    /// The network, for code that blocks on it. The browser app cannot.
    pub(crate) fn online(&self) -> Result<Online<'_>, Offline> {
        // Known at compile time, so that the browser app links none of the callers' network code.
        if ourspace_platform::IN_BROWSER {
            return Err(Offline);
        }
        self.online_async()
    }

    /// The network, for code that only awaits it.
    pub(crate) fn online_async(&self) -> Result<Online<'_>, Offline> {
        Ok(Online {
            home: &self.home,
            services: self.daemon.services().ok_or(Offline)?,
            now: self.now(),
        })
    }

    /// Runs a job that writes. A handle that is open for reading takes the write lock for just this
    /// job.
    pub(crate) fn writable<T, E: From<HomeError>>(
        &self,
        job: impl FnOnce(&Self) -> Result<T, E>,
    ) -> Result<T, E> {
        if self.home.store().is_writable() {
            return job(self);
        }
        let home = Arc::new(Home::open_or_make(self.home.path())?);
        job(&Self::with_account(
            home,
            self.account,
            Arc::clone(&self.daemon),
        ))
    }

    /// The invite link, with the node's current addresses.
    pub async fn invite(&self) -> Invite {
        offload!(self, [], |node| node.invite());
        // Reachability first: the link then has at least the addresses that it promises.
        let reach = self.daemon.connectivity().await.reach;
        let link = self.daemon.network().await.map(|network| network.link);
        let bare = || format!("ourspace:{}", self.account);
        let mirrors = crate::hosting::mirror_addresses(&self.home).unwrap_or_default();
        Invite::new(link.unwrap_or_else(bare), reach).with_mirrors(&mirrors)
    }

    /// The position in the event stream; it differs after every event.
    #[must_use]
    pub fn event_position(&self) -> String {
        let position = self.daemon.events().map(EventBus::mark);
        position.unwrap_or_default()
    }

    /// Like [`refresh_clients`](Self::refresh_clients), except for the page with this position.
    pub fn refresh_other_clients(&self, position: &mut String) {
        if let Some(events) = self.daemon.events() {
            events.tell_others(NodeEvent::Notices(self.account), position);
        }
    }

    /// Makes open pages reload after a local change that no peer hears of, such as a mute.
    pub fn refresh_clients(&self) {
        if let Some(events) = self.daemon.events() {
            events.tell(NodeEvent::Notices(self.account));
        }
    }
}
