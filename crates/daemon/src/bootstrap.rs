//! Bootstrap through BitTorrent's Mainline DHT: announces this node and searches for peers.
//!
//! [`ourspace_node::sync::discovery`] decides when to search.

use std::{
    net::{SocketAddr, SocketAddrV4},
    sync::{Arc, Mutex, PoisonError},
    time::{Duration, Instant},
};

use futures::StreamExt as _;
use ourspace_node::{
    Home,
    sync::{
        connectivity::{Dht, DhtState},
        discovery::{Directory, Method, Outcome},
    },
};
use ourspace_p2p::{IpfsState, Node, Status};
use ourspace_protocol::{account::Account, seams::BoxFuture, time::Millis};
use ourspace_store::{NetworkStore, StoreError};
use ourspace_torrent::{Rendezvous, Settings};

use crate::clock::now;

/// Public bootstrap hosts of the Mainline DHT, none of them ours. The older `router.bittorrent.com`
/// and `router.utorrent.com` no longer answer.
const WELL_KNOWN: [&str; 4] = [
    "dht.libtorrent.org:25401",
    "dht.transmissionbt.com:6881",
    "relay.pkarr.org:6881",
    "router.bt.ouinet.work:6881",
];
/// The delay of the first check whether to announce, and the minimum interval between checks.
const FIRST_CHECK: Duration = Duration::from_millis(500);
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// Between announcements, and the least time between two when something has changed.
const ANNOUNCE_INTERVAL: Duration = Duration::from_secs(5 * 60);
const MIN_INTERVAL: Duration = Duration::from_secs(20);
/// How long a node on IPFS waits to learn whether its port is open before it announces it untested.
const PROBE_TIMEOUT: Duration = Duration::from_secs(30);
/// Mirrored feeds to announce, in total and per round; a full cycle takes at most 30 minutes.
const MIRRORS: usize = 18;
const MIRROR_BATCH: usize = 3;
/// Maximum number of addresses dialled per search.
const DIALS: usize = 24;
/// How long a search waits for one of the dialled addresses to connect.
const DIAL_TIMEOUT: Duration = Duration::from_secs(6);

/// Options for the Mainline DHT.
#[derive(Clone, Debug)]
pub struct MainlineOptions {
    /// Whether the Mainline DHT is enabled.
    pub on: bool,
    /// Bootstrap nodes, as `host:port`.
    pub dht_nodes: Vec<String>,
    /// Whether well-known hosts may be asked when no other node answers.
    pub well_known: bool,
    /// Whether private addresses are accepted.
    pub private: bool,
}

impl MainlineOptions {
    fn fallback(&self) -> Vec<String> {
        let hosts = WELL_KNOWN.iter().filter(|_| self.well_known);
        hosts.map(|host| (*host).to_owned()).collect()
    }

    /// A DHT client that also starts from the nodes of an earlier run.
    pub fn client(&self, mut known: Vec<SocketAddrV4>) -> Rendezvous {
        // `--local` must not contact the public nodes that an earlier run met.
        known.retain(|node| !self.private || node.ip().is_loopback());
        let settings = Settings {
            on: self.on && !(self.hosts().is_empty() && known.is_empty()),
            bootstrap: self.dht_nodes.clone(),
            known,
            private: self.private,
            bind: self.private.then_some(std::net::Ipv4Addr::LOCALHOST),
        };
        Rendezvous::with_fallback(settings, self.fallback())
    }

    /// The named and the well-known bootstrap hosts.
    pub(crate) fn hosts(&self) -> Vec<String> {
        [self.dht_nodes.clone(), self.fallback()].concat()
    }
}

/// Announces this node on the Mainline DHT and searches it for peers.
#[derive(Clone)]
pub(crate) struct Bootstrap {
    node: Node,
    pub(crate) rendezvous: Rendezvous,
    own: Account,
    network_store: Arc<NetworkStore>,
    options: Arc<MainlineOptions>,
    /// When the own account was last announced.
    announced: Arc<Mutex<Option<Millis>>>,
}

/// What an announcement depends on: a change means that the node's address may be a new one.
#[derive(Debug, PartialEq, Eq)]
struct Endpoint {
    port: u16,
    confirmed: Vec<String>,
    alone: bool,
}

impl Bootstrap {
    /// Creates the service without any network I/O.
    ///
    /// # Errors
    /// [`StoreError`] if the saved DHT nodes cannot be read.
    pub(crate) fn new(
        node: Node,
        own: Account,
        options: &MainlineOptions,
        network_store: Arc<NetworkStore>,
    ) -> Result<Self, StoreError> {
        Ok(Self {
            node,
            rendezvous: options.client(network_store.mainline()?),
            own,
            network_store,
            options: Arc::new(options.clone()),
            announced: Arc::default(),
        })
    }

    pub(crate) fn is_on(&self) -> bool {
        self.rendezvous.is_on()
    }

    /// For the connectivity report.
    pub(crate) fn status(&self) -> Dht {
        let state = match (self.is_on(), self.rendezvous.joined()) {
            (false, _) if self.options.on && !self.options.private => DhtState::NoPeers,
            (false, _) => DhtState::Off,
            (true, None) => DhtState::Joining,
            (true, Some(true)) => DhtState::Joined,
            (true, Some(false)) => DhtState::Failed,
        };
        let hosts = self.options.hosts().into_iter();
        let failed = hosts.filter(|_| state == DhtState::Failed);
        Dht {
            state,
            errors: failed.map(|host| format!("{host}: no answer")).collect(),
            announced: *self
                .announced
                .lock()
                .unwrap_or_else(PoisonError::into_inner),
        }
    }

    /// Announces this node, for ever.
    pub(crate) async fn keep_announcing(&self, home: &Home) {
        if !self.is_on() {
            return std::future::pending().await;
        }
        let mut watcher = home.changes().watch_all(CHECK_INTERVAL);
        watcher.set_dormant(true);
        let started = Instant::now();
        let mut last: Option<(Option<Endpoint>, Instant)> = None;
        let mut turn = 0;
        tokio::time::sleep(FIRST_CHECK).await;
        loop {
            let endpoint = self.endpoint(started.elapsed() >= PROBE_TIMEOUT).await;
            let delay = last.as_ref().map_or(Duration::ZERO, |(before, at)| {
                let interval = if *before == endpoint {
                    ANNOUNCE_INTERVAL
                } else {
                    MIN_INTERVAL
                };
                interval.saturating_sub(at.elapsed())
            });
            if endpoint.is_some() || started.elapsed() < PROBE_TIMEOUT + CHECK_INTERVAL {
                watcher.wake_in(delay);
            }
            if let Some(endpoint) = endpoint.filter(|_| delay.is_zero())
                && self.rendezvous.connect().await
            {
                let stored = self.announce(endpoint.port).await;
                self.announce_mirrors(home, endpoint.port, turn).await;
                self.remember().await;
                // A failure looks like a change, so it is retried soon.
                last = Some((stored.then_some(endpoint), Instant::now()));
                turn += 1;
            }
            watcher.wait().await;
        }
    }

    /// The port to announce: a confirmed one, or else the listen port until probes show that it is
    /// closed. Without that the first two nodes of a network would never meet.
    async fn endpoint(&self, waited: bool) -> Option<Endpoint> {
        let status = self.node.status().await.ok().filter(|it| !it.is_hidden)?;
        let connectivity = self.node.connectivity().await.ok()?;
        let probing = matches!(
            connectivity.ipfs.state,
            IpfsState::Joining | IpfsState::Joined
        );
        let untested = !connectivity.probes_failed && (waited || !probing);
        let usable = |address: &&String| !address.starts_with("/ip6/");
        let listen = status.listen.iter().filter(|_| untested);
        let address = status.confirmed.iter().chain(listen).find(usable)?;
        Some(Endpoint {
            port: address.split('/').nth(4)?.parse().ok()?,
            alone: !status.peers.iter().any(|peer| peer.speaks),
            confirmed: status.confirmed,
        })
    }

    /// Saves responsive Mainline DHT nodes to bootstrap the next run.
    async fn remember(&self) {
        let known = self.rendezvous.nodes().await;
        if known.is_empty() {
            return;
        }
        if let Err(error) = self.network_store.put_mainline(&known) {
            tracing::warn!(%error, "could not save the Mainline DHT nodes");
        }
    }

    /// Announces some of the feeds that are kept for everybody, so that they can be found when their author is gone.
    async fn announce_mirrors(&self, home: &Home, port: u16, turn: usize) {
        let all = public_mirrors(home).unwrap_or_else(|error| {
            tracing::warn!(%error, "could not read the following list");
            Vec::new()
        });
        let turns = all.chunks(MIRROR_BATCH).count().max(1);
        let some = all.chunks(MIRROR_BATCH).nth(turn % turns);
        for account in some.unwrap_or_default() {
            if let Err(error) = self.rendezvous.announce(*account, port, now()).await {
                tracing::debug!(%error, "could not announce a mirror on the Mainline DHT");
            }
        }
    }

    /// Announces the own account and the node; says whether both were stored.
    async fn announce(&self, port: u16) -> bool {
        let (account, node) = tokio::join!(
            self.rendezvous.announce(self.own, port, now()),
            self.rendezvous.announce_node(port, now())
        );
        if account.is_ok() {
            *self
                .announced
                .lock()
                .unwrap_or_else(PoisonError::into_inner) = Some(now());
        }
        let failed = |error: &_| tracing::debug!(%error, "could not announce on the Mainline DHT");
        account.and(node).inspect_err(failed).is_ok()
    }

    /// Dials what the DHT names, and waits for one of those to speak our protocol.
    async fn find(&self, account: Option<Account>) -> Option<Outcome> {
        // A lookup lasts for seconds after it has found a peer, and the node may stop before then.
        self.remember().await;
        let peers = match account {
            Some(account) => self.rendezvous.find(account, now()),
            None => self.rendezvous.join(now()),
        };
        let mut peers = peers.take(DIALS);
        let mut found = Vec::new();
        let before = self.node.status().await.ok()?;
        while let Some(address) = peers.next().await {
            found.push(address);
            if !is_connected(&before, address) {
                self.dial(address).await;
            }
        }
        self.remember().await;
        if found.is_empty() {
            return Some(Outcome::NotFound);
        }
        let until = Instant::now() + DIAL_TIMEOUT;
        while Instant::now() < until {
            let status = self.node.status().await.ok()?;
            if found.iter().any(|address| is_connected(&status, *address)) {
                return Some(Outcome::Connected);
            }
            tokio::time::sleep(Duration::from_millis(250)).await;
        }
        Some(Outcome::Unreachable)
    }

    async fn dial(&self, address: SocketAddr) {
        for multiaddr in multiaddrs(address) {
            if let Err(error) = self.node.dial(multiaddr).await {
                tracing::debug!(%address, %error, "could not dial");
            }
        }
    }
}

impl Directory for Bootstrap {
    fn method(&self) -> Method {
        Method::Mainline
    }

    fn search(&self, account: Option<Account>) -> BoxFuture<'_, Outcome> {
        Box::pin(async move {
            match self.rendezvous.connect().await {
                true => self.find(account).await.unwrap_or(Outcome::Offline),
                false => Outcome::Offline,
            }
        })
    }
}

fn multiaddrs(address: SocketAddr) -> [String; 2] {
    let version = if address.is_ipv4() { 4 } else { 6 };
    let host = format!("/ip{version}/{}", address.ip());
    let port = address.port();
    [
        format!("{host}/udp/{port}/quic-v1"),
        format!("{host}/tcp/{port}"),
    ]
}

/// Whether an OurSpace node is connected directly at this address.
fn is_connected(status: &Status, address: SocketAddr) -> bool {
    let speaking = status
        .peers
        .iter()
        .filter(|peer| peer.speaks && !peer.relayed);
    let mut bare = speaking.filter_map(|peer| peer.address.split("/p2p/").next());
    let wanted = multiaddrs(address);
    bare.any(|at| wanted.iter().any(|one| one == at))
}

/// Accounts that this node mirrors for everyone: its pinned public follows.
fn public_mirrors(home: &Home) -> Result<Vec<Account>, StoreError> {
    let reader = home.store().read()?;
    let mut kept = Vec::new();
    for follow in reader.follows()? {
        let public = follow.pinned && !follow.quiet && !follow.text_only;
        if public && kept.len() < MIRRORS && !reader.heads(follow.account)?.is_empty() {
            kept.push(follow.account);
        }
    }
    Ok(kept)
}
