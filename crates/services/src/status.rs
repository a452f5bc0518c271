//! JSON representations of the network status.

use ourspace_node::sync::{connectivity::Connectivity, network::ResolverKind};
use ourspace_p2p::Status;
use ourspace_protocol::{account::Account, time::Millis};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A node's network status.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct NetworkView {
    /// The local peer ID.
    pub peer: String,
    /// Listen addresses, as multiaddrs with the peer ID.
    pub listen: Vec<String>,
    /// Addresses confirmed as reachable by peers.
    pub confirmed: Vec<String>,
    /// Whether it hides behind the user's mirrors.
    #[serde(default)]
    pub is_hidden: bool,
    /// Connected nodes.
    pub peers: Vec<PeerView>,
    /// Nodes in the routing table of the DHT.
    pub routing: usize,
    /// Number of DHT entries stored.
    pub rows: usize,
    /// How far peers' clocks are ahead of ours, in milliseconds.
    pub clock: Option<i64>,
    /// Traffic on this node's relayed connections.
    pub relayed: RelayedView,
    /// Named event counters.
    pub counts: BTreeMap<String, u64>,
    /// How it is reached, and what it is searching for.
    #[serde(default)]
    pub connectivity: Connectivity,
    /// Addresses of the user's always-on mirrors.
    #[serde(default)]
    pub mirrors: Vec<String>,
    /// IPFS DHT servers that answered recently.
    #[serde(default)]
    pub ipfs_peers: Vec<String>,
}

/// Encrypted bytes transferred over relayed connections since startup.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct RelayedView {
    /// Bytes received.
    pub bytes_in: u64,
    /// Bytes sent.
    pub bytes_out: u64,
}

/// A connected node.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct PeerView {
    /// The peer ID.
    pub peer: String,
    /// The connection's address (multiaddr).
    pub address: String,
    /// The software that the peer reports.
    pub agent: String,
    /// Whether the connection goes through a relay.
    pub relayed: bool,
    /// Whether the connection was upgraded from relayed to direct by hole punching.
    pub punched: bool,
    /// Whether the peer speaks the OurSpace protocol.
    pub ourspace: bool,
    /// Number of public follows in common.
    pub overlap: usize,
    /// Round-trip time in milliseconds; null until measured.
    pub round_trip_ms: Option<f64>,
}

impl NetworkView {
    pub fn new(status: &Status, connectivity: Connectivity) -> Self {
        let peers = status.peers.iter().map(|peer| PeerView {
            peer: peer.peer.clone(),
            address: peer.address.clone(),
            agent: peer.agent.clone(),
            relayed: peer.relayed,
            punched: peer.punched,
            ourspace: peer.speaks,
            overlap: peer.overlap,
            round_trip_ms: peer.round_trip.map(|time| time as f64 / 1000.0),
        });
        Self {
            connectivity,
            mirrors: Vec::new(),
            ipfs_peers: Vec::new(),
            peer: status.peer.clone(),
            listen: status.listen.clone(),
            confirmed: status.confirmed.clone(),
            is_hidden: status.is_hidden,
            peers: peers.collect(),
            routing: status.routing,
            rows: status.rows,
            clock: status.clock,
            relayed: RelayedView {
                bytes_in: status.relayed.bytes_in,
                bytes_out: status.relayed.bytes_out,
            },
            counts: status
                .counts
                .iter()
                .map(|(name, count)| ((*name).to_owned(), *count))
                .collect(),
        }
    }
}

/// A step of a lookup.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct LookupStepView {
    /// `found`, `refused` or `ended`.
    #[schemars(extend("enum" = ["found", "refused", "ended"]))]
    pub step: String,
    /// The source: `local`, `swarm`, `dht`, `http` or `gittorrent`.
    pub source: String,
    /// The responding peer or host.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub from: Option<String>,
    /// Time since the lookup started, in milliseconds.
    pub elapsed_ms: f64,
    /// The reason for a rejection.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// The record found.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub record: Option<RecordView>,
}

/// Summary of a signed record.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
pub struct RecordView {
    /// The record's account (EIP-55).
    pub account: Account,
    /// When it was signed (Unix milliseconds).
    pub timestamp: Millis,
    /// Root of the feed (CIDv1, base32).
    #[schemars(with = "ourspace_protocol::dag::Cid")]
    pub root: String,
    /// Other locations where the feed is available.
    pub locations: Vec<String>,
    /// The address that signed it.
    pub signer: Account,
}

impl LookupStepView {
    pub fn new(way: &ResolverKind) -> Self {
        let empty = |step: &str, source: &str, elapsed: &std::time::Duration| Self {
            step: step.to_owned(),
            source: source.to_owned(),
            from: None,
            elapsed_ms: elapsed.as_secs_f64() * 1000.0,
            why: None,
            record: None,
        };
        match way {
            ResolverKind::Found(found) => {
                let record = found.record.record();
                Self {
                    from: Some(found.from.clone()),
                    record: Some(RecordView {
                        account: record.account,
                        timestamp: record.timestamp,
                        root: record.root.to_string(),
                        locations: record.locations.clone(),
                        signer: found.record.signer(),
                    }),
                    ..empty("found", found.source, &found.elapsed)
                }
            }
            ResolverKind::Refused {
                source,
                from,
                why,
                elapsed,
            } => Self {
                from: Some(from.clone()),
                why: Some(why.clone()),
                ..empty("refused", source, elapsed)
            },
            ResolverKind::Ended {
                source,
                why,
                elapsed,
            } => Self {
                why: why.clone(),
                ..empty("ended", source, elapsed)
            },
        }
    }
}
