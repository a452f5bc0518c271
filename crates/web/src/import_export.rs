//! The state of a background import or export, which pages read to show its progress.

use std::{
    fs::File,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_node::{
    api::Imported,
    publishing::import::{Report, Review},
};

/// The progress of the running import or export, or the result of the last one.
#[derive(Debug, Default)]
pub(crate) struct ImportExport(Mutex<State>);

/// The job's progress or result.
#[derive(Clone, Debug, Default)]
pub(crate) enum State {
    #[default]
    Nothing,
    Going {
        done: u64,
        total: u64,
    },
    /// The exported site as an archive.
    Packed(Arc<File>),
    /// A folder was written, with these warnings.
    Exported(Vec<String>),
    /// An archive that waits for the user's confirmation.
    Review(Arc<File>, Box<Review>, Report),
    Taken(Imported),
    Failed(String),
}

impl ImportExport {
    pub(crate) fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Marks a job as started. Returns `false` if one is already running.
    pub(crate) fn begin(&self) -> bool {
        let mut state = self.state();
        if matches!(*state, State::Going { .. }) {
            return false;
        }
        *state = State::Going { done: 0, total: 0 };
        true
    }

    /// Records progress.
    pub(crate) fn step(&self, done: impl FnOnce(u64) -> u64, total: Option<u64>) {
        if let State::Going {
            done: before,
            total: known,
        } = &mut *self.state()
        {
            *before = done(*before);
            *known = total.unwrap_or(*known);
        }
    }
}
