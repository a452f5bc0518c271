//! Deltas: the changes between two consecutive versions of a feed.
//!
//! A delta is sent with its record, which contains its hash, so it can be verified and shown
//! immediately. Applying it to its base tree yields the new root without fetching any blocks.

use crate::{
    cbor::{CborError, Reader, Writer},
    dag::cid::Cid,
    feed::{
        check,
        model::{Follows, ItemId, Tombstone, canonical},
        set::Changes,
    },
    hash::sha256,
    limits,
    time::Millis,
};

/// Changes to a feed's source data. Items and the profile only reference files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Delta {
    /// Root of the base tree, from one of the record's parents. `None` for a feed's first version.
    pub base: Option<Cid>,
    /// The changes to apply.
    pub changes: Changes,
}

/// An error encoding or decoding a delta.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum DeltaError {
    /// More than [`limits::DELTA_BYTES`].
    #[error("the delta is larger than {} bytes", limits::DELTA_BYTES)]
    TooLarge,
    /// Its SHA-256 is not the one in the record.
    #[error("the delta does not match the hash in the record")]
    HashMismatch,
    /// Not the deterministic encoding.
    #[error("malformed delta: {0}")]
    Malformed(#[from] CborError),
    /// An item, profile or follow is not valid canonical JSON.
    #[error("the delta contains a malformed {0}")]
    Source(&'static str),
}

impl DeltaError {
    /// The name in the test vectors and in JSON.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::TooLarge => "too_large",
            Self::HashMismatch => "hash_mismatch",
            Self::Malformed(CborError::Version(_)) => "unknown_version",
            Self::Malformed(_) => "malformed",
            Self::Source(_) => "malformed_source",
        }
    }
}

impl Delta {
    /// Whether all changes are valid in a record with timestamp `at`.
    #[must_use]
    pub fn is_allowed(&self, at: Millis) -> bool {
        let changes = &self.changes;
        let profile = changes.profile.as_ref();
        changes.items.iter().all(|item| check::item(item).is_ok())
            && changes
                .tombstones
                .iter()
                .all(|dead| check::tombstone(dead).is_ok())
            && profile.is_none_or(|profile| check::profile(profile).is_ok())
            && check::follows(&changes.follows).is_ok()
            && check::bounded(changes, at).is_ok()
    }

    /// Encodes the delta as an array: version (1), base or null, items as canonical JSON,
    /// tombstones as (date, ID) pairs, then profile and follows as canonical JSON or null.
    ///
    /// # Errors
    /// [`DeltaError::TooLarge`], in which case the change is distributed only as a tree.
    pub fn to_bytes(&self) -> Result<Vec<u8>, DeltaError> {
        let mut writer = Writer::new();
        writer.array(6);
        writer.uint(1);
        match &self.base {
            Some(base) => writer.link(base),
            None => writer.null(),
        }
        writer.array(self.changes.items.len());
        for item in &self.changes.items {
            writer.text(&canonical(item));
            // Fail early: an import may have 100,000 items.
            if writer.size() > limits::DELTA_BYTES {
                return Err(DeltaError::TooLarge);
            }
        }
        writer.array(self.changes.tombstones.len());
        for tombstone in &self.changes.tombstones {
            writer.array(2);
            writer.uint(tombstone.date);
            writer.bytes(&tombstone.id.0);
        }
        match &self.changes.profile {
            Some(profile) => writer.text(&canonical(profile)),
            None => writer.null(),
        }
        if self.changes.follows.is_empty() {
            writer.null();
        } else {
            writer.text(&canonical(&self.changes.follows));
        }
        let bytes = writer.finish();
        if bytes.len() > limits::DELTA_BYTES {
            Err(DeltaError::TooLarge)
        } else {
            Ok(bytes)
        }
    }

    /// Decodes a delta, checking it against `hash` from a verified record.
    ///
    /// Items are well-formed but not yet [checked](crate::feed::check) against their limits.
    ///
    /// # Errors
    /// [`DeltaError`] if the bytes are invalid or do not match the hash.
    pub fn from_bytes(bytes: &[u8], hash: &[u8; 32]) -> Result<Self, DeltaError> {
        if bytes.len() > limits::DELTA_BYTES {
            return Err(DeltaError::TooLarge);
        }
        if sha256(bytes) != *hash {
            return Err(DeltaError::HashMismatch);
        }
        let mut reader = Reader::new(bytes);
        reader.version_1(6)?;
        let base = if reader.null() {
            None
        } else {
            Some(reader.link()?)
        };
        let mut items = Vec::new();
        for _ in 0..reader.array(bytes.len())? {
            items.push(source(&mut reader, "item")?);
        }
        let mut tombstones = Vec::new();
        for _ in 0..reader.array(bytes.len())? {
            reader.array_of(2)?;
            let date = reader.uint()?;
            tombstones.push(Tombstone {
                date,
                id: ItemId(reader.array_bytes()?),
            });
        }
        let profile = if reader.null() {
            None
        } else {
            Some(source(&mut reader, "profile")?)
        };
        let follows: Follows = if reader.null() {
            Follows::new()
        } else {
            let follows = source(&mut reader, "follow list")?;
            if follows == Follows::new() {
                // An empty list must be encoded as null.
                return Err(DeltaError::Source("follow list"));
            }
            follows
        };
        reader.end()?;
        Ok(Self {
            base,
            changes: Changes {
                items,
                tombstones,
                profile,
                follows,
            },
        })
    }
}

/// Reads a source value from a string of canonical JSON.
fn source<T: serde::Serialize + serde::de::DeserializeOwned>(
    reader: &mut Reader<'_>,
    what: &'static str,
) -> Result<T, DeltaError> {
    let text = reader.text(limits::DELTA_BYTES)?;
    let value: T = serde_json::from_str(text).map_err(|_| DeltaError::Source(what))?;
    // Require the canonical form, or equal deltas could have different hashes.
    if canonical(&value) == text {
        Ok(value)
    } else {
        Err(DeltaError::Source(what))
    }
}
