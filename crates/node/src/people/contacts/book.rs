//! Changes to the address book and to the user's own identifiers.

use ourspace_protocol::time::Millis;
use ourspace_store::{BookEntry, OwnIdentifier, Private, StoreError, Writer};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    error::{ContactError, FileError},
    file::{AddressBookFile, MAX_CONTACTS, MAX_IDENTIFIERS, Skipped},
    identifier::{Identifier, Region},
    topics::{self, SEARCHING},
};

/// The most identifiers by which the user can be found. Each costs one slow hash per contact.
pub const MAX_OWN_IDENTIFIERS: usize = 5;
/// The most skipped values that a report lists.
const LISTED: usize = 100;

/// The result of an import.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ImportReport {
    /// The number of contacts that were imported.
    pub contacts: usize,
    /// The number of their email addresses and phone numbers.
    pub identifiers: usize,
    /// The number of values that were not imported.
    pub skipped: usize,
    /// The first 100 skipped values.
    pub problems: Vec<Skipped>,
    /// The region in which numbers without a country code were read.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub region: Option<String>,
    /// The encoding that was assumed because the file is not Unicode.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub guessed_encoding: Option<&'static str>,
}

/// The region of the user's own phone numbers, if they agree on one.
pub(crate) fn own_region(private: &Private<'_>) -> Result<Option<Region>, StoreError> {
    let own = private.own_identifiers()?.into_iter();
    let mut regions = own.filter_map(|own| Identifier(own.identifier).region());
    Ok(regions
        .next()
        .filter(|first| regions.all(|other| other == *first)))
}

/// Adds the contacts of a file to the address book.
pub(crate) fn import(
    writer: &Writer<'_>,
    now: Millis,
    file: AddressBookFile,
    region: Option<Region>,
) -> Result<ImportReport, ContactError> {
    let entries = file.contacts.iter().flat_map(|(name, identifiers)| {
        identifiers.iter().map(|identifier| BookEntry {
            name: name.clone(),
            identifier: identifier.uri().to_owned(),
        })
    });
    let entries: Vec<BookEntry> = entries.collect();
    writer.private().add_to_address_book(&entries)?;
    let (contacts, identifiers) = writer.private().address_book_size()?;
    if contacts > MAX_CONTACTS as u64 || identifiers > MAX_IDENTIFIERS as u64 {
        return Err(FileError::TooMany.into());
    }
    topics::sync(writer, now)?;
    Ok(ImportReport {
        contacts: file.contacts.len(),
        identifiers: entries.len(),
        skipped: file.skipped.len(),
        problems: file.skipped.into_iter().take(LISTED).collect(),
        region: region.map(|region| region.to_string()),
        guessed_encoding: file.guessed_encoding,
    })
}

/// Removes one identifier from the address book, or deletes all of it and ends the search.
pub(crate) fn remove(
    writer: &Writer<'_>,
    now: Millis,
    identifier: Option<&Identifier>,
) -> Result<(), ContactError> {
    let mut removed = writer
        .private()
        .remove_from_address_book(identifier.map(Identifier::uri))?;
    for entry in writer.private().address_book(MAX_IDENTIFIERS)? {
        if identifier.is_some_and(|identifier| identifier.is_stored_as(&entry.identifier)) {
            removed |= writer
                .private()
                .remove_from_address_book(Some(&entry.identifier))?;
        }
    }
    match identifier {
        Some(_) if !removed => return Err(ContactError::NotInBook),
        Some(_) => {}
        None => writer.remove_setting(SEARCHING)?,
    }
    topics::sync(writer, now)
}

/// Makes the user findable by an identifier, or changes by whom.
pub(crate) fn add_own(
    writer: &Writer<'_>,
    now: Millis,
    identifier: &Identifier,
    anyone: bool,
) -> Result<(), ContactError> {
    let private = writer.private();
    let identifier = identifier.uri().to_owned();
    private.put_own_identifier(&OwnIdentifier { identifier, anyone })?;
    if private.own_identifiers()?.len() > MAX_OWN_IDENTIFIERS {
        return Err(ContactError::TooManyOwn);
    }
    topics::sync(writer, now)
}

/// Withdraws one of the user's identifiers.
pub(crate) fn withdraw(
    writer: &Writer<'_>,
    now: Millis,
    identifier: &Identifier,
) -> Result<(), ContactError> {
    let mut removed = false;
    for own in writer.private().own_identifiers()? {
        removed |= identifier.is_stored_as(&own.identifier)
            && writer.private().delete_own_identifier(&own.identifier)?;
    }
    match removed {
        true => topics::sync(writer, now),
        false => Err(ContactError::NotOwn),
    }
}

/// Looks up every contact again, including their public entries from now on.
pub(crate) fn search(writer: &Writer<'_>, now: Millis) -> Result<(), ContactError> {
    writer.put_setting(SEARCHING, &true)?;
    topics::sync(writer, now)?;
    Ok(writer.private().restart_contact_search()?)
}
