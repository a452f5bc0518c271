//! Blocks, links and block sources.

use std::collections::{BTreeMap, HashMap};

use super::cid::{Cid, Codec};
use super::wire::PbError;
use crate::limits::{BLOCK_BYTES, DIRECTORY_ENTRIES, NAME_BYTES, PATH_DEPTH, TSIZE};

/// An error in a DAG or in an operation on it.
#[derive(Debug, thiserror::Error)]
pub enum DagError {
    /// The source does not hold a block that is needed.
    #[error("block {0} is missing; download it first")]
    Absent(Cid),
    /// The source returned data that does not match the CID.
    #[error("the data for block {0} does not match its CID")]
    Corrupt(Cid),
    /// The source failed.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// A block is not a valid node in the UnixFS profile.
    #[error("could not read block {cid}: {error}")]
    Node {
        /// The block.
        cid: Cid,
        /// The decoding error.
        error: PbError,
    },
    /// A block decodes, but is inconsistent with itself or its parent.
    #[error("block {cid}: {what}")]
    Shape {
        /// The block.
        cid: Cid,
        /// The contradiction.
        what: &'static str,
    },
    /// A file where a directory is needed, or the other way round.
    #[error("block {0} is not a {1}")]
    Kind(Cid, &'static str),
    /// More blocks, bytes, depth or entries than the caller allows.
    #[error("the DAG below {0} exceeds the limit of {1}")]
    Limit(Cid, &'static str),
    /// A path that has an invalid segment or is too deep.
    #[error(
        "invalid path {0:?}: it can have at most {PATH_DEPTH} segments, each 1 to {NAME_BYTES} \
         bytes, without NUL, and not \".\" or \"..\""
    )]
    Path(String),
    /// Changes that are not sorted by path, or that repeat a path.
    #[error("changes must be sorted by path, without duplicates; {0:?} is out of order")]
    Unsorted(String),
    /// A change adds an entry under a file.
    #[error("{0:?} is a file and cannot have entries; delete it in the same change")]
    BelowFile(String),
    /// More entries than a directory may have.
    #[error("a directory cannot have more than {DIRECTORY_ENTRIES} entries")]
    TooManyEntries,
    /// Cumulative sizes beyond 2^53 - 1.
    #[error("the total file size exceeds 2^53 - 1 bytes")]
    TooLarge,
    /// Two names of one directory have the same 64-bit hash.
    #[error("the name {0:?} collides with another name in the same directory; rename one of them")]
    Collision(String),
}

/// A failure to read from a block source.
#[derive(Debug, thiserror::Error)]
#[error("block store error: {0}")]
pub struct SourceError(#[source] Box<dyn std::error::Error + Send + Sync>);

impl SourceError {
    /// Wraps a store's own error.
    pub fn new(error: impl Into<Box<dyn std::error::Error + Send + Sync>>) -> Self {
        Self(error.into())
    }
}

/// A block whose bytes match its CID by construction.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Block {
    cid: Cid,
    bytes: Vec<u8>,
}

impl Block {
    /// Creates a block by hashing `bytes`.
    #[must_use]
    pub fn new(codec: Codec, bytes: Vec<u8>) -> Self {
        Self {
            cid: Cid::of(codec, &bytes),
            bytes,
        }
    }

    /// Verifies untrusted bytes against `cid`.
    ///
    /// # Errors
    /// [`DagError::Corrupt`] if they do not match; [`DagError::Limit`], before hashing, if they
    /// exceed [`BLOCK_BYTES`].
    pub fn check(cid: Cid, bytes: Vec<u8>) -> Result<Self, DagError> {
        if bytes.len() > BLOCK_BYTES {
            return Err(DagError::Limit(cid, "block size"));
        }
        if !cid.matches(&bytes) {
            return Err(DagError::Corrupt(cid));
        }
        Ok(Self { cid, bytes })
    }

    /// The block's CID.
    #[must_use]
    pub const fn cid(&self) -> Cid {
        self.cid
    }

    /// The block's bytes.
    #[must_use]
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Consumes the block and returns its bytes.
    #[must_use]
    pub fn into_bytes(self) -> Vec<u8> {
        self.bytes
    }
}

/// A directory's link to an entry: its CID and cumulative size.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Link {
    /// The entry's root block.
    pub cid: Cid,
    /// Total bytes of the entry's blocks, counting each once per link. For a file built with this
    /// profile, it is [`tsize_of`](super::file::tsize_of) its length.
    pub tsize: u64,
}

/// An untrusted source of blocks. Callers verify its data through [`load`].
pub trait BlockSource {
    /// Returns the bytes stored for `cid`, if any.
    ///
    /// # Errors
    /// If the source fails, such as on a disk error. A missing block is not an error.
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError>;

    /// The length that [`get`](Self::get) would return, for presence checks. Override it if the
    /// length is known without reading the block.
    ///
    /// # Errors
    /// As [`get`](Self::get).
    fn length(&self, cid: &Cid) -> Result<Option<usize>, SourceError> {
        Ok(self.get(cid)?.map(|bytes| bytes.len()))
    }

    /// A block of one of these guarded feeds (spec 8.14), which [`get`](Self::get) does not return.
    ///
    /// # Errors
    /// As [`get`](Self::get).
    fn get_guarded(
        &self,
        _cid: &Cid,
        _feeds: &std::collections::BTreeSet<crate::account::Account>,
    ) -> Result<Option<Vec<u8>>, SourceError> {
        Ok(None)
    }
}

impl BlockSource for HashMap<Cid, Vec<u8>> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        Ok(Self::get(self, cid).cloned())
    }
}

impl BlockSource for BTreeMap<Cid, Vec<u8>> {
    fn get(&self, cid: &Cid) -> Result<Option<Vec<u8>>, SourceError> {
        Ok(Self::get(self, cid).cloned())
    }
}

/// A block from `source`, checked against its CID.
///
/// # Errors
/// [`DagError::Absent`], [`DagError::Corrupt`], [`DagError::Limit`], or the source's own.
pub fn load(source: &dyn BlockSource, cid: Cid) -> Result<Block, DagError> {
    let bytes = source.get(&cid)?.ok_or(DagError::Absent(cid))?;
    Block::check(cid, bytes)
}

/// Whether `name` is a valid directory entry name.
#[must_use]
pub fn is_name(name: &str) -> bool {
    (1..=NAME_BYTES).contains(&name.len())
        && name != "."
        && name != ".."
        && !name.bytes().any(|byte| byte == 0 || byte == b'/')
}

/// Adds cumulative sizes.
pub(super) fn add_tsize(sum: u64, more: u64) -> Result<u64, DagError> {
    sum.checked_add(more)
        .filter(|&sum| sum <= TSIZE)
        .ok_or(DagError::TooLarge)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn block_must_match_its_cid_and_the_size_limit() {
        let cid = Cid::of(Codec::Raw, b"abc");
        assert_eq!(Block::check(cid, b"abc".to_vec()).unwrap().bytes(), b"abc");
        let wrong = Block::check(cid, b"abd".to_vec());
        assert!(matches!(wrong, Err(DagError::Corrupt(c)) if c == cid));
        let big = vec![0; BLOCK_BYTES + 1];
        let cid = Cid::of(Codec::Raw, &big);
        assert!(matches!(Block::check(cid, big), Err(DagError::Limit(..))));
    }

    #[test]
    fn names_are_checked() {
        for good in [
            "a",
            "...",
            ".well-known",
            "ü",
            " ",
            "a\\b",
            &"n".repeat(255),
        ] {
            assert!(is_name(good), "{good}");
        }
        for bad in ["", ".", "..", "a/b", "/", "a\0", &"n".repeat(256)] {
            assert!(!is_name(bad), "{bad}");
        }
    }
}
