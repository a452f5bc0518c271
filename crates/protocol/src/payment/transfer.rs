//! Transfers and transaction hashes.

use std::{fmt, str::FromStr};

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use super::amount::Units;
use crate::account::Account;

/// A movement of a chain's native currency or of an ERC-20 token.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Transfer {
    /// The recipient.
    pub to: Account,
    /// The token's contract; `None` for the native currency.
    pub token: Option<Account>,
    /// The amount.
    pub amount: Units,
}

/// The hash that identifies a transaction.
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct TxHash(pub [u8; 32]);

/// A text is not a transaction hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("not a transaction hash: expected 0x followed by 64 hexadecimal digits")]
pub struct TxHashError;

impl TxHash {
    /// Parses a hash, or a block explorer's link that ends in one.
    pub fn pasted(text: &str) -> Result<Self, TxHashError> {
        let path = text.split(['?', '#']).next().unwrap_or(text);
        path.rsplit('/').next().unwrap_or(path).parse()
    }
}

impl FromStr for TxHash {
    type Err = TxHashError;

    fn from_str(text: &str) -> Result<Self, TxHashError> {
        let digits = text.trim().strip_prefix("0x").ok_or(TxHashError)?;
        let bytes = HEXLOWER_PERMISSIVE.decode(digits.as_bytes());
        let bytes = bytes.ok().and_then(|bytes| bytes.try_into().ok());
        bytes.map(Self).ok_or(TxHashError)
    }
}

impl fmt::Display for TxHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{}", HEXLOWER.encode(&self.0))
    }
}

impl fmt::Debug for TxHash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl Serialize for TxHash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for TxHash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let hash = String::deserialize(deserializer)?.parse();
        hash.map_err(serde::de::Error::custom)
    }
}
