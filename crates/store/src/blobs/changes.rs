//! Tracks a transaction's effects on files, and completes them on commit or undoes them on
//! rollback.

use std::collections::BTreeSet;

use crate::blobs::{
    stage::Staged,
    volume::{VolumeId, Volumes},
};

/// A transaction's pending file changes.
#[derive(Debug, Default)]
pub(crate) struct FileChanges {
    /// Files written for the transaction.
    pub(crate) staged: Vec<Staged>,
    /// Volumes that no row references any more.
    pub(crate) gone: Vec<VolumeId>,
    /// Packs that gained dead bytes.
    pub(crate) touched: BTreeSet<i64>,
    /// Packs whose dead bytes must be erased immediately.
    pub(crate) purged: BTreeSet<i64>,
}

impl FileChanges {
    /// Cleans up after a commit. Volumes that cannot be removed now are removed on the next open.
    pub(crate) fn committed(self, volumes: &Volumes) {
        for staged in self.staged {
            staged.packs.keep(volumes);
        }
        for volume in self.gone {
            if let Err(error) = volumes.remove(volume) {
                tracing::warn!(%error, "could not remove an unused file; will retry at next startup");
            }
        }
    }

    /// Cleans up after a rollback.
    pub(crate) fn undone(self, volumes: &Volumes) {
        for mut staged in self.staged {
            staged.undo(volumes);
        }
    }
}
