//! Renders a whole tree in one streaming pass.
//!
//! Each item is rendered once and dropped with its page, so memory use is bounded by the largest
//! page.

use super::{
    error::TreeError,
    live::{live_files, renderer, with_head},
    model::{Item, ItemKey},
    page::{Archive, Head},
    pages::List,
    render,
    render::Files,
    rss,
    state::{FeedState, Span},
};
use crate::account::Account;

/// Calls `visit` with the rendered files in the tree's subdirectories: each post's files, then
/// those of its page, for every list. See [`live`] for the top-level files.
///
/// # Errors
/// [`TreeError`] on a state error or unknown renderer, or any error from `visit`.
pub fn each_file<E: From<TreeError>>(
    state: &dyn FeedState,
    account: Account,
    visit: &mut dyn FnMut(Files) -> Result<(), E>,
) -> Result<(), E> {
    for list in List::ALL {
        let all = Span {
            after: None,
            until: None,
        };
        let pages = state.pages(list, all).map_err(TreeError::from)?;
        for (at, key) in pages.iter().enumerate() {
            let page = PageLocation {
                list,
                key: *key,
                previous: at.checked_sub(1).map(|before| pages[before]),
                next: pages.get(at + 1).copied(),
            };
            page.files(state, account, visit)?;
        }
    }
    Ok(())
}

/// Renders the top-level files: live feed, profile, follows, stylesheet and script.
///
/// # Errors
/// [`TreeError`] on a state error or unknown renderer.
pub fn live(state: &dyn FeedState, account: Account) -> Result<Files, TreeError> {
    let follows = state.follows()?;
    with_head(state, account, |version, head| {
        live_files(version, head, Some(&follows))
    })
}

/// Renders `feed.xml` with absolute URLs; see [`rss::absolute`]. Not part of the tree.
///
/// # Errors
/// [`TreeError`] on a state error or unknown renderer.
pub fn absolute(state: &dyn FeedState, account: Account, base: &str) -> Result<Vec<u8>, TreeError> {
    with_head(state, account, |_, head| Ok(rss::absolute(head, base)))
}

/// Like [`absolute`], but appends the items of `more` (newest first) that predate the live feed.
///
/// # Errors
/// [`TreeError`] on a state error or unknown renderer.
pub fn absolute_with(
    state: &dyn FeedState,
    account: Account,
    base: &str,
    more: &[Item],
) -> Result<Vec<u8>, TreeError> {
    with_head(state, account, |_, head| {
        let oldest = head.entries.last().map(|entry| entry.item.key());
        let mut entries = head.entries.to_vec();
        for item in more.iter().filter(|item| Some(item.key()) < oldest) {
            entries.push(render::entry(item.renderer, item)?);
        }
        let entries = &entries;
        Ok(rss::absolute(&Head { entries, ..*head }, base))
    })
}

/// A page's key and those of its neighbors.
struct PageLocation {
    list: List,
    key: ItemKey,
    previous: Option<ItemKey>,
    next: Option<ItemKey>,
}

impl PageLocation {
    fn files<E: From<TreeError>>(
        &self,
        state: &dyn FeedState,
        account: Account,
        visit: &mut dyn FnMut(Files) -> Result<(), E>,
    ) -> Result<(), E> {
        let span = Span {
            after: self.key.before(),
            until: self.next.and_then(ItemKey::before),
        };
        if self.list == List::Tombstones {
            let tombstones = state.tombstones(span).map_err(TreeError::from)?;
            let files = render::tombstone_file(1, &account, &self.key, &tombstones);
            return visit(files.map_err(TreeError::from)?);
        }
        let items = state.items(self.list, span).map_err(TreeError::from)?;
        if self.list == List::Reactions {
            let files = render::reaction_file(renderer(&items), &account, &self.key, &items);
            return visit(files.map_err(TreeError::from)?);
        }
        self.posts(state, account, &items, visit)
    }

    fn posts<E: From<TreeError>>(
        &self,
        state: &dyn FeedState,
        account: Account,
        items: &[Item],
        visit: &mut dyn FnMut(Files) -> Result<(), E>,
    ) -> Result<(), E> {
        let version = renderer(items);
        let mut entries = Vec::with_capacity(items.len());
        for item in items.iter().rev() {
            let entry = render::entry(version, item).map_err(TreeError::from)?;
            let versions = state.versions(item.id).map_err(TreeError::from)?;
            let older = versions.get(1..).unwrap_or_default();
            let files = render::own_item_files(version, &account, &entry, older);
            visit(files.map_err(TreeError::from)?)?;
            entries.push(entry);
        }
        let closed = self.next.is_some() || items.last().is_some_and(|last| last.id.ends_page());
        if !closed {
            return Ok(());
        }
        let archive = Archive {
            account,
            key: self.key,
            previous: self.previous,
            entries: &entries,
        };
        let files = render::archive_files(version, &archive);
        visit(files.map_err(TreeError::from)?)
    }
}
