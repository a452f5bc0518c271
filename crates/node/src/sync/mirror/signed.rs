//! Stores feed files verbatim, as their author signed them.
//!
//! Files are normally regenerated from posts. When two devices' versions diverge, the store holds
//! their union, from which neither's files can be regenerated. The differing files are therefore
//! stored until a device merges them; otherwise neither version would be available to new followers
//! or to the merging device. Until then, they also retain content that one device has deleted.

use std::collections::BTreeSet;

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid},
    feed::{model::Item, pages::List, read::rendered, state::FeedState as _},
    heads::Heads,
};
use ourspace_store::{StoreError, Tree, Writer};

use super::{
    error::MirrorError,
    records::{current, is_here},
    serve::each_block,
};
use crate::reading::sources::{ARCHIVE, LIVE};

/// Maximum bytes per account, so that endlessly diverging devices cannot fill the disk.
const MAX_BYTES: u64 = 32 << 20;

/// Whether the tree of another current head is stored.
pub(super) fn is_beside(heads: &Heads, trees: &[Tree], root: Cid) -> bool {
    let mut others = current(heads).into_iter().filter(|other| *other != root);
    others.any(|other| is_here(trees, other))
}

/// Whether fetching a post also reads older versions from its directory.
pub(super) fn has_history(item: &Item) -> bool {
    item.kind.is_post() && (item.edits > 0 || item.written.is_some())
}

/// Preserves the files that will change when `posts` are shown ahead of their tree.
pub(super) fn keep_before(
    writer: &Writer<'_>,
    account: Account,
    posts: &[Item],
) -> Result<(), MirrorError> {
    // Posts already shown early are not in the signed files.
    let early = writer.take_early(account)?;
    let feed = writer.feed(account)?;
    let mut paths = BTreeSet::from([LIVE.to_owned()]);
    for post in posts {
        // A page is named after its first post.
        let page = feed.page_before(List::Posts, Some(post.key()))?;
        paths.extend(page.map(|page| format!("{ARCHIVE}/{page}.json")));
    }
    let mut blocks = Vec::new();
    for path in paths {
        let bytes = rendered(&feed, account, &path)?.unwrap_or_default();
        each_block(&bytes, &mut |cid, bytes| {
            blocks.extend(Block::check(cid, bytes.to_vec()));
        });
    }
    keep(writer, account, &blocks)?;
    for item in &early {
        writer.put_early(account, item)?;
    }
    Ok(())
}

/// Stores blocks verbatim.
pub(super) fn keep(
    writer: &Writer<'_>,
    account: Account,
    blocks: &[Block],
) -> Result<(), StoreError> {
    if !blocks.is_empty() && writer.foreign_bytes(account)? > MAX_BYTES {
        writer.drop_foreign(account)?;
    }
    blocks
        .iter()
        .try_for_each(|block| writer.put_foreign(account, block))
}
