//! Tracks the quota reserved for downloads in progress, and the downloads that could not be stored.

use std::{
    collections::BTreeMap,
    sync::{
        Mutex, MutexGuard, PoisonError,
        atomic::{AtomicBool, Ordering},
    },
};

use ourspace_protocol::{account::Account, feed::model::ItemId};

/// Maximum number of discarded downloads to remember.
const MAX_DISCARDED: usize = 4_096;

/// The total quota, in bytes, reserved for downloads in progress.
#[derive(Debug, Default)]
pub(crate) struct Reservations {
    promised: Mutex<u64>,
    /// Posts whose downloaded file could not be stored, with the bytes available at the time.
    vain: Mutex<BTreeMap<(Account, ItemId), u64>>,
    disk_short: AtomicBool,
}

impl Reservations {
    pub(crate) fn note_disk_short(&self) {
        self.disk_short.store(true, Ordering::Relaxed);
    }

    /// Whether a download has not fitted on the disk since the program started.
    pub(crate) fn was_disk_short(&self) -> bool {
        self.disk_short.load(Ordering::Relaxed)
    }

    /// Locks the total of reserved bytes.
    pub(crate) fn promised(&self) -> MutexGuard<'_, u64> {
        self.promised.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Records that a post's downloaded file could not be stored with `most` bytes available.
    pub(crate) fn came_in_vain(&self, post: (Account, ItemId), most: u64) {
        let mut vain = self.vain.lock().unwrap_or_else(PoisonError::into_inner);
        if vain.len() >= MAX_DISCARDED {
            vain.clear();
        }
        vain.insert(post, most);
    }

    /// Whether a post's download was discarded during this run and space has not grown much since.
    pub(crate) fn is_vain(&self, post: (Account, ItemId), most: u64) -> bool {
        let vain = self.vain.lock().unwrap_or_else(PoisonError::into_inner);
        vain.get(&post)
            .is_some_and(|then| most <= then.saturating_add(then / 2))
    }
}
