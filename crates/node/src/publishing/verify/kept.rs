//! A quick health check of stored media files, taking a few seconds at most.

use std::io;

use ourspace_protocol::dag::Cid;
use ourspace_store::StoreError;

use super::HomeCheckError;
use crate::home::Home;

/// Maximum bytes read per check.
const MAX_READ_BYTES: u64 = 256 << 20;

/// The result of a quick media check.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Kept {
    /// Number of stored files.
    pub files: u64,
    /// Number of files read in full.
    pub read: u64,
    /// Files that are missing or do not match their CID.
    pub damaged: Vec<Cid>,
}

/// Verifies up to 256 MiB of stored files, and checks only that the rest exist.
/// [`home()`](super::home()) verifies all of them.
///
/// # Errors
/// [`HomeCheckError`] if the store cannot be read.
pub fn kept(home: &Home) -> Result<Kept, HomeCheckError> {
    Ok(kept_within(home, MAX_READ_BYTES)?)
}

/// Like [`kept`], with another limit on the bytes that are read.
pub(crate) fn kept_within(home: &Home, mut left: u64) -> Result<Kept, StoreError> {
    let reader = home.store().read()?;
    let mut kept = Kept::default();
    reader.files::<StoreError>(|cid, size| {
        kept.files += 1;
        let whole = match reader.file(cid) {
            Ok(Some(mut file)) if size <= left => {
                left -= size;
                kept.read += 1;
                io::copy(&mut file, &mut io::sink()).is_ok_and(|read| read == size)
            }
            Ok(found) => found.is_some(),
            Err(_) => false,
        };
        if !whole {
            kept.damaged.push(cid);
        }
        Ok(())
    })?;
    Ok(kept)
}
