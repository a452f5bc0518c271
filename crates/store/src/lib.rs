//! The store of one home: the feeds that it keeps, as rows of one SQLite database, and
//! the bytes of their files beside it.
//!
//! Journeys begin at [`Store`]: [`Store::write`] makes a change in one durable
//! transaction, [`Store::read`] gives a snapshot. [`Feed`] is what `protocol::feed`
//! computes trees from. Files come in through a [`Stage`] that a change keeps, and are
//! read as [`KeptFile`]s or block by block. Nothing here judges: what is stored was verified and checked by
//! `protocol` before, and is verified again when it comes from the disk. Nothing here
//! reaches for the network or asks the time.

mod blobs;
mod db;
mod error;
mod feeds;
mod net;
mod snapshot;
mod social;
pub mod steps;
mod store;
mod tables;
mod wal;

pub use blobs::{incoming::Incoming, kept::KeptFile, stage::Stage};
pub use db::{
    holdings::{Info, Kept},
    reader::{Aside, Counts, Reader},
    writer::Writer,
};
pub use error::StoreError;
pub use feeds::{
    media::Media,
    mirror::{Tree, TreeState},
    records::Outgoing,
    thread::Answer,
    timeline::{Cursor, Timeline},
};
pub use net::{locations::Named, network::NetworkStore};
pub use snapshot::SnapshotFile;
pub use social::{
    circle::Circle,
    deny::denied_name,
    follows::Follow,
    marks::{Bookmark, Muted},
    notices::{KeptNotice, Owed},
    suggestions::Suggestion,
    webfeed::WebFeed,
};
pub use store::Store;
pub use tables::{
    feed::Feed,
    listing::{Branch, Place},
    search::{Found, Hit, Search, SearchCursor},
};
