//! Adds single-post pages to the index of served blocks.
//!
//! An adopted tree lists its post directories but not their contents, so a page must be rendered to
//! learn its CID. A few pages are rendered immediately; larger numbers are rendered in batches when
//! idle.

use ourspace_protocol::{
    account::Account,
    feed::{
        error::TreeError,
        model::{ItemId, ItemKey},
        render::{entry, item_files},
        state::FeedState as _,
        tree::link_of,
    },
    time::MAX_MILLIS,
};
use ourspace_store::Writer;

use super::error::MirrorError;
use crate::home::Home;

/// Maximum pages to render immediately when a tree is adopted.
const MAX_EAGER_PAGES: usize = 64;

/// Indexes the pages of posts with new directories, or defers the work.
pub(super) fn note(
    writer: &Writer<'_>,
    account: Account,
    posts: &[ItemId],
) -> Result<(), MirrorError> {
    if posts.len() <= MAX_EAGER_PAGES {
        return posts.iter().try_for_each(|id| page(writer, account, *id));
    }
    let all = ItemKey {
        date: MAX_MILLIS,
        id: ItemId([0xff; 10]),
    };
    Ok(writer.put_unindexed(account, Some(all))?)
}

/// Indexes one post's page.
fn page(writer: &Writer<'_>, account: Account, id: ItemId) -> Result<(), MirrorError> {
    let versions = writer.feed(account)?.versions(id)?;
    let Some((newest, older)) = versions.split_first().filter(|(new, _)| new.kind.is_post()) else {
        return Ok(());
    };
    let version = newest.renderer;
    let made = entry(version, newest).and_then(|made| item_files(version, &account, &made, older));
    let files = made.map_err(TreeError::from)?;
    for (_, bytes) in files {
        writer.index_post(account, id, &link_of(&bytes).cid)?;
    }
    Ok(())
}

/// Indexes up to `most` pending pages, at about 0.1 ms each. Returns whether more remain.
///
/// # Errors
/// [`MirrorError`]; nothing is changed.
pub fn index_pages(home: &Home, most: usize) -> Result<bool, MirrorError> {
    let reader = home.store().read()?;
    let Some((account, before)) = reader.unindexed()? else {
        return Ok(false);
    };
    let posts = reader.timeline(account, Some(before), most)?;
    drop(reader);
    home.store()
        .write(|writer| {
            for post in &posts {
                page(writer, account, post.id)?;
            }
            let last = posts.last().map(|last| last.key());
            Ok(writer.put_unindexed(account, last.filter(|_| posts.len() == most))?)
        })
        .map(|()| true)
}
