//! Announcements: a record and its delta, as broadcast to followers.
//!
//! An announcement is self-authenticating. Forwarders check only the signature and the delta's size
//! and hash; only nodes that mirror the feed validate the delta's effect on it.

use crate::{
    delta::DeltaError,
    hash::sha256,
    limits,
    record::SignedRecord,
    verify::{Context, KnownGrants, Refusal, Verified, verify},
};

/// The reason for rejecting an announcement.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AnnouncementError {
    /// The record failed verification.
    #[error(transparent)]
    Record(#[from] Refusal),
    /// The delta does not match the record.
    #[error(transparent)]
    Delta(#[from] DeltaError),
}

impl AnnouncementError {
    /// The name in traces and in JSON.
    #[must_use]
    pub fn name(&self) -> &'static str {
        match self {
            Self::Record(refusal) => refusal.name(),
            Self::Delta(error) => error.name(),
        }
    }

    /// Whether the sender is at fault. A future timestamp or a superseded epoch may be just clock
    /// skew or propagation delay, and an unknown version or scope a newer release.
    #[must_use]
    pub fn is_fault(&self) -> bool {
        !matches!(
            self,
            Self::Record(
                Refusal::FromTheFuture
                    | Refusal::EpochSuperseded
                    | Refusal::UnknownVersion(_)
                    | Refusal::UnknownScope
            )
        )
    }
}

/// A verified record and, if available, its hash-checked delta.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Announcement {
    record: Verified<SignedRecord>,
    delta: Option<Vec<u8>>,
}

impl Announcement {
    /// Verifies an untrusted announcement.
    pub fn check(
        record: &[u8],
        delta: Option<&[u8]>,
        context: Context,
        known: &mut KnownGrants,
    ) -> Result<Self, AnnouncementError> {
        // Run the cheap checks first.
        if delta.is_some_and(|delta| delta.len() > limits::DELTA_BYTES) {
            return Err(DeltaError::TooLarge.into());
        }
        let record = verify(record, context, known)?;
        Self::of(record, delta.map(<[u8]>::to_vec)).map_err(Into::into)
    }

    /// Puts a verified record and its delta together.
    ///
    /// # Errors
    /// [`DeltaError::TooLarge`], [`DeltaError::HashMismatch`].
    pub fn of(record: Verified<SignedRecord>, delta: Option<Vec<u8>>) -> Result<Self, DeltaError> {
        if let Some(delta) = &delta {
            if delta.len() > limits::DELTA_BYTES {
                return Err(DeltaError::TooLarge);
            }
            if sha256(delta) != record.record().delta {
                return Err(DeltaError::HashMismatch);
            }
        }
        Ok(Self { record, delta })
    }

    /// The record.
    #[must_use]
    pub fn record(&self) -> &Verified<SignedRecord> {
        &self.record
    }

    /// The encoded delta. May be absent even if the record refers to one.
    #[must_use]
    pub fn delta(&self) -> Option<&[u8]> {
        self.delta.as_deref()
    }

    /// Combined size of the record and delta, in bytes.
    #[must_use]
    pub fn size(&self) -> usize {
        self.record.get().to_bytes().len() + self.delta.as_ref().map_or(0, Vec::len)
    }
}
