//! Application logic of an OurSpace node, on top of the store, the wallet and the pure protocol.
//!
//! `api` is the entry point: the CLI, the HTTP API and the web app use its `Node` handle.
//!
//! Each module depends only on those above it in this table.
//!
//! | module | contents |
//! |---|---|
//! | [`home`] | the data directory, its change notifications, disk space, and the state of its node |
//! | [`reading`] | queries of the store, views, and the source files of a feed |
//! | [`identity`] | the signing device, trust in other devices, successors, and what a restore may lack |
//! | [`publishing`] | composing, attachments, the write path, import, export and verification |
//! | [`sync`] | follows, mirroring, the network runtime, notices, web feeds, Tor and GitTorrent |
//! | [`foreign`] | Bluesky, Mastodon and Nostr |
//! | [`payments`] | payments, tips, chains, and domain and ENS names |
//! | [`people`] | friends, contact discovery, previews, starter packs, moderation and custom feeds |
//! | [`messages`] | direct messages, group chats and calls |
//! | [`communities`] | the entries of communities, their moderation, and serving them |
//! | `waiting` | the queue of what waits until this device has heard from a source |
//! | [`account`] | creating the account, its phrases and devices, browser logins and apps |
//! | [`hosting`] | always-on mirrors and phone alerts |
//! | [`recovery`] | status, backups, repair, guardians and moves |
//! | [`blog`] | articles and the website |
//! | `upgrade` | one-time repairs of what earlier releases have stored |
//! | `handle` | the `Node`, its `Daemon` and `Snapshot`, and the type of each feature's handle |
//! | `community_sync` | the exchange of communities with their holders |
//! | `invitations` | making, managing and accepting links |
//! | [`api`] | the entry points of all of these |
//! | [`background`] | the service loops of a running node, which call the facade |
//!
//! Below `handle`, sequential operations are plain functions that take a [`Home`] and the current
//! time. They do not access the clock or the terminal, reach the network only through adapters that
//! they are given, and keep all their state in the store.

pub mod account;
pub mod api;
pub mod background;
pub mod blog;
pub mod communities;
mod community_sync;
pub mod foreign;
mod handle;
pub mod home;
pub mod hosting;
pub mod identity;
mod invitations;
pub mod messages;
pub mod payments;
pub mod people;
pub mod publishing;
pub mod reading;
pub mod recovery;
pub mod sync;
mod upgrade;
mod waiting;

pub use home::{Home, HomeError};
