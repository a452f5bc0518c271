//! The node runtime: the background work of a running node.
//!
//! It applies announcements from followed accounts, fetches what cannot be applied, announces the
//! user's posts, and acts immediately on follows added by a command. All pending work is derived
//! from the store, so a killed node resumes where it stopped.
//!
//! This module opens no sockets: peers, transports and the DHT are behind the `seams` traits.

mod adapters;
mod announcements;
mod feeds;
mod fetch_queue;
mod hedged_session;
mod jobs;
mod local_state;
mod older;
mod own_records;
mod polling;
mod rate_limit;
mod resolver;
mod restore_sync;
mod runtime;
mod streaming;
mod transfers;

pub use adapters::{Adapters, Clock, EventBus, Input, NodeEvent};
pub(crate) use hedged_session::HedgedSession;
pub use resolver::{Found, ResolverKind, resolve};
pub use runtime::Runtime;
pub use streaming::{Player, Playing};
pub use transfers::{NEWS, TOR, Transfer, Transfers};
