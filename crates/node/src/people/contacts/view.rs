//! Matches, contacts and progress, as the frontends show them.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{account::Account, contact::has_expired, time::Millis};
use ourspace_store::Reader;
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    identifier::{Identifier, without_scheme},
    service::{SearchState, Sighting},
    topics::SEARCHING,
};
use crate::reading::read::{self, ReadError};

/// An account that claims to be a contact. Nothing proves that it is.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContactMatch {
    /// The account.
    pub account: Account,
    /// The contact's name in the address book, or else the identifier.
    pub contact: String,
    /// The contact's email addresses and phone numbers that the account claims.
    pub identifiers: Vec<String>,
    /// Whether the account has one of the user's identifiers in its address book.
    pub mutual: bool,
    /// Whether another account claims one of the same identifiers. Trust neither then.
    pub conflict: bool,
    /// Whether the user follows the account.
    pub following: bool,
    /// The account's own name for itself, if it is known.
    pub display_name: String,
}

/// A contact in the address book.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContactView {
    /// The contact's name, or else its first identifier.
    pub name: String,
    /// Email addresses in lower case, and phone numbers in E.164 form.
    pub identifiers: Vec<String>,
}

/// An identifier by which the user can be found.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct OwnIdentifierView {
    /// The email address or phone number.
    pub identifier: String,
    /// Whether anyone who knows it finds the user, and not only mutual contacts.
    pub anyone: bool,
}

ourspace_store::redacted_debug!(ContactMatch, ContactView, OwnIdentifierView);

/// The state of contact discovery.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContactStatus {
    /// The identifiers by which the user can be found.
    pub me: Vec<OwnIdentifierView>,
    /// The number of contacts in the address book.
    pub contacts: u64,
    /// Whether the user has started a search. Mutual contacts are found without one.
    pub searching: bool,
    /// The condition of the background work.
    pub state: SearchState,
    /// The number of lookups that are done.
    pub done: u64,
    /// The number of all lookups.
    pub total: u64,
    /// The number of the user's entries that no other node stores yet.
    pub unpublished: u64,
    /// The number of withdrawn entries that have not been overwritten yet.
    pub withdrawing: u64,
}

pub(crate) fn status(reader: &Reader<'_>, state: SearchState) -> Result<ContactStatus, ReadError> {
    let private = reader.private()?;
    let progress = private.contact_progress()?;
    let me = private
        .own_identifiers()?
        .into_iter()
        .map(|own| OwnIdentifierView {
            identifier: without_scheme(&own.identifier).to_owned(),
            anyone: own.anyone,
        });
    Ok(ContactStatus {
        me: me.collect(),
        contacts: private.address_book_size()?.0,
        searching: reader.setting(SEARCHING)?.unwrap_or(false),
        state,
        done: progress.topics - progress.pending,
        total: progress.topics,
        unpublished: progress.unpublished,
        withdrawing: progress.withdrawing,
    })
}

pub(crate) fn address_book(
    reader: &Reader<'_>,
    limit: usize,
) -> Result<Vec<ContactView>, ReadError> {
    let entries = reader.private()?.address_book(limit)?;
    let contacts = entries
        .chunk_by(|a, b| a.name == b.name)
        .map(|entries| ContactView {
            name: entries[0].name.clone(),
            identifiers: entries
                .iter()
                .map(|entry| without_scheme(&entry.identifier).to_owned())
                .collect(),
        });
    Ok(contacts.collect())
}

/// The matches that the background search has found.
pub(crate) fn matches(reader: &Reader<'_>, now: Millis) -> Result<Vec<ContactMatch>, ReadError> {
    let claims = reader
        .private()?
        .contact_claims()?
        .into_iter()
        .filter(|claim| !has_expired(claim.issued, now));
    let sightings = claims.filter_map(|claim| {
        let sighting = Sighting {
            account: claim.account?,
            mutual: !claim.own.is_empty(),
        };
        Some((Identifier(claim.other), sighting))
    });
    group(reader, &sightings.collect::<Vec<_>>())
}

/// One match for each contact and account, in the order of names, without blocked accounts.
pub(crate) fn group(
    reader: &Reader<'_>,
    sightings: &[(Identifier, Sighting)],
) -> Result<Vec<ContactMatch>, ReadError> {
    let mut claimants: BTreeMap<&Identifier, BTreeSet<Account>> = BTreeMap::new();
    for (identifier, sighting) in sightings {
        claimants
            .entry(identifier)
            .or_default()
            .insert(sighting.account);
    }
    let mut matches = BTreeMap::new();
    for (identifier, Sighting { account, mutual }) in sightings {
        if reader.denies_account(*account)? {
            continue;
        }
        let names = reader.private()?.contact_names(identifier.uri())?;
        let shown = identifier.to_string();
        let contact = if names.is_empty() {
            shown.clone()
        } else {
            names.join(", ")
        };
        let found = matches
            .entry((contact.to_lowercase(), *account))
            .or_insert(ContactMatch {
                account: *account,
                contact,
                identifiers: Vec::new(),
                mutual: false,
                conflict: false,
                following: reader.follow(*account)?.is_some(),
                display_name: read::name(reader, *account)?,
            });
        found.mutual |= mutual;
        found.conflict |= claimants.get(identifier).is_some_and(|all| all.len() > 1);
        if let Err(at) = found.identifiers.binary_search(&shown) {
            found.identifiers.insert(at, shown);
        }
    }
    Ok(matches.into_values().collect())
}
