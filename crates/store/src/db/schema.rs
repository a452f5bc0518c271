//! Opens and configures the database, and migrates an older home to the current schema.
//!
//! Released migrations never change. A home written by a newer version is rejected and left
//! unmodified.

use std::{
    fs::{self},
    path::{Path, PathBuf},
};

use ourspace_platform::fs::private_file;
use rusqlite::{Connection, OpenFlags, TransactionBehavior, config::DbConfig};

use super::cipher::{Cipher, uri};
use crate::{
    error::StoreError,
    steps::{Observer, Step},
};

/// Migrations, oldest first. The first creates schema version 1. Those after release 0.1.0 only add tables, up to any
/// `WRITERS_ONLY`.
const MIGRATIONS: &[&str] = &[
    include_str!("../../migrations/0001_initial.sql"),
    include_str!("../../migrations/0002_network.sql"),
    include_str!("../../migrations/0003_web_feeds.sql"),
    include_str!("../../migrations/0004_notices.sql"),
    include_str!("../../migrations/0005_order.sql"),
    include_str!("../../migrations/0006_gone.sql"),
    include_str!("../../migrations/0007_marks.sql"),
    include_str!("../../migrations/0008_followed.sql"),
    include_str!("../../migrations/0009_wide.sql"),
    include_str!("../../migrations/0010_strangers.sql"),
    include_str!("../../migrations/0011_keepers.sql"),
    include_str!("../../migrations/0012_authored.sql"),
    include_str!("../../migrations/0013_last_whole.sql"),
    include_str!("../../migrations/0014_friends.sql"),
    include_str!("../../migrations/0015_messages.sql"),
    include_str!("../../migrations/0016_address_book.sql"),
    include_str!("../../migrations/0017_recovery.sql"),
    include_str!("../../migrations/0018_other_networks.sql"),
    include_str!("../../migrations/0019_drafts.sql"),
    include_str!("../../migrations/0020_chats.sql"),
    include_str!("../../migrations/0021_numeric_ids.sql"),
    include_str!("../../migrations/0022_copies.sql"),
    include_str!("../../migrations/0023_nostr_versions.sql"),
    include_str!("../../migrations/0024_indexes.sql"),
    include_str!("../../migrations/0025_members.sql"),
    include_str!("../../migrations/0026_follow_changes.sql"),
    include_str!("../../migrations/0027_message_authors.sql"),
    include_str!("../../migrations/0028_internal_follows.sql"),
    include_str!("../../migrations/0029_files_and_names.sql"),
    include_str!("../../migrations/0030_hosting.sql"),
    include_str!("../../migrations/0031_quotas.sql"),
    include_str!("../../migrations/0032_catch_up.sql"),
    include_str!("../../migrations/0033_conversation_events.sql"),
    include_str!("../../migrations/0034_queues.sql"),
    include_str!("../../migrations/0035_links.sql"),
    include_str!("../../migrations/0036_events.sql"),
    include_str!("../../migrations/0037_communities.sql"),
    include_str!("../../migrations/0038_threads.sql"),
    include_str!("../../migrations/0039_repairs.sql"),
    include_str!("../../migrations/0040_waiting.sql"),
    include_str!("../../migrations/0041_open_feeds.sql"),
    include_str!("../../migrations/0042_late_versions.sql"),
    include_str!("../../migrations/0043_avatars.sql"),
    include_str!("../../migrations/0044_group_logs.sql"),
];

const WRITERS_ONLY: &str = "-- Writers only";
/// The layouts of releases 0.1.0 to 0.5.0. They can be read without the later migrations.
pub(crate) const RELEASED: [i64; 5] = [13, 16, 21, 31, 38];
/// The first layout in which `followed` has the column `is_followed`.
const HAS_IS_FOLLOWED: i64 = 25;

/// SQLite application ID ("OuSp"), by which tools identify the file.
const APPLICATION: i64 = 0x4f75_5370;

/// Prepared statement cache size per connection, enough for all statements.
const STATEMENTS: usize = 384;

/// The newest supported schema version.
pub(crate) fn known() -> i64 {
    i64::try_from(MIGRATIONS.len()).unwrap_or(i64::MAX)
}

/// Opens the single write connection, creating and migrating the database as needed.
pub(crate) fn open_writer(path: &Path, observer: &dyn Observer) -> Result<Connection, StoreError> {
    let cipher = Cipher::of(path)?;
    make_private(path)?;
    let flags = OpenFlags::SQLITE_OPEN_READ_WRITE
        | OpenFlags::SQLITE_OPEN_CREATE
        | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let mut conn = cipher.open_with(path, flags)?;
    let version = check_layout(&conn, path)?;
    // FULL makes a commit durable before it returns; `secure_delete` overwrites deleted data. On
    // macOS a plain fsync leaves data in the drive's cache; other systems ignore `fullfsync`.
    conn.execute_batch(
        "PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA foreign_keys = ON;
         PRAGMA temp_store = MEMORY; PRAGMA cache_size = -16384;
         PRAGMA journal_size_limit = 33554432; PRAGMA secure_delete = ON;
         PRAGMA fullfsync = ON; PRAGMA checkpoint_fullfsync = ON;",
    )?;
    keep_statements(&conn)?;
    migrate(&mut conn, version, observer)?;
    super::change_triggers::attach(&conn)?;
    // A full disk must not keep the database from opening.
    if let Err(error) = super::root_pages::save(&conn) {
        tracing::debug!(%error, "could not save the tables' root pages");
    }
    Ok(conn)
}

/// Creates the file with owner-only permissions. SQLite copies them to the WAL, and treats an empty
/// file as a new database.
fn make_private(path: &Path) -> Result<(), StoreError> {
    if path.exists() {
        return Ok(());
    }
    let mut options = private_file();
    let made = options.write(true).create(true).truncate(false).open(path);
    made.map(drop).map_err(|error| match error.kind() {
        std::io::ErrorKind::PermissionDenied => StoreError::ReadOnly,
        _ => StoreError::file("create", path)(error),
    })
}

/// Opens the database for reading, even in a read-only data directory.
pub(crate) fn open_reader(path: &Path) -> Result<Connection, StoreError> {
    open_reader_since(path, known())
}

/// Like [`open_reader`], but also for a [`RELEASED`] layout if `oldest` is that. Empty temporary
/// tables then stand in for the missing ones.
pub(crate) fn open_reader_since(path: &Path, oldest: i64) -> Result<Connection, StoreError> {
    if !path.try_exists().map_err(StoreError::file("find", path))? {
        return Err(StoreError::Absent(path.parent().unwrap_or(path).to_owned()));
    }
    let cipher = Cipher::of(path)?;
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY
        | OpenFlags::SQLITE_OPEN_NO_MUTEX
        | OpenFlags::SQLITE_OPEN_URI;
    let conn = cipher.open_with(path, flags)?;
    let (conn, layout) = match check_layout(&conn, path) {
        // A reader must create a WAL index beside the database. If it cannot and there is no WAL,
        // there is no writer either, so the file can be opened as immutable.
        Err(StoreError::Database(_) | StoreError::ReadOnly | StoreError::Full)
            if !has_log(path) =>
        {
            let conn = cipher.open_with(uri(path) + "?immutable=1", flags)?;
            let layout = check_layout(&conn, path)?;
            (conn, layout)
        }
        result => result.map(|layout| (conn, layout))?,
    };
    if layout == 0 {
        // The process that created it stopped before the first migration.
        return Err(StoreError::Absent(path.parent().unwrap_or(path).to_owned()));
    }
    if layout < oldest {
        return Err(StoreError::Older {
            found: layout,
            known: known(),
        });
    }
    conn.execute_batch("PRAGMA temp_store = MEMORY")?;
    if RELEASED.contains(&layout) {
        let missing = MIGRATIONS.iter().skip(usize::try_from(layout).unwrap_or(0));
        let missing: String = missing
            .filter_map(|sql| sql.split(WRITERS_ONLY).next())
            .collect();
        conn.execute_batch(&missing.replace("CREATE TABLE", "CREATE TEMP TABLE"))?;
    }
    if layout < HAS_IS_FOLLOWED {
        conn.execute_batch(
            "CREATE TEMP VIEW followed AS SELECT *, 0 AS is_followed FROM main.followed",
        )?;
    }
    conn.execute_batch("PRAGMA query_only = ON; PRAGMA cache_size = -4096;")?;
    keep_statements(&conn)?;
    Ok(conn)
}

/// Caches prepared statements and their plans. Without QPSG, SQLite replans whenever a different
/// limit is bound, which takes longer than most queries.
fn keep_statements(conn: &Connection) -> Result<(), StoreError> {
    conn.set_prepared_statement_cache_capacity(STATEMENTS);
    conn.set_db_config(DbConfig::SQLITE_DBCONFIG_ENABLE_QPSG, true)?;
    Ok(())
}

fn has_log(path: &Path) -> bool {
    let mut log = path.as_os_str().to_owned();
    log.push("-wal");
    fs::metadata(PathBuf::from(log)).is_ok_and(|log| log.len() > 0)
}

/// Returns the schema version, if the database is ours and supported.
fn check_layout(conn: &Connection, path: &Path) -> Result<i64, StoreError> {
    let number = |name: &str| conn.query_row(&format!("PRAGMA {name}"), [], |row| row.get(0));
    let read = || -> Result<(i64, i64), rusqlite::Error> {
        Ok((number("user_version")?, number("application_id")?))
    };
    let corrupt = |what: String| StoreError::Corrupt {
        path: path.to_owned(),
        what,
    };
    let (found, application) = read().map_err(|error| match StoreError::from(error) {
        StoreError::Damaged { what } => corrupt(what),
        other => other,
    })?;
    if found > known() {
        return Err(StoreError::Newer {
            found,
            known: known(),
        });
    }
    let tables: i64 = conn.query_row("SELECT count(*) FROM sqlite_schema", [], |row| row.get(0))?;
    // The first migration creates the tables and sets the version atomically.
    let of_others = application != APPLICATION && (found > 0 || tables > 0);
    if found < 0 || of_others {
        return Err(corrupt("it belongs to another program".to_owned()));
    }
    Ok(found)
}

fn migrate(conn: &mut Connection, version: i64, observer: &dyn Observer) -> Result<(), StoreError> {
    let done = usize::try_from(version).unwrap_or(usize::MAX);
    if done >= MIGRATIONS.len() {
        return Ok(());
    }
    let tx = conn.transaction_with_behavior(TransactionBehavior::Immediate)?;
    for migration in MIGRATIONS.iter().skip(done) {
        tx.execute_batch(migration)?;
    }
    // An increment must have the layout of its backup.
    tx.execute("DELETE FROM backup_chain", [])?;
    tx.pragma_update(None, "application_id", APPLICATION)?;
    tx.pragma_update(None, "user_version", known())?;
    observer.reached(Step::Migrated);
    tx.commit()?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::steps::Nobody;

    #[test]
    fn commits_flush_the_drive_on_macos() {
        let folder = tempfile::tempdir().unwrap();
        let conn = open_writer(&folder.path().join("store.db"), &Nobody).unwrap();
        for pragma in ["fullfsync", "checkpoint_fullfsync"] {
            let on: bool = conn
                .pragma_query_value(None, pragma, |row| row.get(0))
                .unwrap();
            assert!(on, "{pragma}");
        }
    }

    #[test]
    fn a_database_of_another_program_is_neither_read_nor_written() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("store.db");
        let other = Connection::open(&path).unwrap();
        other
            .execute_batch("CREATE TABLE novels (text TEXT)")
            .unwrap();
        drop(other);
        let before = fs::read(&path).unwrap();
        for opened in [open_reader(&path), open_writer(&path, &Nobody)] {
            assert!(
                matches!(opened, Err(StoreError::Corrupt { .. })),
                "{opened:?}"
            );
        }
        assert_eq!(fs::read(&path).unwrap(), before);
        // A database without tables counts as absent.
        fs::write(&path, "").unwrap();
        assert!(matches!(open_reader(&path), Err(StoreError::Absent(_))));
        open_writer(&path, &Nobody).unwrap();
        open_reader(&path).unwrap();
    }
}
