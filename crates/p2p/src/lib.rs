//! The network between nodes: the only room that names libp2p.
//!
//! [`Task::new`] makes a node, [`Task::run`] runs it, and [`Node`] is what everybody else
//! holds of it. It finds the newest records of accounts (a DHT, and peers that follow the
//! same accounts), spreads news of them, and stays reachable behind routers. It keeps no
//! feed and draws no conclusions: what it tells is verified, and what is done with it,
//! others decide.

mod address;
mod address_book;
mod autonat;
mod behaviour;
pub mod bitswap;
mod circuits;
mod config;
mod dht;
mod dial_filter;
mod dns;
mod error;
mod handle;
mod inbound_limit;
mod internet;
mod ip_rate_limit;
mod latency;
mod lingering;
mod metering;
mod peer_protocol;
mod range_session;
mod ranges;
mod relay_client;
mod relay_server;
mod request_rate_limit;
mod status;
mod task;
mod token_bucket;
mod transport;

pub use address::{check_address, external_addresses};
pub use config::{Budget, Clock, Config, Ipfs, Switches};
pub use dns::dnsaddr_record;
pub use error::NodeError;
pub use handle::{Event, Node, Stored};
pub use internet::{Connectivity, IPFS_BOOTSTRAP, Internet, IpfsState, IpfsStatus, Searched};
pub use latency::{Slow, SlowStream};
pub use metering::{Counted, Meter};
pub use peer_protocol::frames;
pub use ranges::first_range;
pub use status::{Peer, Relayed, Status};
pub use task::Task;
