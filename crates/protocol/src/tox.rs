//! Tox public keys and Tox IDs, and the kinds of peer that a conversation can have.

use std::{
    cmp::Ordering,
    fmt,
    hash::{Hash, Hasher},
    str::FromStr,
};

use data_encoding::{HEXUPPER, HEXUPPER_PERMISSIVE};
use serde::{Deserialize, Deserializer, Serialize, Serializer, de::Error as _};

use crate::account::Account;

/// Text that is not a Tox ID or key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ToxError {
    /// The length or the digits are wrong.
    #[error("a Tox ID has 76 hexadecimal digits, and a Tox key 64")]
    Format,
    /// The checksum is wrong.
    #[error("that Tox ID has a typo (its checksum does not match)")]
    Checksum,
}

/// The long-term public key of a Tox client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct ToxKey(pub [u8; 32]);

/// The address for Tox friend requests: a key, a 4-byte nospam value and a 2-byte checksum.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ToxId([u8; 38]);

/// The other side of a conversation.
///
/// A group's ID is written and stored like a Tox key, so parsing gives [`Self::Tox`] for both, and the store
/// tells them apart. Peers are therefore compared by their bytes alone.
#[derive(Clone, Copy, Debug)]
pub enum Peer {
    /// An OurSpace account, with all its devices.
    Account(Account),
    /// A group or a community.
    Group([u8; 32]),
    /// Another Tox client.
    Tox(ToxKey),
}

impl Ord for Peer {
    fn cmp(&self, other: &Self) -> Ordering {
        let [own, other] = [self, other].map(Self::as_bytes);
        (own.len(), own).cmp(&(other.len(), other))
    }
}

impl PartialOrd for Peer {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl PartialEq for Peer {
    fn eq(&self, other: &Self) -> bool {
        self.as_bytes() == other.as_bytes()
    }
}

impl Eq for Peer {}

impl Hash for Peer {
    fn hash<H: Hasher>(&self, state: &mut H) {
        self.as_bytes().hash(state);
    }
}

impl ToxId {
    /// Checks the length and the checksum.
    pub fn from_bytes(bytes: &[u8]) -> Result<Self, ToxError> {
        let id = Self(bytes.try_into().map_err(|_| ToxError::Format)?);
        let pairs = bytes.as_chunks().0.iter();
        let sum = pairs.fold(0, |sum, pair| sum ^ u16::from_be_bytes(*pair));
        (sum == 0).then_some(id).ok_or(ToxError::Checksum)
    }

    /// The raw bytes.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8; 38] {
        &self.0
    }

    /// Its public key.
    #[must_use]
    pub fn key(&self) -> ToxKey {
        ToxKey(self.0.first_chunk().copied().unwrap_or_default())
    }
}

impl Peer {
    /// The 20 bytes of an account, or the 32 of a group or a key.
    #[must_use]
    pub fn as_bytes(&self) -> &[u8] {
        match self {
            Self::Account(account) => &account.0,
            Self::Group(bytes) | Self::Tox(ToxKey(bytes)) => bytes,
        }
    }

    /// The inverse of [`as_bytes`](Self::as_bytes).
    #[must_use]
    pub fn from_bytes(bytes: &[u8]) -> Option<Self> {
        let account = bytes.try_into().map(|bytes| Self::Account(Account(bytes)));
        account
            .or(bytes.try_into().map(|bytes| Self::Tox(ToxKey(bytes))))
            .ok()
    }

    /// The account, if it is one.
    #[must_use]
    pub fn account(self) -> Option<Account> {
        match self {
            Self::Account(account) => Some(account),
            Self::Group(_) | Self::Tox(_) => None,
        }
    }
}

/// Decodes hexadecimal digits in either case, ignoring white space and a `tox:` prefix.
fn decode(text: &str) -> Result<Vec<u8>, ToxError> {
    let text = text
        .split_whitespace()
        .collect::<String>()
        .to_ascii_uppercase();
    let digits = text.strip_prefix("TOX:").unwrap_or(&text);
    HEXUPPER_PERMISSIVE
        .decode(digits.as_bytes())
        .map_err(|_| ToxError::Format)
}

impl FromStr for ToxKey {
    type Err = ToxError;

    fn from_str(text: &str) -> Result<Self, ToxError> {
        decode(text)?
            .try_into()
            .map(Self)
            .map_err(|_| ToxError::Format)
    }
}

impl FromStr for ToxId {
    type Err = ToxError;

    fn from_str(text: &str) -> Result<Self, ToxError> {
        Self::from_bytes(&decode(text)?)
    }
}

impl FromStr for Peer {
    type Err = ToxError;

    fn from_str(text: &str) -> Result<Self, ToxError> {
        let account = text.parse().map(Self::Account);
        account.or_else(|_| text.parse().map(Self::Tox))
    }
}

impl fmt::Display for ToxKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXUPPER.encode(&self.0))
    }
}

impl fmt::Display for ToxId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXUPPER.encode(&self.0))
    }
}

impl fmt::Display for Peer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Account(account) => account.fmt(f),
            Self::Group(bytes) | Self::Tox(ToxKey(bytes)) => ToxKey(*bytes).fmt(f),
        }
    }
}

macro_rules! serde_as_text {
    ($($name:ty),*) => {$(
        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, to: S) -> Result<S::Ok, S::Error> {
                to.collect_str(self)
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(from: D) -> Result<Self, D::Error> {
                String::deserialize(from)?.parse().map_err(D::Error::custom)
            }
        }
    )*};
}

serde_as_text!(ToxKey, ToxId, Peer);
