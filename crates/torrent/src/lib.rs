//! BitTorrent: peer discovery on the Mainline DHT (`mainline`), and transfers (`librqbit`).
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
//! [`Rendezvous`] is a DHT client only (UDP, IPv4), and does not dial the peers that it finds.
//! [`Seeding`] and [`Downloads`] transfer GitTorrent's packs and media.

mod address_filter;
mod client;
mod counts;
pub mod keys;
pub mod pace;
mod peers;
mod random;
mod rendezvous;
mod running;

pub use client::{Downloads, Seeding};
pub use counts::Counts;
pub use peers::Peers;
pub use rendezvous::{Announced, Rendezvous, RendezvousError, Settings};
