//! The life of a node: what it does by itself while it runs.
//!
//! News of followed accounts comes in and is applied; what cannot be applied is fetched;
//! what this person has published is announced; whom they follow by a command is followed
//! at once. Everything here is driven by the store: what is to be done can be read from it,
//! so a node that is killed goes on where it was.
//!
//! This room opens no socket: peers, transports and the DHT are behind the seams.

mod adapters;
mod announcements;
mod feeds;
mod fetch_queue;
mod hedged_session;
mod jobs;
mod older;
mod polling;
mod rate_limit;
mod resolver;
mod restore_sync;
mod runtime;
mod streaming;
mod transfers;

pub use adapters::{Adapters, Clock, EventBus, Input, NodeEvent};
pub use resolver::{Found, ResolverKind, resolve};
pub use runtime::Runtime;
pub use streaming::{Player, Playing};
pub use transfers::{NEWS, Transfer, Transfers};

#[doc(hidden)]
pub use crate::compat::network::*;
