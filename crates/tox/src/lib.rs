//! The Tox client: a helper process around `libtoxcore`, and its supervisor.
//!
//! ```text
//! supervisor  starts the helper, restarts it when it dies or hangs, and implements `seams::Tox`
//! helper      the helper's main loop
//! pipe        the messages between the two
//! contact     the send queue and packet reassembly of one contact
//! transfers   the file transfers with one contact
//! call        the current call
//! quality     adapts its video to the load
//! ffi         a safe wrapper around the library, which is loaded at run time
//! config      the helper's settings, and the public bootstrap nodes
//! ```
//!
//! The library parses network input in C and is licensed under the GPL. Only the helper loads it,
//! so a crash cannot end the node, and no build of OurSpace contains it.

mod call;
mod config;
mod contact;
mod ffi;
pub mod helper;
mod pipe;
mod quality;
mod supervisor;
mod transfers;

pub use config::{BootstrapNode, Config, public_nodes};
pub use supervisor::{Supervisor, probe};
