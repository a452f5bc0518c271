//! The records that this device has signed, by which it recognizes those of another copy of itself.

use ourspace_protocol::{record::SignedRecord, time::Millis, verify::Verified};
use rusqlite::params;

use super::{Private, uint};
use crate::{error::StoreError, tables::columns::instant};

/// The number of records that are remembered. Earlier ones count as known.
const MAX_RECORDS: i64 = 4_096;

#[doc(hidden)]
impl Private<'_> {
    /// Remembers a new record of this device. The history starts at the first `previous` timestamp.
    pub fn put_own_record(
        &self,
        record: &Verified<SignedRecord>,
        previous: Millis,
    ) -> Result<(), StoreError> {
        self.execute(
            "INSERT INTO own_record SELECT NULL, x'', ?, 0, NULL WHERE NOT EXISTS (SELECT 1 FROM own_record)",
            [instant(previous)?],
        )?;
        self.execute(
            "INSERT INTO own_record VALUES (NULL, ?, ?, 0, NULL)",
            params![record.digest(), instant(record.record().timestamp)?],
        )?;
        let sql = "DELETE FROM own_record WHERE number <= last_insert_rowid() - ?";
        self.execute(sql, [MAX_RECORDS]).map(drop)
    }

    /// Whether a record of this device's key is new to it. One that `is_newest` cannot predate the
    /// history; any other must also be later than every known fork.
    pub fn is_fork(
        &self,
        record: &Verified<SignedRecord>,
        is_newest: bool,
    ) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM own_record WHERE digest = ?1) AND (?3 OR
               ?2 > (SELECT coalesce(max(timestamp) FILTER (WHERE is_fork), min(timestamp)) FROM own_record))",
            params![record.digest(), instant(record.record().timestamp)?, is_newest],
        )
    }

    /// Stores a fork, in place of an unmerged earlier one.
    pub fn put_fork(&self, record: &Verified<SignedRecord>) -> Result<(), StoreError> {
        self.close_fork(None)?;
        self.execute(
            "INSERT INTO own_record VALUES (NULL, ?, ?, 1, ?)",
            params![
                record.digest(),
                instant(record.record().timestamp)?,
                record.get().to_bytes()
            ],
        )
        .map(drop)
    }

    /// Stops waiting for the fork with a digest, or for any. False if there was none.
    pub fn close_fork(&self, digest: Option<[u8; 32]>) -> Result<bool, StoreError> {
        let sql = "UPDATE own_record SET unmerged = NULL
                   WHERE is_fork AND unmerged IS NOT NULL AND digest = coalesce(?, digest)";
        Ok(self.execute(sql, [digest])? > 0)
    }

    pub fn unmerged_fork(&self) -> Result<Option<Verified<SignedRecord>>, StoreError> {
        let sql = "SELECT unmerged FROM own_record WHERE is_fork AND unmerged IS NOT NULL";
        self.one(sql, [], |row| {
            let record = self.shared.known().record(&row.get::<_, Vec<u8>>(0)?);
            record.map_err(|refusal| StoreError::damaged(format!("record ({refusal})")))
        })
    }

    /// The timestamp of the latest fork.
    pub fn last_fork(&self) -> Result<Option<Millis>, StoreError> {
        let sql = "SELECT timestamp FROM own_record WHERE is_fork ORDER BY timestamp DESC LIMIT 1";
        self.one(sql, [], |row| uint(row, 0))
    }
}
