//! The life of a node: what it does by itself while it runs.
//!
//! News of followed accounts comes in and is applied; what cannot be applied is fetched;
//! what this person has published is announced; whom they follow by a command is followed
//! at once. Everything here is driven by the store: what is to be done can be read from it,
//! so a node that is killed goes on where it was.
//!
//! This room opens no socket: peers, transports and the DHT are behind the seams.

mod chain;
mod feeds;
mod jobs;
mod news;
mod older;
mod parts;
mod play;
mod race;
mod returning;
mod rounds;
mod runtime;
mod shares;
mod transfers;
mod work;

pub use parts::{Clock, Happened, Happenings, Input, Parts};
pub use play::{Player, Playing};
pub use race::{Found, Way, resolve};
pub use runtime::Runtime;
pub use transfers::{NEWS, Transfer, Transfers};
