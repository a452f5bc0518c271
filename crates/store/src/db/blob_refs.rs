//! Adds staged files to the store and deletes files that are no longer referenced.
//!
//! Crash safety depends on ordering: bytes are synced before the rows that reference them are
//! committed, and are deleted only after those rows are gone.

use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    path::Path,
};

use ourspace_protocol::{
    dag::{Cid, Codec},
    limits::CHUNK_BYTES,
};
use rusqlite::{Connection, OptionalExtension, params};

use crate::{
    blobs::{
        kept::{self, Lookup},
        pack::{Appended, PackLocation},
        stage::Stage,
        volume::{Kind, VolumeId},
        whole,
        whole::Whole,
    },
    db::writer::Writer,
    error::StoreError,
};

/// Converts to an SQLite integer, saturating.
pub(crate) fn int(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

/// The unique pack that holds a block, and the block's length.
fn place_in_pack(conn: &Connection, digest: &[u8; 32]) -> Result<Option<(i64, i64)>, StoreError> {
    let mut find = conn.prepare_cached(
        "SELECT volume, length FROM block JOIN volume ON number = volume
         WHERE digest = ? AND cid IS NULL",
    )?;
    let place = find.query_row([digest], |row| Ok((row.get(0)?, row.get(1)?)));
    Ok(place.optional()?)
}

fn volume_of(conn: &Connection, cid: Cid) -> Result<Option<i64>, StoreError> {
    let mut find = conn.prepare_cached("SELECT number FROM volume WHERE cid = ?")?;
    let number = find.query_row([cid.to_bytes()], |row| row.get(0));
    Ok(number.optional()?)
}

/// Whether any feed or community references a file.
fn is_used(conn: &Connection, cid: Cid) -> Result<bool, StoreError> {
    let mut find = conn.prepare_cached(
        "SELECT 1 FROM file_use WHERE digest = ? AND uses > 0
         UNION ALL SELECT 1 FROM community_file WHERE cid = ?2 AND bytes IS NOT NULL
         UNION ALL SELECT 1 FROM large_file WHERE cid = ?2",
    )?;
    Ok(find.exists(params![cid.digest(), cid.to_bytes()])?)
}

/// Pending changes to each pack's file count and dead bytes.
#[derive(Debug, Default)]
pub(crate) struct Tally(BTreeMap<i64, (i64, i64)>);

impl Tally {
    pub(crate) fn came(&mut self, pack: i64) {
        self.0.entry(pack).or_default().0 += 1;
    }

    pub(crate) fn died(&mut self, pack: i64, length: i64) {
        let (files, dead) = self.0.entry(pack).or_default();
        *files -= 1;
        *dead += length;
    }

    pub(crate) fn write(self, conn: &Connection) -> Result<(), StoreError> {
        let mut change = conn.prepare_cached(
            "UPDATE volume SET files = files + ?, dead = dead + ? WHERE number = ?",
        )?;
        for (pack, (files, dead)) in self.0 {
            change.execute(params![files, dead, pack])?;
        }
        Ok(())
    }
}

/// Records the packs' new sizes.
pub(crate) fn put_packs(conn: &Connection, packs: &[Appended]) -> Result<(), StoreError> {
    let mut add =
        conn.prepare_cached("INSERT INTO volume (number, files, size, dead) VALUES (?, 0, ?, 0)")?;
    let mut grow = conn.prepare_cached("UPDATE volume SET size = ? WHERE number = ?")?;
    for pack in packs {
        if pack.kept == 0 {
            add.execute(params![pack.number, int(pack.size)])?;
        } else {
            grow.execute(params![int(pack.size), pack.number])?;
        }
    }
    Ok(())
}

impl Writer<'_> {
    /// Adds the staged files to the store when this transaction commits. If a file is already
    /// stored, the new copy replaces it, since that one is known to be intact.
    ///
    /// Syncs any pending writes, blocking other writers meanwhile.
    ///
    /// # Errors
    /// [`StoreError::Full`] or another disk or database error; [`StoreError::OtherStore`].
    pub fn keep(&self, mut stage: Stage<'_>) -> Result<(), StoreError> {
        if !stage.belongs_to(self.volumes) {
            return Err(StoreError::OtherStore);
        }
        let mut files = self.files.borrow_mut();
        let files = &mut *files;
        // From here on, the transaction is responsible for cleaning them up.
        files.staged.push(std::mem::take(&mut stage.files));
        let Some(staged) = files.staged.last_mut() else {
            return Ok(());
        };
        let packs = staged.packs.finish(self.volumes)?;
        if !staged.large.is_empty() || packs.iter().any(|pack| pack.kept == 0) {
            self.volumes.sync_folder()?;
        }
        put_packs(self.conn, packs)?;
        put_small(self.conn, &staged.small, &mut files.touched)?;
        for file in &staged.large {
            if let Some(number) = volume_of(self.conn, file.dag.cid)? {
                drop_whole(self.conn, number)?;
                files.gone.push(whole::volume(number));
            }
            put_large(self.conn, file)?;
        }
        Ok(())
    }

    /// Deletes an unreferenced file when this transaction commits. Does nothing if it is not
    /// stored, or if a feed or message still uses it. Space in a pack is reclaimed once more than
    /// half of the pack is dead.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn release(&self, cid: Cid) -> Result<(), StoreError> {
        if !self.is_needed(cid)? {
            self.drop_file(cid)?;
        }
        Ok(())
    }

    pub(crate) fn is_needed(&self, cid: Cid) -> Result<bool, StoreError> {
        let mut attached = self
            .conn
            .prepare_cached("SELECT 1 FROM message WHERE file_cid = ? AND file_state = 2")?;
        Ok(is_used(self.conn, cid)? || attached.exists([cid.to_bytes()])?)
    }

    /// Deletes a file even if it is referenced. On commit, its bytes are erased from the data
    /// directory.
    ///
    /// # Errors
    /// [`StoreError`] on a database or disk error; [`StoreError::DamagedBlock`] if another file in
    /// the same pack is corrupt, in which case purge or release that one too.
    pub fn purge(&self, cid: Cid) -> Result<(), StoreError> {
        if let Some(pack) = self.drop_file(cid)? {
            self.files.borrow_mut().purged.insert(pack);
        }
        Ok(())
    }

    /// Drops a damaged file, so that the feeds that use it download it again. Its bytes are first
    /// copied to `into`, as far as they can be read.
    ///
    /// # Errors
    /// [`StoreError`] of the database, or if the copy cannot be written.
    pub fn drop_damaged(&self, cid: Cid, into: &Path) -> Result<(), StoreError> {
        let folder = self.volumes.folder();
        let saved =
            match volume_of(self.conn, cid)?.map(|number| whole::volume(number).path(folder)) {
                Some(path) if path.exists() => fs::copy(path, into).map(drop),
                _ => match kept::block_if(self.conn, folder, &cid, |_| true) {
                    Ok(Lookup::Here(bytes)) => fs::write(into, bytes),
                    _ => Ok(()),
                },
            };
        saved.map_err(StoreError::file("write", into))?;
        self.drop_file(cid).map(drop)
    }

    /// Whether a file is stored.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn has_file(&self, cid: Cid) -> Result<bool, StoreError> {
        has_file(self.conn, cid)
    }

    /// Deletes a file and returns the pack that held it, if any.
    pub(crate) fn drop_file(&self, cid: Cid) -> Result<Option<i64>, StoreError> {
        let mut files = self.files.borrow_mut();
        if cid.codec() != Codec::Raw {
            if let Some(number) = volume_of(self.conn, cid)? {
                drop_whole(self.conn, number)?;
                files.gone.push(whole::volume(number));
            }
            return Ok(None);
        }
        let Some((pack, length)) = place_in_pack(self.conn, cid.digest())? else {
            return Ok(None);
        };
        drop_block(self.conn, cid.digest(), pack)?;
        let mut tally = Tally::default();
        tally.died(pack, length);
        tally.write(self.conn)?;
        files.touched.insert(pack);
        Ok(Some(pack))
    }
}

pub(crate) fn has_file(conn: &Connection, cid: Cid) -> Result<bool, StoreError> {
    Ok(if cid.codec() == Codec::Raw {
        place_in_pack(conn, cid.digest())?.is_some()
    } else {
        volume_of(conn, cid)?.is_some()
    })
}

fn drop_block(conn: &Connection, digest: &[u8; 32], volume: i64) -> Result<(), StoreError> {
    let mut drop = conn.prepare_cached("DELETE FROM block WHERE digest = ? AND volume = ?")?;
    drop.execute(params![digest, volume])?;
    Ok(())
}

fn drop_whole(conn: &Connection, number: i64) -> Result<(), StoreError> {
    conn.execute("DELETE FROM block WHERE volume = ?", [number])?;
    conn.execute("DELETE FROM volume WHERE number = ?", [number])?;
    Ok(())
}

fn put_small(
    conn: &Connection,
    small: &[([u8; 32], PackLocation)],
    touched: &mut BTreeSet<i64>,
) -> Result<(), StoreError> {
    let mut put = conn
        .prepare_cached("INSERT INTO block (digest, volume, start, length) VALUES (?, ?, ?, ?)")?;
    let mut tally = Tally::default();
    for (digest, place) in small {
        if let Some((old, length)) = place_in_pack(conn, digest)? {
            drop_block(conn, digest, old)?;
            tally.died(old, length);
            touched.insert(old);
        }
        let start = int(place.start);
        let length = int(place.length);
        put.execute(params![digest, place.number, start, length])?;
        tally.came(place.number);
    }
    tally.write(conn)
}

fn put_large(conn: &Connection, file: &Whole) -> Result<(), StoreError> {
    conn.execute(
        "INSERT INTO volume (number, cid, files, size, dead) VALUES (?, ?, 1, ?, 0)",
        params![file.number, file.dag.cid.to_bytes(), int(file.dag.size)],
    )?;
    // A chunk may occur several times in a file; any copy will do.
    let mut put = conn.prepare_cached(
        "INSERT OR IGNORE INTO block (digest, volume, start, length, body)
         VALUES (?, ?, ?, ?, ?)",
    )?;
    let chunk = CHUNK_BYTES as u64;
    let mut start = 0;
    for digest in &file.pieces {
        let length = chunk.min(file.dag.size - start);
        let from = int(start);
        let length = int(length);
        put.execute(params![digest, file.number, from, length, None::<Vec<u8>>])?;
        start += chunk;
    }
    for node in &file.nodes {
        let cid = node.cid();
        let bytes = node.bytes();
        let length = int(bytes.len() as u64);
        put.execute(params![cid.digest(), file.number, 0, length, bytes])?;
    }
    Ok(())
}

pub(crate) fn pack(number: i64) -> VolumeId {
    let kind = Kind::Pack;
    VolumeId { number, kind }
}
