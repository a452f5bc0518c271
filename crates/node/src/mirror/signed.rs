//! Files of a feed that are kept as their author signed them.
//!
//! What a feed's files are follows from its posts, so they are not kept. But where two devices' versions stand beside each
//! other, the union of both is here, from which the files of neither follow. So those in which the two differ are
//! kept until a device has merged them: else whoever comes later could have neither, nor could the device itself that
//! has to merge them. For so long, they also hold what one of the devices has deleted.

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
    serve::each_block,
    take::{current, is_here},
};
use crate::sources::{ARCHIVE, LIVE};

/// Bytes that are kept of one account: whoever has two devices write without end keeps nothing with that.
const MOST: u64 = 32 << 20;

/// Whether another head's tree than this one is here and stays.
pub(super) fn is_beside(heads: &Heads, trees: &[Tree], root: Cid) -> bool {
    let mut others = current(heads).into_iter().filter(|other| *other != root);
    others.any(|other| is_here(trees, other))
}

/// Whether whoever fetches a post looks into its directory for older versions.
pub(super) fn has_history(item: &Item) -> bool {
    item.kind.is_post() && (item.edits > 0 || item.written.is_some())
}

/// Keeps those files as they are now that are different when posts are shown before their time.
pub(super) fn keep_before(
    writer: &Writer<'_>,
    account: Account,
    posts: &[Item],
) -> Result<(), MirrorError> {
    // Those that are shown already are in none of them.
    let early = writer.take_early(account)?;
    let feed = writer.feed(account)?;
    let mut paths = BTreeSet::from([LIVE.to_owned()]);
    for post in posts {
        // A page has the name of its first post.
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

/// Keeps blocks of such files.
pub(super) fn keep(
    writer: &Writer<'_>,
    account: Account,
    blocks: &[Block],
) -> Result<(), StoreError> {
    if !blocks.is_empty() && writer.foreign_bytes(account)? > MOST {
        writer.drop_foreign(account)?;
    }
    blocks
        .iter()
        .try_for_each(|block| writer.put_foreign(account, block))
}
