//! Truncated DHT keys: the first 128 of 256 bits are enough to distinguish 10,000 nodes.

use ourspace_protocol::{hash::sha256, machine::rows::Key};

/// A keyspace position, truncated to 128 bits. The distance metric is XOR.
pub type Place = u128;

/// The first half of a key.
#[must_use]
pub fn place(key: &Key) -> Place {
    let mut first = [0; 16];
    first.copy_from_slice(&key[..16]);
    Place::from_be_bytes(first)
}

/// The keyspace position of a node: a hash, as for a peer ID.
#[must_use]
pub fn of_node(node: u64) -> Key {
    sha256(&[b"sim/node".as_slice(), &node.to_le_bytes()].concat())
}

/// The keyspace position of a DHT entry: Kademlia hashes its key again.
#[must_use]
pub fn of_row(key: &Key) -> Key {
    sha256(key)
}
