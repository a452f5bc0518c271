//! The two tables of directory blocks. Blocks of private (quiet) follows are stored apart from all
//! others, so that a lookup by CID alone never finds them.

use rusqlite::{Connection, OptionalExtension};

use crate::{
    error::StoreError,
    tables::dir_codec::{pack, unpack},
};

/// The SHA-256 of a block.
pub(crate) type Digest = [u8; 32];

/// One of the two tables of directory blocks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Shelf {
    /// The feeds that every peer is served: the user's, public follows, and those in `open_feed`.
    Open,
    /// The other quiet follows.
    Quiet,
}

impl Shelf {
    /// Both tables, the larger one first.
    pub(crate) const ALL: [Self; 2] = [Self::Open, Self::Quiet];

    /// The table that stores an account's directory blocks.
    pub(crate) fn of(conn: &Connection, account: i64) -> Result<Self, StoreError> {
        let mut find = conn.prepare_cached(
            "SELECT quiet AND account NOT IN open_feed FROM follow WHERE account = ?",
        )?;
        let quiet: Option<bool> = find.query_row([account], |row| row.get(0)).optional()?;
        Ok(match quiet {
            Some(true) => Self::Quiet,
            _ => Self::Open,
        })
    }

    pub(crate) fn other(self) -> Self {
        match self {
            Self::Open => Self::Quiet,
            Self::Quiet => Self::Open,
        }
    }

    pub(crate) const fn table(self) -> &'static str {
        match self {
            Self::Open => "node",
            Self::Quiet => "node_quiet",
        }
    }

    /// The bytes of a block.
    pub(crate) fn get(
        self,
        conn: &Connection,
        digest: &Digest,
    ) -> Result<Option<Vec<u8>>, StoreError> {
        let sql = match self {
            Self::Open => "SELECT body FROM node WHERE digest = ?",
            Self::Quiet => "SELECT body FROM node_quiet WHERE digest = ?",
        };
        let mut find = conn.prepare_cached(sql)?;
        let mut rows = find.query([digest])?;
        let Some(row) = rows.next()? else {
            return Ok(None);
        };
        unpacked(row.get_ref(0)?.as_blob().unwrap_or_default()).map(Some)
    }

    pub(crate) fn has(self, conn: &Connection, digest: &Digest) -> Result<bool, StoreError> {
        Ok(self.uses(conn, digest)?.is_some())
    }

    /// A block's reference count, or `None` if it is not stored.
    pub(crate) fn uses(
        self,
        conn: &Connection,
        digest: &Digest,
    ) -> Result<Option<i64>, StoreError> {
        let sql = match self {
            Self::Open => "SELECT uses FROM node WHERE digest = ?",
            Self::Quiet => "SELECT uses FROM node_quiet WHERE digest = ?",
        };
        let mut find = conn.prepare_cached(sql)?;
        Ok(find.query_row([digest], |row| row.get(0)).optional()?)
    }
}

/// Looks up a directory block in both tables.
pub(crate) fn node(conn: &Connection, digest: &Digest) -> Result<Option<Vec<u8>>, StoreError> {
    for shelf in Shelf::ALL {
        if let Some(bytes) = shelf.get(conn, digest)? {
            return Ok(Some(bytes));
        }
    }
    Ok(None)
}

/// Encodes a block for storage.
pub(crate) fn packed(bytes: &[u8]) -> Vec<u8> {
    pack(bytes)
}

/// Decodes a stored block.
pub(crate) fn unpacked(body: &[u8]) -> Result<Vec<u8>, StoreError> {
    unpack(body).ok_or_else(|| StoreError::damaged("directory block"))
}
