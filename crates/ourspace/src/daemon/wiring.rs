//! The composition root: assembles a node from its network adapters. Those for payments and names
//! are in `services`.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use ourspace_http::{client::Client, site::Sites};
use ourspace_node::{
    Home,
    discovery::Discovery,
    gittorrent::Outputs,
    mirror::{PeerBlocks, Served},
    network::{Adapters, EventBus, Input, NEWS, Runtime, Transfers},
    notices::{Letter, NoticeService},
};
use ourspace_p2p::{Budget, Config, Event, Ipfs, Node, Switches, Task};
use ourspace_protocol::{link::Address, seams::Mailer as _};
use ourspace_store::{ContactEntryStore, NetworkStore};
use tokio::{runtime::Handle, sync::mpsc, task::JoinHandle};
use tokio_util::sync::CancellationToken;

use crate::{
    clock::now,
    daemon::port::Port,
    daemon::{
        bootstrap::Bootstrap,
        gittorrent::GitTorrentSwitch,
        internet::{NetworkOptions, Uplink, presence},
        invite_link::worth_dialling,
        known_peers::{STARTUP_DIALS, keep_remembering, remember, remember_ipfs},
        people::People,
        services, shutdown,
        tor::{TorSwitch, restore_peers, save_peers},
    },
    egress::{Egress, Purpose},
    failure::Failure,
    net,
};

/// Preferred port for peer connections; fixed so that it can be forwarded on a router.
pub(crate) const PORT: u16 = 4011;

/// How long to wait for the node's listen addresses.
const LISTEN_TIMEOUT: Duration = Duration::from_secs(5);

/// A running node.
pub(crate) struct Running {
    /// Handle to the network task.
    pub(crate) node: Node,
    /// The runtime's input channel.
    pub(crate) inputs: mpsc::Sender<Input>,
    pub(crate) parts: Adapters,
    /// What finds other nodes.
    pub(crate) uplink: Uplink,
    /// Download statistics since startup.
    pub(crate) transfers: Arc<Transfers>,
    /// The block source for stored feeds.
    pub(crate) served: Arc<Served>,
    /// Broadcasts node events.
    pub(crate) happened: EventBus,
    memory: Arc<NetworkStore>,
    stop: CancellationToken,
    tasks: Vec<JoinHandle<()>>,
}

/// Starts a node on a data directory.
///
/// # Errors
/// [`Failure`].
pub(crate) fn start(home: &Arc<Home>, options: &NetworkOptions) -> Result<Running, Failure> {
    let tor = TorSwitch::new(Arc::clone(home), options.local, options.tor)?;
    let options = &options.with_tor(&tor);
    let memory = Arc::new(NetworkStore::open(home.path())?);
    restore_peers(home, &memory)?;
    let served = Arc::new(Served::new(Arc::clone(home))?);
    let config = config(options, &memory, &served)?;
    let (node, events, mut task) = listen((home.path(), options), &memory, config)?;
    task.persist_contact_entries(Arc::new(ContactEntryStore(Arc::clone(&memory))));
    let transfers = Arc::new(Transfers::default());
    let own = home.account()?;
    let meeting = Bootstrap::new(node.clone(), own, &options.meeting, Arc::clone(&memory))?;
    let gittorrent = (!tor.egress.tor_only)
        .then(|| GitTorrentSwitch::new((home, &served), &node, &meeting, options.gittorrent))
        .transpose()?;
    let parts = parts(home, &node, &tor.egress, &transfers, gittorrent.as_ref())?;
    let (runtime, inputs, happened) = Runtime::new(parts.clone())?;
    let (mailer, clock) = (Arc::new(node.clone()), Arc::new(now));
    let (notice_service, letters) = NoticeService::new(
        home.clone(),
        memory.clone(),
        mailer,
        clock,
        happened.clone(),
    );
    let uplink = Uplink {
        node: node.clone(),
        meeting,
        discovery: Discovery::new(Arc::clone(home), inputs.clone(), Arc::new(now))?,
        options: Arc::new(options.clone()),
        people: People::new(home, &node, &tor.egress, &happened)?,
        tor,
        gittorrent,
    };
    let stop = CancellationToken::new();
    let tasks = vec![
        tokio::spawn(task.run(stop.clone())),
        tokio::spawn(pass_on(
            events,
            (inputs.clone(), Arc::clone(&transfers)),
            letters,
        )),
        tokio::spawn(run(runtime, stop.clone())),
        tokio::spawn(notice_service.run(stop.clone())),
    ];
    let mut running = Running {
        node,
        inputs,
        parts,
        uplink,
        transfers,
        served,
        happened,
        memory,
        stop,
        tasks,
    };
    running.spawn_discovery()?;
    Ok(running)
}

/// Returns a function that builds the node's configuration from its listen addresses.
fn config(
    options: &NetworkOptions,
    memory: &Arc<NetworkStore>,
    served: &Arc<Served>,
) -> Result<impl Fn(Vec<String>) -> Config, Failure> {
    let mut random = [0; 32];
    getrandom::fill(&mut random).map_err(|error| Failure::refused(error.to_string()))?;
    let seed = memory.seed(|| random)?;
    let mut peers = options.peers.clone();
    peers.extend(memory.nodes(STARTUP_DIALS)?);
    Ok(move |listen| Config {
        seed,
        listen,
        peers: peers.clone(),
        clock: Arc::new(now),
        blocks: Arc::new(PeerBlocks::new(Arc::clone(served))),
        shelf: Some(memory.clone()),
        switches: options.switches,
        budget: Budget::default(),
        memory_delay: Duration::ZERO,
    })
}

/// Builds the runtime's adapters.
fn parts(
    home: &Arc<Home>,
    node: &Node,
    egress: &Egress,
    transfers: &Arc<Transfers>,
    gittorrent: Option<&GitTorrentSwitch>,
) -> Result<Adapters, Failure> {
    let (client, sites) = web(egress)?;
    let node_blocks = transfers.over(Arc::new(node.clone()));
    let (runtime, asked) = (Handle::current(), node.clone());
    let mirrors = move |account| {
        let members = runtime.block_on(asked.members(account)).len();
        u32::try_from(members).unwrap_or(u32::MAX)
    };
    let (runtime, asked) = (Handle::current(), node.clone());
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
        ways: vec![Arc::new(node.swarm()), Arc::new(node.dht()), sites],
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

/// Creates the HTTP client and the adapter for feeds on web hosts.
pub(crate) fn web(egress: &Egress) -> Result<(Client, Arc<Sites>), Failure> {
    let client = services::http_client(egress, Purpose::Feeds)?;
    Ok((client.clone(), services::sites(client, egress)))
}

/// Dials the peers of invite links that were followed while the node was stopped, filtered by its
/// listen addresses.
async fn dial_linked(node: Node, linked: Vec<String>) {
    let linked: Vec<Address> = linked.iter().filter_map(|text| text.parse().ok()).collect();
    let until = Instant::now() + LISTEN_TIMEOUT;
    let mut listen = Vec::new();
    while !linked.is_empty() && Instant::now() < until {
        match node.status().await {
            Ok(status) if status.listen.is_empty() => tokio::time::sleep(LISTEN_TIMEOUT / 50).await,
            Ok(status) => {
                listen = status.listen;
                break;
            }
            Err(_) => return,
        }
    }
    for peer in worth_dialling(&linked, &listen) {
        if let Err(error) = node.dial(peer.as_str().to_owned()).await {
            tracing::debug!(%error, "could not dial a peer from an invite link");
        }
    }
}

async fn run(runtime: Runtime, stop: CancellationToken) {
    if let Err(error) = runtime.run(stop).await {
        tracing::error!(%error, "background sync stopped");
    }
}

/// Routes network events to the runtime and the notice service. A slow notice service never blocks
/// this, since mailboxes are resynced later.
async fn pass_on(
    mut events: mpsc::Receiver<Event>,
    (inputs, transfers): (mpsc::Sender<Input>, Arc<Transfers>),
    letters: mpsc::Sender<Letter>,
) {
    while let Some(event) = events.recv().await {
        let letter = match event {
            Event::News { news, .. } => {
                transfers.came(news.record().record().account, NEWS, news.size());
                if inputs.send(Input::News(Arc::clone(&news))).await.is_err() {
                    return;
                }
                Letter::News(news)
            }
            Event::Mail { from, origin, mail } => Letter::Mail { from, origin, mail },
            Event::Met { peer, accounts } => Letter::Met { peer, accounts },
        };
        if letters.try_send(letter).is_err() {
            tracing::debug!("dropped a notification message");
        }
    }
}

/// At the home's port, or at any that is free.
fn listen(
    (home, options): (&std::path::Path, &NetworkOptions),
    memory: &NetworkStore,
    config: impl Fn(Vec<String>) -> Config,
) -> Result<(Node, mpsc::Receiver<Event>, Task), Failure> {
    let mut internet = options.internet.clone();
    if options.switches.ipfs == Ipfs::Public {
        internet.remembered_ipfs_peers = memory.ipfs_peers()?;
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
    let wanted = Port::usual(PORT);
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

/// Timeout for opening all sockets.
const BIND_TIMEOUT: Duration = Duration::from_secs(3);

impl Running {
    /// Starts the tasks that find other nodes and remember them.
    fn spawn_discovery(&mut self) -> Result<(), Failure> {
        let Self {
            node,
            uplink,
            memory,
            stop,
            ..
        } = &*self;
        let home = || Arc::clone(&self.parts.home);
        let served = Arc::clone(&self.served);
        let mut tasks = vec![
            tokio::spawn(uplink.meeting.clone().run(home(), stop.clone())),
            tokio::spawn(uplink.clone().discover(home(), stop.clone())),
            tokio::spawn(dial_linked(
                node.clone(),
                memory.take_linked(STARTUP_DIALS)?,
            )),
            tokio::spawn(keep_remembering(
                home(),
                node.clone(),
                Arc::clone(memory),
                served,
                stop.clone(),
            )),
        ];
        let (contacts, until) = (Arc::clone(&uplink.people.contacts), stop.clone());
        tasks.push(tokio::spawn(async move {
            until.run_until_cancelled(Box::pin(contacts.run())).await;
        }));
        if let Some(switch) = uplink.gittorrent.clone() {
            let outputs = Outputs {
                inputs: self.inputs.clone(),
                events: self.happened.clone(),
                push: Arc::clone(&self.parts.push),
                transfers: Arc::clone(&self.transfers),
            };
            let (connected, stop) = (presence(node.clone()), stop.clone());
            tasks.push(tokio::spawn(async move {
                stop.run_until_cancelled(Box::pin(switch.service.run(outputs, connected)))
                    .await;
            }));
        }
        self.tasks.extend(tasks);
        Ok(())
    }

    /// The node's listen addresses, non-loopback first.
    pub(crate) async fn listening(&self) -> Vec<String> {
        let (mut listen, tor) = (Vec::new(), &self.uplink.tor);
        let open = async {
            // Addresses are reported one at a time, so poll until the list stops changing.
            while let Ok(status) = self.node.status().await {
                let before = std::mem::replace(&mut listen, status.listen);
                let has_onion = listen.iter().any(|one| one.starts_with("/onion3/"));
                let has_all = (tor.egress.tor_only || is_whole(&listen))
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

    /// Saves the known peers and stops the node.
    pub(crate) async fn stop(self) {
        shutdown::hand_over(&self.parts.home, &self.node, &self.inputs).await;
        remember(&self.node, &self.memory, &mut BTreeSet::new()).await;
        let (home, memory) = (Arc::clone(&self.parts.home), Arc::clone(&self.memory));
        save_peers(home, memory, STARTUP_DIALS).await;
        remember_ipfs(&self.node, &self.memory, &mut Vec::new()).await;
        self.stop.cancel();
        for task in self.tasks {
            // Any panic has already been reported.
            drop(task.await);
        }
    }
}

/// Whether a node that listens by TCP and by QUIC does so at the same IPv4 addresses already.
fn is_whole(listen: &[String]) -> bool {
    let ipv4 = listen.iter().filter(|one| one.starts_with("/ip4/"));
    let own = ipv4.filter(|one| !one.contains("/p2p-circuit"));
    let (mut tcp, mut quic) = (BTreeSet::new(), BTreeSet::new());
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

/// Switches for loopback-only operation, without the public IPFS network.
pub(crate) fn loopback() -> Switches {
    Switches {
        relay: true,
        ipfs: Ipfs::Lan,
        ..Switches::OFF
    }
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
