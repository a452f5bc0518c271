//! What the daemon and the browser app share: the supervisor, and the services that connect `node`
//! to `p2p`. It opens no sockets, and serves the workspace only.

pub mod clock;
pub mod delivery;
pub mod error;
pub mod feed_access;
pub mod host_calls;
pub mod invite_link;
pub mod mirror_resolver;
pub mod own_records;
pub mod status;
pub mod supervisor;
