//! GitTorrent: feeds as git histories that are seeded as torrents (spec chapter 13).
//!
//! ```text
//! storage      log, objects, history, library, expiry
//! publishing   commit, settings
//! seeding      server, torrents, source, announce
//! downloading  client, download, validate, import
//! following    follower, watch, session, media
//! entry points service (a running node), clone (the git helper)
//! ```
//!
//! `commit` appends each version's changed source files to a log of git pack entries, and signs a
//! manifest. `server` answers the record service, and forwards BitTorrent peers to `seams::Seeder`.
//!
//! A reader downloads into quarantine (`download`), checks every object (`validate`), and compares
//! the files with the record (`import`). `follower` does that for the node, and `clone` for the git
//! helper (`ourspace::cli::git_remote`). `session` makes GitTorrent a resolver and a transport. See
//! decision 0045.

mod announce;
mod client;
mod clone;
mod commit;
mod download;
mod error;
mod expiry;
mod follower;
mod history;
mod import;
mod library;
mod log;
mod media;
mod objects;
mod server;
mod service;
mod session;
mod settings;
mod source;
mod torrents;
mod validate;
mod watch;

pub use client::{Client, Offer};
pub use clone::ClonedHistory;
pub use error::GitTorrentError;
pub use follower::{NAME, Outputs};
pub use library::quarantine;
pub(crate) use library::remove;
pub use log::PackFile;
pub use server::Server;
pub use service::GitTorrent;
pub(crate) use settings::set_enabled;
pub use settings::{FailureView, GitTorrentView, HistoryView, Magnet};
pub use validate::last_commit;
