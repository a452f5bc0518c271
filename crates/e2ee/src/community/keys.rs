//! The forms in which a private community's entries hold keys and ciphertexts (spec 19.10).

use ourspace_protocol::hash::sha256;
use serde::{Deserialize, Serialize};

use crate::{chat::MessageId, encoding};

/// A key is named by the ID of the entry that brings it.
pub type KeyId = MessageId;
/// The start of a slot, which names its recipient.
pub type SlotTag = [u8; 8];

/// The most bytes of slots in one entry, and the most wrapped keys.
pub(super) const SLOTS_BYTES: usize = 26_400;
pub(super) const MAX_WRAPS: usize = 300;
/// The most keys that a ciphertext, a link or a key of version 0.5 names.
pub(super) const MAX_NAMED: usize = 64;

/// The size of a slot: a tag, HPKE's `enc`, and the encrypted key.
pub(super) fn slot_bytes(is_xwing: bool) -> usize {
    8 + if is_xwing { 1_120 } else { 32 } + 48
}

/// The X25519 key of a device, a link or a community key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct PublicKey(#[serde(with = "encoding::base64")] pub [u8; 32]);

impl PublicKey {
    pub fn tag(self) -> SlotTag {
        sha256(&self.0).first_chunk().copied().unwrap_or_default()
    }
}

/// An X-Wing public key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct XWingKey(#[serde(with = "encoding::base64")] pub Vec<u8>);

impl XWingKey {
    pub(super) fn is_valid(&self) -> bool {
        self.0.len() == 1_216
    }
}

/// The public keys of one secret. A slot has the tag of the first, whichever it is encrypted to.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recipient {
    pub key: PublicKey,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub xwing: Option<XWingKey>,
}

/// What makes a member key one of a device's prekeys, which it replaces and later erases.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Prekey {
    pub serial: u64,
    pub xwing: XWingKey,
    /// Whether the device has no earlier one, because it is new or has lost them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub first: bool,
}

/// A key that is encrypted with another.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Wrapped(#[serde(with = "encoding::base64")] pub [u8; 48]);

/// The public part of a key that a group's setting brings, or a `ban`, `dismiss` or `rotate` of version 0.5.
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
    /// The keys that its maker could write with, which say what bans they knew of.
    pub after: Vec<KeyId>,
}

/// The encrypted part of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sealed {
    /// A reader needs all of them. Without any, it is the key that the entry brings.
    pub keys: Vec<KeyId>,
    pub salt: MessageId,
    #[serde(with = "encoding::base64")]
    pub data: Vec<u8>,
}

/// The short form of an account in a key's `readers`.
pub type ReaderTag = [u8; 8];
