//! The node's combined `NetworkBehaviour`.

use std::time::Duration;

use libp2p::{
    Multiaddr, PeerId,
    autonat::v2::server as autonat_server,
    connection_limits::{self, ConnectionLimits},
    dcutr, identify,
    identity::Keypair,
    ping, relay,
    swarm::{NetworkBehaviour, behaviour::toggle::Toggle},
};
use ourspace_platform::IN_BROWSER;
use ourspace_protocol::{hash::sha256, host, machine::rng::Rng, succession, thread_sync};

use crate::{
    NodeError,
    address_book::AddressBook,
    autonat, bitswap, bytes_protocol,
    config::{Config, Ipfs, Switches},
    dht, gittorrent,
    identify_filter::Identify,
    peer_list, peer_protocol, ranges,
    relay_client::RelayClient,
    relay_server::RelayServer,
    sockets,
};

/// The agent version sent to peers.
pub(crate) const AGENT: &str = concat!("ourspace/", env!("CARGO_PKG_VERSION"));

/// Ping interval. Pings measure latency and detect hung peers; QUIC and the kernel detect dead
/// connections sooner and more cheaply.
const PING: Duration = Duration::from_secs(4 * 60);
/// Identify interval on a long-lived connection. Changes are pushed.
const IDENTIFY: Duration = Duration::from_secs(60 * 60);
/// Byte and time limits of a relayed connection, which carries text during hole punching or when
/// there is no direct path. libp2p's defaults (128 KiB, two minutes) suit only the former.
const RELAYED_BYTES: u64 = 16 * 1024 * 1024;
const RELAYED_TIME: Duration = Duration::from_secs(60 * 60);
/// Maximum relay reservations: no more than the connections this node can keep open.
const RESERVATIONS: usize = 128;
/// Maximum concurrent circuits, in total and per peer (libp2p: 16 and 4).
const CIRCUITS: usize = 64;
const CIRCUITS_PER_PEER: usize = 8;

/// Connection slots reserved for outbound dials.
const OWN_DIALS: u32 = 64;
/// Maximum connections per peer.
pub(crate) const MAX_PER_PEER: u32 = 8;

/// How a node's connections leave its process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Sockets {
    /// They do not: it has in-memory addresses only.
    None,
    /// Through its own sockets, and perhaps Tor.
    Own,
    /// Through Tor alone.
    TorOnly,
}

/// All protocols that a node runs.
#[derive(NetworkBehaviour)]
pub(crate) struct Behaviour {
    limits: Limits,
    pub(crate) ping: ping::Behaviour,
    pub(crate) identify: Identify,
    pub(crate) mdns: Toggle<sockets::Mdns>,
    pub(crate) upnp: Toggle<sockets::Upnp>,
    pub(crate) reach: Reach,
    pub(crate) ranges: ranges::Behaviour,
    pub(crate) gittorrent: gittorrent::Behaviour,
    pub(crate) contacts: dht::contacts::Behaviour,
    pub(crate) successions: bytes_protocol::Behaviour,
    pub(crate) hosts: bytes_protocol::Behaviour,
    pub(crate) push: crate::push_protocol::Behaviour,
    pub(crate) threads: bytes_protocol::Behaviour,
    pub(crate) peer_exchange: bytes_protocol::Behaviour,
    pub(crate) rows: dht::Behaviour,
    pub(crate) ipfs: Toggle<dht::ipfs::Behaviour>,
    pub(crate) peer_protocol: peer_protocol::Behaviour,
    pub(crate) bitswap: bitswap::Behaviour,
}

/// The components that can deny a connection.
#[derive(NetworkBehaviour)]
pub(crate) struct Limits {
    connections: connection_limits::Behaviour,
    memory: Toggle<sockets::MemoryLimit>,
}

/// NAT traversal.
#[derive(NetworkBehaviour)]
pub(crate) struct Reach {
    pub(crate) addresses: AddressBook,
    pub(crate) autonat: Toggle<autonat::Client>,
    pub(crate) autonat_server: Toggle<autonat_server::Behaviour>,
    pub(crate) relay_client: RelayClient,
    pub(crate) relay: Toggle<RelayServer>,
    pub(crate) dcutr: Toggle<dcutr::Behaviour>,
}

impl Behaviour {
    /// Builds the protocols from `config`.
    ///
    /// # Errors
    /// [`NodeError::Mdns`] if the multicast socket cannot be opened.
    pub(crate) fn new(
        key: &Keypair,
        relay_client: relay::client::Behaviour,
        config: &Config,
        sockets: Sockets,
    ) -> Result<Self, NodeError> {
        let own = key.public().to_peer_id();
        let Switches { mdns, .. } = config.switches;
        let real = sockets == Sockets::Own;
        let tor_only = sockets == Sockets::TorOnly;
        let mdns = (mdns && real)
            .then(|| sockets::mdns(own))
            .transpose()
            .map_err(NodeError::Mdns)?;
        let identify = identify::Config::new("/ourspace/1".to_owned(), key.public())
            .with_agent_version(AGENT.to_owned())
            .with_interval(IDENTIFY)
            .with_push_listen_addr_updates(true);
        let memory = || sockets::memory_limit(config.budget.memory);
        Ok(Self {
            limits: Limits {
                connections: connection_limits::Behaviour::new(limits(config.budget.connections)),
                memory: (sockets != Sockets::None).then(memory).into(),
            },
            ping: ping::Behaviour::new(ping::Config::new().with_interval(PING)),
            identify: Identify::new(identify::Behaviour::new(identify), tor_only),
            mdns: mdns.into(),
            // `task::upnp` sets it for each search.
            upnp: None.into(),
            reach: Reach::new(own, relay_client, config, tor_only),
            ranges: ranges::behaviour(),
            gittorrent: gittorrent::behaviour(),
            successions: bytes_protocol::behaviour(
                "/ourspace/succession/1",
                succession::MAX_LIST_BYTES,
            ),
            hosts: bytes_protocol::behaviour("/ourspace/host/1", host::MESSAGE_BYTES),
            push: crate::push_protocol::behaviour(),
            threads: bytes_protocol::behaviour("/ourspace/thread/1", thread_sync::MAX_BYTES),
            peer_exchange: bytes_protocol::behaviour("/ourspace/peers/1", peer_list::MAX_BYTES),
            contacts: dht::contacts::behaviour(own, config.clock.clone(), tor_only),
            rows: dht::Behaviour::new(own, config, tor_only, secret_rng(config)),
            ipfs: dht::ipfs::join(own, config.switches.ipfs).into(),
            peer_protocol: peer_protocol::Behaviour::default(),
            bitswap: bitswap::Behaviour::new(config.blocks.clone(), bitswap_limits(config)),
        })
    }

    /// Sets the connection limit.
    pub(crate) fn set_limit(&mut self, kept: u32) {
        *self.limits.connections.limits_mut() = limits(kept);
    }
}

impl Reach {
    /// Has AutoNAT probe an address, and says whether any server can.
    pub(crate) fn probe(&mut self, address: &Multiaddr) -> bool {
        let autonat = self.autonat.as_mut();
        autonat.is_some_and(|autonat| autonat.probe(address))
    }

    fn new(
        own: PeerId,
        relay_client: relay::client::Behaviour,
        config: &Config,
        tor_only: bool,
    ) -> Self {
        let relay = config.switches.relay.then(|| {
            let limits = relay::Config {
                max_circuit_bytes: RELAYED_BYTES,
                max_circuit_duration: RELAYED_TIME,
                max_reservations: RESERVATIONS,
                max_circuits: CIRCUITS,
                max_circuits_per_peer: CIRCUITS_PER_PEER,
                ..relay::Config::default()
            };
            RelayServer::new(own, limits)
        });
        let can_be_dialed = !tor_only && !IN_BROWSER;
        Self {
            autonat: can_be_dialed.then(autonat::Client::new).into(),
            autonat_server: can_be_dialed
                .then(autonat_server::Behaviour::default)
                .into(),
            relay_client: RelayClient::new(relay_client),
            relay: relay.into(),
            addresses: AddressBook::default(),
            dcutr: can_be_dialed.then(|| dcutr::Behaviour::new(own)).into(),
        }
    }
}

/// Connection limits. The per-peer limit allows several during hole punching, plus one to probe the
/// peer's addresses.
fn limits(kept: u32) -> ConnectionLimits {
    // Reserve outbound slots, or an attacker could block all lookups by filling the node with
    // inbound connections.
    let incoming = kept.saturating_add(spare(kept));
    ConnectionLimits::default()
        .with_max_pending_incoming(Some(64))
        .with_max_pending_outgoing(Some(OWN_DIALS))
        .with_max_established_incoming(Some(incoming))
        .with_max_established(Some(incoming.saturating_add(OWN_DIALS)))
        .with_max_established_per_peer(Some(MAX_PER_PEER))
}

/// Headroom for new peers above the connection limit; the lowest-ranked are soon pruned.
pub(crate) fn spare(kept: u32) -> u32 {
    kept / 4 + 8
}

fn bitswap_limits(config: &Config) -> bitswap::Limits {
    let mut limits = bitswap::Limits::default();
    if config.switches.ipfs == Ipfs::Public {
        limits.search = dht::ipfs::LOOKUP_TIMEOUT;
    }
    limits
}

/// For choices that other nodes must not predict.
pub(crate) fn secret_rng(config: &Config) -> Rng {
    let hash = sha256(&[&config.seed[..], &(config.clock)().to_le_bytes()].concat());
    Rng::new(u64::from_le_bytes(std::array::from_fn(|at| hash[at])))
}

/// A seed for choices that need not be secret.
pub(crate) fn rng(own: &PeerId) -> Rng {
    let mut seed = [0; 8];
    let bytes = own.to_bytes();
    for (to, from) in seed.iter_mut().zip(bytes.iter().rev()) {
        *to = *from;
    }
    Rng::new(u64::from_le_bytes(seed))
}
