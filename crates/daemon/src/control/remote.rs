//! The `Daemon` of a command's [`Node`](ourspace_node::api::Node): a proxy for another process.

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError},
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
        let daemon = Client::connect(&self.home).ok().flatten();
        let tor = daemon.and_then(|mut daemon| daemon.one(&Request::Tor).ok());
        let tor = tor.and_then(|json| serde_json::from_value(json).ok());
        let ways = CommandEgress::new(&self.home, &self.program, local, tor)?;
        let runtime = ways.runtime.handle().clone();
        Ok((
            services(&ways.egress, runtime, CancellationToken::new())?,
            ways,
        ))
    }

    /// The daemon's answer; `None` if none runs.
    fn ask<T: DeserializeOwned>(&self, query: PeopleQuery) -> Result<Option<T>> {
        let Some(mut daemon) = Client::connect(&self.home)? else {
            return Ok(None);
        };
        Ok(Some(serde_json::from_value(
            daemon.one(&Request::People { query })?,
        )?))
    }

    fn public_server(&self, on: Option<bool>) -> Result<Option<u16>> {
        let Some(mut daemon) = Client::connect(&self.home)? else {
            return Ok(None);
        };
        Ok(serde_json::from_value(
            daemon.one(&Request::PublicServer { on })?,
        )?)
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
        if let Ok(Some(mut daemon)) = Client::connect(&self.home) {
            // The caller notices when the log cannot be emptied.
            drop(daemon.one(&Request::Purged));
        }
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.queue()
            .requests
            .push(Request::Find { account, locations });
    }

    fn dial(&self, peers: Vec<Address>) {
        self.queue().peers.extend(peers);
    }

    fn phone_listeners(&self) -> Option<Listeners> {
        let answer = Client::connect(&self.home).ok()??.one(&Request::Phone);
        serde_json::from_value(answer.ok()?).ok()
    }

    /// A node of an earlier release does not know the request.
    fn health(&self) -> Vec<ServiceHealth> {
        let daemon = Client::connect(&self.home).ok().flatten();
        let answer = daemon.and_then(|mut daemon| daemon.one(&Request::Health).ok());
        answer
            .and_then(|json| serde_json::from_value(json).ok())
            .unwrap_or_default()
    }

    fn set_public_server(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>> {
        Box::pin(async move {
            self.public_server(Some(on))
                .map_err(|error| error.describe())
        })
    }

    fn public_port(&self) -> Option<u16> {
        self.public_server(None).ok()?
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
        let daemon = Client::connect(&self.home).ok().flatten();
        let answer = daemon
            .ok_or(GitTorrentError::Off)?
            .one(&Request::Magnets { account, post });
        let magnets = answer.and_then(|json| Ok(serde_json::from_value(json)?));
        magnets.map_err(|failure| GitTorrentError::Unavailable(failure.describe()))
    }

    fn contact_search_state(&self) -> SearchState {
        self.ask(PeopleQuery::SearchState)
            .ok()
            .flatten()
            .unwrap_or_default()
    }

    fn search_contact(&self, identifier: &Identifier) -> Result<Vec<Sighting>, ContactError> {
        let answer = self.ask(PeopleQuery::Contact(identifier.clone()));
        answer
            .map_err(|failure| ContactError::Other(failure.describe()))?
            .ok_or(ContactError::NotRunning)
    }

    fn preview(&self, account: Account, depth: Depth) -> Result<Arc<Preview>, PreviewError> {
        let answer =
            self.ask::<Result<Preview, PreviewError>>(PeopleQuery::Preview(account, depth));
        let answer = answer.map_err(|failure| PreviewError::Invalid(failure.describe()))?;
        answer.ok_or(PreviewError::NotRunning)?.map(Arc::new)
    }

    fn display_names(&self, accounts: &[Account]) -> BTreeMap<Account, String> {
        let accounts = accounts.iter().copied().take(NAMES).collect();
        self.ask(PeopleQuery::Names(accounts))
            .ok()
            .flatten()
            .unwrap_or_default()
    }

    fn chat_status(&self) -> ChatStatus {
        let daemon = Client::connect(&self.home).ok().flatten();
        let answer = daemon.and_then(|mut daemon| daemon.one(&Request::Chat).ok());
        answer
            .and_then(|json| serde_json::from_value(json).ok())
            .unwrap_or_default()
    }

    fn hang_up(&self) -> Result<(), CallError> {
        let daemon = Client::connect(&self.home).ok().flatten();
        let answer = daemon.and_then(|mut daemon| daemon.one(&Request::HangUp).ok());
        answer
            .filter(|ended| *ended == true)
            .map(drop)
            .ok_or(CallError::NoCall)
    }

    fn host_call(&self, call: HostCall) -> Result<serde_json::Value, HostError> {
        let failed = |error: anyhow::Error| HostError::Other(error.describe());
        let mut daemon = Client::connect(&self.home)
            .map_err(failed)?
            .ok_or(HostError::NotRunning)?;
        daemon.one(&Request::Host { call }).map_err(failed)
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
