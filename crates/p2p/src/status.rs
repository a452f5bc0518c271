//! Node status reports.

use std::collections::BTreeMap;

/// A snapshot of a node's state.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// Its peer id.
    pub peer: String,
    /// Its addresses, each ending in the peer ID.
    pub listen: Vec<String>,
    /// Direct addresses confirmed to be reachable.
    pub confirmed: Vec<String>,
    /// Whether it hides behind its mirrors.
    pub is_hidden: bool,
    /// Connected peers.
    pub peers: Vec<Peer>,
    /// Nodes in the routing table of the DHT.
    pub routing: usize,
    /// DHT entries stored.
    pub rows: usize,
    /// Median offset of peers' clocks in milliseconds, positive if they are ahead. `None` until
    /// three peers have reported.
    pub clock: Option<i64>,
    /// Traffic on this node's own relayed connections since startup.
    pub relayed: Relayed,
    /// Counters since startup, by name.
    pub counts: BTreeMap<&'static str, u64>,
}

/// Traffic on relayed connections, in encrypted bytes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Relayed {
    /// Bytes received.
    pub bytes_in: u64,
    /// Bytes sent.
    pub bytes_out: u64,
}

/// A connected peer.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Peer {
    /// Its peer id.
    pub peer: String,
    /// Its address.
    pub address: String,
    /// Whether the address can be redialed: this node dialed it, or the peer advertises it.
    pub lasting: bool,
    /// Its self-reported agent version.
    pub agent: String,
    /// Whether the connection goes through a relay.
    pub relayed: bool,
    /// Whether a direct connection replaced a relayed one.
    pub punched: bool,
    /// Whether it speaks our protocol.
    pub speaks: bool,
    /// Number of public follows in common.
    pub overlap: usize,
    /// Round-trip time in microseconds, if measured.
    pub round_trip: Option<u64>,
}
