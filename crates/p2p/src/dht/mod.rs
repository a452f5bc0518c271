//! The DHTs. [`Behaviour`] is OurSpace's own, which speaks libp2p's Kademlia protocol, and whose [`store`] verifies
//! and merges before it acknowledges. [`ipfs`] and [`contacts`] are libp2p's Kademlia.

mod behaviour;
pub(crate) mod contacts;
mod directory;
mod guarded;
mod handler;
pub(crate) mod ipfs;
mod providers;
mod rate_limit;
mod server;
mod store;
mod unreachable;
pub(crate) mod wire;

pub(crate) use self::{
    behaviour::{Behaviour, Event},
    guarded::Guarded,
    store::RowStore,
};

use std::time::Duration;

use libp2p::{Multiaddr, PeerId, StreamProtocol, multiaddr::Protocol};
use ourspace_protocol::machine::rate::Rate;

/// The protocol ID of the OurSpace DHT.
pub(crate) const NAME: StreamProtocol = StreamProtocol::new("/ourspace/kad/1.0.0");

/// Timeout for one request, after which the peer is skipped.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// The factor for timeouts through Tor, where every step of a query may need a new circuit.
const TOR_SLOWNESS: u32 = 3;
/// Request rate limit per IP prefix. A node that starts with hundreds of follows sends a burst of a thousand.
const REQUEST_RATE: Rate = Rate {
    burst: 2_000,
    second: 40,
};

/// Whether an address is loopback.
pub(crate) fn is_here(address: &Multiaddr) -> bool {
    address.iter().any(|part| match part {
        Protocol::Ip4(ip) => ip.is_loopback(),
        Protocol::Ip6(ip) => ip.is_loopback(),
        _ => false,
    })
}

/// A node's keyspace position: the hash of its peer ID.
pub(crate) fn position(peer: &PeerId) -> [u8; 32] {
    ourspace_protocol::hash::sha256(&peer.to_bytes())
}

/// An entry's keyspace position: Kademlia hashes its key again.
pub(crate) fn key_position(key: &[u8]) -> [u8; 32] {
    ourspace_protocol::hash::sha256(key)
}
