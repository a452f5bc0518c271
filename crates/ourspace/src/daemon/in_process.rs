//! The in-process `Daemon`, which gives the web app access to the clock and the running node.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_node::{
    access::Listeners,
    api::{Daemon, NetworkView, PeerView, Wake},
    autostart::Autostart,
    connectivity::Connectivity,
    contacts::{ContactError, Identifier, SearchState, Sighting},
    discovery::Discovery,
    gittorrent::{GitTorrentError, Magnet},
    messages::Messenger,
    network::{EventBus, Input, Player, Playing},
    preview::{Depth, Preview, PreviewError, Previews},
    services::Services,
    webfeeds::{Linked, card},
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::{ItemId, Target},
    link::Address,
    onion::Onion,
    seams::BoxFuture,
    time::Millis,
};
use ourspace_store::NetworkStore;
use tokio::time::timeout;

use crate::{
    clock,
    daemon::{
        control::Control, demo_process, demo_process::DemoAccounts, invite_link,
        invite_link::worth_dialling, public_server::PublicServer,
    },
};

/// Timeout for opening a media stream from a provider, and for fetching a link preview.
const FETCH_TIMEOUT: Duration = Duration::from_secs(15);
/// Timeout for fetching a link preview through Tor.
const TOR_FETCH_TIMEOUT: Duration = Duration::from_secs(45);

/// The `Daemon` implementation for a node that runs in this process.
pub(crate) struct InProcess {
    pub(crate) control: Control,
    pub(crate) happened: EventBus,
    pub(crate) share: PublicServer,
    pub(crate) player: Player,
    pub(crate) services: Services,
    pub(crate) autostart: Option<Autostart>,
    /// The demo accounts, while they run.
    pub(crate) demo_accounts: Mutex<Option<DemoAccounts>>,
    /// Ensures that concurrent requests start the demo accounts only once.
    pub(crate) inviting: tokio::sync::Mutex<()>,
}

impl InProcess {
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

    /// Notifies the node, unless its queue is full: it polls the store every two seconds anyway.
    fn tell(&self, input: Input) {
        if self.control.inputs.try_send(input).is_err() {
            tracing::debug!("could not notify the node of a change");
        }
    }
}

impl Daemon for InProcess {
    fn now(&self) -> Millis {
        clock::now()
    }

    fn peer_time(&self) -> Option<Millis> {
        self.wait(self.control.node.peer_time()).flatten()
    }

    fn exchange_successions(&self, own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        self.wait(self.control.node.exchange_successions(own))
            .unwrap_or_default()
    }

    fn wake(&self, why: Wake) {
        if why == Wake::Purged {
            self.control.served.forget_past();
            self.control.uplink.people.previews.clear();
        }
        self.control.uplink.review();
        self.tell(match why {
            Wake::Changed => Input::Changed,
            Wake::Resync | Wake::Purged => Input::Again,
        });
    }

    fn release_snapshots(&self) {
        self.control.served.forget_past();
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.control.uplink.search(account, true);
        self.tell(Input::Find(account, locations));
    }

    fn dial(&self, nodes: Vec<Address>) {
        let node = self.control.node.clone();
        let home = Arc::clone(&self.control.home);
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
        Box::pin(async move {
            let opened = timeout(FETCH_TIMEOUT, self.player.open(account, path, file)).await;
            match opened {
                Ok(Ok(playing)) => playing,
                Ok(Err(error)) => {
                    tracing::debug!(%error, path, "media is not playable yet");
                    None
                }
                Err(_) => None,
            }
        })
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
            let network = self.control.uplink.view().await.ok()?;
            let account = self.control.home.account().ok()?;
            let link = invite_link::of(account, &network).to_string();
            let peers = network.peers.into_iter().map(|peer| PeerView {
                address: peer.address,
                agent: peer.agent,
                ourspace: peer.ourspace,
                relayed: peer.relayed,
                overlap: peer.overlap,
            });
            Some(NetworkView {
                link,
                peers: peers.collect(),
                listen: network.listen,
                transfers: self.control.transfers.all(),
            })
        })
    }

    fn connectivity(&self) -> BoxFuture<'_, Connectivity> {
        Box::pin(async {
            let view = self.control.uplink.view().await;
            view.map(|view| view.connectivity).unwrap_or_default()
        })
    }

    fn discovery(&self) -> Option<&Discovery> {
        Some(&self.control.uplink.discovery)
    }

    fn start_demo(&self) -> BoxFuture<'_, Result<Vec<Account>, String>> {
        Box::pin(async {
            if self.services.tor_only {
                return Err("the demo is not available in Tor-only mode".to_owned());
            }
            let _alone = self.inviting.lock().await;
            if let Some(there) = self.demo_accounts().as_mut().and_then(DemoAccounts::who) {
                return Ok(there);
            }
            let invited = tokio::task::spawn_blocking(demo_process::invite).await;
            let invited = invited.map_err(|error| error.to_string())?;
            let (demo_accounts, addresses) = invited.map_err(|error| error.to_string())?;
            for address in &addresses {
                if let Err(error) = self.control.node.dial(address.clone()).await {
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

    fn stop_demo(&self) {
        *self.demo_accounts() = None;
    }

    fn set_public_server(&self, on: bool) -> BoxFuture<'_, Result<Option<u16>, String>> {
        if on && self.services.tor_only {
            let why = "in Tor-only mode, your public page is at your onion address only";
            return Box::pin(async { Err(why.to_owned()) });
        }
        Box::pin(self.share.set(on))
    }

    fn phone_listeners(&self) -> Option<Listeners> {
        self.wait(self.control.phone.refresh())
    }

    fn autostart(&self) -> Option<&Autostart> {
        self.autostart.as_ref()
    }

    fn stop(&self) {
        self.control.stop.cancel();
    }

    fn set_tor(&self, on: bool) {
        if let Err(failure) = self.control.uplink.tor.set(on) {
            tracing::warn!(error = failure.text(), "could not start Tor");
        }
    }

    fn set_gittorrent(&self, on: bool) {
        if let Some(switch) = &self.control.uplink.gittorrent {
            // The status reports a failure.
            drop(self.services.runtime.block_on(switch.set(on)));
        }
    }

    fn magnets(
        &self,
        account: Account,
        post: Option<ItemId>,
    ) -> Result<Vec<Magnet>, GitTorrentError> {
        let magnets = self.control.uplink.gittorrent()?.magnets(account, post);
        self.services.runtime.block_on(magnets)
    }

    fn contact_search_state(&self) -> SearchState {
        self.control.uplink.people.contacts.state()
    }

    fn search_contact(&self, identifier: &Identifier) -> Result<Vec<Sighting>, ContactError> {
        let search = self.control.uplink.people.contacts.search(identifier);
        self.wait(search).unwrap_or(Err(ContactError::NotRunning))
    }

    fn previews(&self) -> Option<&Arc<Previews>> {
        Some(&self.control.uplink.people.previews)
    }

    fn preview(&self, account: Account, depth: Depth) -> Result<Arc<Preview>, PreviewError> {
        let preview = self.control.uplink.people.previews.get(account, depth);
        self.wait(preview).unwrap_or(Err(PreviewError::NotRunning))
    }

    fn display_names(&self, accounts: &[Account]) -> BTreeMap<Account, String> {
        self.wait(self.control.uplink.people.previews.names(accounts))
            .unwrap_or_default()
    }

    fn public_port(&self) -> Option<u16> {
        self.share.port()
    }

    fn services(&self) -> Option<&Services> {
        Some(&self.services)
    }

    fn messenger(&self) -> Option<&Messenger> {
        Some(&self.control.messenger)
    }

    fn events(&self) -> Option<&EventBus> {
        Some(&self.happened)
    }
}

/// The daemon of a data directory that is read-only: nothing runs.
pub(crate) struct Offline;

impl Daemon for Offline {
    fn now(&self) -> Millis {
        clock::now()
    }
}
