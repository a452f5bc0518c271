//! Store errors, with recovery hints.

use std::{
    io,
    path::{Path, PathBuf},
};

use ourspace_protocol::{
    dag::{Cid, DagError, SourceError},
    feed::state::StateError,
};
use rusqlite::ErrorCode;

/// A store operation failed. Any transaction in progress was rolled back.
#[derive(Debug, thiserror::Error)]
pub enum StoreError {
    /// Another process holds the write lock.
    #[error("the data directory {home} is in use by another OurSpace process ({holder}); stop it, or make the change through it", home = .home.display())]
    InUse {
        /// The data directory.
        home: PathBuf,
        /// The process that holds the lock, if known.
        holder: String,
    },
    /// The data directory has no store.
    #[error("no OurSpace account in {home}; run `ourspace init` to create one", home = .0.display())]
    Absent(PathBuf),
    /// The data directory or its disk is read-only.
    #[error(
        "the data directory is read-only; make it writable for this user, or choose another with \
         --home (nothing was changed)"
    )]
    ReadOnly,
    /// The store was opened for reading only.
    #[error("this store was opened read-only")]
    ReadersOnly,
    /// The stage belongs to a different store.
    #[error("the staged files belong to another store")]
    OtherStore,
    /// The disk is full.
    #[error(
        "the disk with the data directory is full; free up disk space and try again (nothing was \
         changed)"
    )]
    Full,
    /// The file is not a database, or is corrupt.
    #[error("the database {path} is damaged ({what}); run `ourspace repair`, or restore the data directory from a backup (nothing was changed)", path = .path.display())]
    Corrupt {
        /// Path of the database.
        path: PathBuf,
        /// Description of the corruption.
        what: String,
    },
    /// The schema is newer than this version supports.
    #[error(
        "the data directory was written by a newer version of OurSpace (schema {found}; this \
         version supports up to {known}); update OurSpace"
    )]
    Newer {
        /// The database's schema version.
        found: i64,
        /// The newest supported schema version.
        known: i64,
    },
    /// The schema needs migrating, but the store was opened read-only.
    #[error(
        "the data directory was written by an older version of OurSpace (schema {found}; this \
         version uses {known}); upgrade it by running a command with write access, such as \
         `ourspace status`"
    )]
    Older {
        /// The database's schema version.
        found: i64,
        /// The current schema version.
        known: i64,
    },
    /// A stored value is corrupt.
    #[error(
        "the store contains a damaged {what}; run `ourspace repair`, or restore the data directory from a backup"
    )]
    Damaged {
        /// Description of the value.
        what: String,
    },
    /// A block's bytes do not match its CID.
    #[error("block {0} is damaged on disk; run `ourspace repair` to fetch it again")]
    DamagedBlock(Cid),
    /// A timestamp is out of range. The caller must validate items before storing them.
    #[error("the date {0} is out of range")]
    Date(u64),
    /// A file could not be read or written.
    #[error("could not {doing} {path}: {source}", path = .path.display())]
    File {
        /// The failed operation.
        doing: &'static str,
        /// Path of the file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The data to store could not be read.
    #[error("could not read the data to store: {0}")]
    Input(#[source] io::Error),
    /// The tree's blocks are inconsistent.
    #[error(transparent)]
    Dag(#[from] DagError),
    /// Any other SQLite error.
    #[error("database error: {0}")]
    Database(#[source] rusqlite::Error),
}

impl StoreError {
    /// Returns a closure that converts an `io::Error`, adding the operation and path.
    pub(crate) fn file(doing: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        move |source| match source.kind() {
            io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded => Self::Full,
            io::ErrorKind::ReadOnlyFilesystem => Self::ReadOnly,
            _ => Self::File {
                doing,
                path: path.to_owned(),
                source,
            },
        }
    }

    pub(crate) fn damaged(what: impl Into<String>) -> Self {
        Self::Damaged { what: what.into() }
    }
}

/// SQLITE_IOERR_SHMSIZE: the WAL index could not grow, which means the disk is full.
const IOERR_SHMSIZE: i32 = 10 | (19 << 8);

impl From<rusqlite::Error> for StoreError {
    fn from(error: rusqlite::Error) -> Self {
        if let Some(failure) = error.sqlite_error()
            && failure.extended_code == IOERR_SHMSIZE
        {
            return Self::Full;
        }
        match error.sqlite_error_code() {
            Some(ErrorCode::DiskFull) => Self::Full,
            Some(ErrorCode::ReadOnly) => Self::ReadOnly,
            Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase) => Self::Damaged {
                what: format!("database ({error})"),
            },
            _ => Self::Database(error),
        }
    }
}

impl From<StoreError> for StateError {
    fn from(error: StoreError) -> Self {
        Self(Box::new(error))
    }
}

impl From<StoreError> for SourceError {
    fn from(error: StoreError) -> Self {
        Self::new(error)
    }
}
