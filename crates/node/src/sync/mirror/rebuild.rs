//! Rebuilds the tree of a merge record from local data.
//!
//! A mirror that has ingested both devices' versions holds their union, which is what the merging
//! device publishes. It need not fetch anything, and can serve the merge even if that device goes
//! offline immediately.

use std::collections::HashMap;

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Link, update_tree},
    feed::{
        error::{Budget, TreeError},
        pages::List,
        set::Changes,
        state::{FeedState, MemoryState, Span},
        tree::{gather, merge},
    },
    record::SignedRecord,
    verify::Verified,
};

use super::{
    error::{MirrorError, of_store},
    index,
    records::{current, promote},
};
use crate::home::Home;

/// Maximum bytes of text to render: a few thousand posts.
const MAX_TEXT_BYTES: usize = 8 << 20;

/// Rebuilds a merge record's tree. Returns `false` if the root differs or the feed is too large.
///
/// # Errors
/// [`MirrorError`] if the store fails.
pub fn rebuild(
    home: &Home,
    record: &Verified<SignedRecord>,
    most: u64,
) -> Result<bool, MirrorError> {
    let account = record.record().account;
    if record.record().parents.len() < 2 || home.account()? == account {
        return Ok(false);
    }
    let made = {
        let reader = home.store().read()?;
        // With only one version stored, there is no union.
        if reader.trees(account)?.len() < 2 && !reader.shows_early(account)? {
            return Ok(false);
        }
        let counts = reader.counts(account)?;
        if counts.posts + counts.reactions + counts.tombstones > most {
            return Ok(false);
        }
        tree(&reader.feed(account)?, account)?
    };
    let Some((root, blocks)) = made.filter(|(root, _)| root.cid == record.record().root) else {
        return Ok(false);
    };
    home.store().write(|writer| {
        let heads = writer.heads(account)?;
        let is_newest = heads.newest().map(Verified::digest) == Some(record.digest());
        if writer.follow(account)?.is_none() || !is_newest || writer.outdated(account)?.is_some() {
            return Ok(false);
        }
        // The merge also includes posts shown ahead of their tree.
        let early = Changes {
            items: writer.take_early(account)?,
            ..Changes::default()
        };
        gather(&mut writer.feed(account)?, account, &early)?;
        let posts = writer
            .adopt_tree(account, root, &blocks, &current(&heads))
            .map_err(|error| of_store("the directories", error))?;
        writer.put_last_whole(record)?;
        index::note(writer, account, &posts)?;
        promote(writer, account, &heads)?;
        Ok(true)
    })
}

/// Builds a feed's root and directory blocks. Returns `None` if the feed is too large.
fn tree(feed: &dyn FeedState, account: Account) -> Result<Option<(Link, Vec<Block>)>, MirrorError> {
    let Some(all) = all(feed)? else {
        return Ok(None);
    };
    let mut scratch = MemoryState::new();
    let paths = match merge(&mut scratch, account, &all, Budget::OWN) {
        Ok(paths) => paths,
        Err(error @ TreeError::State(_)) => return Err(error.into()),
        Err(_) => return Ok(None),
    };
    let changes: Vec<_> = paths
        .iter()
        .map(|(path, link)| (path.as_str(), *link))
        .collect();
    let nothing = HashMap::<Cid, Vec<u8>>::new();
    let mut blocks = Vec::new();
    let root = update_tree(&nothing, None, &changes, &mut |block| blocks.push(block));
    Ok(root.ok().map(|root| (root, blocks)))
}

/// Reads a whole feed, page by page.
fn all(feed: &dyn FeedState) -> Result<Option<Changes>, MirrorError> {
    let whole = Span {
        after: None,
        until: None,
    };
    let mut changes = Changes {
        tombstones: feed.tombstones(whole)?,
        profile: Some(feed.profile()?),
        follows: feed.follows()?,
        ..Changes::default()
    };
    let mut text = 0;
    for list in [List::Posts, List::Reactions] {
        let pages = feed.pages(list, whole)?.into_iter();
        let ends = pages.map(|page| page.before()).chain([None]);
        let mut after = None;
        for until in ends {
            let span = Span { after, until };
            after = until;
            for item in feed.items(list, span)? {
                let versions = match item.edits {
                    0 => vec![item],
                    _ => feed.versions(item.id)?,
                };
                text += versions.iter().map(|one| one.text.len()).sum::<usize>();
                changes.items.extend(versions);
            }
            if text > MAX_TEXT_BYTES {
                return Ok(None);
            }
        }
    }
    Ok(Some(changes))
}
