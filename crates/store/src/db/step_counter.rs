//! Counts the steps of SQLite's virtual machine, which measure work whatever the machine's load.

use std::{
    cell::RefCell,
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use rusqlite::{
    Connection,
    trace::{TraceEvent, TraceEventCodes},
};

use crate::error::StoreError;

/// The steps between two samples.
const INTERVAL: u8 = 10;

thread_local! {
/// The statement that this thread has started last, without its parameters.
static STATEMENT: RefCell<String> = const { RefCell::new(String::new()) };
}

/// The steps of each statement.
#[derive(Clone, Debug, Default)]
pub(crate) struct StepCounter(Arc<Mutex<BTreeMap<String, u64>>>);

fn note_statement(event: TraceEvent<'_>) {
    if let TraceEvent::Stmt(statement, _) = event {
        STATEMENT.set(statement.sql().into_owned());
    }
}

impl StepCounter {
    pub(crate) fn attach(&self, conn: &Connection) -> Result<(), StoreError> {
        let all = Arc::clone(&self.0);
        let sample = move || {
            let mut all = all.lock().unwrap_or_else(PoisonError::into_inner);
            *all.entry(STATEMENT.with_borrow(String::clone)).or_default() += u64::from(INTERVAL);
            false
        };
        conn.trace_v2(TraceEventCodes::SQLITE_TRACE_STMT, Some(note_statement));
        Ok(conn.progress_handler(INTERVAL.into(), Some(sample))?)
    }

    pub(crate) fn take(&self) -> BTreeMap<String, u64> {
        std::mem::take(&mut self.0.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
