//! Sender details taken from notices, which may be the only local data about those accounts.

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::{Connection, OptionalExtension as _, params};

use crate::{
    db::{reader::Reader, writer::Writer},
    error::StoreError,
    social::notices::most,
    tables::columns::instant,
};

fn told_name(conn: &Connection, account: Account) -> Result<Option<String>, StoreError> {
    let mut find = conn.prepare_cached("SELECT name FROM stranger WHERE address = ?1 UNION ALL SELECT name FROM former_name WHERE address = ?1")?;
    Ok(find.query_row([account.0], |row| row.get(0)).optional()?)
}

impl Reader<'_> {
    /// The display name from an account's notices, or else the last one of a former contact or group member.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn told_name(&self, account: Account) -> Result<Option<String>, StoreError> {
        told_name(self.conn()?, account)
    }

    /// Up to `limit` accounts whose display names are known from notices.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn named_strangers(&self, limit: usize) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT address FROM stranger ORDER BY address LIMIT ?";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let rows = find.query_map([most(limit)], |row| row.get(0).map(Account))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }
}

impl Writer<'_> {
    /// The display name from an account's notices, or else the last one of a former contact or group member.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn told_name(&self, account: Account) -> Result<Option<String>, StoreError> {
        told_name(self.conn, account)
    }

    /// Stores a sender's display name, unless a newer one is known.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn tell_name(
        &self,
        account: Account,
        name: &str,
        written: Millis,
    ) -> Result<(), StoreError> {
        let mut put = self.conn.prepare_cached(
            "INSERT INTO stranger (address, name, written) VALUES (?1, ?2, ?3)
             ON CONFLICT DO UPDATE SET name = ?2, written = ?3 WHERE written < ?3",
        )?;
        put.execute(params![account.0, name, instant(written)?])?;
        Ok(())
    }

    /// The record of a sender's most recently stored notice, for any recipient.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn last_told(&self, sender: Account) -> Result<Option<Vec<u8>>, StoreError> {
        let mut find = self.conn.prepare_cached(
            "SELECT record FROM notice WHERE rowid =
               (SELECT max(rowid) FROM notice INDEXED BY notice_item WHERE sender = ?)",
        )?;
        Ok(find.query_row([sender.0], |row| row.get(0)).optional()?)
    }
}
