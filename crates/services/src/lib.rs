//! What the daemon and the browser app share: the supervisor, and the services that connect `node`
//! to `p2p`. It opens no sockets, and serves the workspace only.

#[doc(hidden)]
pub mod clock;
#[doc(hidden)]
pub mod delivery;
#[doc(hidden)]
pub mod error;
#[doc(hidden)]
pub mod feed_access;
#[doc(hidden)]
pub mod host_calls;
#[doc(hidden)]
pub mod invite_link;
#[doc(hidden)]
pub mod mirror_resolver;
#[doc(hidden)]
pub mod own_records;
#[doc(hidden)]
pub mod status;
#[doc(hidden)]
pub mod supervisor;
