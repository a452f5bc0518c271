//! Recomputes a feed's tree from its sources, and lists the sources of a stored tree.

use std::{collections::BTreeMap, ops::ControlFlow};

use ourspace_protocol::{
    account::Account,
    dag::{Cid, SourceError, entries},
    feed::{
        error::{Budget, TreeError},
        json,
        set::Changes,
        state::FeedState as _,
        tree::{link_of, merge},
    },
    record::Record,
};
use ourspace_store::{Reader, Store, StoreError};

use super::read::{
    ARCHIVE, FOLLOWS, Fault, Files, LIVE, PROFILE, REACTIONS, Sources, TOMBSTONES, history_path,
};

/// Items that are merged in one transaction.
const BATCH: usize = 2_000;

/// The CIDs of a feed's source files, by path.
pub(crate) type Listing = BTreeMap<String, Cid>;

/// A tree could not be recomputed.
#[derive(Debug)]
pub(crate) enum RebuildError<E> {
    Source(Fault<E>),
    Store(StoreError),
    Tree(TreeError),
}

impl<E> From<StoreError> for RebuildError<E> {
    fn from(error: StoreError) -> Self {
        Self::Store(error)
    }
}

/// Merges all sources into an empty store, which keeps memory from growing with the feed.
pub(crate) fn rebuild<F: Files>(
    files: &F,
    record: &Record,
    store: &Store,
) -> Result<(), RebuildError<F::Error>> {
    let account = record.account;
    let sources = Sources::signed(files, account, record.timestamp);
    let take = |changes: &Changes| {
        store.write(|writer| {
            let paths = merge(&mut writer.feed(account)?, account, changes, Budget::OWN);
            writer.update_tree(account, &paths.map_err(RebuildError::Tree)?)?;
            Ok(())
        })
    };
    let list = || {
        let top = [PROFILE, FOLLOWS].map(str::to_owned).to_vec();
        let lists = [sources.paths(REACTIONS)?, sources.paths(TOMBSTONES)?];
        Ok([top, sources.pages()?, lists.concat()].concat())
    };
    let mut changes = Changes::default();
    for path in list().map_err(RebuildError::Source)? {
        let before = changes.items.len();
        let mut read = || {
            sources.read_into(&path, &mut changes)?;
            let new = changes.items.iter().skip(before);
            let posts: Vec<_> = new.filter(|it| it.kind.is_post()).map(|it| it.id).collect();
            for id in posts {
                changes
                    .items
                    .extend(sources.history(id)?.unwrap_or_default());
            }
            Ok(())
        };
        read().map_err(RebuildError::Source)?;
        if changes.items.len() + changes.tombstones.len() >= BATCH {
            take(&std::mem::take(&mut changes))?;
        }
    }
    take(&changes)
}

/// The source files of an account's stored tree.
pub(crate) fn listing(reader: &Reader<'_>, account: Account) -> Result<Listing, StoreError> {
    let mut files = Listing::new();
    let Some(root) = reader.root(account)? else {
        return Ok(files);
    };
    for name in [LIVE, PROFILE, FOLLOWS] {
        let link = entries::find(reader, root.cid, name)?;
        files.extend(link.map(|link| (name.to_owned(), link.cid)));
    }
    for folder in [ARCHIVE, REACTIONS, TOMBSTONES] {
        if let Some(link) = entries::find(reader, root.cid, folder)? {
            entries::list(reader, link.cid, &mut |name, link| {
                if name.ends_with(".json") {
                    files.insert(format!("{folder}/{name}"), link.cid);
                }
                ControlFlow::Continue(())
            })?;
        }
    }
    // The store has no directories of posts, so these files are computed.
    let feed = reader.feed(account)?;
    for id in reader.edited(account)? {
        let versions = feed
            .versions(id)
            .map_err(|error| StoreError::Dag(SourceError::new(error).into()))?;
        let older = versions.get(1..).unwrap_or_default();
        files.insert(
            history_path(id),
            link_of(&json::history(account, older)).cid,
        );
    }
    Ok(files)
}
