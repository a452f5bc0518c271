//! View models for accounts and posts: all the data that a template needs.
//!
//! They are built from one snapshot of the store. Nothing is fetched from the network, and an
//! author's own pages are never shown.

mod article;
mod community;
mod delivery;
mod emoji;
mod excerpt;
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
    hash::Hash,
    rc::Rc,
    sync::Arc,
};

use ourspace_node::{
    api::{Snapshot, WebLinks, settings::DEMO_ACCOUNTS},
    communities::CommunityView,
    people::preview::Previews,
    reading::read::ReadError,
};
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, Target},
    time::Millis,
    tox::Peer,
};

pub(crate) use article::Reading;
pub(crate) use community::shut_out;
pub(crate) use extras::answer_key;
pub(crate) use feed::FeedCard;
pub(crate) use payment::{PaymentRow, amount_error, status_text, warning_text};
pub(crate) use person::{Labels, Person};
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
    /// Links to the parents of replies.
    targets: RefCell<HashMap<Target, Named>>,
    /// Whether the user may reply in a thread, by its first post.
    open_threads: RefCell<HashMap<(Account, ItemId), bool>>,
    communities: RefCell<HashMap<Peer, Option<Rc<CommunityView>>>>,
    demo_accounts: Vec<Account>,
    /// Whether the page has a post that is marked as not delivered.
    has_undelivered: Cell<bool>,
    /// The posts to which a response of the user waits at the gate.
    waiting_responses: std::cell::OnceCell<Vec<(Account, ItemId)>>,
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
            targets: RefCell::default(),
            open_threads: RefCell::default(),
            communities: RefCell::default(),
            demo_accounts: snapshot.setting(&DEMO_ACCOUNTS)?,
            relayed: Vec::new(),
            previews: None,
            has_undelivered: Cell::new(false),
            waiting_responses: std::cell::OnceCell::new(),
        })
    }
}

/// Loads a value once per page. `load` may use the same cache.
fn cached<K: Eq + Hash, V: Clone>(
    cache: &RefCell<HashMap<K, V>>,
    key: K,
    load: impl FnOnce() -> Result<V, ReadError>,
) -> Result<V, ReadError> {
    if let Some(known) = cache.borrow().get(&key) {
        return Ok(known.clone());
    }
    let value = load()?;
    cache.borrow_mut().insert(key, value.clone());
    Ok(value)
}

/// A post's text as HTML, with links for its hashtags and mentions. `name` gives an account's name.
pub fn text_html(account: Account, item: &Item, name: impl Fn(Account) -> String) -> String {
    linked::linked(&post::html(account, item), false, name)
}
