//! Pack compaction: reclaims dead space by copying live blocks to another pack. The old pack is
//! removed with the transaction that moved them.

use std::fs::File;

use ourspace_platform::fs::read_at;
use rusqlite::{Connection, OptionalExtension, params};

use ourspace_protocol::dag::{Cid, Codec};

use crate::{
    blobs::{
        changes::FileChanges,
        pack::{PackLocation, PackWriter},
        stage::Staged,
        volume::Volumes,
    },
    db::blob_refs::{Tally, int, pack, put_packs},
    error::StoreError,
    steps::Step,
};

/// Packs that are more than half dead.
pub(crate) fn half_dead(conn: &Connection) -> Result<Vec<i64>, StoreError> {
    let mut find =
        conn.prepare("SELECT number FROM volume WHERE cid IS NULL AND dead * 2 > size")?;
    let numbers = find.query_map([], |row| row.get(0))?;
    Ok(numbers.collect::<Result<_, _>>()?)
}

/// Packs that still hold purged bytes because the purge could not rewrite them.
pub(crate) fn purged(conn: &Connection) -> Result<Vec<i64>, StoreError> {
    let mut find = conn.prepare_cached("SELECT number FROM volume WHERE purged = 1")?;
    let numbers = find.query_map([], |row| row.get(0))?;
    Ok(numbers.collect::<Result<_, _>>()?)
}

/// Compacts, where worthwhile or required, the packs that an ending transaction touched.
pub(crate) fn settle(
    conn: &Connection,
    volumes: &Volumes,
    files: &mut FileChanges,
) -> Result<(), StoreError> {
    // Withdraw all packs first, so that live blocks are not copied to one about to be removed.
    let mut going = Vec::new();
    for number in std::mem::take(&mut files.touched) {
        let purged = files.purged.contains(&number);
        let goes = purged || volumes.is_free(number) && has_to_go(conn, number)?;
        if !goes {
            continue;
        }
        if volumes.withdraw(number) {
            going.push((number, purged));
        } else if purged {
            let mut mark = conn.prepare_cached("UPDATE volume SET purged = 1 WHERE number = ?")?;
            mark.execute([number])?;
        }
    }
    for (number, purged) in going {
        conn.execute_batch("SAVEPOINT compact")?;
        match compact(conn, volumes, files, number) {
            Ok(()) => conn.execute_batch("RELEASE compact")?,
            // Reclaim the space later, once a copy fits or the corrupt file is added again.
            Err(error @ (StoreError::DamagedBlock(_) | StoreError::Full)) if !purged => {
                tracing::warn!(%error, "could not compact a pack file");
                conn.execute_batch("ROLLBACK TO compact; RELEASE compact")?;
                if let Some(mut staged) = files.staged.pop() {
                    staged.undo(volumes);
                }
                volumes.rest(number);
            }
            Err(error) => return Err(error),
        }
    }
    Ok(())
}

fn has_to_go(conn: &Connection, number: i64) -> Result<bool, StoreError> {
    let mut find =
        conn.prepare_cached("SELECT purged = 1 OR dead * 2 > size FROM volume WHERE number = ?")?;
    let dead: Option<bool> = find.query_row([number], |row| row.get(0)).optional()?;
    Ok(dead.unwrap_or(false))
}

type Row = ([u8; 32], u64, u64);

fn compact(
    conn: &Connection,
    volumes: &Volumes,
    files: &mut FileChanges,
    number: i64,
) -> Result<(), StoreError> {
    let rows = rows(conn, number)?;
    // Register the copies with the transaction before writing them, so a rollback removes them.
    files.staged.push(Staged::default());
    let Some(Staged { packs, .. }) = files.staged.last_mut() else {
        return Ok(());
    };
    let copied = copy(volumes, packs, number, &rows);
    let places = copied.inspect_err(|_| packs.undo(volumes))?;
    let packs = packs.finish(volumes)?;
    if packs.iter().any(|pack| pack.kept == 0) {
        volumes.sync_folder()?;
    }
    put_packs(conn, packs)?;
    let mut put = conn.prepare_cached(
        "UPDATE block SET volume = ?1, start = ?2 WHERE digest = ?3 AND volume = ?4",
    )?;
    let mut tally = Tally::default();
    for ((digest, ..), place) in rows.iter().zip(&places) {
        put.execute(params![place.number, int(place.start), digest, number])?;
        tally.came(place.number);
    }
    tally.write(conn)?;
    conn.execute("DELETE FROM volume WHERE number = ?", [number])?;
    files.gone.push(pack(number));
    volumes.observer.reached(Step::Compacted);
    Ok(())
}

/// A pack's blocks, ordered by offset.
fn rows(conn: &Connection, number: i64) -> Result<Vec<Row>, StoreError> {
    let mut find =
        conn.prepare("SELECT digest, start, length FROM block WHERE volume = ? ORDER BY start")?;
    let rows = find.query_map([number], |row| {
        let start: i64 = row.get(1)?;
        let length: i64 = row.get(2)?;
        Ok((row.get(0)?, start.unsigned_abs(), length.unsigned_abs()))
    })?;
    Ok(rows.collect::<Result<_, _>>()?)
}

fn copy(
    volumes: &Volumes,
    packs: &mut PackWriter,
    number: i64,
    rows: &[Row],
) -> Result<Vec<PackLocation>, StoreError> {
    let path = volumes.path(pack(number));
    let mut places = Vec::with_capacity(rows.len());
    if rows.is_empty() {
        return Ok(places);
    }
    let file = File::open(&path).map_err(StoreError::file("open", &path))?;
    for &(digest, start, length) in rows {
        let cid = Cid::from_digest(Codec::Raw, digest);
        let length = usize::try_from(length).unwrap_or(usize::MAX);
        let bytes = read_at(&file, start, length).map_err(StoreError::file("read", &path))?;
        let whole = bytes.filter(|bytes| cid.matches(bytes));
        let bytes = whole.ok_or(StoreError::DamagedBlock(cid))?;
        places.push(packs.append(volumes, &bytes)?);
    }
    Ok(places)
}
