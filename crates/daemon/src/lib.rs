//! A running OurSpace node, as a library.
//!
//! [`start`] opens a data directory, starts every service under one supervisor, and returns a
//! [`Handle`]. `examples/bot.rs` is a complete program.
//!
//! The node has its own threads and async runtime, and this API blocks. In async code, call it, and
//! drop the handle, on a blocking thread.

#![warn(missing_docs)]

mod demo_process;
mod handle;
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

// Hidden items serve the `ourspace` program of the same version, and may change in any release.
#[doc(hidden)]
pub mod adapters;
#[doc(hidden)]
pub mod bootstrap;
#[doc(hidden)]
pub mod catch_up;
#[doc(hidden)]
pub mod control;
#[doc(hidden)]
pub mod egress;
#[doc(hidden)]
pub mod gittorrent;
mod hosting;
#[doc(hidden)]
pub mod http;
mod https;
#[doc(hidden)]
pub mod mirror_server;
#[doc(hidden)]
pub mod net;
#[doc(hidden)]
pub mod resolve;
#[doc(hidden)]
pub mod setup_lock;
#[doc(hidden)]
pub mod tor;
#[doc(hidden)]
pub mod turn;

pub use error::Result;
pub use handle::Handle;
#[doc(hidden)]
pub use launch::runner;
pub use launch::{Launch, start};
#[doc(hidden)]
pub use options::HttpsOptions;
pub use options::Options;
#[doc(hidden)]
pub use ourspace_services::{clock, error, invite_link, status};
use ourspace_services::{mirror_resolver, supervisor};
