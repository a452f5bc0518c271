//! Notice retention: expiry by age and eviction by total size.

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::params;

use super::thread_archive::{ARCHIVE, HAS_POST};
use crate::{db::writer::Writer, error::StoreError, tables::columns::instant};

impl Writer<'_> {
    /// Takes the notices that were signed before `date` out of the mailboxes. Those for `own` stay as notifications, and
    /// others stay with their post. Returns how many were deleted, including those of deleted posts.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn expire_notices(&self, own: Account, date: Millis) -> Result<usize, StoreError> {
        let date = instant(date)?;
        let old = "UPDATE notice SET standing = standing + 3
                   WHERE date < ? AND target = ? AND standing < 3 AND reason IS NOT NULL";
        self.conn.execute(old, params![date, own.0])?;
        let archive =
            format!("UPDATE notice SET {ARCHIVE} WHERE date < ? AND standing < 3 AND {HAS_POST}");
        self.conn.execute(&archive, [date])?;
        let drop = "DELETE FROM notice WHERE date < ? AND standing < 3 OR standing > 5 AND EXISTS (
                      SELECT 1 FROM account JOIN tombstone ON tombstone.account = number
                      WHERE address = notice.target AND tombstone.id = notice.about)";
        Ok(self.conn.execute(drop, [date])?)
    }

    /// Evicts the oldest notices for accounts other than `own` until they fit in `bytes`.
    /// Strangers' notices go first, and outgoing ones are exempt. The archives of the user's posts, and those of all others, get
    /// as many bytes again.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn bound_notices(&self, own: Account, bytes: u64) -> Result<usize, StoreError> {
        let mut drop = self.conn.prepare_cached(
            "DELETE FROM notice WHERE rowid IN (SELECT number FROM (
               SELECT rowid AS number, sum(length(record) + length(delta))
                 OVER (ORDER BY standing, date DESC, rowid) AS held
               FROM notice WHERE target <> ?1 AND standing IN (1, 2))
             WHERE held > ?2)",
        )?;
        let bytes = i64::try_from(bytes).unwrap_or(i64::MAX);
        let dropped = drop.execute(params![own.0, bytes])?
            + self.bound_archives(own, true, bytes)?
            + self.bound_archives(own, false, bytes)?;
        // The user's expired notices are in no mailbox, so they need their own limit.
        let old = "DELETE FROM notice WHERE rowid IN (SELECT number FROM (
               SELECT rowid AS number, sum(length(record) + length(delta))
                 OVER (ORDER BY standing, date DESC, rowid) AS held
               FROM notice WHERE target = ?1 AND standing BETWEEN 3 AND 5)
             WHERE held > ?2)";
        self.conn.execute(old, params![own.0, bytes])?;
        // Forget the names of senders with no remaining data.
        let unheard = "DELETE FROM stranger
                       WHERE NOT EXISTS (SELECT 1 FROM notice WHERE sender = address)
             AND NOT EXISTS (SELECT 1 FROM friend_status WHERE address = stranger.address)
             AND NOT EXISTS (SELECT 1 FROM private_item WHERE address = stranger.address)
             AND address NOT IN (SELECT author FROM community_author)";
        self.conn.execute(unheard, [])?;
        let unnamed = "DELETE FROM avatar WHERE address <> ? AND address NOT IN (SELECT address FROM stranger)";
        self.conn.execute(unnamed, [own.0])?;
        Ok(dropped)
    }
}
