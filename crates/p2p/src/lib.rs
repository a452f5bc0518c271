//! The network between nodes: the only room that names libp2p.
//!
//! [`Task::new`] makes a node, [`Task::run`] runs it, and [`Node`] is what everybody else
//! holds of it. It finds the newest records of accounts (a DHT, and peers that follow the
//! same accounts), spreads news of them, and stays reachable behind routers. It keeps no
//! feed and draws no conclusions: what it tells is verified, and what is done with it,
//! others decide.

mod address;
mod address_book;
mod asking;
mod autonat;
mod behaviour;
pub mod bitswap;
mod circuits;
mod config;
mod counted;
mod dht;
mod dialling;
mod dns;
mod entrance;
mod error;
mod handle;
mod internet;
mod lines;
mod lingering;
mod pace;
mod paced;
mod passing;
mod range_session;
mod ranges;
mod rates;
mod slow;
mod status;
mod task;
mod transport;

pub use address::{check_address, external_addresses};
pub use config::{Budget, Clock, Config, Ipfs, Switches};
pub use counted::{Counted, Meter};
pub use dns::dnsaddr_record;
pub use error::NodeError;
pub use handle::{Event, Node, Stored};
pub use internet::{Connectivity, IPFS_BOOTSTRAP, Internet, IpfsState, IpfsStatus, Searched};
pub use lines::frames;
pub use ranges::first_range;
pub use slow::{Slow, SlowStream};
pub use status::{Peer, Relayed, Status};
pub use task::Task;
