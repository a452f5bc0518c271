//! What a process keeps in memory about other networks.

use std::{
    collections::HashSet,
    sync::{Condvar, Mutex, MutexGuard, PoisonError},
    time::Duration,
};

use ourspace_protocol::seams::social::Session;
use tokio::sync::Notify;

/// The most downloads and thread fetches at once.
const MAX_FETCHES: usize = 24;

/// A Mastodon sign-in that waits for its code.
#[derive(Clone)]
pub(crate) struct Authorization {
    pub(crate) session: Session,
    pub(crate) state: String,
}

#[derive(Default)]
pub(crate) struct Runtime {
    authorization: Mutex<Option<Authorization>>,
    /// Signals that the user is looking at the timeline.
    pub(crate) viewed: Notify,
    fetches: Mutex<HashSet<String>>,
    finished: Condvar,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Runtime {
    pub(crate) fn authorization(&self) -> MutexGuard<'_, Option<Authorization>> {
        lock(&self.authorization)
    }

    /// Starts a fetch unless one of this name is running, and returns whether it ended in time.
    pub(crate) fn fetch_once(
        &self,
        name: &str,
        wait: Duration,
        start: impl FnOnce() -> bool,
    ) -> bool {
        let is_full = |all: &mut HashSet<String>| all.len() >= MAX_FETCHES && !all.contains(name);
        let (mut all, waited) = self
            .finished
            .wait_timeout_while(lock(&self.fetches), wait, is_full)
            .unwrap_or_else(PoisonError::into_inner);
        if waited.timed_out() {
            return false;
        }
        if !all.contains(name) && start() {
            all.insert(name.to_owned());
        }
        let waited = self
            .finished
            .wait_timeout_while(all, wait, |all| all.contains(name));
        waited.is_ok_and(|(_, waited)| !waited.timed_out())
    }

    pub(crate) fn finish(&self, name: &str) {
        lock(&self.fetches).remove(name);
        self.finished.notify_all();
    }
}
