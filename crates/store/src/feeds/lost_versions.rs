//! Versions of followed feeds that their authors have lost. A reader keeps one until its author has merged it.

use ourspace_protocol::{
    account::Account, feed::model::ItemId, record::SignedRecord, time::Millis, verify::Verified,
};
use rusqlite::{Connection, OptionalExtension as _, params};
use serde::{Deserialize, Serialize};

use crate::{
    Reader, Writer,
    db::{shared::Shared, writer::number},
    error::StoreError,
};

/// An item or a tombstone that only the lost version has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MissingEntry {
    /// The item's ID.
    pub id: ItemId,
    /// When the item's version was written; `None` for a tombstone.
    pub written: Option<Millis>,
}

/// A version that a newer record of its device has replaced, without including all of it.
#[derive(Clone, Debug)]
pub struct LostVersion {
    /// The version's signed record.
    pub record: Verified<SignedRecord>,
    /// Some of its entries that no later version has had so far.
    pub missing: Vec<MissingEntry>,
}

fn get(
    conn: &Connection,
    shared: &Shared,
    account: Account,
) -> Result<Option<LostVersion>, StoreError> {
    let mut find =
        conn.prepare_cached("SELECT record, missing FROM lost_version WHERE account = ?")?;
    let row = find.query_row([number(conn, account)?], |row| {
        Ok((row.get(0)?, row.get(1)?))
    });
    let Some((record, missing)): Option<(Vec<u8>, String)> = row.optional()? else {
        return Ok(None);
    };
    let damaged = || StoreError::damaged("version of a feed");
    Ok(Some(LostVersion {
        record: shared.known().record(&record).map_err(|_| damaged())?,
        missing: serde_json::from_str(&missing).map_err(|_| damaged())?,
    }))
}

impl Reader<'_> {
    pub fn lost_version(&self, account: Account) -> Result<Option<LostVersion>, StoreError> {
        get(self.conn()?, self.shared, account)
    }
}

impl Writer<'_> {
    pub fn lost_version(&self, account: Account) -> Result<Option<LostVersion>, StoreError> {
        get(self.conn, self.shared, account)
    }

    /// Stores a lost version, or forgets it once nothing is missing.
    pub fn put_lost_version(&self, version: &LostVersion) -> Result<(), StoreError> {
        let number = self.number(version.record.record().account)?;
        if version.missing.is_empty() {
            self.conn
                .execute("DELETE FROM lost_version WHERE account = ?", [number])?;
            return Ok(());
        }
        let missing = serde_json::to_string(&version.missing).ok();
        self.conn.execute(
            "INSERT OR REPLACE INTO lost_version VALUES (?, ?, ?)",
            params![number, version.record.get().to_bytes(), missing],
        )?;
        Ok(())
    }
}
