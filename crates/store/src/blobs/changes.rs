//! Tracks a transaction's effects on files, and completes them on commit or undoes them on
//! rollback.

use std::collections::BTreeSet;

use crate::blobs::{
    stage::Staged,
    volume::{VolumeId, Volumes},
};

/// What a change does to files, until it is committed or taken back.
#[derive(Debug, Default)]
pub(crate) struct FileChanges {
    /// What was written for it.
    pub(crate) staged: Vec<Staged>,
    /// Volumes that no row names any more.
    pub(crate) gone: Vec<VolumeId>,
    /// Packs of which something died.
    pub(crate) touched: BTreeSet<i64>,
    /// Packs whose dead bytes must go at once.
    pub(crate) purged: BTreeSet<i64>,
}

impl FileChanges {
    /// The change is committed. What cannot be removed now is removed by the next open.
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

    /// The change was taken back.
    pub(crate) fn undone(self, volumes: &Volumes) {
        for mut staged in self.staged {
            staged.undo(volumes);
        }
    }
}
