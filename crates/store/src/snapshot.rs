//! Store snapshots: a consistent copy of the database and the volumes it references.

use std::path::{Path, PathBuf};

use rusqlite::Connection;

use crate::db::cipher::Cipher;
use crate::{
    Store,
    blobs::volume::{Kind, VolumeId, folder},
    error::StoreError,
};

/// A volume that belongs to a snapshot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct SnapshotFile {
    /// Current path.
    pub path: PathBuf,
    /// File name under `files` in a data directory.
    pub name: String,
    /// Length in bytes of the prefix that belongs to the snapshot.
    pub size: u64,
}

impl Store {
    /// Copies the database to the new file `into`, without these settings and without disappearing
    /// messages, and lists its volumes. Without `media`, the list is empty and the copy records no
    /// stored files. The copy of an encrypted database has the same key.
    ///
    /// The volumes stay unchanged only while this store is open and nothing is published, so the
    /// caller should hold the data directory's lock.
    ///
    /// # Errors
    /// [`StoreError`] of the database and the disk.
    pub fn snapshot_without(
        &self,
        into: &Path,
        media: bool,
        settings: &[&str],
    ) -> Result<Vec<SnapshotFile>, StoreError> {
        let copy = |conn: &Connection| {
            let name = into.to_str().ok_or_else(|| {
                StoreError::file("write", into)(std::io::ErrorKind::InvalidFilename.into())
            })?;
            conn.execute("VACUUM INTO ?", [name])?;
            let copy = Cipher::of(&crate::db::shared::database(self.home()))?.open(into)?;
            copy.execute_batch("PRAGMA journal_mode = DELETE; PRAGMA secure_delete = ON;")?;
            for name in settings {
                copy.execute("DELETE FROM setting WHERE name = ?", [name])?;
            }
            crate::private::message_details::erase_disappearing(&copy)?;
            if copy.table_exists(None, "backup_round")? {
                crate::change_log::clear(&copy)?;
            }
            if media {
                return files(&copy, &folder(self.home()));
            }
            copy.execute_batch("DELETE FROM block; DELETE FROM volume;")?;
            Ok(Vec::new())
        };
        // Only the list of volumes needs to hold up writers.
        if media && self.is_writable() {
            return self.with_writer(copy);
        }
        // On a full disk, only a reader can be opened.
        let conn = crate::db::schema::open_reader(&crate::db::shared::database(self.home()))?;
        conn.execute_batch("PRAGMA query_only = OFF")?;
        copy(&conn)
    }

    /// Reads the whole database and checks that its pages are consistent.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if they are not.
    pub fn check(&self) -> Result<(), StoreError> {
        self.writing()?;
        let conn = self.shared.fresh_connection()?;
        let found: String = conn.query_row("PRAGMA quick_check(1)", [], |row| row.get(0))?;
        if found == "ok" {
            return Ok(());
        }
        Err(StoreError::damaged(format!("database ({found})")))
    }
}

impl crate::Reader<'_> {
    /// The number of text messages that do not disappear, up to a limit.
    pub fn lasting_messages(&self, limit: u32) -> Result<u32, StoreError> {
        let sql = "SELECT count(*) FROM (SELECT 1 FROM message WHERE text <> '' AND NOT EXISTS
                     (SELECT 1 FROM message_detail WHERE message_detail.number = message.number AND timer IS NOT NULL) LIMIT ?)";
        let mut count = self.conn()?.prepare_cached(sql)?;
        Ok(count.query_row([limit], |row| row.get(0))?)
    }
}

fn files(conn: &Connection, folder: &Path) -> Result<Vec<SnapshotFile>, StoreError> {
    let mut find = conn.prepare("SELECT number, cid IS NOT NULL, size FROM volume ORDER BY 1")?;
    let mut rows = find.query([])?;
    let mut files = Vec::new();
    while let Some(row) = rows.next()? {
        let kind = match row.get(1)? {
            true => Kind::Whole,
            false => Kind::Pack,
        };
        let number = row.get(0)?;
        let path = VolumeId { number, kind }.path(folder);
        let size: i64 = row.get(2)?;
        files.push(SnapshotFile {
            name: path
                .file_name()
                .map(|name| name.to_string_lossy().into_owned())
                .unwrap_or_default(),
            path,
            size: size.unsigned_abs(),
        });
    }
    Ok(files)
}
