//! The records that this device has signed, by which it recognizes those of another copy of itself.

use ourspace_protocol::{record::SignedRecord, time::Millis, verify::Verified};
use rusqlite::params;

use super::{Private, uint};
use crate::{error::StoreError, tables::columns::instant};

/// The number of records that are remembered. Earlier ones count as known.
const MAX_RECORDS: i64 = 4_096;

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

    /// Whether any record is remembered. False in a data directory that has signed nothing since release 0.3.0.
    pub fn remembers_own_records(&self) -> Result<bool, StoreError> {
        self.exists("SELECT 1 FROM own_record", [])
    }

    /// Whether a record of this device's key is a fork: one that this data directory does not know.
    ///
    /// Unless it `is_newest`, it must also be later than every known fork, or without one than the start of
    /// the remembered history.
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

    /// Whether a record is unknown, and dated within this device's history.
    pub fn is_late_fork(&self, record: &Verified<SignedRecord>) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 WHERE NOT EXISTS (SELECT 1 FROM own_record WHERE digest = ?1)
               AND ?2 > (SELECT min(timestamp) FROM own_record)",
            params![record.digest(), instant(record.record().timestamp)?],
        )
    }

    /// Stores a fork, in place of an unmerged earlier one.
    pub fn put_fork(&self, record: &Verified<SignedRecord>) -> Result<(), StoreError> {
        self.abandon_fork()?;
        self.put_unmerged(record, true)
    }

    /// Stores a late fork, which nothing waits for.
    pub fn put_late_fork(&self, record: &Verified<SignedRecord>) -> Result<(), StoreError> {
        self.put_unmerged(record, false)
    }

    fn put_unmerged(
        &self,
        record: &Verified<SignedRecord>,
        is_fork: bool,
    ) -> Result<(), StoreError> {
        self.execute(
            "INSERT INTO own_record VALUES (NULL, ?, ?, ?, ?)",
            params![
                record.digest(),
                instant(record.record().timestamp)?,
                is_fork,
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

    /// Stops waiting for the unmerged fork and forgets its digest, so that it can turn up again as a late one.
    pub fn abandon_fork(&self) -> Result<(), StoreError> {
        let sql = "UPDATE own_record SET unmerged = NULL, digest = x'' WHERE is_fork AND unmerged IS NOT NULL";
        self.execute(sql, []).map(drop)
    }

    /// Ends a late fork. One that was not merged is forgotten, and so can turn up again. False if there was none.
    pub fn close_late_fork(&self, digest: [u8; 32], is_merged: bool) -> Result<bool, StoreError> {
        let start = match is_merged {
            // With its own date, it would move the start of the history back once earlier rows are dropped.
            true => {
                "UPDATE own_record SET unmerged = NULL, timestamp = (SELECT max(timestamp) FROM own_record)"
            }
            false => "DELETE FROM own_record",
        };
        let sql = format!("{start} WHERE NOT is_fork AND unmerged IS NOT NULL AND digest = ?");
        Ok(self.execute(&sql, [digest])? > 0)
    }

    pub fn unmerged_fork(&self) -> Result<Option<Verified<SignedRecord>>, StoreError> {
        Ok(self.unmerged(true)?.pop())
    }

    /// The late forks that have yet to be merged, newest first.
    pub fn late_forks(&self) -> Result<Vec<Verified<SignedRecord>>, StoreError> {
        self.unmerged(false)
    }

    fn unmerged(&self, is_fork: bool) -> Result<Vec<Verified<SignedRecord>>, StoreError> {
        let sql = "SELECT unmerged FROM own_record WHERE unmerged IS NOT NULL AND is_fork = ?
                   ORDER BY timestamp DESC";
        self.all(sql, [is_fork], |row| {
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
