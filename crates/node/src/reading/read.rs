//! Read queries, served only from the local store.

use ourspace_protocol::{
    account::Account,
    feed::state::{FeedState as _, StateError},
};
use ourspace_store::{Cursor, Hit, Reader, StoreError};

use crate::{
    home::{Home, HomeError},
    reading::view::{ItemView, ProfileView},
};

/// A read failed.
#[derive(Debug, thiserror::Error)]
pub enum ReadError {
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

/// Returns up to `limit` posts by the user and their follows before `from`, newest first, and a
/// cursor if there are more.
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

/// Returns an account's display name from its feed, or else from its notices. May be empty.
pub fn name(reader: &Reader<'_>, account: Account) -> Result<String, ReadError> {
    let name = reader.feed(account)?.profile()?.display_name.value;
    match name.is_empty() {
        true => Ok(reader.told_name(account)?.unwrap_or_default()),
        false => Ok(name),
    }
}

/// Returns an account's profile, which is empty if its feed is not stored.
pub fn profile_of(home: &Home, account: Account) -> Result<ProfileView, ReadError> {
    let reader = home.store().read()?;
    let root = reader.root(account)?.map(|link| link.cid);
    let feed = reader.feed(account)?;
    let follows = feed.follows()?;
    Ok(ProfileView::new(account, root, feed.profile()?, &follows))
}

/// Returns the user's profile.
pub fn profile(home: &Home) -> Result<ProfileView, ReadError> {
    let heads = home.store().read()?.heads(home.account()?)?;
    let newest = heads.newest().map(|head| head.record().locations.clone());
    Ok(ProfileView {
        places: newest.unwrap_or_default(),
        ..profile_of(home, home.account()?)?
    })
}
