//! Integration tests of `ourspace-store`, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod common;

// Tests. Modules named `peers_*` need third-party programs.
mod crash;
mod feed_state;
mod files;
mod follows;
mod full;
mod integrity;
mod known_names;
mod layouts;
mod marks;
mod notices;
mod peers_strace;
mod publish;
mod records;
mod resident;
mod search;
mod space;
mod threads;
mod timeline;
mod tree;
mod web_feeds;
