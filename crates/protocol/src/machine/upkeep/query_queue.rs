//! Paces the searches and lookups that nobody is waiting for.

use super::Task;
use crate::{account::Account, machine::deadlines::Deadlines, time::Millis};

/// The burst size: enough for a node with 2,000 follows to search for and look up all of them when it starts.
const BURST: u64 = 4_096;
/// The sustained interval, in which 20,000 absent accounts still get two lookups a day.
const GAP: Millis = 2_000;

/// A rate-limited set of tasks. The newest goes first, so a backlog does not delay recent changes.
#[derive(Debug, Default)]
pub(super) struct QueryQueue {
    newest_first: Deadlines<Task>,
    /// When the budget is full again.
    refilled: Millis,
}

impl QueryQueue {
    pub(super) fn put(&mut self, task: Task, now: Millis) {
        self.newest_first.set(task, Millis::MAX - now);
    }

    pub(super) fn remove(&mut self, account: Account) {
        self.newest_first.remove(Task::Search(account));
        self.newest_first.remove(Task::Look(account));
    }

    pub(super) fn wake(&self) -> Option<Millis> {
        self.newest_first.earliest()?;
        Some(self.refilled.saturating_sub(BURST * GAP))
    }

    pub(super) fn take(&mut self, now: Millis) -> Option<Task> {
        self.wake().filter(|at| *at <= now)?;
        self.refilled = self.refilled.max(now) + GAP;
        self.newest_first.pop_due(Millis::MAX)
    }
}
