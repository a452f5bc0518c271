//! Tor adapter: a client and an onion service, through arti.
//!
//! arti runs in a helper process of the same program, because it may call `exit` and because a node
//! without Tor should not pay for it. [`Tor`] supervises that process and dials through it. Streams
//! cross between the two processes over Unix sockets in a private folder, so no TCP port is opened.
//!
//! ```text
//! handle      `Tor`: status and dialling
//! supervisor  starts, watches and restarts the helper
//! wire        what the two processes say to each other
//! helper      the helper process: configuration, status, outbound streams and the onion service
//! ```

mod handle;
pub mod helper;
mod supervisor;
mod wire;

pub use handle::{Snapshot, Tor};
pub use supervisor::{Options, Sockets};
pub use wire::OnionKey;

// arti caches the directory in SQLite.
use ourspace_sqlite as _;
