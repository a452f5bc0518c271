//! Denylist of accounts and CIDs that are never fetched, stored or served.

use ourspace_protocol::{account::Account, dag::Cid, hash::sha256};
use rusqlite::{Connection, params};

use crate::{
    db::{blob_refs::int, reader::Reader, writer::Writer},
    error::StoreError,
};

/// A CID's deny-list key: the SHA-256 of its bytes, so that the list cannot be used to find the
/// content.
#[must_use]
pub fn denied_name(cid: &Cid) -> [u8; 32] {
    sha256(&cid.to_bytes())
}

fn denies_account(conn: &Connection, account: Account) -> Result<bool, StoreError> {
    let mut find = conn.prepare_cached("SELECT 1 FROM denied_account WHERE address = ?")?;
    Ok(find.exists([account.0])?)
}

fn denies(conn: &Connection, cid: &Cid) -> Result<bool, StoreError> {
    // Fast path: this runs for every block, and the list is usually empty.
    let mut any = conn.prepare_cached("SELECT 1 FROM denied_cid LIMIT 1")?;
    if !any.exists([])? {
        return Ok(false);
    }
    let mut find = conn.prepare_cached("SELECT 1 FROM denied_cid WHERE hash = ?")?;
    Ok(find.exists([denied_name(cid)])?)
}

impl Reader<'_> {
    /// Up to `limit` accounts on the deny-list, ordered by address.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn denied_accounts(&self, limit: usize) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT address FROM denied_account ORDER BY address LIMIT ?";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let rows = find.query_map([int(limit as u64)], |row| Ok(Account(row.get(0)?)))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Whether an account is on the deny-list.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn denies_account(&self, account: Account) -> Result<bool, StoreError> {
        denies_account(self.conn()?, account)
    }

    /// Whether a CID is on the deny-list.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn denies(&self, cid: &Cid) -> Result<bool, StoreError> {
        denies(self.conn()?, cid)
    }
}

impl Writer<'_> {
    /// Whether an account is on the deny-list.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn denies_account(&self, account: Account) -> Result<bool, StoreError> {
        denies_account(self.conn, account)
    }

    /// Whether a CID is on the deny-list.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn denies(&self, cid: &Cid) -> Result<bool, StoreError> {
        denies(self.conn, cid)
    }

    /// Adds an account to the deny-list, or removes it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn deny_account(&self, account: Account, denied: bool) -> Result<(), StoreError> {
        let sql = match denied {
            true => "INSERT OR IGNORE INTO denied_account (address) VALUES (?)",
            false => "DELETE FROM denied_account WHERE address = ?",
        };
        self.conn.execute(sql, [account.0])?;
        Ok(())
    }

    /// Adds a CID's [hash](denied_name) to the deny-list, or removes it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn deny(&self, name: [u8; 32], denied: bool) -> Result<(), StoreError> {
        let sql = match denied {
            true => "INSERT OR IGNORE INTO denied_cid (hash) VALUES (?)",
            false => "DELETE FROM denied_cid WHERE hash = ?",
        };
        self.conn.execute(sql, [name])?;
        Ok(())
    }

    /// Whether an account's feed references a file, and whether any other feed does.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn uses_of_file(&self, cid: Cid, account: Account) -> Result<(bool, bool), StoreError> {
        let mut find = self.conn.prepare_cached(
            "SELECT count(*) FILTER (WHERE address = ?2), count(*) FILTER (WHERE address <> ?2)
             FROM file_use JOIN account ON number = file_use.account
             WHERE digest = ?1 AND uses > 0",
        )?;
        let uses = find.query_row(params![cid.digest(), account.0], |row| {
            Ok((row.get::<_, i64>(0)? > 0, row.get::<_, i64>(1)? > 0))
        })?;
        Ok(uses)
    }

    /// Evicts a stored file, even a referenced one, unless the user's feed, a pinned follow or a
    /// community uses it. Returns whether it was removed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn evict(&self, own: Account, cid: Cid) -> Result<bool, StoreError> {
        let mut stays = self.conn.prepare_cached(
            "SELECT 1 FROM file_use JOIN account ON number = file_use.account
             WHERE digest = ?1 AND uses > 0 AND (address = ?2 OR EXISTS
               (SELECT 1 FROM follow WHERE follow.account = number AND pinned = 1))
             UNION ALL SELECT 1 FROM community_file WHERE cid = ?3 AND bytes IS NOT NULL",
        )?;
        if !self.has_file(cid)? || stays.exists(params![cid.digest(), own.0, cid.to_bytes()])? {
            return Ok(false);
        }
        self.drop_file(cid)?;
        Ok(true)
    }

    /// Deletes a block from other accounts' partial downloads and files stored as signed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn purge_blocks(&self, cid: &Cid) -> Result<(), StoreError> {
        for table in ["fetched", "foreign_file"] {
            let sql = format!("DELETE FROM {table} WHERE digest = ?");
            self.conn.execute(&sql, [cid.digest()])?;
        }
        Ok(())
    }

    /// Marks every pack with dead bytes for rewriting by [`free_space`](crate::Store::free_space),
    /// since the content to purge may be in a previously deleted file.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn purge_dropped(&self) -> Result<(), StoreError> {
        let mark = "UPDATE volume SET purged = 1 WHERE cid IS NULL AND dead > 0";
        self.conn.execute(mark, [])?;
        Ok(())
    }

    /// Compacts a pack at the end of this transaction, if possible.
    pub(crate) fn free(&self, pack: i64) {
        self.files.borrow_mut().touched.insert(pack);
    }
}
