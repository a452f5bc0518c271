//! Opens database files with their key, and converts them to and from ciphertext (decision 0059).

use std::{
    fs,
    io::{self, Read as _},
    path::Path,
    thread,
    time::{Duration, Instant},
};

use ourspace_platform::{
    at_rest::{self, Header, StorageKey},
    fs::{private_file, rename, sync_file, wipe_after},
};
use rusqlite::{Connection, ErrorCode, OpenFlags};

use crate::error::StoreError;

/// Every unencrypted SQLite database begins with this.
const MAGIC: &[u8; 16] = b"SQLite format 3\0";
/// How long a conversion waits for other connections to close.
const EXCLUSIVE_TIMEOUT: Duration = Duration::from_secs(5);

/// Whether a database file is unencrypted.
///
/// Closing a file ends all the POSIX locks that the process has on it, after which another program may delete
/// the write-ahead log. So only SQLite, which defers the close, opens a database that may be in use.
fn is_plaintext(path: &Path) -> io::Result<bool> {
    let flags = OpenFlags::SQLITE_OPEN_READ_ONLY | OpenFlags::SQLITE_OPEN_URI;
    if path
        .canonicalize()
        .is_ok_and(|path| path.with_extension("db-shm").exists())
        && let Ok(conn) = Connection::open_with_flags(uri(path) + "?immutable=1", flags)
    {
        let error = conn.query_row("PRAGMA user_version", [], |_| Ok(())).err();
        return Ok(
            error.and_then(|error| error.sqlite_error_code()) != Some(ErrorCode::NotADatabase)
        );
    }
    let mut head = Vec::new();
    fs::File::open(path)?.take(16).read_to_end(&mut head)?;
    Ok(head == MAGIC)
}

/// How a database file is encrypted, if it is.
#[derive(Clone, Debug)]
pub(crate) struct Cipher(Option<StorageKey>);

impl Cipher {
    /// The cipher for a data directory's new files.
    pub(crate) fn wanted(home: &Path) -> Result<Self, StoreError> {
        at_rest::write_key(home)
            .map(Self)
            .map_err(StoreError::file("open", home))
    }

    /// The cipher of an existing file in a data directory. Rejects a file that is not a database, before
    /// SQLite creates files beside it.
    pub(crate) fn of(path: &Path) -> Result<Self, StoreError> {
        let home = path.parent().unwrap_or(path);
        match fs::metadata(path).map(|file| file.len()) {
            Err(error) if error.kind() != io::ErrorKind::NotFound => {
                Err(StoreError::file("open", path)(error))
            }
            Err(_) | Ok(0) => Self::wanted(home),
            _ if is_plaintext(path).map_err(StoreError::file("open", path))? => Ok(Self(None)),
            _ => {
                let header = Header::read(home).map_err(StoreError::file("open", home))?;
                let header = header.ok_or_else(|| StoreError::Corrupt {
                    path: path.to_owned(),
                    what: "it is not a database".to_owned(),
                })?;
                Ok(Self(Some(
                    header.key().map_err(StoreError::file("open", home))?,
                )))
            }
        }
    }

    pub(crate) fn is_on(&self) -> bool {
        self.0.is_some()
    }

    pub(crate) fn open(&self, path: &Path) -> Result<Connection, StoreError> {
        self.open_with(path, OpenFlags::default())
    }

    pub(crate) fn open_with(
        &self,
        path: impl AsRef<Path>,
        flags: OpenFlags,
    ) -> Result<Connection, StoreError> {
        let conn = Connection::open_with_flags(path, flags)?;
        if self.is_on() {
            conn.pragma_update(None, "key", self.passphrase())
                .map_err(without_text)?;
        }
        Ok(conn)
    }

    /// The key as SQLite takes it. The prefix `raw:` skips the key derivation.
    fn passphrase(&self) -> String {
        let raw = |key: &StorageKey| format!("raw:{}", *key.for_database());
        self.0.as_ref().map(raw).unwrap_or_default()
    }

    /// Replaces a database, in one rename, with a copy that has this cipher.
    pub(crate) fn convert(&self, path: &Path) -> Result<(), StoreError> {
        let current = Self::of(path)?;
        let target = path.canonicalize().ok().filter(|_| path.is_symlink());
        let path = target.as_deref().unwrap_or(path);
        let copy = path.with_extension("db-new");
        let discard = || {
            drop(wipe_after(&copy, || fs::remove_file(&copy)));
            drop(fs::remove_file(path.with_extension("db-new-journal")));
        };
        discard();
        if current.is_on() == self.is_on() {
            return Ok(());
        }
        let replace = || {
            let conn = current.open(path)?;
            lock_exclusively(&conn, path)?;
            let created = private_file().write(true).create_new(true).open(&copy);
            drop(created.map_err(StoreError::file("create", &copy))?);
            let target = format!("{}?key={}", uri(&copy), self.passphrase());
            conn.execute("VACUUM INTO ?", [target])
                .map_err(without_text)?;
            sync_file(&copy).map_err(StoreError::file("write", &copy))?;
            drop(conn);
            wipe_after(path, || rename(&copy, path)).map_err(StoreError::file("replace", path))
        };
        replace().inspect_err(|_| discard())
    }
}

/// Moves the log into the database and deletes it, which SQLite does only for the last connection.
fn lock_exclusively(conn: &Connection, path: &Path) -> Result<(), StoreError> {
    let begin = Instant::now();
    loop {
        let sql = "PRAGMA journal_mode = DELETE; PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; COMMIT";
        match conn.execute_batch(sql) {
            Err(error) if error.sqlite_error_code() == Some(ErrorCode::DatabaseBusy) => {}
            result => return Ok(result?),
        }
        if begin.elapsed() > EXCLUSIVE_TIMEOUT {
            return Err(StoreError::InUse {
                home: path.parent().unwrap_or(path).to_owned(),
                holder: "a program that is reading it".to_owned(),
            });
        }
        thread::sleep(Duration::from_millis(10));
    }
}

/// Strips the message from an error, because SQLite's messages can quote the key.
fn without_text(error: rusqlite::Error) -> rusqlite::Error {
    match error {
        rusqlite::Error::SqliteFailure(error, _) | rusqlite::Error::SqlInputError { error, .. } => {
            rusqlite::Error::SqliteFailure(error, None)
        }
        other => other,
    }
}

/// A file's URI, to which parameters can be appended.
pub(crate) fn uri(path: &Path) -> String {
    let bytes = path.as_os_str().as_encoded_bytes().iter();
    bytes.fold("file:".to_owned(), |uri, byte| {
        uri + &format!("%{byte:02x}")
    })
}
