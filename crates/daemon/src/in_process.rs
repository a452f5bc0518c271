//! The in-process `Daemon`, which gives the web app access to the clock and the running node.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_node::{
    account::access::Listeners,
    api::{Daemon, NetworkView, Wake},
    home::{autostart::Autostart, health::ServiceHealth},
    hosting::{HostCall, HostError},
    messages::Messenger,
    people::{
        contacts::{ContactError, Identifier, SearchState, Sighting},
        preview::{Depth, Preview, PreviewError, Previews},
    },
    sync::{
        connectivity::Connectivity,
        discovery::Discovery,
        gittorrent::{GitTorrentError, Magnet},
        network::{EventBus, Input, Player, Playing},
        services::Services,
        webfeeds::{Linked, card},
    },
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::{ItemId, Target},
    link::Address,
    onion::Onion,
    seams::BoxFuture,
    seams::social::Social,
    time::Millis,
};
use ourspace_services::feed_access::FeedAccess;
use ourspace_store::NetworkStore;
use tokio::{runtime::Handle, time::timeout};

use crate::{
    adapters::{services, social},
    clock,
    control::Control,
    demo_process::{self, DemoAccounts},
    error::{Describe as _, Result},
    invite_link::{network_summary, worth_dialling},
    options::Options,
};

/// Timeout for fetching a link preview.
const FETCH_TIMEOUT: Duration = Duration::from_secs(8);
/// Timeout for fetching a link preview through Tor.
const TOR_FETCH_TIMEOUT: Duration = Duration::from_secs(45);

/// The `Daemon` implementation for a node that runs in this process.
pub(crate) struct InProcess {
    control: Control,
    feeds: FeedAccess,
    services: Services,
    social: Arc<dyn Social>,
    options: Options,
    /// The demo accounts, while they run.
    demo_accounts: Mutex<Option<DemoAccounts>>,
    /// Ensures that concurrent requests start the demo accounts only once.
    starting_demo: tokio::sync::Mutex<()>,
    /// The peers' time when it was last asked for. Services still sign while the node stops, when the
    /// network no longer answers.
    last_peer_time: Mutex<Option<Millis>>,
}

impl InProcess {
    pub(crate) fn new(control: Control, options: &Options) -> Result<Self> {
        let egress = &control.parts.uplink.tor.egress;
        let stop = &control.stop;
        Ok(Self {
            feeds: FeedAccess {
                inputs: control.parts.inputs.clone(),
                served: Arc::clone(&control.parts.served),
                previews: Arc::clone(&control.parts.uplink.people.previews),
                player: Player::new(&control.parts.adapters),
            },
            services: services(egress, Handle::current(), stop.clone())?,
            social: social(egress)?,
            control,
            options: options.clone(),
            demo_accounts: Mutex::default(),
            starting_demo: tokio::sync::Mutex::default(),
            last_peer_time: Mutex::default(),
        })
    }

    fn demo_accounts(&self) -> MutexGuard<'_, Option<DemoAccounts>> {
        self.demo_accounts
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Blocks on a future. `None` if the node stops first.
    fn wait<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.services
            .runtime
            .block_on(self.services.stop.run_until_cancelled(work))
    }
}

impl Daemon for InProcess {
    fn now(&self) -> Millis {
        clock::now()
    }

    fn peer_time(&self) -> Option<Millis> {
        let answer = self.wait(self.control.parts.node.peer_time());
        let mut last = self
            .last_peer_time
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        if !self.control.stop.is_cancelled() {
            *last = answer.flatten();
        }
        *last
    }

    fn exchange_successions(&self, own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        self.wait(self.control.parts.node.exchange_successions(own))
            .unwrap_or_default()
    }

    fn wake(&self, why: Wake) {
        self.control.parts.uplink.review();
        self.feeds.wake(why);
    }

    fn release_snapshots(&self) {
        self.control.parts.served.forget_past();
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.control.parts.uplink.search(account, true);
        self.feeds.notify(Input::Find(account, locations));
    }

    fn sync_thread(&self, account: Account, post: ItemId, wait: Duration) {
        self.wait(async { self.control.parts.threads.sync((account, post), wait).await });
    }

    fn dial(&self, nodes: Vec<Address>) {
        let node = self.control.parts.node.clone();
        let home = Arc::clone(&self.control.parts.home);
        self.services.runtime.spawn(async move {
            let Ok(status) = node.status().await else {
                return;
            };
            let peers = worth_dialling(&nodes, &status.listen);
            let all: Vec<String> = peers.iter().map(|peer| peer.as_str().to_owned()).collect();
            // Save the peers, so that the next start retries any that are offline now.
            let noted = NetworkStore::open(home.path())
                .and_then(|store| store.put_nodes(&all, clock::now()));
            if let Err(error) = noted {
                tracing::warn!(%error, "could not save the peers from an invite link");
            }
            for peer in peers {
                if let Err(error) = node.dial(peer.as_str().to_owned()).await {
                    tracing::debug!(%error, "could not dial a peer from an invite link");
                }
            }
        });
    }

    fn stream<'a>(
        &'a self,
        account: Account,
        path: &'a str,
        file: (Cid, u64),
    ) -> BoxFuture<'a, Option<Playing>> {
        Box::pin(self.feeds.stream(account, path, file))
    }

    fn link_preview<'a>(&'a self, url: &'a str) -> BoxFuture<'a, Option<Linked>> {
        Box::pin(async {
            let through_tor = self.services.tor_only || Onion::of_url(url) != Ok(None);
            let card = timeout(
                if through_tor {
                    TOR_FETCH_TIMEOUT
                } else {
                    FETCH_TIMEOUT
                },
                card(&*self.services.web, url, self.services.local),
            )
            .await;
            card.ok().flatten()
        })
    }

    fn network(&self) -> BoxFuture<'_, Option<NetworkView>> {
        Box::pin(async {
            let network = self.control.parts.uplink.view().await.ok()?;
            let account = self.control.parts.home.account().ok()?;
            Some(network_summary(
                account,
                network,
                &self.control.parts.transfers,
            ))
        })
    }

    fn connectivity(&self) -> BoxFuture<'_, Connectivity> {
        Box::pin(async {
            let view = self.control.parts.uplink.view().await;
            view.map(|view| view.connectivity).unwrap_or_default()
        })
    }

    fn discovery(&self) -> Option<&Discovery> {
        Some(&self.control.parts.uplink.discovery)
    }

    fn start_demo(&self) -> BoxFuture<'_, Result<Vec<Account>, String>> {
        Box::pin(async {
            if self.services.tor_only {
                return Err("the demo is not available in Tor-only mode".to_owned());
            }
            let _alone = self.starting_demo.lock().await;
            if let Some(there) = self.demo_accounts().as_mut().and_then(DemoAccounts::who) {
                return Ok(there);
            }
            let program = self.options.program.clone();
            let invited = tokio::task::spawn_blocking(move || demo_process::start(&program)).await;
            let invited = invited.map_err(|error| error.to_string())?;
            let (demo_accounts, addresses) = invited.map_err(|error| error.to_string())?;
            for address in &addresses {
                if let Err(error) = self.control.parts.node.dial(address.clone()).await {
                    tracing::debug!(%error, "could not dial a demo account");
                }
            }
            let who = demo_accounts.people.clone();
            *self.demo_accounts() = Some(demo_accounts);
            Ok(who)
        })
    }

    fn request_demo_reply(&self, account: Account, post: ItemId) {
        if let Some(demo) = self.demo_accounts().as_mut() {
            demo.request_reply(&Target::Item(account, post));
        }
    }

    fn demo_link(&self) -> Option<String> {
        self.demo_accounts().as_ref()?.app.clone()
    }

    fn stop_demo(&self) {
        *self.demo_accounts() = None;
    }

    fn set_public_server(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>> {
        Box::pin(self.control.public_server.set(on))
    }

    fn phone_listeners(&self) -> Option<Listeners> {
        self.wait(self.control.phone.refresh())
    }

    fn autostart(&self) -> Option<&Autostart> {
        self.options.autostart.as_ref()
    }

    fn health(&self) -> Vec<ServiceHealth> {
        self.control.health.report()
    }

    fn stop(&self) {
        self.control.stop.cancel();
    }

    fn restart(&self) {
        self.control.restart.cancel();
    }

    fn set_tor(&self, on: bool) {
        if let Err(failure) = self.control.parts.uplink.tor.set(on) {
            tracing::warn!(error = failure.describe(), "could not start Tor");
        }
    }

    fn set_gittorrent(&self, on: bool) {
        if let Some(switch) = &self.control.parts.uplink.gittorrent {
            // The status reports a failure.
            drop(self.services.runtime.block_on(switch.set(on)));
        }
    }

    fn magnets(
        &self,
        account: Account,
        post: Option<ItemId>,
    ) -> Result<Vec<Magnet>, GitTorrentError> {
        let magnets = self
            .control
            .parts
            .uplink
            .gittorrent()?
            .magnets(account, post);
        self.services.runtime.block_on(magnets)
    }

    fn contact_search_state(&self) -> SearchState {
        self.control.parts.uplink.people.contacts.state()
    }

    fn search_contact(&self, identifier: &Identifier) -> Result<Vec<Sighting>, ContactError> {
        let search = self.control.parts.uplink.people.contacts.search(identifier);
        self.wait(search).unwrap_or(Err(ContactError::NotRunning))
    }

    fn previews(&self) -> Option<&Arc<Previews>> {
        Some(&self.control.parts.uplink.people.previews)
    }

    fn preview(&self, account: Account, depth: Depth) -> Result<Arc<Preview>, PreviewError> {
        let preview = self
            .control
            .parts
            .uplink
            .people
            .previews
            .get(account, depth);
        self.wait(preview).unwrap_or(Err(PreviewError::NotRunning))
    }

    fn display_names(&self, accounts: &[Account]) -> BTreeMap<Account, String> {
        self.wait(self.control.parts.uplink.people.previews.names(accounts))
            .unwrap_or_default()
    }

    fn public_port(&self) -> Option<u16> {
        self.control.public_server.port()
    }

    fn subscribe(
        &self,
        holder: ourspace_node::hosting::MirrorAddress,
        request: Vec<u8>,
    ) -> BoxFuture<'_, tokio::sync::mpsc::Receiver<Vec<u8>>> {
        Box::pin(async move {
            self.control
                .parts
                .node
                .subscribe_at(&holder.peer, holder.trusted, holder.reported, request)
                .await
        })
    }

    fn host_call(&self, call: HostCall) -> Result<serde_json::Value, HostError> {
        let end = match call {
            HostCall::Addresses | HostCall::Send { .. } => &self.control.offline,
            _ => &self.services.stop,
        };
        let call = end.run_until_cancelled(crate::hosting::call(&self.control.parts, call));
        let result = self
            .services
            .runtime
            .block_on(call)
            .ok_or(HostError::NotRunning)?;
        result.map_err(|error| HostError::Other(error.describe()))
    }

    fn social(&self) -> Option<&dyn Social> {
        Some(&*self.social)
    }

    fn services(&self) -> Option<&Services> {
        Some(&self.services)
    }

    fn messenger(&self) -> Option<&Messenger> {
        Some(&self.control.messenger)
    }

    fn events(&self) -> Option<&EventBus> {
        Some(&self.control.parts.events)
    }
}

/// The daemon of a data directory that is read-only: nothing runs.
pub(crate) struct Offline;

impl Daemon for Offline {
    fn now(&self) -> Millis {
        clock::now()
    }
}
