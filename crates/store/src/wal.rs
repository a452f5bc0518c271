//! Checkpoints and truncates the write-ahead log (WAL). SQLite appends to the log and periodically
//! checkpoints it into the database, but old content stays in the log until it is overwritten.

use std::{sync::PoisonError, time::Duration};

use crate::{error::StoreError, store::Store};

/// How long a checkpoint waits for readers to finish.
const READER_TIMEOUT: Duration = Duration::from_secs(5);

impl Store {
    /// Checkpoints and truncates the WAL, so that deleted data remains in neither file. Returns
    /// false if a reader still holds an older snapshot after five seconds.
    ///
    /// # Errors
    /// [`StoreError::ReadersOnly`]; [`StoreError`] on a database error.
    pub fn empty_log(&self) -> Result<bool, StoreError> {
        let writing = self.writing()?;
        let side = writing.side.lock().unwrap_or_else(PoisonError::into_inner);
        let _turn = writing.turns.next()?;
        side.conn.busy_timeout(READER_TIMEOUT)?;
        let sql = "PRAGMA wal_checkpoint(TRUNCATE)";
        let busy: i64 = side.conn.query_row(sql, [], |row| row.get(0))?;
        Ok(busy == 0)
    }
}
