//! Read queries, served only from the local store.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{ItemId, ItemKey},
        state::{FeedState as _, StateError},
    },
};
use ourspace_store::{Cursor, Hit, Reader, Search, SearchCursor, StoreError};

use crate::{
    home::{Home, HomeError},
    reading::view::{ItemView, ProfileView},
};

/// A read failed.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
    /// See [`HomeError`].
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The feed cannot be read.
    #[error(transparent)]
    State(#[from] StateError),
}

impl From<StoreError> for ReadError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

/// Returns up to `limit` of an account's posts (the user's if `None`) before `before`, newest
/// first.
///
/// # Errors
/// [`ReadError`].
pub fn timeline(
    home: &Home,
    account: Option<Account>,
    before: Option<ItemKey>,
    limit: usize,
) -> Result<Vec<ItemView>, ReadError> {
    let account = match account {
        Some(account) => account,
        None => home.account()?,
    };
    let items = home.store().read()?.timeline(account, before, limit)?;
    Ok(items
        .iter()
        .map(|item| ItemView::new(account, item))
        .collect())
}

/// Returns up to `limit` posts by the user and their follows before `from`, newest first, and a
/// cursor if there are more.
///
/// # Errors
/// [`ReadError`].
pub fn home_timeline(
    home: &Home,
    from: Option<Cursor>,
    limit: usize,
) -> Result<(Vec<ItemView>, Option<Cursor>), ReadError> {
    let found = home
        .store()
        .read()?
        .home_timeline(home.account()?, from, limit)?;
    let shown = |hit: &Hit| ItemView::new(hit.account, &hit.item);
    Ok((found.hits.iter().map(shown).collect(), found.next))
}

/// Returns the timeline cursor for posts older than this one, or `None` if it is not stored.
///
/// # Errors
/// [`ReadError`].
pub fn before(home: &Home, account: Account, id: ItemId) -> Result<Option<Cursor>, ReadError> {
    Ok(home.store().read()?.cursor(account, id)?)
}

/// Returns an account's display name from its feed, or else from its notices. May be empty.
///
/// # Errors
/// [`ReadError`].
pub fn name(reader: &Reader<'_>, account: Account) -> Result<String, ReadError> {
    let name = reader.feed(account)?.profile()?.display_name.value;
    match name.is_empty() {
        true => Ok(reader.told_name(account)?.unwrap_or_default()),
        false => Ok(name),
    }
}

/// Labels the authors of `items`: a display name and address, or a web feed's title and URL.
///
/// # Errors
/// [`ReadError`].
pub fn names(home: &Home, items: &[ItemView]) -> Result<BTreeMap<Account, String>, ReadError> {
    let reader = home.store().read()?;
    let mut names = BTreeMap::new();
    for account in items.iter().map(|item| item.account) {
        if names.contains_key(&account) {
            continue;
        }
        let name = name(&reader, account)?;
        let whose = match reader.web_feed(account)? {
            Some(feed) => feed.url,
            None => account.to_string(),
        };
        let shown = match name.is_empty() {
            true => whose,
            false => format!("{name}  {whose}"),
        };
        names.insert(account, shown);
    }
    Ok(names)
}

/// Returns an account's profile, which is empty if its feed is not stored.
///
/// # Errors
/// [`ReadError`].
pub fn profile_of(home: &Home, account: Account) -> Result<ProfileView, ReadError> {
    let reader = home.store().read()?;
    let root = reader.root(account)?.map(|link| link.cid);
    let feed = reader.feed(account)?;
    let follows = feed.follows()?;
    Ok(ProfileView::new(account, root, feed.profile()?, &follows))
}

/// Looks up an item.
///
/// # Errors
/// [`ReadError`].
pub fn item(home: &Home, account: Account, id: ItemId) -> Result<Option<ItemView>, ReadError> {
    let item = home.store().read()?.item(account, id)?;
    Ok(item.map(|item| ItemView::new(account, &item)))
}

/// Returns an item's position in its feed.
///
/// # Errors
/// [`ReadError`].
pub fn key(home: &Home, account: Account, id: ItemId) -> Result<Option<ItemKey>, ReadError> {
    let item = home.store().read()?.item(account, id)?;
    Ok(item.map(|item| item.key()))
}

/// Returns up to `limit` posts that contain every word of `query`, newest first, and a cursor if
/// there may be more.
///
/// # Errors
/// [`ReadError`].
pub fn search(
    home: &Home,
    query: &str,
    from: Option<SearchCursor>,
    limit: usize,
) -> Result<(Vec<ItemView>, Option<SearchCursor>), ReadError> {
    let reader = home.store().read()?;
    let mut views = Vec::new();
    let mut from = from;
    loop {
        let found = reader.search(&Search {
            query,
            account: None,
            from,
            limit: limit.saturating_sub(views.len()),
        })?;
        let shown = |hit: &Hit| ItemView::new(hit.account, &hit.item);
        views.extend(found.hits.iter().map(shown));
        from = found.next;
        if from.is_none() || views.len() >= limit {
            return Ok((views, from));
        }
    }
}

/// Returns the user's profile.
///
/// # Errors
/// [`ReadError`].
pub fn profile(home: &Home) -> Result<ProfileView, ReadError> {
    let heads = home.store().read()?.heads(home.account()?)?;
    let newest = heads.newest().map(|head| head.record().locations.clone());
    Ok(ProfileView {
        places: newest.unwrap_or_default(),
        ..profile_of(home, home.account()?)?
    })
}
