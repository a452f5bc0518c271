//! Bitswap 1.2.0 (IPFS): exchanges blocks by CID with OurSpace, Kubo and Helia nodes.
//!
//! The logic is pure, with no clock or sockets: [`message`] parses untrusted bytes, `ledger` and
//! `server` choose the next response to a peer, and `session` and `client` choose what to request
//! from which peer. `handler` and `behaviour` do the I/O. Files are read and blocks hashed on a
//! dedicated thread pool, so a large transfer does not block the connection or the swarm.
//!
//! This module fetches what it is told to and serves what its block source returns. It has no
//! serving policy, stores nothing on disk and does no provider lookups: it only reports when a
//! session needs more providers.

mod behaviour;
mod client;
mod handle;
mod handler;
mod inbound;
mod ledger;
mod limits;
pub mod message;
mod muxer;
mod outbound;
mod protocol;
mod scope;
mod sent_wants;
mod server;
mod session;
mod wire;

pub use behaviour::{Behaviour, Event, Misbehaviour};
pub use handle::{BitswapSession, Handle, Traffic};
pub use handler::Wrong;
pub use inbound::messages_of;
pub use limits::Limits;
pub use muxer::muxer;
pub use scope::Blocks;
pub(crate) use scope::Scope;
pub use server::Served;
pub use session::Figures;
