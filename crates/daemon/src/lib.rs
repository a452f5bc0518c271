//! A running OurSpace node, as a library.
//!
//! [`start`] opens a data directory, starts every service under one supervisor, and returns a
//! [`Handle`]. `examples/bot.rs` is a complete program. What it and the guide to embedding use keeps
//! working; the other items serve the `ourspace` program of the same version.
//!
//! The node has its own threads and async runtime, and this API blocks. In async code, call it, and
//! drop the handle, on a blocking thread.

mod demo_process;
mod handle;
mod hosting;
mod https;
mod in_process;
mod internet;
mod known_peers;
mod launch;
mod options;
mod people;
mod port;
mod services;
mod shutdown;
mod wiring;

pub mod adapters;
pub mod bootstrap;
pub mod catch_up;
pub mod control;
pub mod egress;
pub mod gittorrent;
pub mod http;
pub mod mirror_server;
pub mod net;
pub mod resolve;
pub mod setup_lock;
pub mod tor;
pub mod turn;

pub use error::Result;
pub use handle::Handle;
pub use launch::runner;
pub use launch::{Launch, start};
pub use options::HttpsOptions;
pub use options::Options;
pub use ourspace_services::{clock, error, invite_link, status};
use ourspace_services::{mirror_resolver, supervisor};
