//! The `Daemon` of the browser app. Its methods cannot wait for the network task, which shares their thread, so they
//! answer from a copy of its state.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use futures::FutureExt as _;
use ourspace_node::{
    api::{self, Daemon, Wake},
    hosting::{HostCall, HostError, NodeAddresses, mirror_addresses},
    messages::Messenger,
    people::preview::{Depth, Preview, PreviewError, Previews},
    sync::{
        connectivity::Connectivity,
        network::{EventBus, Input, Playing},
        services::Services,
    },
};
use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::ItemId,
    host::Blob,
    seams::{BoxFuture, Mailer as _},
    time::Millis,
};
use ourspace_services::{
    clock::now,
    delivery::Delivery,
    error::{Describe as _, Result},
    feed_access::FeedAccess,
    host_calls::{self, FETCH_BYTES, PEER_PATH},
    invite_link::network_summary,
    status::NetworkView,
};
use serde_json::{Value, json};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

use crate::{fetch, ffi::Operation, worker};

/// The shortest and the longest time between two copies of the network's state.
const MIN_INTERVAL: Duration = Duration::from_millis(250);
const MAX_INTERVAL: Duration = Duration::from_secs(10);

#[derive(Default, PartialEq)]
struct Observed {
    connected: Vec<String>,
    /// The number of connected peers that keep each feed.
    mirrors: BTreeMap<Account, u32>,
    /// The succession claims of the connected peers.
    claims: Vec<Vec<u8>>,
}

#[derive(Default)]
struct State {
    observed: Observed,
    /// How far the peers' clocks are ahead, in milliseconds.
    clock_offset: Option<i64>,
    own_claims: Vec<Vec<u8>>,
}

#[derive(Clone, Default)]
pub(crate) struct NetworkState(Arc<Mutex<State>>);

impl NetworkState {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(crate) fn mirror_counter(&self) -> Arc<dyn Fn(Account) -> u32 + Send + Sync> {
        let state = self.clone();
        Arc::new(move |account| {
            state
                .lock()
                .observed
                .mirrors
                .get(&account)
                .copied()
                .unwrap_or(0)
        })
    }

    pub(crate) fn peer_counter(&self) -> Arc<dyn Fn() -> usize + Send + Sync> {
        let state = self.clone();
        Arc::new(move || state.lock().observed.connected.len())
    }
}

pub(crate) struct BrowserDaemon {
    pub(crate) delivery: Delivery,
    pub(crate) feeds: FeedAccess,
    pub(crate) messenger: Messenger,
    pub(crate) services: Services,
    pub(crate) state: NetworkState,
}

impl BrowserDaemon {
    /// Keeps the copy of the network's state current, and reconnects after a sleep.
    pub(crate) async fn monitor(self: Arc<Self>, stop: CancellationToken) -> Result<()> {
        tokio::select! {
            result = self.observe() => result,
            result = self.reconnect() => result,
            () = stop.cancelled() => Ok(()),
        }
    }

    async fn observe(&self) -> Result<()> {
        let Delivery { home, node, .. } = &self.delivery;
        let mut changes = node.changes();
        loop {
            let own_claims = self.state.lock().own_claims.clone();
            let accounts = node.presence().await?.accounts;
            let peers = node.status().await?.peers;
            let claims = node.exchange_successions(own_claims).await;
            let time = node.peer_time().await;
            self.state.lock().clock_offset = time.and_then(|time| time.checked_signed_diff(now()));
            let observed = Observed {
                connected: peers.into_iter().map(|one| one.peer).collect(),
                mirrors: accounts
                    .into_iter()
                    .map(|(account, mirrors)| {
                        (
                            account,
                            u32::try_from(mirrors.connected).unwrap_or(u32::MAX),
                        )
                    })
                    .collect(),
                claims,
            };
            if self.state.lock().observed != observed {
                self.state.lock().observed = observed;
                home.changes().notify_network();
            }
            self.feeds.served.tidy();
            sleep(MIN_INTERVAL).await;
            timeout(MAX_INTERVAL, changes.changed()).await.ok();
        }
    }

    async fn reconnect(&self) -> Result<()> {
        loop {
            worker::call(Operation::AwaitResume, 0, &[]).await?;
            self.delivery.node.resume().await;
            // Timers stand still during sleep, so every service checks its deadlines.
            self.delivery.home.changes().notify();
            self.wake(Wake::Resync);
        }
    }
}

impl Daemon for BrowserDaemon {
    fn now(&self) -> Millis {
        now()
    }

    fn peer_time(&self) -> Option<Millis> {
        now().checked_add_signed(self.state.lock().clock_offset?)
    }

    fn exchange_successions(&self, own: Vec<Vec<u8>>) -> Vec<Vec<u8>> {
        let mut state = self.state.lock();
        state.own_claims = own;
        state.observed.claims.clone()
    }

    fn wake(&self, why: Wake) {
        self.feeds.wake(why);
    }

    fn release_snapshots(&self) {
        self.feeds.served.forget_past();
    }

    fn find(&self, account: Account, locations: Vec<String>) {
        self.feeds.notify(Input::Find(account, locations));
    }

    /// Nothing may block in a browser, so the page shows the replies when they have come.
    fn sync_thread(&self, account: Account, post: ItemId, wait: Duration) {
        drop(self.delivery.threads.sync((account, post), wait));
    }

    fn stream<'a>(
        &'a self,
        account: Account,
        path: &'a str,
        file: (Cid, u64),
    ) -> BoxFuture<'a, Option<Playing>> {
        Box::pin(self.feeds.stream(account, path, file))
    }

    fn network(&self) -> BoxFuture<'_, Option<api::NetworkView>> {
        Box::pin(async {
            let Delivery {
                home,
                node,
                transfers,
                ..
            } = &self.delivery;
            let mut view = NetworkView::new(&node.status().await.ok()?, Connectivity::default());
            view.mirrors = mirror_addresses(home).ok()?;
            Some(network_summary(home.account().ok()?, view, transfers))
        })
    }

    fn previews(&self) -> Option<&Arc<Previews>> {
        Some(&self.feeds.previews)
    }

    /// Starts fetching a preview, and fails until the fetch has ended.
    fn preview(&self, account: Account, depth: Depth) -> Result<Arc<Preview>, PreviewError> {
        self.feeds
            .previews
            .get(account, depth)
            .now_or_never()
            .unwrap_or(Err(PreviewError::Unreachable))
    }

    fn subscribe(
        &self,
        holder: ourspace_node::hosting::MirrorAddress,
        request: Vec<u8>,
    ) -> BoxFuture<'_, tokio::sync::mpsc::Receiver<Vec<u8>>> {
        Box::pin(async move {
            self.delivery
                .node
                .subscribe_at(&holder.peer, holder.trusted, holder.reported, request)
                .await
        })
    }

    fn host_call(&self, call: HostCall) -> Result<Value, HostError> {
        if !matches!(call, HostCall::Addresses) {
            return Err(HostError::Other(
                "this is not available in the browser app".to_owned(),
            ));
        }
        let mut node = NodeAddresses::default();
        node.peer = self.delivery.node.own();
        node.connected
            .clone_from(&self.state.lock().observed.connected);
        node.websocket_only = true;
        Ok(json!(node))
    }

    fn host_request(&self, call: HostCall) -> BoxFuture<'_, Result<Value, HostError>> {
        let Delivery {
            home, node, inputs, ..
        } = Delivery::clone(&self.delivery);
        let request = tokio::spawn(async move {
            let fetch = async |url: String| {
                let request = fetch::Request {
                    url: &url,
                    accept: "*/*",
                    body: None,
                    limit: FETCH_BYTES as u64,
                };
                match request.send().await {
                    Ok((head, bytes)) if head.status == 200 => Ok(bytes),
                    _ => Err(HostError::Unreachable),
                }
            };
            match call {
                HostCall::PeerAt(origin) => {
                    let peer = fetch(format!("{origin}{PEER_PATH}")).await?;
                    Ok(json!(String::from_utf8_lossy(&peer)))
                }
                HostCall::Fetch(url) => Ok(json!(Blob(fetch(url).await?))),
                HostCall::OwnRecords(witnesses) => {
                    let asked =
                        ourspace_services::own_records::ask(&home, &node, &inputs, witnesses);
                    Ok(json!(asked.await?))
                }
                call => host_calls::over_libp2p(&node, call).await,
            }
        });
        Box::pin(async {
            request
                .await
                .map_err(|_| HostError::NotRunning)?
                .map_err(|error| {
                    error
                        .downcast()
                        .unwrap_or_else(|error| HostError::Other(error.describe()))
                })
        })
    }

    fn services(&self) -> Option<&Services> {
        Some(&self.services)
    }

    fn messenger(&self) -> Option<&Messenger> {
        Some(&self.messenger)
    }

    fn events(&self) -> Option<&EventBus> {
        Some(&self.delivery.events)
    }
}
