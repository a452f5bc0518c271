//! Storage for one home directory: feeds as rows in one SQLite database, and the bytes of their
//! files next to it.
//!
//! The entry point is [`Store`]: [`Store::write`] runs one durable transaction, and [`Store::read`]
//! returns a snapshot. [`Feed`] is the input from which `protocol::feed` computes trees. Files are
//! added through a [`Stage`] that a transaction commits, and are read as [`KeptFile`]s or block by
//! block.
//!
//! This crate has no validation rules of its own: `protocol` verifies and validates data before it
//! is stored, and it is verified again when read from disk. The crate never uses the network or
//! reads the clock.

mod blobs;
mod change_log;
mod convert;
mod db;
mod error;
mod feeds;
mod net;
mod private;
mod salvage;
mod snapshot;
mod social;
pub mod steps;
mod store;
mod tables;
mod wal;

pub use blobs::{incoming::Incoming, kept::KeptFile, partial::PartialFile, stage::Stage};
pub use change_log::{BackupChain, Unsaved, increment::Increment};
pub use db::{
    holdings::{Info, Kept},
    reader::{Aside, Counts, Reader},
    writer::{ChangeScope, Writer},
};
pub use error::StoreError;
pub use feeds::{
    late_versions::LateVersion,
    lost_versions::{LostVersion, MissingEntry},
    media::Media,
    mirror::{Tree, TreeState},
    records::Outgoing,
    thread::Answer,
    timeline::{Cursor, Timeline},
};
pub use net::{contact_entries::ContactEntryStore, locations::Named, network::NetworkStore};
use ourspace_sqlite as _;
pub use private::{
    Private,
    address_book::{BookEntry, OwnIdentifier},
    chats::OLD_GROUPS,
    communities::CommunityRow,
    community_entries::{EntryKind, Selection, StoredEntry},
    contact_topics::{ContactClaim, ContactProgress, ContactTopic, Withdrawal},
    contacts::{Contact, ContactState},
    documents::Document,
    events::EventAnswer,
    files::PrivateFile,
    foreign_accounts::{ForeignFollow, ForeignPerson},
    foreign_copies::CopyRow,
    foreign_posts::ForeignPost,
    items::{PrivateItem, Relay},
    keys::{Recipient, SendingKey},
    message_body::{CallOutcome, CallRecord, FileState, MessageBody, MessageFile},
    message_details::MessageDetails,
    messages::{Delivery, Pending, StoredMessage},
    notices::PrivateNotice,
    prekeys::Prekey,
};
pub use salvage::Salvage;
pub use snapshot::SnapshotFile;
pub use social::{
    circle::Circle,
    deny::denied_name,
    follows::Follow,
    known_names::KnownName,
    marks::{Bookmark, Muted},
    notices::{KeptNotice, Owed},
    suggestions::Suggestion,
    webfeed::WebFeed,
};
pub use store::Store;
pub use tables::{
    carriers::CarrierState,
    commitments::{Commitment, CommitmentOrigin},
    feed::Feed,
    follow_modes::FollowModes,
    listing::{Branch, Place},
    phrase::Searchable,
    search::{Found, Hit, Search, SearchCursor},
};
