//! The state of a background import or export, which pages read to show its progress.

use std::{
    fs::File,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_node::{
    api::Imported,
    publishing::import::{Choices, Options, Report, Review},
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
    /// An archive that waits for the user's confirmation, and their choices so far.
    Review(Arc<Preview>, Box<Choices>),
    Taken(Imported),
    Failed(String),
}

/// An uploaded source, and what it holds.
#[derive(Debug)]
pub(crate) struct Preview {
    /// A random ID, so that a page of an earlier preview cannot confirm this one.
    pub(crate) id: String,
    pub(crate) file: Arc<File>,
    pub(crate) options: Options,
    pub(crate) review: Review,
    pub(crate) report: Report,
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
