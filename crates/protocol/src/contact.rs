//! Entries of the contact DHT, as the nodes that store them see them (spec 14.3).
//!
//! An entry is opaque. It is signed by a one-time key, its owner, so that only its publisher can
//! replace it. `ourspace-e2ee` derives the DHT keys and encrypts the payload.

use crate::{
    account::Account,
    hash::sha256,
    seams::{Signer, SignerError},
    signature::Signature,
    time::Millis,
};

/// The size of every entry.
pub const ENTRY_BYTES: usize = 512;
/// The size of the payload, between the time and the signature.
pub const PAYLOAD_BYTES: usize = ENTRY_BYTES - 8 - 64;
/// The most entries under one key.
pub const ENTRIES_PER_KEY: usize = 32;
/// An entry expires 30 days after it was issued.
pub const LIFETIME: Millis = 30 * 24 * 3_600_000;
/// How far an entry may be dated ahead of the reader's clock: a day.
const MAX_CLOCK_SKEW: Millis = 24 * 3_600_000;

const LABEL: &[u8] = b"ourspace/contact-entry/1";

/// A key of the contact DHT.
pub type DhtKey = [u8; 32];

/// An entry is not valid.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum EntryError {
    /// It does not have [`ENTRY_BYTES`].
    #[error("the contact entry has the wrong size")]
    Size,
    /// No key can be recovered from its signature.
    #[error("the contact entry has an invalid signature")]
    Signature,
    /// It has expired, or is dated in the future.
    #[error("the contact entry has expired or is dated in the future")]
    Time,
}

/// An entry whose owner and time have been checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The address of the key that signed it.
    pub owner: Account,
    /// When it was issued. A later entry of the same owner replaces it.
    pub issued: Millis,
    /// Ciphertext, or random bytes after a withdrawal.
    pub payload: &'a [u8; PAYLOAD_BYTES],
}

impl<'a> Entry<'a> {
    /// Encodes and signs an entry.
    pub fn sign(
        key: &DhtKey,
        issued: Millis,
        payload: &[u8; PAYLOAD_BYTES],
        owner: &dyn Signer,
    ) -> Result<Vec<u8>, SignerError> {
        let body = [&issued.to_be_bytes()[..], payload].concat();
        let signature = owner.sign(&sha256(&[LABEL, key, &body].concat()))?;
        Ok([&body[..], &signature.0].concat())
    }

    /// Checks an entry that was stored under `key`.
    pub fn verify(key: &DhtKey, bytes: &'a [u8], now: Millis) -> Result<Self, EntryError> {
        let (body, signature) = bytes.split_last_chunk().ok_or(EntryError::Size)?;
        let (issued, payload) = body.split_first_chunk().ok_or(EntryError::Size)?;
        let payload = payload.try_into().map_err(|_| EntryError::Size)?;
        let issued = Millis::from_be_bytes(*issued);
        if issued > now.saturating_add(MAX_CLOCK_SKEW) || has_expired(issued, now) {
            return Err(EntryError::Time);
        }
        let owner = Signature(*signature).signer(&sha256(&[LABEL, key, body].concat()));
        Ok(Self {
            owner: owner.map_err(|_| EntryError::Signature)?,
            issued,
            payload,
        })
    }
}

/// Whether an entry that was issued at this time has expired.
#[must_use]
pub fn has_expired(issued: Millis, now: Millis) -> bool {
    issued.saturating_add(LIFETIME) <= now
}
