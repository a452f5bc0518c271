//! Versions of feeds that a revocation has dropped, on their way to their author's review (spec 2.9).

use std::collections::HashMap;

use ourspace_protocol::{account::Account, dag::Cid, record::SignedRecord, verify::Verified};
use rusqlite::{Connection, OptionalExtension as _, params};

use crate::{Reader, Writer, db::shared::Shared, error::StoreError};

/// The last version that a node has of the epoch before a revocation.
#[derive(Clone, Debug)]
pub struct LateVersion {
    pub record: Verified<SignedRecord>,
    /// The blocks of its newest pages, once they are fetched.
    pub blocks: HashMap<Cid, Vec<u8>>,
    /// Whether it has been offered for review.
    pub is_done: bool,
}

fn get(
    conn: &Connection,
    shared: &Shared,
    account: Account,
) -> Result<Option<LateVersion>, StoreError> {
    let mut find =
        conn.prepare_cached("SELECT record, is_done FROM late_version WHERE address = ?")?;
    let row = find.query_row([account.0], |row| Ok((row.get(0)?, row.get(1)?)));
    let Some((record, is_done)): Option<(Vec<u8>, bool)> = row.optional()? else {
        return Ok(None);
    };
    let damaged = || StoreError::damaged("version of a feed");
    let mut blocks = HashMap::new();
    let mut find = conn.prepare_cached("SELECT cid, body FROM late_block WHERE address = ?")?;
    let mut rows = find.query([account.0])?;
    while let Some(row) = rows.next()? {
        let cid = Cid::from_bytes(&row.get::<_, Vec<u8>>(0)?).map_err(|_| damaged())?;
        blocks.insert(cid, row.get(1)?);
    }
    let record = shared.known().record(&record).map_err(|_| damaged())?;
    Ok(Some(LateVersion {
        record,
        blocks,
        is_done,
    }))
}

impl Reader<'_> {
    pub fn late_version(&self, account: Account) -> Result<Option<LateVersion>, StoreError> {
        get(self.conn()?, self.shared, account)
    }

    /// A block of a late version, and whose that is.
    pub fn late_block(&self, cid: &Cid) -> Result<Option<(Account, Vec<u8>)>, StoreError> {
        let mut find = self
            .conn()?
            .prepare_cached("SELECT address, body FROM late_block WHERE cid = ?")?;
        Ok(find
            .query_row([cid.to_bytes()], |row| {
                Ok((Account(row.get(0)?), row.get(1)?))
            })
            .optional()?)
    }
}

impl Writer<'_> {
    pub fn late_version(&self, account: Account) -> Result<Option<LateVersion>, StoreError> {
        get(self.conn, self.shared, account)
    }

    pub fn put_late_version(&self, version: &LateVersion) -> Result<(), StoreError> {
        let account = version.record.record().account;
        self.remove_late_version(account)?;
        let values = params![account.0, version.record.get().to_bytes(), version.is_done];
        self.conn
            .execute("INSERT INTO late_version VALUES (?, ?, ?)", values)?;
        for (cid, body) in &version.blocks {
            self.conn.execute(
                "INSERT INTO late_block VALUES (?, ?, ?)",
                params![cid.to_bytes(), account.0, body],
            )?;
        }
        Ok(())
    }

    pub fn remove_late_version(&self, account: Account) -> Result<(), StoreError> {
        self.conn
            .execute("DELETE FROM late_block WHERE address = ?", [account.0])?;
        self.conn
            .execute("DELETE FROM late_version WHERE address = ?", [account.0])?;
        Ok(())
    }
}
