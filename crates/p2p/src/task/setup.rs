//! Builds a node's task from its configuration.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use libp2p::{Multiaddr, Swarm, core::upgrade::Version, identity::Keypair};
use ourspace_protocol::machine::upkeep::Upkeep;
use tokio::sync::{mpsc, watch};

use super::{
    Task, conn_limit,
    gossip::Gossip,
    hosts::Hosts,
    ipfs::{self, Bootstrap},
    onion::Onions,
    peers::Peers,
    queries::Queries,
    ranges::Ranges,
    reachability::Reach,
    upnp::Upnp,
};
use crate::{
    NodeError,
    address::parse,
    behaviour::{self, Behaviour, Sockets},
    config::{Config, Switches},
    handle::{Event, Node},
    internet::Internet,
    metering::Meter,
    transport::{self, Kinds},
    websocket_transport::WebSockets,
};

/// Capacity of the command channel.
const COMMANDS: usize = 256;
/// Capacity of the event channel.
const EVENTS: usize = 1_024;
/// An idle connection is closed after this.
const IDLE: Duration = Duration::from_secs(60);

impl Task {
    /// Creates a node and opens its sockets, but sends nothing yet. Returns the handle, the event
    /// receiver and the task.
    ///
    /// # Errors
    /// [`NodeError`] if an address is malformed or cannot be listened on.
    pub fn new(config: &Config) -> Result<(Node, mpsc::Receiver<Event>, Self), NodeError> {
        Self::with_internet(config, &Internet::default())
    }

    /// The same, for a node that joins IPFS, uses Tor or has more addresses.
    ///
    /// # Errors
    /// As [`Task::new`].
    pub fn with_internet(
        config: &Config,
        internet: &Internet,
    ) -> Result<(Node, mpsc::Receiver<Event>, Self), NodeError> {
        if !internet.tor.as_ref().is_some_and(|tor| tor.only) {
            return Self::build(config, internet);
        }
        let config = Config {
            listen: Vec::new(),
            switches: Switches::OFF,
            ..config.clone()
        };
        let internet = Internet {
            tor: internet.tor.clone(),
            ..Internet::default()
        };
        Self::build(&config, &internet)
    }

    fn build(
        config: &Config,
        internet: &Internet,
    ) -> Result<(Node, mpsc::Receiver<Event>, Self), NodeError> {
        let (swarm, reach, memory, websockets) = swarm(config, internet)?;
        let own = *swarm.local_peer_id();
        let (commands, come) = mpsc::channel(COMMANDS);
        let (events, told) = mpsc::channel(EVENTS);
        let mut rng = behaviour::rng(&own);
        let mut next_rng = || {
            rng.roll();
            rng.clone()
        };
        let mut task = Self {
            swarm: Box::new(swarm),
            commands: come,
            events,
            clock: config.clock.clone(),
            upkeep: Upkeep::new(behaviour::rng(&own)),
            queries: Queries::default(),
            gossip: Gossip::new(own, next_rng()),
            ipfs: ipfs::IpfsDht::new(config, bootstrap(internet)?, next_rng()),
            peers: Peers::default(),
            upkeep_paused: false,
            mirror_missing_since: None,
            last_heads: BTreeMap::new(),
            narrow_sessions: BTreeMap::new(),
            searched_offline: BTreeSet::new(),
            changes: watch::Sender::default(),
            reconnect: Default::default(),
            upnp: Upnp::new(config.switches.upnp),
            ranges: Ranges::new(),
            gittorrent: Default::default(),
            contacts: Default::default(),
            successions: Default::default(),
            hosts: Hosts::new(websockets),
            threads: super::threads::Threads::default(),
            swarms: super::referrals::Swarms::new(behaviour::secret_rng(config)),
            peer_requests: BTreeMap::new(),
            counts: BTreeMap::from_iter(reach.onions.lacks_quic.then_some(("quic_unsupported", 1))),
            deferred: Vec::new(),
            reach,
            next_maintenance: 0,
            sessions: BTreeMap::new(),
            early_sessions: BTreeSet::new(),
            unasked: Vec::new(),
            leases: conn_limit::Leases::beside(config.budget.connections as usize),
            memory,
        };
        for address in addresses(&config.peers)? {
            let address = task.reach.onions.dialable(address);
            let now = task.now();
            task.reconnect.name(&address, now);
            task.begin_with(address);
        }
        let bitswap = task.swarm.behaviour().bitswap.handle();
        Ok((
            Node::new(commands, bitswap, task.changes.subscribe(), &own),
            told,
            task,
        ))
    }
}

/// The listening swarm, and the state that shares parts with its transport.
fn swarm(
    config: &Config,
    internet: &Internet,
) -> Result<(Swarm<Behaviour>, Reach, Meter, WebSockets), NodeError> {
    let key = key(&config.seed)?;
    let listen = addresses(&config.listen)?;
    let kinds = Kinds::of(&listen);
    let built = transport::build(&key, kinds, config, internet.tor.as_ref())?;
    let sockets = match (built.tor.only, kinds.is_real()) {
        (true, _) => Sockets::TorOnly,
        (false, true) => Sockets::Own,
        (false, false) => Sockets::None,
    };
    let behaviour = Behaviour::new(&key, built.relay, config, sockets)?;
    let own = key.public().to_peer_id();
    let mut swarm = Swarm::new(built.transport, behaviour, own, swarm_config());
    let mut onions = Onions::new(built.tor);
    let has_fallback = !listen.iter().all(crate::address::is_quic);
    for address in listen {
        match swarm.listen_on(address.clone()) {
            Err(error)
                if has_fallback && crate::address::is_quic(&address) && is_unsupported(&error) =>
            {
                tracing::warn!("this system does not support QUIC; using TCP only");
                onions.lacks_quic = true;
            }
            result => drop(result.map_err(|error| NodeError::listen(address, &error))?),
        }
    }
    for address in addresses(&internet.optional_listen)? {
        if let Err(error) = swarm.listen_on(address.clone()) {
            tracing::debug!("{}", NodeError::listen(address, &error));
        }
    }
    let external = addresses(&internet.external_addresses)?;
    let reach = Reach::new(built.relayed, built.neighbours, external, onions);
    Ok((swarm, reach, built.memory, built.websockets))
}

/// Whether Winsock lacks a socket option that QUIC needs (WSAENOPROTOOPT, WSAEOPNOTSUPP), as under
/// Wine. libp2p's error wrappers keep only the text of the cause.
fn is_unsupported(error: &dyn std::error::Error) -> bool {
    let text = NodeError::listen("", error).to_string();
    ["(os error 10042)", "(os error 10045)"]
        .iter()
        .any(|code| text.contains(code))
}

fn swarm_config() -> libp2p::swarm::Config {
    libp2p::swarm::Config::with_executor(|task| drop(tokio::spawn(task)))
        .with_idle_connection_timeout(IDLE)
        // Send the protocol ID with the first message (decision 0020), so that a request takes one
        // round trip instead of two.
        .with_substream_upgrade_protocol_override(Version::V1Lazy)
        .with_max_negotiating_inbound_streams(64)
}

fn bootstrap(internet: &Internet) -> Result<Bootstrap, NodeError> {
    // Remembered peers are optional, so skip invalid ones.
    let remembered = internet.remembered_ipfs_peers.iter();
    Ok(Bootstrap::new(
        addresses(&internet.ipfs_peers)?,
        remembered.filter_map(|text| parse(text).ok()).collect(),
        addresses(&internet.fallback_ipfs_peers)?,
    ))
}

fn key(seed: &[u8; 32]) -> Result<Keypair, NodeError> {
    Keypair::ed25519_from_bytes(*seed).map_err(|error| NodeError::Key(error.to_string()))
}

fn addresses(all: &[String]) -> Result<Vec<Multiaddr>, NodeError> {
    all.iter().map(|address| parse(address)).collect()
}
