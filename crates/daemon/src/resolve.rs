//! Resolves an account to its latest record.
//!
//! Uses the running node or, if there is none, a temporary node started for this lookup.

use std::{path::Path, sync::Arc, time::Duration};

use ourspace_node::{
    Home,
    sync::network::{Input, ResolverKind, resolve},
};
use ourspace_p2p::{Config, Internet, Node, Switches, Task};
use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    heads::Heads,
    seams::{BoxFuture, Candidate, Lookup, Resolver, TorState},
};
use ourspace_store::{NetworkStore, StoreError};
use tokio::{
    sync::mpsc,
    time::{Instant, timeout_at},
};
use tokio_util::sync::CancellationToken;

use crate::{
    adapters::web, clock::now, egress::Egress, error::Result, status::LookupStepView,
    wiring::STARTUP_DIALS,
};

/// How long to wait for newer records after the first.
const SETTLE: Duration = Duration::from_millis(1_500);
/// Timeout for a lookup.
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(20);
/// How long a temporary node waits for its first peer.
const FIRST_PEER_TIMEOUT: Duration = Duration::from_secs(8);

/// A lookup in progress. Dropping it cancels the lookup.
#[derive(Debug)]
pub struct Resolution {
    told: mpsc::Receiver<ResolverKind>,
    until: Instant,
    /// Whether the account is followed, in which case results go to `inputs`.
    followed: bool,
    inputs: Option<mpsc::Sender<Input>>,
}

impl Resolution {
    /// Queries all resolvers, including the feed's locally known locations.
    ///
    /// # Errors
    /// [`StoreError`] if the store cannot be read.
    pub fn begin(
        home: &Home,
        ways: &[Arc<dyn Resolver>],
        (account, mut locations): (Account, Vec<String>),
    ) -> Result<Self, StoreError> {
        let reader = home.store().read()?;
        let heads = reader.heads(account)?;
        let newest = heads.newest().map(|head| head.record().locations.clone());
        locations.extend(reader.locations_of(account)?.urls);
        locations.extend(newest.unwrap_or_default());
        let followed = reader.follow(account)?.is_some();
        let mut all: Vec<Arc<dyn Resolver>> = vec![Arc::new(LocalResolver(heads))];
        all.extend(ways.iter().cloned());
        Ok(Self {
            told: resolve(&all, account, (Heads::new(), locations), now()),
            until: Instant::now() + LOOKUP_TIMEOUT,
            followed,
            inputs: None,
        })
    }

    /// Forwards resolved records to the running node if the account is followed.
    pub fn pass_on(&mut self, inputs: mpsc::Sender<Input>) {
        self.inputs = Some(inputs).filter(|_| self.followed);
    }

    /// The next step; `None` once the lookup has finished or settled.
    pub async fn next(&mut self) -> Option<LookupStepView> {
        let way = timeout_at(self.until, self.told.recv()).await.ok()??;
        if let ResolverKind::Found(found) = &way {
            self.until = self.until.min(Instant::now() + SETTLE);
            if let (Some(inputs), Ok(announcement)) =
                (&self.inputs, Announcement::of(found.record.clone(), None))
                && inputs
                    .try_send(Input::News(Arc::new(announcement)))
                    .is_err()
            {
                tracing::debug!("could not pass a resolved record to the node");
            }
        }
        Some(LookupStepView::new(&way))
    }
}

/// A resolver for locally stored heads, queried first.
struct LocalResolver(Heads);

impl Resolver for LocalResolver {
    fn name(&self) -> &'static str {
        "local"
    }

    fn resolve(&self, _: Account, _: &[String]) -> Box<dyn Lookup> {
        let records = self.0.iter().map(|head| head.get().to_bytes());
        Box::new(LocalRecords(records.collect()))
    }
}

struct LocalRecords(Vec<Vec<u8>>);

impl Lookup for LocalRecords {
    fn next(&mut self) -> BoxFuture<'_, Option<Candidate>> {
        let next = self.0.pop().map(|bytes| Candidate {
            bytes,
            from: "this home".to_owned(),
        });
        Box::pin(async { next })
    }
}

/// A temporary node for one lookup. It has its own peer ID, and follows, stores and forwards
/// nothing.
pub struct TemporaryNode {
    pub ways: Vec<Arc<dyn Resolver>>,
    pub node: Node,
    stop: CancellationToken,
    task: tokio::task::JoinHandle<()>,
}

impl std::fmt::Debug for TemporaryNode {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("TemporaryNode").finish_non_exhaustive()
    }
}

impl TemporaryNode {
    /// Bootstraps from saved and `named` peers, waiting a few seconds for one to respond.
    ///
    /// # Errors
    /// If no socket can be opened.
    pub async fn enter(home: &Path, named: &[String], egress: &Egress) -> Result<Self> {
        let local = egress.local;
        let mut seed = [0; 32];
        getrandom::fill(&mut seed).map_err(|error| anyhow::Error::msg(error.to_string()))?;
        let mut peers = named.to_vec();
        // Saved peers are optional.
        if let Ok(network_store) = NetworkStore::open(home) {
            peers.extend(network_store.nodes(STARTUP_DIALS).unwrap_or_default());
        }
        let host = if local { "127.0.0.1" } else { "0.0.0.0" };
        let config = Config {
            listen: vec![
                format!("/ip4/{host}/tcp/0"),
                format!("/ip4/{host}/udp/0/quic-v1"),
            ],
            peers,
            switches: Switches {
                mdns: !local,
                ..Switches::OFF
            },
            ..Config::alone(seed, Arc::new(now))
        };
        let internet = Internet {
            tor: Some(egress.for_peers(egress.tor.status().state != TorState::Off)),
            ..Internet::default()
        };
        let (node, mut events, task) = Task::with_internet(&config, &internet)?;
        let (_, sites) = web(egress)?;
        let stop = CancellationToken::new();
        let running = tokio::spawn(task.run(stop.clone()));
        // It follows no accounts, so its events can be discarded.
        tokio::spawn(async move { while events.recv().await.is_some() {} });
        // Through Tor, nobody is met by chance.
        if !egress.tor_only || !config.peers.is_empty() {
            meet(&node).await;
        }
        let ways: Vec<Arc<dyn Resolver>> =
            vec![Arc::new(node.swarm()), Arc::new(node.dht()), sites];
        Ok(Self {
            ways,
            node,
            stop,
            task: running,
        })
    }

    /// Shuts the node down.
    pub async fn leave(self) {
        self.stop.cancel();
        // Any panic has already been reported.
        drop(self.task.await);
    }
}

/// Waits for a DHT peer. After a timeout, the lookup can still query web hosts.
async fn meet(node: &Node) {
    let until = Instant::now() + FIRST_PEER_TIMEOUT;
    while Instant::now() < until {
        match node.status().await {
            Ok(status) if status.routing > 0 && status.peers.iter().any(|peer| peer.speaks) => {
                return;
            }
            Ok(_) => tokio::time::sleep(Duration::from_millis(20)).await,
            Err(_) => return,
        }
    }
}
