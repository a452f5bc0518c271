//! Writes and parses the feed as JSON Feed 1.1, the source of all other formats.
//!
//! A feed item holds every field of its source, so parsing a page returns exactly the items it was
//! written from. Derived fields (`content_html`, `image`, absolute IDs) are written for other
//! readers and never trusted on input. A page is authentic if it equals the rendering of its items
//! byte for byte, which the tree checks.
//!
//! All output is canonical JSON (RFC 8785). Renderer 1 files contain only the keys in `wire`; an
//! unknown key anywhere, in JSON Feed or in `_ourspace`, is rejected. A page from an unknown
//! renderer is still shown: [`read_page`] extracts what it understands and reports that in
//! [`Page::exact`]. Such a page must never be merged or rewritten.

mod files;
mod item;
mod read;
mod wire;

pub use self::{
    files::{
        follows, history, parse_follows, parse_history, parse_profile, parse_reactions,
        parse_tombstones, profile, reactions, tombstones,
    },
    read::{Page, parse_page, read_page},
};
use self::{
    item::wire_item,
    wire::{Author, Feed, FeedOwn, Identity},
};
use super::{
    check::ItemError,
    markdown::{excerpt, note_html, plain_text_of_html},
    model::Profile,
    page::{Archive, Head},
    parts::{archive_title, shown_name},
};
use crate::account::Account;

/// The version string of JSON Feed 1.1.
const VERSION: &str = "https://jsonfeed.org/version/1.1";

/// The renderer version that this module implements.
const RENDERER: u32 = 1;

/// Maximum length of the feed description, in characters.
const DESCRIPTION: usize = 300;

/// An error parsing one of a feed's JSON files.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum JsonError {
    /// The file exceeds the size limit.
    #[error("the file is too large for a feed file ({0} bytes)")]
    TooLong(usize),
    /// Invalid JSON, or JSON that does not match the schema.
    #[error("not a valid feed file: {0}")]
    Form(String),
    /// Written by an unknown renderer version.
    #[error("written by renderer {0}, which this version does not support; update OurSpace")]
    Renderer(u32),
    /// A derived field contradicts the source.
    #[error("`{0}` does not match the item or feed that contains it")]
    Derived(&'static str),
    /// A date is not in canonical form.
    #[error("`{0}` is not an RFC 3339 date in UTC with milliseconds")]
    Date(&'static str),
    /// Entries are unsorted or duplicated.
    #[error("the entries of {0} are not in order")]
    Order(&'static str),
    /// Not canonical JSON (RFC 8785).
    #[error("not canonical JSON: whitespace, keys or escapes differ from the canonical form")]
    Spelling,
    /// An item, profile or follow fails validation.
    #[error("{what}: {error}")]
    Check {
        /// The invalid entry.
        what: String,
        /// The validation error.
        error: ItemError,
    },
}

/// Renders `feed.json`.
#[must_use]
pub fn head(head: &Head<'_>) -> Vec<u8> {
    let name = shown_name(&head.account, head.profile);
    let avatar = head.profile.avatar.value.as_ref();
    let account = head.account.to_string();
    let bio = plain_text_of_html(&note_html(&head.profile.bio.value));
    let feed = Feed {
        own: FeedOwn {
            identity: identity(head.profile),
            links: head.profile.links.value.clone(),
            files: Some(wire::Files {
                follows: "follows.json".into(),
                opml: "follows.opml".into(),
                profile: "profile.json".into(),
            }),
            ..FeedOwn::new(head.account)
        },
        authors: vec![Author {
            avatar: avatar.map(|a| a.file.path.as_str().into()),
            name: Some(name.as_str().into()),
            url: head.account.did().into(),
        }],
        description: (!bio.is_empty()).then(|| excerpt(&bio, DESCRIPTION).into()),
        feed_url: "feed.json".into(),
        home_page_url: "index.html".into(),
        icon: avatar.map(|a| a.file.path.as_str().into()),
        items: head
            .entries
            .iter()
            .map(|entry| wire_item(entry, &account, ""))
            .collect(),
        language: head.profile.language.value.as_deref().map(Into::into),
        next_url: head
            .previous
            .map(|key| format!("archive/{key}.json").into()),
        title: name.as_str().into(),
        version: VERSION.into(),
    };
    canonical(&feed)
}

/// Renders `archive/KEY.json`.
#[must_use]
pub fn archive(archive: &Archive<'_>) -> Vec<u8> {
    let account = archive.account.to_string();
    let feed = Feed {
        own: FeedOwn::new(archive.account),
        authors: vec![Author {
            avatar: None,
            name: None,
            url: archive.account.did().into(),
        }],
        description: None,
        feed_url: "../feed.json".into(),
        home_page_url: "../index.html".into(),
        icon: None,
        items: archive
            .entries
            .iter()
            .map(|entry| wire_item(entry, &account, "../"))
            .collect(),
        language: None,
        next_url: archive.previous.map(|key| format!("{key}.json").into()),
        title: archive_title(&archive.account, &archive.key).into(),
        version: VERSION.into(),
    };
    canonical(&feed)
}

fn identity(profile: &Profile) -> Option<Identity<'_>> {
    let identity = Identity {
        email: profile.email.value.as_deref().map(Into::into),
        names: profile.names.value.clone(),
        pay: profile.payments.value.iter().map(Into::into).collect(),
        tox: profile.tox.value.as_deref().map(Into::into),
    };
    (identity != Identity::default()).then_some(identity)
}

/// Serializes a value. The output is canonical if its fields are declared in key order.
fn canonical<T: serde::Serialize>(value: &T) -> Vec<u8> {
    // Serializing structs of strings, integers and lists cannot fail.
    serde_json::to_vec(value).unwrap_or_default()
}

impl FeedOwn<'_> {
    fn new(account: Account) -> Self {
        Self {
            account,
            did: account.did().into(),
            files: None,
            identity: None,
            links: Vec::new(),
            renderer: RENDERER,
        }
    }
}

#[cfg(test)]
mod tests;
