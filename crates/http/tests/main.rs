//! Integration tests of `ourspace-http`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod support;

// Tests. Modules named `peers_*` need third-party programs.
mod client;
mod hostile;
mod peers_proxy;
mod sites;
mod web;
