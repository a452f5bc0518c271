//! The composition root: assembles a node from its network adapters. Those for payments and names
//! are in `adapters`.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use ourspace_http::client::WebSocketDialer;
use ourspace_node::{
    Home,
    sync::{
        discovery::Discovery,
        mirror::{PeerBlocks, Served},
        network::{Adapters, EventBus, Input, Transfers},
    },
};
use ourspace_p2p::{Budget, Config, Event, Ipfs, Node, Task, WebSockets};
use ourspace_protocol::seams::Mailer as _;
use ourspace_services::delivery::{Delivery, Loops};
use ourspace_store::{ContactEntryStore, NetworkStore};
use tokio::{runtime::Handle, sync::mpsc};

use crate::{
    adapters::{http_client, web},
    bootstrap::Bootstrap,
    clock::now,
    egress::{Egress, Purpose},
    error::Result,
    gittorrent::GitTorrentSwitch,
    https::Https,
    internet::{NetworkOptions, Uplink},
    mirror_resolver::MirrorResolver,
    net,
    options::{NODE_PORT, Options},
    people::People,
    port::Port,
    tor::{TorSwitch, restore_peers},
};

/// Number of saved peers to dial at startup.
pub(crate) const STARTUP_DIALS: usize = 32;

/// The handles that a node's services share.
pub(crate) struct Parts {
    pub(crate) home: Arc<Home>,
    /// Handle to the network task.
    pub(crate) node: Node,
    /// The input channel of the sync loop.
    pub(crate) inputs: mpsc::Sender<Input>,
    pub(crate) threads: Arc<ourspace_node::sync::notices::ThreadSync>,
    pub(crate) adapters: Adapters,
    /// What finds other nodes.
    pub(crate) uplink: Uplink,
    /// Download statistics since startup.
    pub(crate) transfers: Arc<Transfers>,
    /// The block source for stored feeds.
    pub(crate) served: Arc<Served>,
    pub(crate) events: EventBus,
    pub(crate) network_store: Arc<NetworkStore>,
    pub(crate) websockets: WebSockets,
    /// Set on a mirror with a domain name.
    pub(crate) https: Option<Arc<Https>>,
    pub(crate) dht: Arc<MirrorResolver>,
}

/// Opens the node's sockets and connects its parts.
pub(crate) fn assemble(
    home: &Arc<Home>,
    served: Arc<Served>,
    options: &Options,
    https: Option<Arc<Https>>,
) -> Result<(Arc<Parts>, Loops)> {
    let tor = TorSwitch::new(Arc::clone(home), options)?;
    let network = NetworkOptions::new(options, &tor)?;
    let network_store = Arc::new(NetworkStore::open(home.path())?);
    if home.is_copy()? {
        // The original may still run, and peers keep only one connection to a peer ID.
        network_store.reset_seed()?;
    }
    restore_peers(home, &network_store)?;
    let config = config(&network, &network_store, &served)?;
    let (node, network_events, mut task) = listen(home.path(), &network, &network_store, config)?;
    task.persist_contact_entries(Arc::new(ContactEntryStore(Arc::clone(&network_store))));
    let websockets = task.websockets();
    websockets.set_dialer(Arc::new(WebSocketDialer(
        http_client(&tor.egress, Purpose::Feeds)?.without_backoff(),
    )));
    let dht = Arc::new(MirrorResolver::new(node.dht(), websockets.clone()));
    let transfers = Arc::new(Transfers::default());
    let own = home.account()?;
    let mainline = Bootstrap::new(
        node.clone(),
        own,
        &network.mainline,
        Arc::clone(&network_store),
    )?;
    let gittorrent = (!tor.egress.tor_only)
        .then(|| GitTorrentSwitch::new(home, &served, &node, &mainline, options.gittorrent()))
        .transpose()?;
    let adapters = adapters(
        home,
        &node,
        &dht,
        &tor.egress,
        &transfers,
        gittorrent.as_ref(),
    )?;
    let loops = Loops::new(
        &node,
        network_events,
        task,
        &adapters,
        &network_store,
        transfers,
    )?;
    let Delivery {
        inputs,
        threads,
        transfers,
        events,
        ..
    } = loops.delivery.clone();
    let uplink = Uplink {
        node: node.clone(),
        mainline,
        discovery: Discovery::new(Arc::clone(home), inputs.clone(), Arc::new(now))?,
        options: Arc::new(network),
        people: People::new(home, &node, &dht, &tor.egress, &events)?,
        tor,
        gittorrent,
    };
    let parts = Parts {
        home: Arc::clone(home),
        node,
        inputs,
        threads,
        adapters,
        uplink,
        transfers,
        served,
        events,
        network_store,
        websockets,
        https,
        dht,
    };
    Ok((Arc::new(parts), loops))
}

/// Returns a function that builds the node's configuration from its listen addresses.
fn config(
    options: &NetworkOptions,
    network_store: &Arc<NetworkStore>,
    served: &Arc<Served>,
) -> Result<impl Fn(Vec<String>) -> Config> {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(|error| anyhow::Error::msg(error.to_string()))?;
    let seed = network_store.seed(|| random)?;
    let mut peers = options.peers.clone();
    peers.extend(network_store.nodes(STARTUP_DIALS)?);
    Ok(move |listen| Config {
        seed,
        listen,
        peers: peers.clone(),
        clock: Arc::new(now),
        blocks: Arc::new(PeerBlocks::new(Arc::clone(served))),
        shelf: Some(network_store.clone()),
        switches: options.switches,
        budget: Budget::default(),
        memory_delay: Duration::ZERO,
    })
}

/// Builds the runtime's adapters.
fn adapters(
    home: &Arc<Home>,
    node: &Node,
    dht: &Arc<MirrorResolver>,
    egress: &Egress,
    transfers: &Arc<Transfers>,
    gittorrent: Option<&GitTorrentSwitch>,
) -> Result<Adapters> {
    let (client, sites) = web(egress)?;
    let node_blocks = transfers.over(Arc::new(node.clone()));
    let runtime = Handle::current();
    let asked = node.clone();
    let mirrors = move |account| {
        let members = runtime.block_on(asked.members(account)).len();
        u32::try_from(members).unwrap_or(u32::MAX)
    };
    let runtime = Handle::current();
    let asked = node.clone();
    let peers = move || {
        let presence = runtime.block_on(asked.presence());
        presence.map_or(0, |presence| presence.peers)
    };
    let mut adapters = Adapters {
        home: Arc::clone(home),
        push: Arc::new(node.clone()),
        transports: vec![
            node_blocks,
            transfers.over(sites.clone()),
            transfers.over(Arc::new(node.ranges())),
        ],
        ways: vec![Arc::new(node.swarm()), dht.clone(), sites],
        web: Arc::new(client),
        mirrors: Arc::new(mirrors),
        peers: Arc::new(peers),
        clock: Arc::new(now),
    };
    if let Some(GitTorrentSwitch { service, .. }) = gittorrent {
        adapters
            .transports
            .push(transfers.over(service.transport()));
        adapters.ways.push(service.resolver());
    }
    Ok(adapters)
}

/// At the home's port, or at any that is free.
fn listen(
    home: &std::path::Path,
    options: &NetworkOptions,
    network_store: &NetworkStore,
    config: impl Fn(Vec<String>) -> Config,
) -> Result<(Node, mpsc::Receiver<Event>, Task)> {
    let mut internet = options.internet.clone();
    if options.switches.ipfs == Ipfs::Public {
        internet.remembered_ipfs_peers = network_store.ipfs_peers()?;
    }
    let mut at = |port: u16| {
        let both = |host| {
            let tcp = format!("{host}/tcp/{port}");
            vec![tcp, format!("{host}/udp/{port}/quic-v1")]
        };
        if options.local {
            return Task::with_internet(&config(both("/ip4/127.0.0.1")), &internet);
        }
        internet.optional_listen = both("/ip6/::");
        Task::with_internet(&config(both("/ip4/0.0.0.0")), &internet)
    };
    let wanted = Port::usual(NODE_PORT);
    if let Some(port) = options.port {
        return Ok(at(port)?);
    }
    for port in wanted.candidates(home) {
        let port = if port == 0 {
            net::free_port().unwrap_or(0)
        } else {
            port
        };
        match at(port) {
            Err(ourspace_p2p::NodeError::Listen(..)) => {}
            made => return Ok(made.inspect(|_| wanted.remember(home, port))?),
        }
    }
    Ok(at(0)?)
}

/// Timeouts for opening the first socket, which can take long on a busy computer, and then the others.
const FIRST_BIND_TIMEOUT: Duration = Duration::from_secs(20);
const BIND_TIMEOUT: Duration = Duration::from_secs(3);

impl Parts {
    /// The node's listen addresses, non-loopback first.
    pub(crate) async fn listening(&self) -> Vec<String> {
        let mut listen = Vec::new();
        let tor = &self.uplink.tor;
        let first = async {
            while !tor.egress.tor_only
                && self
                    .node
                    .status()
                    .await
                    .is_ok_and(|status| status.listen.is_empty())
            {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        tokio::time::timeout(FIRST_BIND_TIMEOUT, first).await.ok();
        let open = async {
            // Addresses are reported one at a time, so poll until the list stops changing.
            while let Ok(status) = self.node.status().await {
                let is_tcp_only =
                    status.counts.contains_key("quic_unsupported") && !status.listen.is_empty();
                let before = std::mem::replace(&mut listen, status.listen);
                let has_onion = listen.iter().any(|one| one.starts_with("/onion3/"));
                let has_all = (tor.egress.tor_only || is_tcp_only || is_whole(&listen))
                    && has_onion == tor.address().is_some();
                if before == listen && has_all {
                    break;
                }
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        };
        if tokio::time::timeout(BIND_TIMEOUT, open).await.is_err() {
            tracing::warn!(?listen, "some sockets are not open yet");
        }
        let is_loopback = |one: &str| one.starts_with("/ip4/127.") || one.starts_with("/ip6/::1/");
        listen.sort_by_key(|one| (one.starts_with("/onion3/"), is_loopback(one)));
        listen
    }
}

/// Whether a node that listens by TCP and by QUIC does so at the same IPv4 addresses already.
fn is_whole(listen: &[String]) -> bool {
    let ipv4 = listen.iter().filter(|one| one.starts_with("/ip4/"));
    let own = ipv4.filter(|one| !one.contains("/p2p-circuit"));
    let mut tcp = BTreeSet::new();
    let mut quic = BTreeSet::new();
    for address in own {
        let mut parts = address.split('/').skip(2);
        match (parts.next(), parts.next()) {
            (Some(ip), Some("tcp")) => tcp.insert(ip),
            (Some(ip), _) => quic.insert(ip),
            (None, _) => false,
        };
    }
    !tcp.is_empty() && tcp == quic
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn node_is_ready_once_all_listeners_are_bound() {
        let all = [
            "/ip4/127.0.0.1/udp/4011/quic-v1/p2p/a",
            "/ip4/11.0.0.1/udp/4011/quic-v1/p2p/a",
            "/ip4/11.0.0.1/tcp/4011/p2p/a",
            "/ip4/127.0.0.1/tcp/4011/p2p/a",
        ];
        let all = all.map(str::to_owned);
        for some in 0..all.len() {
            assert!(!is_whole(&all[..some]), "{some}");
        }
        assert!(is_whole(&all));
        let relayed = "/ip4/11.0.0.9/tcp/4011/p2p/b/p2p-circuit/p2p/a".to_owned();
        assert!(is_whole(&[&all[..], &[relayed]].concat()));
    }
}
