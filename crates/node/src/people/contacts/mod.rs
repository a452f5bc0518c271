//! Contact discovery: finding accounts by email address or phone number (`spec/14-contacts.md`).
//!
//! ```text
//! identifier  canonical email addresses and phone numbers
//! file        reads vCard and CSV address books
//! book        changes the address book and the user's identifiers
//! topics      turns lookups into matches, and decides what to publish and when
//! service     the daemon's loops: slow hashing, lookups and puts
//! view        matches and progress
//! ```
//!
//! All state is in the store, so the work resumes after a restart. Identifiers never reach the
//! network or the log.
//!
//! A command or page only changes the address book, and `topics` derives the work from it. The
//! daemon's `ContactService` hashes one topic at a time (`e2ee::contact`), and looks up and
//! publishes through `seams::ContactDht`. Other nodes store the entries in
//! `protocol::machine::contact_entries`. See decision 0046.

pub(crate) mod book;
mod error;
mod file;
mod identifier;
mod service;
mod topics;
pub(crate) mod view;

pub use book::{ImportReport, MAX_OWN_IDENTIFIERS};
pub use error::{ContactError, FileError, IdentifierError};
pub use file::{AddressBookFile, MAX_CONTACTS, MAX_FILE_BYTES, Skipped};
pub use identifier::{Identifier, Region};
pub use service::{ContactService, SearchState, Sighting};
pub(crate) use topics::{NOTICE_ID, NOTICE_REASON};
pub use view::{ContactMatch, ContactStatus, ContactView, OwnIdentifierView};
