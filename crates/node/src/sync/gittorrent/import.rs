//! Compares a history's last commit with its record, and turns it into a mirrored feed.

use std::path::Path;

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid},
    feed::set::Changes,
};
use ourspace_store::Store;
use tempfile::TempDir;

use super::{
    error::{GitTorrentError, Result, invalid},
    history::Draft,
};
use crate::{
    home::Home,
    reading::sources::{self, RebuildError, Sources, listing},
    sync::mirror,
};

/// Changed files that are applied to the mirror directly. More than this are rebuilt.
const CHANGED_FILES: usize = 32;

/// A feed's tree, recomputed from a history in a temporary store.
#[derive(Debug)]
pub(super) struct Rebuilt {
    store: Store,
    account: Account,
    pub(super) root: Cid,
    _folder: TempDir,
}

impl Rebuilt {
    /// Fails unless the last commit has exactly the sources of the signed tree.
    pub(super) fn of(draft: &Draft, quarantine: &Path) -> Result<Self> {
        let record = draft.manifest.record();
        let folder = TempDir::new_in(quarantine)?;
        let store = Store::open(folder.path())?;
        sources::rebuild(draft, record.record(), &store)?;
        if !is_stored(&store, draft)? {
            return Err(invalid("its files do not match the signed record"));
        }
        Ok(Self {
            store,
            account: record.record().account,
            root: record.record().root,
            _folder: folder,
        })
    }

    pub(super) fn block(&self, cid: Cid) -> Result<Option<Block>> {
        Ok(mirror::feed_block(&self.store.read()?, self.account, cid)?)
    }
}

impl From<RebuildError<Self>> for GitTorrentError {
    fn from(error: RebuildError<Self>) -> Self {
        match error {
            RebuildError::Source(sources::Fault::Files(error)) => error,
            RebuildError::Source(sources::Fault::Source { path, error }) => {
                invalid(format!("{path}: {error}"))
            }
            RebuildError::Store(error) => error.into(),
            RebuildError::Tree(error) => error.into(),
        }
    }
}

/// Whether a store has the signed tree, with the same sources as the last commit.
pub(super) fn is_stored(store: &Store, draft: &Draft) -> Result<bool> {
    let reader = store.read()?;
    let record = draft.manifest.record().record();
    let root = reader.root(record.account)?.map(|root| root.cid);
    Ok(root == Some(record.root) && listing(&reader, record.account)? == draft.listing())
}

/// Updates the mirror from the few files that differ from it, and says whether that gave the signed
/// tree. Otherwise nothing changes.
pub(super) fn apply(home: &Home, draft: &Draft) -> Result<bool> {
    let reader = home.store().read()?;
    let record = draft.manifest.record();
    let account = draft.manifest.account();
    let Some(base) = reader.root(account)? else {
        return Ok(false);
    };
    let stored = listing(&reader, account)?;
    let mut changed = draft.listing();
    drop(reader);
    changed.retain(|path, cid| stored.get(path) != Some(cid));
    if changed.len() > CHANGED_FILES {
        return Ok(false);
    }
    let sources = Sources::signed(draft, account, record.record().timestamp);
    let mut changes = Changes::default();
    for path in changed.keys() {
        (sources.read_into(path, &mut changes)).map_err(RebuildError::Source)?;
    }
    Ok(mirror::apply_changes(home, record, base.cid, changes)?)
}
