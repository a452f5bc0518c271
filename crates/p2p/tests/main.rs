//! Integration tests of `ourspace-p2p`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod bitswap_support;
mod support;

// Tests. Modules named `peers_*` need third-party programs.
mod bitswap;
mod bitswap_hostile;
mod contacts;
mod full;
mod hosts;
mod net;
mod peers_bitswap_slow;
mod swarms;
mod sybils_slow;
mod tor_only;
