//! The live feed: the tree's top-level files.

use super::{
    error::TreeError,
    model::{Follows, Item},
    page::{Entry, Head},
    pages::List,
    render::{self, UnknownRenderer},
    state::{FeedState, Span},
};
use crate::{account::Account, limits};

/// Renders all top-level files. Like tombstones, the profile and follows have a renderer version
/// that is independent of the posts'.
pub(super) fn live_files(
    version: u32,
    head: &Head<'_>,
    follows: Option<&Follows>,
) -> Result<Vec<(String, Vec<u8>)>, UnknownRenderer> {
    let mut files = render::head_files(version, head)?;
    files.extend(render::profile_files(1, &head.account, head.profile)?);
    if let Some(follows) = follows {
        files.extend(render::follows_files(1, &head.account, follows)?);
    }
    files.extend(render::asset_files(1)?);
    Ok(files)
}

/// Loads the live feed's contents and passes them to `use_head`.
///
/// # Errors
/// [`TreeError`] from the state or `use_head`.
pub(super) fn with_head<T>(
    state: &dyn FeedState,
    account: Account,
    use_head: impl FnOnce(u32, &Head<'_>) -> Result<T, UnknownRenderer>,
) -> Result<T, TreeError> {
    let profile = state.profile()?;
    let mut items = Vec::new();
    let mut next = state.page_before(List::Posts, None)?;
    let mut until = None;
    while let Some(page) = next.filter(|_| items.len() < limits::LIVE_ITEMS) {
        let mut more = state.items(
            List::Posts,
            Span {
                after: page.before(),
                until,
            },
        )?;
        more.reverse();
        items.append(&mut more);
        until = page.before();
        next = state.page_before(List::Posts, Some(page))?;
    }
    let version = renderer(&items);
    let mut entries: Vec<Entry<'_>> = Vec::with_capacity(items.len());
    for item in &items {
        entries.push(render::entry(version, item)?);
    }
    let head = Head {
        account,
        profile: &profile,
        previous: next,
        entries: &entries,
    };
    Ok(use_head(version, &head)?)
}

/// The renderer version for a file with these items: the highest among them.
pub(super) fn renderer(items: &[Item]) -> u32 {
    items.iter().map(|item| item.renderer).max().unwrap_or(1)
}
