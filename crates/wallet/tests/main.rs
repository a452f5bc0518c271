//! Integration tests of `ourspace-wallet`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod support;

// Tests. Modules named `peers_*` need third-party programs.
mod peers_eth_account;
mod peers_javascript;
