//! The `Daemon` of a command's [`Node`](ourspace_node::api::Node): a proxy for another process.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
    time::Duration,
};

use futures::future::BoxFuture;
use ourspace_node::{
    account::access::Listeners,
    api::{Daemon, Wake},
    home::health::ServiceHealth,
    hosting::{HostCall, HostError},
    messages::{CallError, ChatStatus},
    people::{
        contacts::{ContactError, Identifier, SearchState, Sighting},
        preview::{Depth, Preview, PreviewError},
    },
    sync::{
        connectivity::Reach,
        gittorrent::{GitTorrentError, Magnet},
        services::Services,
    },
};
use ourspace_protocol::{
    account::Account, feed::model::ItemId, link::Address, seams::social::Social, time::Millis,
};
use ourspace_store::NetworkStore;
use serde::de::DeserializeOwned;
use serde_json::Value;
use tokio_util::sync::CancellationToken;

use super::{PeopleQuery, Request, client::Client};
use crate::{
    adapters::{services, social},
    clock,
    error::{Describe as _, Result},
    invite_link::worth_dialling,
    net::is_local_mode,
    status::NetworkView,
    tor::CommandEgress,
};

/// The most accounts whose names are asked for, which fit in one request.
const NAMES: usize = 64;

/// Queues requests until [`flush`](Self::flush): a command holds the store's write lock, which
/// the daemon may need before it can answer.
#[derive(Debug)]
pub struct Remote {
    home: PathBuf,
    /// The program that runs Tor if no node does.
    program: PathBuf,
    queue: Mutex<Queue>,
    social: OnceLock<Option<Arc<dyn Social>>>,
    /// Started when a command first needs a chain or a name.
    services: OnceLock<Option<(Services, CommandEgress)>>,
}

#[derive(Debug, Default)]
struct Queue {
    peers: Vec<Address>,
    requests: Vec<Request>,
}

impl Remote {
    pub fn new(home: PathBuf, program: PathBuf) -> Self {
        Self {
            program,
            home,
            queue: Mutex::default(),
            services: OnceLock::new(),
            social: OnceLock::new(),
        }
    }

    /// A command stays on this computer if `OURSPACE_LOCAL` is set, or its node runs with `--local`.
    fn start_services(&self) -> Result<(Services, CommandEgress)> {
        let local = is_local_mode()
            || super::network(&self.home).is_ok_and(|view| view.connectivity.reach == Reach::Local);
        let tor = self.try_ask(&Request::Tor);
        let ways = CommandEgress::new(&self.home, &self.program, local, tor)?;
        let runtime = ways.runtime.handle().clone();
        Ok((
            services(&ways.egress, runtime, CancellationToken::new())?,
            ways,
        ))
    }

    /// The daemon's answer; `None` if none runs.
    fn ask<T: DeserializeOwned>(&self, request: &Request) -> Result<Option<T>> {
        let Some(mut daemon) = Client::connect(&self.home)? else {
            return Ok(None);
        };
        Ok(Some(serde_json::from_value(daemon.one(request)?)?))
    }

    /// The daemon's answer; `None` if none runs or the request fails.
    fn try_ask<T: DeserializeOwned>(&self, request: &Request) -> Option<T> {
        self.ask(request).ok().flatten()
    }

    fn queue(&self) -> MutexGuard<'_, Queue> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Sends what was queued to the daemon. If none runs, peers are saved for its next
    /// start, and the rest is dropped because it reads the store then.
    pub fn flush(&self) -> Result<()> {
        let home = &self.home;
        let Queue { peers, requests } = std::mem::take(&mut *self.queue());
        if peers.is_empty() && requests.is_empty() {
            return Ok(());
        }
        let Some(mut daemon) = Client::connect(home)? else {
            if !peers.is_empty() {
                let peers: Vec<String> =
                    peers.iter().map(|peer| peer.as_str().to_owned()).collect();
                NetworkStore::open(home)?.put_linked(&peers)?;
            }
            return Ok(());
        };
        if !peers.is_empty() {
            let network: NetworkView = serde_json::from_value(daemon.one(&Request::Network)?)?;
            for peer in worth_dialling(&peers, &network.listen) {
                let address = peer.as_str().to_owned();
                daemon.one(&Request::Dial { address })?;
            }
        }
        requests
            .iter()
            .try_for_each(|request| daemon.one(request).map(drop))
    }
}

impl Daemon for Remote {
    fn now(&self) -> Millis {
        clock::now()
    }

    fn wake(&self, why: Wake) {
        self.queue().requests.push(match why {
            Wake::Changed => Request::Changed,
            Wake::Resync => Request::Again,
            Wake::Purged => Request::Purged,
        });
    }

    fn release_snapshots(&self) {
        // The caller notices when the log cannot be emptied.
        drop(self.try_ask::<Value>(&Request::Purged));
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.queue()
            .requests
            .push(Request::Find { account, locations });
    }

    fn sync_thread(&self, account: Account, post: ItemId, wait: Duration) {
        let wait_ms = u64::try_from(wait.as_millis()).unwrap_or(u64::MAX);
        // Without a node, the thread is shown as it is stored.
        drop(self.try_ask::<Value>(&Request::SyncThread {
            account,
            post,
            wait_ms,
        }));
    }

    fn dial(&self, peers: Vec<Address>) {
        self.queue().peers.extend(peers);
    }

    fn phone_listeners(&self) -> Option<Listeners> {
        self.try_ask(&Request::Phone)
    }

    fn health(&self) -> Vec<ServiceHealth> {
        self.try_ask(&Request::Health).unwrap_or_default()
    }

    fn set_public_server(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>> {
        Box::pin(async move {
            let port = self.ask(&Request::PublicServer { on: Some(on) });
            port.map(Option::flatten).map_err(|error| error.describe())
        })
    }

    fn public_port(&self) -> Option<u16> {
        self.try_ask(&Request::PublicServer { on: None })
    }

    fn set_tor(&self, on: bool) {
        self.queue().requests.push(Request::SetTor { on });
    }

    fn set_gittorrent(&self, on: bool) {
        self.queue().requests.push(Request::SetGittorrent { on });
    }

    fn magnets(
        &self,
        account: Account,
        post: Option<ItemId>,
    ) -> Result<Vec<Magnet>, GitTorrentError> {
        self.ask(&Request::Magnets { account, post })
            .map_err(|failure| GitTorrentError::Unavailable(failure.describe()))?
            .ok_or(GitTorrentError::Off)
    }

    fn contact_search_state(&self) -> SearchState {
        let query = PeopleQuery::SearchState;
        self.try_ask(&Request::People { query }).unwrap_or_default()
    }

    fn search_contact(&self, identifier: &Identifier) -> Result<Vec<Sighting>, ContactError> {
        let query = PeopleQuery::Contact(identifier.clone());
        self.ask(&Request::People { query })
            .map_err(|failure| ContactError::Other(failure.describe()))?
            .ok_or(ContactError::NotRunning)
    }

    fn preview(&self, account: Account, depth: Depth) -> Result<Arc<Preview>, PreviewError> {
        let query = PeopleQuery::Preview(account, depth);
        let answer = self.ask::<Result<Preview, PreviewError>>(&Request::People { query });
        let answer = answer.map_err(|failure| PreviewError::Invalid(failure.describe()))?;
        answer.ok_or(PreviewError::NotRunning)?.map(Arc::new)
    }

    fn display_names(&self, accounts: &[Account]) -> BTreeMap<Account, String> {
        let query = PeopleQuery::Names(accounts.iter().copied().take(NAMES).collect());
        self.try_ask(&Request::People { query }).unwrap_or_default()
    }

    fn chat_status(&self) -> ChatStatus {
        self.try_ask(&Request::Chat).unwrap_or_default()
    }

    fn hang_up(&self) -> Result<(), CallError> {
        match self.try_ask(&Request::HangUp) {
            Some(true) => Ok(()),
            _ => Err(CallError::NoCall),
        }
    }

    fn host_call(&self, call: HostCall) -> Result<Value, HostError> {
        self.ask(&Request::Host { call })
            .map_err(|error| HostError::Other(error.describe()))?
            .ok_or(HostError::NotRunning)
    }

    fn social(&self) -> Option<&dyn Social> {
        self.services()?;
        let (_, command) = self.services.get()?.as_ref()?;
        self.social
            .get_or_init(|| social(&command.egress).ok())
            .as_deref()
    }

    fn services(&self) -> Option<&Services> {
        let started = self.services.get_or_init(|| {
            let log = |error: &anyhow::Error| {
                tracing::error!(error = error.describe(), "could not start networking")
            };
            self.start_services().inspect_err(log).ok()
        });
        started.as_ref().map(|(services, _)| services)
    }
}
