//! People on other networks: their profiles, follows and OurSpace accounts.

use ourspace_import::remote::Sanitizer;
use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Attachment, ItemId, Profile, canonical},
        state::FeedState as _,
    },
    foreign::{Network, Person, PersonRef},
    limits,
};
use ourspace_store::{ForeignFollow, ForeignPerson, Reader, Writer};

use super::{
    convert::{self, Files},
    error::Result,
};
use crate::reading::read::ReadError;

/// The item ID under which a person's avatar and follow notification are stored.
pub(crate) const PROFILE: ItemId = ItemId(*b"\0\0\0profile");
const BIO_BYTES: usize = 2048;

/// The line in a bio that names an OurSpace account.
pub(crate) fn bio_line(account: Account) -> String {
    format!("ourspace:{account}")
}

fn claim(bio: &str) -> Option<Account> {
    let mut named = bio
        .split("ourspace:")
        .skip(1)
        .filter(|rest| rest.get(42..43) != Some("/"));
    named
        .find_map(|rest| rest.get(..42)?.parse().ok())
        .filter(|account| Network::of(*account).is_none())
}

pub(crate) fn links_to(profile: &Profile, person: &PersonRef) -> bool {
    profile
        .links
        .value
        .iter()
        .any(|link| link.url == person.url)
}

/// A person's OurSpace account, if their bio names it and its signed profile links back.
pub(crate) fn linked_account(
    reader: &Reader<'_>,
    person: &ForeignPerson,
) -> Result<Option<Account>, ReadError> {
    let Some(account) = person.claim else {
        return Ok(None);
    };
    let is_verified = match reader.root(account)? {
        Some(_) => links_to(&reader.feed(account)?.profile()?, &person.reference),
        None => person.verified,
    };
    Ok(is_verified.then_some(account))
}

/// Stores what a response says about a person. `None` if they are blocked or invalid.
pub(crate) fn store(
    writer: &Writer<'_>,
    sanitizer: &Sanitizer,
    network: Network,
    person: &Person,
) -> Result<Option<Account>> {
    let account = network.account(&person.reference.id);
    let mut row = writer
        .private()
        .foreign_person(account)?
        .unwrap_or_default();
    row.reference = match cleaned(person.reference.clone(), row.reference) {
        Some(reference) if !writer.denies_account(account)? => reference,
        _ => return Ok(None),
    };
    let mut feed = writer.feed(account)?;
    let old = feed.profile()?;
    let mut profile = old.clone();
    let mut files = Files::new();
    if let Some(name) = &person.name {
        profile.display_name.value = clean::line(name, 200).unwrap_or_default();
        profile.avatar.value = person
            .avatar
            .as_ref()
            .and_then(|url| convert::file(url, "image", &mut files))
            .map(|file| Attachment::new(file, ""));
    }
    if let Some(bio) = person
        .bio
        .as_ref()
        .filter(|bio| bio.source().len() <= 2 * limits::BIO_BYTES)
    {
        profile.bio.value = sanitizer.markdown(bio);
        clean::shorten(&mut profile.bio.value, BIO_BYTES);
        if row.claim != claim(bio.source()) {
            (row.claim, row.verified) = (claim(bio.source()), false);
            reschedule(&mut row);
        }
    }
    if profile.avatar != old.avatar {
        writer
            .private()
            .put_foreign_media((account, PROFILE), &files)?;
    }
    if profile != old {
        feed.put_profile(&profile)?;
    }
    writer.private().put_foreign_person(account, &row)?;
    Ok(Some(account))
}

/// Makes a person due if their posts are polled or their claim is checked.
pub(crate) fn reschedule(person: &mut ForeignPerson) {
    person.due = person
        .follow
        .filter(|follow| *follow == ForeignFollow::Quiet || person.claim.is_some())
        .map(|_| 0);
}

pub(crate) fn update(
    writer: &Writer<'_>,
    account: Account,
    change: impl FnOnce(&mut ForeignPerson),
) -> Result<()> {
    if let Some(mut person) = writer.private().foreign_person(account)? {
        change(&mut person);
        writer.private().put_foreign_person(account, &person)?;
    }
    Ok(())
}

pub(crate) fn set_follow(
    writer: &Writer<'_>,
    account: Account,
    follow: Option<ForeignFollow>,
) -> Result<()> {
    if follow.is_none() {
        writer.private().remove_from_home(account)?;
    }
    update(writer, account, |person| {
        (person.follow, person.error) = (follow, None);
        reschedule(person);
    })
}

pub(crate) fn is_followed(writer: &Writer<'_>, account: Account) -> Result<bool> {
    Ok(writer
        .private()
        .foreign_person(account)?
        .is_some_and(|person| person.follow.is_some()))
}

fn cleaned(mut new: PersonRef, old: PersonRef) -> Option<PersonRef> {
    (new.url, new.handle) = (clean::url(&new.url)?, clean::line(&new.handle, 256)?);
    if new.sources.is_empty() {
        new.sources = old.sources;
    }
    (!new.id.is_empty() && canonical(&new).len() <= 2048).then_some(new)
}
