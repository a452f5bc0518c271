//! Integration tests of the `ourspace` program, linked as one binary.

#![expect(clippy::unwrap_used, reason = "test helpers fail by panicking")]

// Shared fixtures.
mod chain;
mod contacts;
mod gittorrent;
mod homes;
mod nodes;
mod observed;
mod owner;
mod schema;
mod served;
mod support;
mod tox;

// Tests, by feature. Modules named `peers_*` need third-party programs, and slow ones run with `--full`.
mod account;
mod api;
mod app;
mod blog;
mod cli;
mod communities;
mod events;
mod feeds;
mod friends;
mod import;
mod invitations;
mod messages;
mod mirrors;
mod network;
mod other_networks;
mod payments;
mod platforms;
mod recovery;
mod tor;
mod upgrade;
