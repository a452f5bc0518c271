//! Transfer statistics: bytes received per transport since startup, and active downloads. For
//! display only.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    seams::{Arrival, BoxFuture, Session, Transport, Want},
};

/// The key for bytes received in announcements, alongside the transport [names](Transport::name).
pub const NEWS: &str = "news";

/// The name under which blocks are counted that came through Tor, with any transport.
pub const TOR: &str = "tor";

/// Transfer statistics for one account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Transfer {
    /// Bytes received, by transport name or [`NEWS`].
    pub brought: BTreeMap<&'static str, u64>,
    /// Open sessions, whether downloading or searching.
    pub open: usize,
}

/// Transfer statistics for all accounts.
#[derive(Debug, Default)]
pub struct Transfers {
    accounts: Mutex<BTreeMap<Account, Transfer>>,
}

impl Transfers {
    /// Wraps a transport to count its blocks.
    #[must_use]
    pub fn over(self: &Arc<Self>, transport: Arc<dyn Transport>) -> Arc<dyn Transport> {
        Arc::new(Counted {
            transport,
            transfers: Arc::clone(self),
        })
    }

    /// Records bytes received for an account.
    pub fn came(&self, account: Account, way: &'static str, bytes: usize) {
        let mut accounts = self.accounts();
        let brought = accounts.entry(account).or_default().brought.entry(way);
        *brought.or_default() += u64::try_from(bytes).unwrap_or(u64::MAX);
    }

    /// Returns the statistics so far.
    #[must_use]
    pub fn all(&self) -> BTreeMap<Account, Transfer> {
        self.accounts().clone()
    }

    fn accounts(&self) -> MutexGuard<'_, BTreeMap<Account, Transfer>> {
        self.accounts.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

struct Counted {
    transport: Arc<dyn Transport>,
    transfers: Arc<Transfers>,
}

impl Transport for Counted {
    fn name(&self) -> &'static str {
        self.transport.name()
    }

    fn open(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.count(account, self.transport.open(account, locations))
    }

    fn open_media(&self, account: Option<Account>, locations: &[String]) -> Box<dyn Session> {
        self.count(account, self.transport.open_media(account, locations))
    }
}

impl Counted {
    fn count(&self, account: Option<Account>, session: Box<dyn Session>) -> Box<dyn Session> {
        let Some(account) = account else {
            return session;
        };
        let transfers = Arc::clone(&self.transfers);
        transfers.accounts().entry(account).or_default().open += 1;
        Box::new(CountingSession {
            session,
            account,
            way: self.transport.name(),
            transfers,
        })
    }
}

/// A session that counts received bytes.
struct CountingSession {
    session: Box<dyn Session>,
    account: Account,
    way: &'static str,
    transfers: Arc<Transfers>,
}

impl Session for CountingSession {
    fn want(&mut self, wants: Vec<Want>) {
        self.session.want(wants);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.session.hurry(wants);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        self.session.cancel(cids);
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        Box::pin(async {
            let arrival = self.session.next().await;
            if let Arrival::Block(block) = &arrival {
                let bytes = block.bytes().len();
                let way = if self.session.came_through_tor() {
                    TOR
                } else {
                    self.way
                };
                self.transfers.came(self.account, way, bytes);
            }
            arrival
        })
    }

    fn trouble(&self) -> Option<String> {
        self.session.trouble()
    }
}

impl Drop for CountingSession {
    fn drop(&mut self) {
        let mut accounts = self.transfers.accounts();
        if let Some(transfer) = accounts.get_mut(&self.account) {
            transfer.open = transfer.open.saturating_sub(1);
        }
    }
}
