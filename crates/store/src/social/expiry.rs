//! Notice retention: expiry by age and eviction by total size.

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::params;

use crate::{db::writer::Writer, error::StoreError, tables::columns::instant};

impl Writer<'_> {
    /// Drops every notice for others that was signed before `date`. Those for `own` stay, for they may be all that
    /// is here of an answer, but are in no mailbox any more.
    ///
    /// # Errors
    /// [`StoreError`] of the database; [`StoreError::Date`].
    pub fn expire_notices(&self, own: Account, date: Millis) -> Result<usize, StoreError> {
        let old = "UPDATE notice SET standing = standing + 3 WHERE date < ? AND target = ? AND standing < 3";
        self.conn.execute(old, params![instant(date)?, own.0])?;
        // What is taken back says nothing any more.
        let drop = "DELETE FROM notice WHERE date < ? AND (target <> ? OR reason IS NULL)";
        Ok(self.conn.execute(drop, params![instant(date)?, own.0])?)
    }

    /// Drops the oldest notices for others than `own` when all of them together take more than
    /// so many bytes: those of strangers first, and none that this home is to hand over.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn bound_notices(&self, own: Account, bytes: u64) -> Result<usize, StoreError> {
        let mut drop = self.conn.prepare_cached(
            "DELETE FROM notice WHERE rowid IN (SELECT number FROM (
               SELECT rowid AS number, sum(length(record) + length(delta))
                 OVER (ORDER BY standing, date DESC, rowid) AS held
               FROM notice WHERE target <> ?1 AND standing <> 0)
             WHERE held > ?2)",
        )?;
        let bytes = i64::try_from(bytes).unwrap_or(i64::MAX);
        let dropped = drop.execute(params![own.0, bytes])?;
        // The old ones of this home's own account are in no mailbox that would bound them.
        let old = "DELETE FROM notice WHERE rowid IN (SELECT number FROM (
               SELECT rowid AS number, sum(length(record) + length(delta))
                 OVER (ORDER BY standing, date DESC, rowid) AS held
               FROM notice WHERE target = ?1 AND standing > 2)
             WHERE held > ?2)";
        self.conn.execute(old, params![own.0, bytes])?;
        // Of whom nothing is left, the name is forgotten.
        let unheard = "DELETE FROM stranger
                       WHERE NOT EXISTS (SELECT 1 FROM notice WHERE sender = address)
             AND NOT EXISTS (SELECT 1 FROM friend_status WHERE address = stranger.address)
             AND NOT EXISTS (SELECT 1 FROM private_item WHERE address = stranger.address)";
        self.conn.execute(unheard, [])?;
        Ok(dropped)
    }
}
