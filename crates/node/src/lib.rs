//! Application logic of an OurSpace node, on top of the store, the wallet and the pure protocol.
//!
//! `api` is the entry point: the CLI, the HTTP API and the web app use its `Node` handle.
//!
//! | area | modules |
//! |---|---|
//! | data directory | `home`, `status`, `verify`, `backup`, `repair`, `redate`, `restore_guard`, `stale` |
//! | account | `account`, `identity`, `devices`, `device_trust`, `orphaned_posts` |
//! | recovery | `recover`, `successors`, `moves`, `vault`, `guardians`, `alerts` |
//! | writing | `compose`, `attach`, `import`, `publish`, `site` |
//! | reading | `read`, `view`, `item_ref`, `sources`, `moderation` |
//! | following | `follows`, `mirror`, `reservation`, `webfeeds` |
//! | finding people | `contacts`, `preview`, `starter_pack` |
//! | friends-only posts | `friends` |
//! | notifications | `notices`, `mailbox` |
//! | payments and names | `payments`, `chains`, `names`, `warning`, `services` |
//! | signing in to the app | `access` |
//! | daemon | `running`, `autostart`, `network`, `discovery`, `connectivity`, `replication_status` |
//!
//! Below `api`, sequential operations are plain functions that take a [`Home`] and the current
//! time. They do not access the clock or the terminal, reach the network only through adapters that
//! they are given, and keep all their state in the store. Everything signed goes through [`publish`](publish::publish), the single write path of a
//! feed.

pub mod access;
pub mod account;
pub mod addresses;
mod alerts;
pub mod api;
pub mod apps;
pub mod articles;
pub mod attach;
mod autolink;
pub mod autostart;
pub mod backup;
pub mod chains;
pub mod changes;
mod compat;
pub mod compose;
pub mod connectivity;
pub mod contacts;
mod device_trust;
pub mod devices;
pub mod discovery;
pub mod disk;
pub mod feeds;
pub mod follows;
pub mod foreign;
pub mod friends;
pub mod gittorrent;
pub mod guardians;
pub mod health;
pub mod home;
pub mod hosting;
pub mod identity;
pub mod import;
pub mod item_ref;
mod mailbox;
mod markdown_source;
pub mod messages;
pub mod mirror;
mod moderation;
pub mod moves;
pub mod names;
pub mod network;
pub mod notices;
pub mod orphaned_posts;
pub mod payments;
pub mod phrases;
#[doc(hidden)]
pub mod plain_text;
pub mod polls;
pub mod preview;
pub mod publish;
pub mod read;
pub mod recover;
mod redate;
pub mod repair;
pub mod replication_status;
pub mod reply_policy;
mod reservation;
pub mod restore_guard;
pub mod running;
pub mod services;
pub mod site;
pub mod sources;
mod stale;
pub mod starter_pack;
pub mod status;
mod successors;
pub mod tor;
mod vault;
pub mod verify;
pub mod view;
pub mod warning;
pub mod webfeeds;
pub mod website;

pub use home::{Home, HomeError};

#[doc(hidden)]
pub use crate::compat::root::*;
