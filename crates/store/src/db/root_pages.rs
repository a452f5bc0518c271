//! A second copy of each table's root page number. SQLite keeps them only in `sqlite_schema`, so one
//! damaged page of that would make intact tables unreadable.

use std::{fs::File, io, path::Path};

use ourspace_platform::fs::FileExt as _;
use rusqlite::{Connection, params};

use super::cipher::Cipher;
use crate::error::StoreError;

/// The root page of the table `setting`, which holds the copy. The first migration fixes it.
const SETTING_ROOT: u32 = 4;
/// The size of SQLite's file header.
const HEADER_BYTES: usize = 100;
/// The header's page count and free list.
const PAGE_COUNTS: std::ops::Range<usize> = 28..40;

/// Updates the copy. It writes only after a migration or a restore, which move tables.
pub(crate) fn save(conn: &Connection) -> Result<(), StoreError> {
    let sql = "SELECT json_group_object(name, rootpage),
                      (SELECT value FROM setting WHERE name = 'store.roots')
               FROM sqlite_schema WHERE type = 'table' AND rootpage > 0";
    let (roots, saved): (String, Option<String>) =
        conn.query_row(sql, [], |row| Ok((row.get(0)?, row.get(1)?)))?;
    if saved.as_ref() != Some(&roots) {
        conn.execute(
            "INSERT OR REPLACE INTO setting VALUES ('store.roots', ?)",
            [roots],
        )?;
    }
    Ok(())
}

/// Gives a scratch copy of a damaged database the file header of an `intact` one.
pub(crate) fn replace_header(copy: &Path, intact: &Path) -> io::Result<()> {
    let mut header = [0; HEADER_BYTES];
    File::open(intact)?.read_exact_at(&mut header, 0)?;
    header[PAGE_COUNTS].fill(0);
    File::options()
        .write(true)
        .open(copy)?
        .write_all_at(&header, 0)
}

/// Gives a scratch copy the first page of an empty database. Without a page count, the file's size counts.
fn clear_schema(copy: &Path, cipher: &Cipher) -> Result<(), StoreError> {
    let empty = copy.with_extension("empty");
    let conn = cipher.open(&empty)?;
    conn.execute_batch("CREATE TABLE t (x); DROP TABLE t")?;
    let mut page: Vec<u8> =
        conn.query_row("SELECT data FROM sqlite_dbpage WHERE pgno = 1", [], |row| {
            row.get(0)
        })?;
    page[PAGE_COUNTS].fill(0);
    conn.execute("UPDATE sqlite_dbpage SET data = ? WHERE pgno = 1", [&page])?;
    drop(conn);
    let mut write = || {
        File::open(&empty)?.read_exact_at(&mut page, 0)?;
        File::options()
            .write(true)
            .open(copy)?
            .write_all_at(&page, 0)?;
        std::fs::remove_file(&empty)
    };
    write().map_err(StoreError::file("write", copy))
}

/// Replaces the schema of a scratch copy with these `tables`, as the `intact` database defines them.
/// It fails, and leaves the copy useless, if the saved root pages cannot be read.
pub(crate) fn restore(
    copy: &Path,
    intact: &Path,
    tables: &[String],
) -> Result<Connection, StoreError> {
    let cipher = Cipher::of(intact)?;
    clear_schema(copy, &cipher)?;
    let conn = cipher.open(copy)?;
    let model = cipher.open(intact)?;
    conn.execute_batch("PRAGMA writable_schema = ON")?;
    let define = |table: &str, root: u32| {
        let find = "SELECT sql FROM sqlite_schema WHERE name = ?";
        let sql: String = model.query_row(find, [table], |row| row.get(0))?;
        let insert = "INSERT INTO sqlite_schema VALUES ('table', ?1, ?1, ?2, ?3)";
        conn.execute(insert, params![table, root, sql])?;
        conn.execute_batch("PRAGMA writable_schema = RESET; PRAGMA writable_schema = ON")
    };
    define("setting", SETTING_ROOT)?;
    let find = "SELECT value FROM setting WHERE name = 'store.roots'";
    let roots: String = conn.query_row(find, [], |row| row.get(0))?;
    for table in tables.iter().filter(|table| *table != "setting") {
        let root: Option<u32> =
            model.query_row("SELECT ? ->> ?", [&roots, table], |row| row.get(0))?;
        root.map_or(Ok(()), |root| define(table, root))?;
    }
    Ok(conn)
}
