//! Integration tests of `ourspace-media`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod made;
mod support;

// Tests. Modules named `peers_*` need third-party programs.
mod bombs;
mod peers_pictures;
mod peers_streams;
mod pictures;
mod sniffing;
mod videos;
