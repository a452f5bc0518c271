//! View models for accounts and posts: all the data that a template needs.
//!
//! They are built from one snapshot of the store. Nothing is fetched from the network, and an
//! author's own pages are never shown.

mod article;
mod extras;
mod feed;
mod linked;
mod media;
mod payment;
mod person;
mod post;
mod preview;
mod starter_pack;

use std::{
    cell::{Cell, RefCell},
    collections::HashMap,
    sync::Arc,
};

use ourspace_node::{
    api::{Snapshot, WebLinks},
    people::preview::Previews,
    reading::read::ReadError,
};
use ourspace_protocol::{account::Account, feed::model::Item, time::Millis};

pub(crate) use article::Reading;
pub(crate) use feed::FeedCard;
pub(crate) use payment::{PaymentRow, amount_error, status_text, warning_text};
pub(crate) use person::Person;
pub(crate) use post::{Body, Joint, Named, Post};
pub(crate) use preview::PreviewPost;

use crate::i18n::Locale;

/// Builds the view models of one page from one snapshot.
pub(crate) struct View<'r> {
    pub(crate) snapshot: &'r Snapshot<'r>,
    /// The user's account.
    pub(crate) own: Account,
    pub(crate) words: Locale,
    pub(crate) now: Millis,
    people: RefCell<HashMap<Account, Person>>,
    web_links: RefCell<HashMap<Account, WebLinks>>,
    /// The time up to which another node has the user's posts. Only the first later post of a page
    /// is marked as not delivered.
    reached: Cell<Millis>,
    /// Accounts that are reached only through relays that carry no media.
    pub(crate) relayed: Vec<Account>,
    /// Cached profiles of accounts that are not followed.
    pub(crate) previews: Option<Arc<Previews>>,
}

impl<'r> View<'r> {
    pub(crate) fn new(
        snapshot: &'r Snapshot<'r>,
        own: Account,
        words: Locale,
        now: Millis,
    ) -> Result<Self, ReadError> {
        Ok(Self {
            snapshot,
            own,
            words,
            now,
            people: RefCell::default(),
            web_links: RefCell::default(),
            relayed: Vec::new(),
            previews: None,
            reached: Cell::new(snapshot.replicated_until()?.unwrap_or(Millis::MAX)),
        })
    }
}

/// A post's text as HTML, with links for its hashtags and mentions. `name` gives an account's name.
pub fn text_html(account: Account, item: &Item, name: impl Fn(Account) -> String) -> String {
    linked::linked(&post::html(account, item), false, name)
}
