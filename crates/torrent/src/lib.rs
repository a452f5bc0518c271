//! Peer discovery on BitTorrent's Mainline DHT: the only crate of the program that uses `mainline`.
//!
//! Millions of clients unrelated to OurSpace maintain a table from 20-byte keys to peer addresses
//! (BEP 5). A key derived from an account and the week finds providers of that account's feed; a
//! key derived from the hour finds any OurSpace node. Results are untrusted: other crates dial,
//! query and verify them. At worst, an attacker can waste a few dials or hide an account from nodes
//! that have no other resolver.
//!
//! Announcing reveals the node's IP address to anyone who queries the key. Users who need to stay
//! anonymous should turn this off.
//!
//! This crate is a DHT client only. It does not dial the peers it finds and depends on neither the
//! store nor the node. Its only socket is the DHT's own (UDP, IPv4).

mod address_filter;
mod counts;
pub mod keys;
pub mod pace;
mod peers;
mod random;
mod rendezvous;
mod running;

pub use counts::Counts;
pub use peers::Peers;
pub use rendezvous::{Announced, Rendezvous, RendezvousError, Settings};
