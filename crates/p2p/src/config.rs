//! Startup configuration of a network node.

use std::{collections::BTreeMap, num::NonZeroUsize, sync::Arc, time::Duration};

use ourspace_protocol::{dag::Cid, machine::rows::Room, seams::DhtStore, time::Millis};

use crate::bitswap::Blocks;

/// A source of the current time.
pub type Clock = Arc<dyn Fn() -> Millis + Send + Sync>;

/// A node's configuration.
#[derive(Clone)]
pub struct Config {
    /// The secret 32-byte seed of the node's Ed25519 identity key.
    pub seed: [u8; 32],
    /// Listen multiaddrs (`/ip4/0.0.0.0/tcp/4011`, `/ip4/0.0.0.0/udp/4011/quic-v1`, `/memory/0`).
    pub listen: Vec<String>,
    /// Bootstrap peers, as multiaddrs that end in a peer ID.
    pub peers: Vec<String>,
    /// The time source.
    pub clock: Clock,
    /// The blocks served to peers.
    pub blocks: Blocks,
    /// Storage that persists DHT entries across restarts, if any.
    pub shelf: Option<Arc<dyn DhtStore>>,
    /// Optional features.
    pub switches: Switches,
    /// Resource limits.
    pub budget: Budget,
    /// One-way latency of the memory transport, to simulate distance in in-process benchmarks. Zero
    /// otherwise.
    pub memory_delay: Duration,
}

impl Config {
    /// A configuration with no listeners, peers, blocks or storage, all optional features off, and
    /// the default limits.
    #[must_use]
    pub fn alone(seed: [u8; 32], clock: Clock) -> Self {
        Self {
            seed,
            listen: Vec::new(),
            peers: Vec::new(),
            clock,
            blocks: Arc::new(BTreeMap::<Cid, Vec<u8>>::new()),
            shelf: None,
            switches: Switches::OFF,
            budget: Budget::default(),
            memory_delay: Duration::ZERO,
        }
    }
}

impl std::fmt::Debug for Config {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        // The seed is a secret.
        f.debug_struct("Config")
            .field("listen", &self.listen)
            .field("peers", &self.peers)
            .field("switches", &self.switches)
            .field("budget", &self.budget)
            .finish_non_exhaustive()
    }
}

/// Optional network features.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Switches {
    /// Discover LAN peers by multicast DNS.
    pub mdns: bool,
    /// Request port mappings from the router by UPnP.
    pub upnp: bool,
    /// Act as a relay for nodes behind NAT.
    pub relay: bool,
    /// The IPFS DHT to join.
    pub ipfs: Ipfs,
}

impl Switches {
    /// All features off.
    pub const OFF: Self = Self {
        mdns: false,
        upnp: false,
        relay: false,
        ipfs: Ipfs::Off,
    };
}

impl Default for Switches {
    fn default() -> Self {
        Self {
            mdns: true,
            upnp: true,
            relay: true,
            ipfs: Ipfs::Public,
        }
    }
}

/// The IPFS DHT that a node joins, by protocol ID.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ipfs {
    /// None.
    Off,
    /// The public DHT: `/ipfs/kad/1.0.0`.
    Public,
    /// The DHT for private networks: `/ipfs/lan/kad/1.0.0`.
    Lan,
}

/// A node's resource limits.
#[derive(Clone, Copy, Debug)]
pub struct Budget {
    /// Connection limit, above which the lowest-ranked are closed. Up to three times as many extra
    /// connections stay open if they deliver followed accounts' announcements.
    pub connections: u32,
    /// Number of nodes that store each DHT entry (Kademlia's k).
    pub replicas: NonZeroUsize,
    /// Storage quota for DHT entries.
    pub rows: Room,
    /// Process memory in bytes above which new connections are denied. Ignored by nodes that use
    /// only the memory transport, since they share a process.
    pub memory: usize,
}

impl Default for Budget {
    fn default() -> Self {
        Self {
            connections: 150,
            replicas: NonZeroUsize::MIN.saturating_add(19),
            rows: Room::default(),
            memory: 2 << 30,
        }
    }
}
