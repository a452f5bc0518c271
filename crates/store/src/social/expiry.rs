//! Notice retention: expiry by age and eviction by total size.

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::params;

use crate::{db::writer::Writer, error::StoreError, tables::columns::instant};

impl Writer<'_> {
    /// Deletes notices for other accounts that were signed before `date`. Those for `own` leave the
    /// mailbox but are retained, since they may be the only local copy of a reply.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn expire_notices(&self, own: Account, date: Millis) -> Result<usize, StoreError> {
        let old = "UPDATE notice SET standing = standing + 3 WHERE date < ? AND target = ? AND standing < 3";
        self.conn.execute(old, params![instant(date)?, own.0])?;
        // Retracted notices are not worth retaining.
        let drop = "DELETE FROM notice WHERE date < ? AND (target <> ? OR reason IS NULL)";
        Ok(self.conn.execute(drop, params![instant(date)?, own.0])?)
    }

    /// Evicts the oldest notices for accounts other than `own` until they fit in `bytes`.
    /// Strangers' notices go first, and outgoing ones are exempt.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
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
        // The user's expired notices are in no mailbox, so they need their own limit.
        let old = "DELETE FROM notice WHERE rowid IN (SELECT number FROM (
               SELECT rowid AS number, sum(length(record) + length(delta))
                 OVER (ORDER BY standing, date DESC, rowid) AS held
               FROM notice WHERE target = ?1 AND standing > 2)
             WHERE held > ?2)";
        self.conn.execute(old, params![own.0, bytes])?;
        // Forget the names of senders with no remaining data.
        let unheard = "DELETE FROM stranger
                       WHERE NOT EXISTS (SELECT 1 FROM notice WHERE sender = address)
             AND NOT EXISTS (SELECT 1 FROM friend_status WHERE address = stranger.address)
             AND NOT EXISTS (SELECT 1 FROM private_item WHERE address = stranger.address)";
        self.conn.execute(unheard, [])?;
        Ok(dropped)
    }
}
