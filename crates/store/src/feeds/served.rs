//! Maps a block of a rendered file to the files or posts it may belong to, and decides whether a
//! block may be served to peers.
//!
//! Rendered files are not stored, so serving one of their blocks requires finding its file first.
//! The index returns candidates; the caller renders each and compares the CID.

use std::collections::HashSet;

use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Codec},
    feed::model::{ItemId, ItemKey},
};
use rusqlite::{Connection, OptionalExtension, params};

use crate::{
    db::{reader::Reader, writer::Writer},
    error::StoreError,
    feeds::tree,
    tables::{
        buckets,
        columns::{instant, key_at},
        dir_blocks::{Digest, Shelf},
        listing,
        listing::Place,
        pending::{BUCKETS_SETTING, Pending, bucket, cut, file_prefix},
        values,
    },
};

impl Reader<'_> {
    /// Files and posts that may have this CID or contain a block with it. One candidate in several
    /// hundred is a false positive. Quiet follows are not filtered out.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn candidates(&self, cid: &Cid) -> Result<Vec<(Account, Place)>, StoreError> {
        let conn = self.conn()?;
        let mut found = Vec::new();
        let mut files = conn.prepare_cached(
            "SELECT address, place FROM served_file JOIN account ON number = account
             WHERE prefix = ?",
        )?;
        let mut rows = files.query([file_prefix(cid.digest())])?;
        while let Some(row) = rows.next()? {
            let place = Place::from_bytes(row.get_ref(1)?.as_blob().unwrap_or_default());
            let place = place.ok_or_else(|| StoreError::damaged("file location"))?;
            found.push((Account(row.get(0)?), place));
        }
        let (bits, _) = cut(conn)?;
        let prefix = buckets::prefix(cid.digest());
        let mut posts = conn.prepare_cached(
            "SELECT address, id FROM post JOIN account ON number = account WHERE label = ?",
        )?;
        for (other, label) in bucket(conn, bits, bits.bucket(prefix))? {
            if other != prefix {
                continue;
            }
            let mut rows = posts.query([label])?;
            if let Some(row) = rows.next()? {
                let place = Place::Post(ItemId(row.get(1)?));
                found.push((Account(row.get(0)?), place));
            }
        }
        Ok(found)
    }

    /// Whether a feed is served to every peer: the user's, a public follow's, or one that a mirror has opened.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_open(&self, own: Account, account: Account) -> Result<bool, StoreError> {
        if own == account {
            return Ok(true);
        }
        let mut find = self.conn()?.prepare_cached(
            "SELECT 1 FROM follow JOIN account ON number = account
             WHERE address = ? AND (quiet = 0 OR account IN open_feed)",
        )?;
        Ok(find.exists([account.0])?)
    }

    /// A directory block of a tree that may be served to peers.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn open_node(&self, cid: &Cid) -> Result<Option<Vec<u8>>, StoreError> {
        if cid.codec() != Codec::DagPb {
            return Ok(None);
        }
        Shelf::Open.get(self.conn()?, cid.digest())
    }

    /// Whether a block belongs to a stored file that a served feed references.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_open_file(&self, own: Account, cid: &Cid) -> Result<bool, StoreError> {
        let mut used = self.conn()?.prepare_cached(
            "SELECT 1 FROM file_use JOIN account ON number = file_use.account
             WHERE digest = ?1 AND uses > 0 AND (address = ?2
               OR number IN open_feed
               OR EXISTS (SELECT 1 FROM follow WHERE follow.account = number AND quiet = 0))",
        )?;
        for digest in self.files_with(cid)? {
            if used.exists(params![digest, own.0])? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// The stored files that a block belongs to.
    pub(super) fn files_with(&self, cid: &Cid) -> Result<Vec<Digest>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT cid FROM block JOIN volume ON number = volume WHERE digest = ?",
        )?;
        let rows = find.query_map([cid.digest()], |row| row.get::<_, Option<Vec<u8>>>(0))?;
        let digest = |file: Option<Vec<u8>>| {
            let whole = file.map(|bytes| Cid::from_bytes(&bytes)).transpose();
            let whole = whole.map_err(|_| StoreError::damaged("file name"))?;
            Ok(*whole.as_ref().unwrap_or(cid).digest())
        };
        rows.map(|file| digest(file?)).collect()
    }

    /// A block of a file stored as its author signed it, if it may be served to peers.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn foreign_block(&self, own: Account, cid: &Cid) -> Result<Option<Vec<u8>>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT address, body FROM foreign_file JOIN account ON number = account
             WHERE digest = ?",
        )?;
        let rows = find.query_map([cid.digest()], |row| Ok((row.get(0)?, row.get(1)?)))?;
        let found: Vec<([u8; 20], Vec<u8>)> = rows.collect::<Result<_, _>>()?;
        for (account, body) in found {
            if self.is_open(own, Account(account))? {
                return Ok(Some(body));
            }
        }
        Ok(None)
    }
}

impl Writer<'_> {
    /// Stores a file verbatim, as its author signed it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_foreign(&self, account: Account, block: &Block) -> Result<(), StoreError> {
        let mut put = self.conn.prepare_cached(
            "INSERT OR IGNORE INTO foreign_file (digest, account, body) VALUES (?, ?, ?)",
        )?;
        let number = self.number(account)?;
        put.execute(params![block.cid().digest(), number, block.bytes()])?;
        Ok(())
    }

    /// Total bytes of an account's files that are stored as signed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn foreign_bytes(&self, account: Account) -> Result<u64, StoreError> {
        let sum = "SELECT coalesce(sum(length(body)), 0) FROM foreign_file WHERE account = ?";
        let mut find = self.conn.prepare_cached(sum)?;
        let bytes: i64 = find.query_row([self.number(account)?], |row| row.get(0))?;
        Ok(bytes.unsigned_abs())
    }

    /// Deletes all of an account's files that are stored as signed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn drop_foreign(&self, account: Account) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let drop = "DELETE FROM foreign_file WHERE account = ?";
        self.conn.prepare_cached(drop)?.execute([number])?;
        Ok(())
    }
}

impl Reader<'_> {
    /// A block of one of `account`'s files that is stored as signed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn signed_block(&self, account: Account, cid: &Cid) -> Result<Option<Vec<u8>>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT body FROM foreign_file JOIN account ON number = account
             WHERE digest = ? AND address = ?",
        )?;
        let found = find.query_row(params![cid.digest(), account.0], |row| row.get(0));
        Ok(found.optional()?)
    }

    /// A feed with unindexed post pages, and the key before which its posts need indexing.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn unindexed(&self) -> Result<Option<(Account, ItemKey)>, StoreError> {
        let sql =
            "SELECT date, id, address FROM unindexed JOIN account ON number = account LIMIT 1";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let mut rows = find.query([])?;
        let Some(row) = rows.next()? else {
            return Ok(None);
        };
        Ok(Some((Account(row.get(2)?), key_at(row, 0)?)))
    }
}

impl Writer<'_> {
    /// Indexes a post's page, history or directory.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn index_post(&self, account: Account, id: ItemId, cid: &Cid) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let mut served = self.served.borrow_mut();
        served.add(number, Place::Post(id), *cid.digest());
        Ok(())
    }

    /// Marks the pages of an account's posts before a key as unindexed. `None` clears the mark.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_unindexed(
        &self,
        account: Account,
        before: Option<ItemKey>,
    ) -> Result<(), StoreError> {
        let number = self.number(account)?;
        match before {
            None => {
                let mut drop = self
                    .conn
                    .prepare_cached("DELETE FROM unindexed WHERE account = ?")?;
                drop.execute([number])?;
            }
            Some(key) => put_unindexed(self.conn, number, instant(key.date)?, key.id)?,
        }
        Ok(())
    }
}

fn put_unindexed(conn: &Connection, account: i64, date: i64, id: ItemId) -> Result<(), StoreError> {
    let mut put = conn.prepare_cached(
        "INSERT INTO unindexed (account, date, id) VALUES (?1, ?2, ?3)
         ON CONFLICT DO UPDATE SET date = ?2, id = ?3",
    )?;
    put.execute(params![account, date, id.0])?;
    Ok(())
}

/// Builds the index for a database whose schema predates it.
pub(crate) fn fill(conn: &Connection) -> Result<(), StoreError> {
    if values::get::<(u32, i64)>(conn, BUCKETS_SETTING)?.is_some() {
        return Ok(());
    }
    let tx = conn.unchecked_transaction()?;
    values::put(&tx, BUCKETS_SETTING, &(0, 0))?;
    for account in with_trees(&tx)? {
        let Some(root) = tree::root(&tx, account)? else {
            continue;
        };
        // Each batch takes a few megabytes.
        let mut pending = Pending::default();
        let mut count = 0;
        for (place, digest) in all(&tx, &root.cid)? {
            pending.add(account, place, digest);
            count += 1;
            if count % 50_000 == 0 {
                std::mem::take(&mut pending).write(&tx)?;
            }
        }
        pending.write(&tx)?;
        put_unindexed(&tx, account, i64::MAX, ItemId([0xff; 10]))?;
    }
    tx.commit()?;
    Ok(())
}

fn with_trees(conn: &Connection) -> Result<Vec<i64>, StoreError> {
    let mut accounts = conn.prepare("SELECT number FROM account WHERE root IS NOT NULL")?;
    let rows = accounts.query_map([], |row| row.get(0))?;
    Ok(rows.collect::<Result<_, _>>()?)
}

/// Everything that a tree's directories link to.
fn all(conn: &Connection, root: &Cid) -> Result<Vec<(Place, Digest)>, StoreError> {
    let mut found = Vec::new();
    let mut seen = HashSet::new();
    let mut stack = vec![listing::top(root)];
    while let Some(step) = stack.pop() {
        if !seen.insert(step.1) {
            continue;
        }
        if let Some(bytes) = Shelf::Open.get(conn, &step.1)? {
            let below = listing::read(step, &bytes, &mut |place, cid| {
                found.push((place, *cid.digest()));
            })?;
            stack.extend(below);
        }
    }
    Ok(found)
}
