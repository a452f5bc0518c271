//! Snapshot queries for stored files and storage usage.

use std::{fs, path::Path};

use ourspace_protocol::account::Account;
use ourspace_protocol::dag::{BlockSource, Cid, Codec, SourceError};
use rusqlite::Connection;

use crate::{
    blobs::{
        kept,
        kept::{KeptFile, Lookup},
        volume,
    },
    db::{blob_refs, compact, reader::Reader, writer::Writer},
    error::StoreError,
    tables::dir_blocks,
};

/// Disk usage of stored files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Kept {
    /// Number of stored files.
    pub files: u64,
    /// Their total size in bytes.
    pub bytes: u64,
    /// Dead bytes awaiting compaction.
    pub dead: u64,
}

/// Database statistics.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Info {
    /// Size of the database and its WAL on disk, excluding stored files.
    pub database_bytes: u64,
    /// Number of records (the newest per signer per account).
    pub records: u64,
    /// Number of announcements in the outbox.
    pub outgoing: u64,
}

impl Reader<'_> {
    /// A block of a stored file as it is on the disk, for a receiver that checks it against its CID.
    ///
    /// # Errors
    /// [`StoreError`] of the database and the disk.
    pub fn unverified_block(&self, cid: Cid) -> Result<Option<Vec<u8>>, StoreError> {
        self.look_up(cid, |conn, folder| {
            kept::block_if(conn, folder, &cid, |_| true)
        })
    }

    /// The length of a block of a stored file.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn block_length(&self, cid: &Cid) -> Result<Option<usize>, StoreError> {
        let mut find = self
            .conn()?
            .prepare_cached("SELECT length FROM block WHERE digest = ?")?;
        let mut rows = find.query([cid.digest()])?;
        let length: Option<u32> = rows.next()?.map(|row| row.get(0)).transpose()?;
        Ok(length.map(|length| length as usize))
    }

    /// Whether an account's feed references a file.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn uses_file(&self, account: Account, cid: Cid) -> Result<bool, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT 1 FROM file_use JOIN account ON number = file_use.account
             WHERE digest = ? AND address = ? AND uses > 0",
        )?;
        Ok(find.exists(rusqlite::params![cid.digest(), account.0])?)
    }

    /// Opens a stored file. It stays readable after the snapshot ends, even if it is moved or
    /// deleted.
    ///
    /// # Errors
    /// [`StoreError::DamagedBlock`] if its bytes or inner nodes are missing or corrupt;
    /// [`StoreError`] on a database or disk error.
    pub fn file(&self, cid: Cid) -> Result<Option<KeptFile>, StoreError> {
        self.look_up(cid, |conn, folder| kept::open(conn, folder, cid))
    }

    /// Whether a file is stored.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn has_file(&self, cid: Cid) -> Result<bool, StoreError> {
        blob_refs::has_file(self.conn()?, cid)
    }

    /// Calls `each` with every stored file and its size, in no particular order.
    ///
    /// # Errors
    /// Any error from `each`; [`StoreError`] on a database error.
    pub fn files<E: From<StoreError>>(
        &self,
        mut each: impl FnMut(Cid, u64) -> Result<(), E>,
    ) -> Result<(), E> {
        let conn = self.conn()?;
        let sql = "SELECT cid, size FROM volume WHERE cid IS NOT NULL";
        every(conn, sql, |cid, size| {
            let cid = Cid::from_bytes(cid).map_err(|_| StoreError::damaged("file name"))?;
            each(cid, size)
        })?;
        let sql = "SELECT digest, length FROM block JOIN volume ON number = volume
                   WHERE cid IS NULL";
        every(conn, sql, |digest, size| {
            let digest = digest.try_into();
            let digest = digest.map_err(|_| StoreError::damaged("file name"))?;
            each(Cid::from_digest(Codec::Raw, digest), size)
        })
    }

    /// Disk usage of stored files.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn kept(&self) -> Result<Kept, StoreError> {
        let sql = "SELECT sum(files), sum(size - dead), sum(dead) FROM volume";
        let number = |row: &rusqlite::Row<'_>, at| -> Result<u64, rusqlite::Error> {
            Ok(row.get::<_, Option<i64>>(at)?.unwrap_or(0).unsigned_abs())
        };
        let kept = self.conn()?.query_row(sql, [], |row| {
            Ok(Kept {
                files: number(row, 0)?,
                bytes: number(row, 1)?,
                dead: number(row, 2)?,
            })
        });
        Ok(kept?)
    }

    /// Number of packs that still hold purged bytes. A running node rewrites them within seconds.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn purges(&self) -> Result<usize, StoreError> {
        Ok(compact::purged(self.conn()?)?.len())
    }

    /// Packs awaiting compaction, starting with those that hold purged bytes.
    pub(crate) fn packs_to_free(&self) -> Result<Vec<i64>, StoreError> {
        let conn = self.conn()?;
        let mut all = compact::purged(conn)?;
        all.extend(compact::half_dead(conn)?);
        Ok(all)
    }

    /// Database statistics.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn info(&self) -> Result<Info, StoreError> {
        let conn = self.conn()?;
        let count = |table: &str| -> Result<u64, StoreError> {
            let sql = format!("SELECT count(*) FROM {table}");
            let count: i64 = conn.query_row(&sql, [], |row| row.get(0))?;
            Ok(count.unsigned_abs())
        };
        let home = self.shared.home();
        let bytes = |name| fs::metadata(home.join(name)).map_or(0, |file| file.len());
        Ok(Info {
            database_bytes: bytes("store.db") + bytes("store.db-wal"),
            records: count("record")?,
            outgoing: count("outbox")?,
        })
    }

    /// Looks in this snapshot, and retries in a fresh one if the bytes have since been moved or
    /// deleted.
    fn look_up<T>(
        &self,
        cid: Cid,
        look: impl Fn(&Connection, &Path) -> Result<Lookup<T>, StoreError>,
    ) -> Result<Option<T>, StoreError> {
        let folder = volume::folder(self.shared.home());
        match look(self.conn()?, &folder)? {
            Lookup::Here(found) => return Ok(Some(found)),
            Lookup::Absent => return Ok(None),
            Lookup::Gone => {}
        }
        match look(Self::begin(self.shared)?.conn()?, &folder)? {
            Lookup::Here(found) => Ok(Some(found)),
            Lookup::Absent => Ok(None),
            Lookup::Gone => Err(StoreError::DamagedBlock(cid)),
        }
    }
}

fn every<E: From<StoreError>>(
    conn: &Connection,
    sql: &str,
    mut each: impl FnMut(&[u8], u64) -> Result<(), E>,
) -> Result<(), E> {
    let mut find = conn.prepare(sql).map_err(StoreError::from)?;
    let mut rows = find.query([]).map_err(StoreError::from)?;
    while let Some(row) = rows.next().map_err(StoreError::from)? {
        let name = row.get_ref(0).map_err(StoreError::from)?;
        let size: i64 = row.get(1).map_err(StoreError::from)?;
        each(name.as_blob().unwrap_or_default(), size.unsigned_abs())?;
    }
    Ok(())
}

/// Serves the directory blocks of all current trees and the blocks of stored files.
impl BlockSource for Reader<'_> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        if cid.codec() == Codec::DagPb
            && let Some(bytes) = dir_blocks::node(self.conn()?, cid.digest())?
        {
            return Ok(Some(bytes));
        }
        let block = |conn: &Connection, folder: &Path| kept::block(conn, folder, cid);
        Ok(self.look_up(*cid, block)?)
    }
}

/// Serves the same blocks as a snapshot, plus the blocks and files that this transaction added.
impl BlockSource for Writer<'_> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        if cid.codec() == Codec::DagPb
            && let Some(bytes) = dir_blocks::node(self.conn, cid.digest())?
        {
            return Ok(Some(bytes));
        }
        match kept::block(self.conn, self.volumes.folder(), cid)? {
            Lookup::Here(bytes) => Ok(Some(bytes)),
            Lookup::Absent => Ok(None),
            Lookup::Gone => Err(StoreError::DamagedBlock(*cid).into()),
        }
    }
}
