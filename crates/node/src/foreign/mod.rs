//! Bluesky, Mastodon and Nostr: connected accounts, the cache of their posts, and the outgoing queue
//! (decision 0052).
//!
//! Their posts are stored as items of placeholder accounts, which are never served. Nothing from
//! them enters the user's feed, except a link to a public page.
//!
//! `background::connections` calls the networks through `seams::social::Social`. `ingest` sanitizes
//! and stores their posts, `cache` evicts them, and `files` downloads media on demand. `outbox`
//! queues a cross-post in the transaction that publishes it, `plan` fits it to the network's
//! limits, and `deliver` records each attempt before making it.

pub(crate) mod cache;
pub(crate) mod connection;
pub(crate) mod convert;
pub(crate) mod deliver;
mod error;
pub(crate) mod files;
pub(crate) mod handle;
pub(crate) mod ingest;
pub(crate) mod mutes;
pub(crate) mod outbox;
pub(crate) mod people;
pub mod plain_text;
pub(crate) mod plan;
pub(crate) mod poll;
pub(crate) mod runtime;
pub(crate) mod text;
mod uploads;
pub(crate) mod view;

pub use error::ForeignError;
pub use files::RemoteFile;
#[doc(inline)]
pub use ourspace_protocol::foreign::Network;
pub use view::{
    ConnectRequest, ConnectionView, Connections, CopyPreview, CopyState, CopyView, ListKind,
    ListVersion, NostrKey, PartPreview, PersonView, RelayView,
};
