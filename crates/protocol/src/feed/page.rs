//! Renderer inputs: the complete, ordered contents of one file.
//!
//! Renderers must use nothing else, so that pages are fully determined by the feed's contents.

use super::model::{Item, ItemKey, Profile};
use crate::account::Account;

/// An item with its HTML, rendered once and shared by all formats.
#[derive(Debug, Clone)]
pub struct Entry<'a> {
    /// The newest version of the item.
    pub item: &'a Item,
    /// The item's text as safe HTML.
    pub html: String,
}

/// A closed page: the input for `archive/KEY.{json,xml,html}`.
///
/// Holds nothing that changes later: no profile, counters or links to newer pages other than the
/// live feed.
#[derive(Debug, Clone)]
pub struct Archive<'a> {
    /// The feed's account.
    pub account: Account,
    /// The page's name, which is the key of its oldest item.
    pub key: ItemKey,
    /// The previous page, if any.
    pub previous: Option<ItemKey>,
    /// Its items, newest first.
    pub entries: &'a [Entry<'a>],
}

/// The live feed: the input for `feed.json`, `feed.xml` and `index.html`.
#[derive(Debug, Clone)]
pub struct Head<'a> {
    /// The feed's account.
    pub account: Account,
    /// The author's profile.
    pub profile: &'a Profile,
    /// The newest closed page that is not fully included here.
    pub previous: Option<ItemKey>,
    /// The newest items, newest first.
    pub entries: &'a [Entry<'a>],
}
