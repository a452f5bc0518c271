//! The errors of contact discovery. None of them contains an identifier.

use ourspace_store::StoreError;
use schemars::JsonSchema;
use serde::Serialize;

use crate::{home::HomeError, identity::IdentityError, reading::read::ReadError};

/// A text is not an email address or a phone number.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, thiserror::Error, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum IdentifierError {
    /// It looks like neither.
    #[error("not an email address or a phone number")]
    Unrecognized,
    /// A malformed email address.
    #[error("not a valid email address")]
    Email,
    /// A number that is impossible in its country.
    #[error("not a valid phone number")]
    Number,
    /// A national number, and no region to read it in.
    #[error(
        "the phone number has no country code; write it like +1 202 555 0143, or give a region such as US"
    )]
    NoRegion,
    /// A spreadsheet has saved a number like `4.91511E+12`.
    #[error("a spreadsheet has rounded the phone number; format its column as text and save again")]
    Rounded,
    /// Bare digits that are a valid number both in the region and in another country.
    #[error("the phone number could be of two countries; write it with + and its country code")]
    Ambiguous,
    /// An unknown region code.
    #[error("unknown region; use a two-letter country code such as US, GB or DE")]
    Region,
}

/// A file cannot be read as an address book.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum FileError {
    /// It exceeds [`MAX_FILE_BYTES`](super::MAX_FILE_BYTES).
    #[error("the file is larger than 128 MiB; export the contacts without photos, or as CSV")]
    TooLarge,
    /// The file or the address book would exceed [`MAX_CONTACTS`](super::MAX_CONTACTS).
    #[error(
        "too many contacts: the address book holds at most 20,000, with 60,000 email addresses and phone numbers"
    )]
    TooMany,
    /// A ZIP file or an Office document.
    #[error("this is a spreadsheet or an archive; export the contacts as vCard or CSV")]
    Archive,
    /// The name of an encoding that is not supported.
    #[error("the file has an unknown text encoding ({0}); save it as UTF-8")]
    Encoding(String),
    /// A CSV field that swallows the rest of the file.
    #[error("a quotation mark in the row at line {0} is never closed")]
    UnclosedQuote(u64),
    /// Neither a vCard nor a table with identifiers.
    #[error(
        "this is not an address book: expected a vCard file, or CSV with a column of email addresses or phone numbers"
    )]
    NotAnAddressBook,
    /// An address book without identifiers.
    #[error("no contact in the file has an email address or a phone number")]
    Empty,
    /// Every identifier is invalid; this is the first.
    #[error("no contact in the file could be imported; line {0}: {1}")]
    NothingValid(u64, IdentifierError),
}

/// Contact discovery failed. Nothing was changed, unless the error says so.
#[derive(Debug, thiserror::Error)]
pub enum ContactError {
    #[error(transparent)]
    Identifier(#[from] IdentifierError),
    #[error(transparent)]
    File(#[from] FileError),
    /// The user has [`MAX_OWN_IDENTIFIERS`](super::MAX_OWN_IDENTIFIERS).
    #[error("you can be found by at most 5 email addresses and phone numbers; withdraw one first")]
    TooManyOwn,
    /// There is nothing to withdraw.
    #[error("you are not findable by that email address or phone number")]
    NotOwn,
    /// There is nothing to remove.
    #[error("that email address or phone number is not in your address book")]
    NotInBook,
    /// The deletion is done, but a reader keeps the database's log from being emptied.
    #[error(
        "the contacts are deleted, but the database is busy, so copies remain on disk until the node stops"
    )]
    NotErased,
    /// No daemon runs.
    #[error("the node is not running; start it with `ourspace`")]
    NotRunning,
    /// No node of the contact DHT responds.
    #[error(
        "not connected to any peer that supports contact discovery; run `ourspace doctor` to check the connection"
    )]
    Offline,
    /// The slow hash cannot get its memory.
    #[error("contact discovery needs 256 MiB of free memory")]
    LowMemory,
    /// The message of an error in the daemon or the system.
    #[error("{0}")]
    Other(String),
    /// This device cannot sign entries.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    #[error(transparent)]
    Home(#[from] HomeError),
    #[error(transparent)]
    Read(#[from] ReadError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

impl ContactError {
    pub(super) fn other(error: impl std::fmt::Display) -> Self {
        Self::Other(error.to_string())
    }
}
