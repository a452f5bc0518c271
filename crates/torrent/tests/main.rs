//! Integration tests of `ourspace-torrent`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod support;

// Tests. Modules named `peers_*` need third-party programs.
mod meeting;
mod peers_libtorrent_slow;
