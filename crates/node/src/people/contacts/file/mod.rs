//! Reads an address book file: vCard 2.1, 3.0 or 4.0, or CSV.

mod columns;
mod table;
mod text;
mod vcard;

use ourspace_import::follow_list;
use ourspace_protocol::feed::clean;
use schemars::JsonSchema;
use serde::Serialize;

use self::text::{Card, Cards, Decoder};
use super::{
    error::{FileError, IdentifierError},
    identifier::{Identifier, Region},
};

pub use self::text::MAX_CONTACTS;
pub(super) use self::text::MAX_IDENTIFIERS;

/// The largest file. vCards include photos.
pub const MAX_FILE_BYTES: u64 = 128 << 20;
/// Longer names and skipped values are shortened.
const NAME_BYTES: usize = 200;

/// The contacts of a file.
#[derive(Default, PartialEq, Eq)]
pub struct AddressBookFile {
    /// Each contact's name and valid identifiers. A contact without a name has its first identifier.
    pub contacts: Vec<(String, Vec<Identifier>)>,
    /// The values that are not valid.
    pub skipped: Vec<Skipped>,
    /// The legacy encoding that was assumed because the file is not Unicode.
    pub guessed_encoding: Option<&'static str>,
}

impl std::fmt::Debug for AddressBookFile {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "AddressBookFile({} contacts)", self.contacts.len())
    }
}

/// A value that was not imported.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Skipped {
    /// Its line in the file.
    pub line: u64,
    /// The value.
    pub value: String,
    /// The cause.
    pub reason: IdentifierError,
}

impl std::fmt::Debug for Skipped {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Skipped(line {}: {:?})", self.line, self.reason)
    }
}

/// LDIF would pass for a table.
fn is_ldif(bytes: &[u8]) -> bool {
    bytes
        .split(|byte| b"\r\n".contains(byte))
        .take(20)
        .any(|line| {
            line.get(..3)
                .is_some_and(|start| start.eq_ignore_ascii_case(b"dn:"))
        })
}

impl AddressBookFile {
    /// Parses a file. `region` applies to phone numbers without a country code.
    ///
    /// # Errors
    /// [`FileError`], also if the file has no valid identifier.
    pub fn parse(bytes: &[u8], region: Option<Region>) -> Result<Self, FileError> {
        if bytes.len() as u64 > MAX_FILE_BYTES {
            return Err(FileError::TooLarge);
        }
        let bytes = text::ascii_compatible(bytes)?;
        let mut decoder = Decoder::new(&bytes, region);
        let mut cards = Cards::default();
        match vcard::is_meant(&bytes) {
            true => vcard::read(&bytes, &mut decoder, &mut cards)?,
            false if is_ldif(&bytes) || follow_list::is_meant(&bytes) => {
                return Err(FileError::NotAnAddressBook);
            }
            false => table::read(&decoder.decode(&bytes, None), &mut cards)?,
        }
        let mut file = Self {
            guessed_encoding: decoder.guessed(),
            ..Self::default()
        };
        for card in cards.all {
            file.add(card, region);
        }
        match file.skipped.first() {
            _ if !file.contacts.is_empty() => Ok(file),
            Some(first) => Err(FileError::NothingValid(first.line, first.reason)),
            None => Err(FileError::Empty),
        }
    }

    fn add(&mut self, card: Card, region: Option<Region>) {
        let mut identifiers = Vec::new();
        for (line, value) in card.values {
            match Identifier::parse(&value, region) {
                Ok(identifier) => identifiers.push(identifier),
                Err(reason) => self.skipped.push(Skipped {
                    line,
                    value: clean::line(&value, NAME_BYTES).unwrap_or_default(),
                    reason,
                }),
            }
        }
        identifiers.sort();
        identifiers.dedup();
        if let Some(first) = identifiers.first() {
            let name = clean::line(&card.name, NAME_BYTES).unwrap_or_else(|| first.to_string());
            self.contacts.push((name, identifiers));
        }
    }
}
