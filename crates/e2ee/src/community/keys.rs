//! The forms in which a private community's entries hold keys and ciphertexts (spec 19.10).

use ourspace_protocol::hash::sha256;
use serde::{Deserialize, Serialize};

use crate::{chat::MessageId, encoding};

/// A key is named by the ID of the entry that brings it.
pub type KeyId = MessageId;
/// The start of a slot, which names its recipient.
pub type SlotTag = [u8; 8];

/// A tag, HPKE's `enc`, and the encrypted key.
pub(super) const SLOT_BYTES: usize = 8 + 32 + 48;
/// The most slots in one entry, and the most keys that one entry names.
pub(super) const MAX_SLOTS: usize = 300;
pub(super) const MAX_NAMED: usize = 64;

/// The X25519 key of a member or a link.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PublicKey(#[serde(with = "encoding::base64")] pub [u8; 32]);

impl PublicKey {
    pub fn tag(self) -> SlotTag {
        sha256(&self.0).first_chunk().copied().unwrap_or_default()
    }
}

/// A key that is encrypted with another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wrapped(#[serde(with = "encoding::base64")] pub [u8; 48]);

/// The public part of a new key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewKey {
    /// The key check value.
    pub check: MessageId,
    /// The keys that it replaces. Those that its maker had are wrapped, so that a newcomer reads the history.
    pub parents: Vec<(KeyId, Option<Wrapped>)>,
}

/// What makes a link a recipient of keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LinkAccess {
    pub key: PublicKey,
    /// The community's pre-shared key.
    pub psk: Wrapped,
    /// The heads when the link was made.
    pub after: Vec<KeyId>,
}

/// The encrypted part of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealed {
    /// A reader needs all of them.
    pub keys: Vec<KeyId>,
    pub salt: MessageId,
    #[serde(with = "encoding::base64")]
    pub data: Vec<u8>,
}
