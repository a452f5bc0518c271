//! Peer-to-peer networking: the only crate that uses libp2p directly.
//!
//! [`Task::new`] creates a node, [`Task::run`] runs it, and [`Node`] is the handle that other
//! crates hold. The node finds the newest records of accounts (through a DHT, and peers that follow
//! the same accounts), gossips announcements, and stays reachable behind NAT. It stores no feeds
//! and sets no policy: it emits verified events, and the caller decides what to do with them.
//!
//! | area | modules |
//! |---|---|
//! | interface | `config`, `handle`, `resolvers`, `contact_dht`, `status`, `internet`, `error` |
//! | event loop (bootstrap, gossip, providers, reconnects, successions) | `task`, `behaviour` |
//! | protocols | `dht`, `peer_protocol`, `bitswap`, `ranges`, `range_session`, `gittorrent` |
//! | transports | `transport`, `tor_transport`, `dns`, `lingering`, `latency`, `metering` |
//! | addresses | `address`, `address_book`, `dial_filter`, `identify_filter` |
//! | NAT traversal | `autonat`, `relay_client`, `relay_server`, `circuits` |
//! | rate limiting | `inbound_limit`, `ip_rate_limit`, `request_rate_limit`, `token_bucket` |

#[macro_use]
mod forward;

mod address;
mod address_book;
mod autonat;
mod behaviour;
pub mod bitswap;
mod bytes_protocol;
mod circuits;
mod config;
mod contact_dht;
mod dht;
mod dial_filter;
#[cfg(not(target_os = "wasi"))]
mod dns;
mod error;
mod gittorrent;
mod handle;
mod host_handle;
mod identify_filter;
mod inbound_limit;
mod internet;
mod ip_rate_limit;
mod latency;
mod lingering;
mod mail_handle;
mod metering;
#[cfg(target_os = "wasi")]
mod no_sockets;
mod peer_list;
mod peer_protocol;
#[cfg(not(target_os = "wasi"))]
mod port_fallback;
mod push_protocol;
mod range_session;
mod ranges;
mod relay_client;
mod relay_server;
mod request_rate_limit;
mod resolvers;
#[cfg(not(target_os = "wasi"))]
mod sockets;
mod status;
mod task;
mod token_bucket;
mod tor_transport;
mod transport;
mod websocket_transport;

pub use address::{check_address, external_addresses};
pub use config::{Budget, Clock, Config, Ipfs, Switches};
pub use dht::wire::first_dht_message;
#[cfg(not(target_os = "wasi"))]
pub use dns::dnsaddr_record;
pub use error::NodeError;
pub use handle::{Event, Node, Stored};
pub use internet::{
    Connectivity, INDEPENDENT_BOOTSTRAP, IPFS_BOOTSTRAP, Internet, IpfsState, IpfsStatus, Searched,
    TorOptions,
};
pub use latency::{Slow, SlowStream};
pub use metering::{Counted, Meter};
#[cfg(target_os = "wasi")]
use no_sockets as sockets;
pub use peer_list::peer_list;
pub use peer_protocol::frames;
pub use ranges::first_range;
pub use status::{Peer, Relayed, Status};
pub use task::Task;
pub use websocket_transport::WebSockets;
