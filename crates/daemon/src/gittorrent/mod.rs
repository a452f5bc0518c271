//! Connects the node's GitTorrent service with its adapters.

mod swarm;
mod switch;

pub use swarm::{Directories, Found, client};
pub(crate) use switch::{GitTorrentOptions, GitTorrentSwitch};
