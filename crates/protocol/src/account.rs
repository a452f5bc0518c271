//! Accounts: Ethereum addresses, the only form of identity.
//!
//! Text forms: EIP-55 (`0x` and 40 hex digits whose case is a checksum), CAIP-10 (`eip155:1:0x…`)
//! and DID (`did:pkh:eip155:1:0x…`).

use std::{
    collections::HashMap,
    fmt,
    str::FromStr,
    sync::{LazyLock, Mutex},
};

use data_encoding::HEXLOWER_PERMISSIVE;

use crate::hash::keccak256;

/// An Ethereum address. Ordered by its bytes.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Account(pub [u8; 20]);

/// An error in parsing an account address.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum AccountError {
    /// Not `0x` and 40 hex digits.
    #[error("not an address: expected 0x followed by 40 hexadecimal digits")]
    Form,
    /// Mixed case that does not match the EIP-55 checksum: a digit is probably mistyped.
    #[error("the address has a typo: its checksum does not match")]
    Checksum,
}

impl Account {
    /// The address of an uncompressed public key without its leading `0x04` byte.
    #[must_use]
    pub fn of_public_key(xy: &[u8; 64]) -> Self {
        let hash = keccak256(xy);
        let mut address = [0; 20];
        address.copy_from_slice(&hash[12..]);
        Self(address)
    }

    /// Reads `0x` and 40 hex digits, ignoring their case.
    fn from_hex(text: &str) -> Result<Self, AccountError> {
        let digits = text.strip_prefix("0x").filter(|digits| digits.len() == 40);
        let digits = digits.ok_or(AccountError::Form)?;
        let mut bytes = [0; 20];
        HEXLOWER_PERMISSIVE
            .decode_mut(digits.as_bytes(), &mut bytes)
            .map_err(|_| AccountError::Form)?;
        Ok(Self(bytes))
    }

    /// The account as a DID: `did:pkh:eip155:1:0x…`.
    #[must_use]
    pub fn did(&self) -> String {
        format!("did:pkh:eip155:1:{self}")
    }

    /// The abbreviation `0x1234…abcd`, for display only: it does not identify the account.
    #[must_use]
    pub fn short(&self) -> String {
        let text = self.to_string();
        [&text[..6], "…", &text[38..]].concat()
    }
}

impl fmt::Display for Account {
    /// EIP-55.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        // Follow lists and rosters are written in full for every change.
        const MAX_CACHED: usize = 14_000;
        static CACHE: LazyLock<Mutex<HashMap<Account, [u8; 42]>>> = LazyLock::new(Mutex::default);
        let text = match CACHE.try_lock() {
            Ok(mut cache) => {
                if cache.len() == MAX_CACHED {
                    cache.clear();
                }
                *cache.entry(*self).or_insert_with(|| checksummed(*self))
            }
            Err(_) => checksummed(*self),
        };
        f.write_str(str::from_utf8(&text).map_err(|_| fmt::Error)?)
    }
}

fn checksummed(account: Account) -> [u8; 42] {
    let mut text = [b'0'; 42];
    text[1] = b'x';
    let digits = &mut text[2..];
    HEXLOWER_PERMISSIVE.encode_mut(&account.0, digits);
    let hash = keccak256(digits);
    for (at, digit) in digits.iter_mut().enumerate() {
        if hash[at / 2] >> (7 - at % 2 * 4) & 1 == 1 {
            digit.make_ascii_uppercase();
        }
    }
    text
}

impl fmt::Debug for Account {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for Account {
    type Err = AccountError;

    /// Reads EIP-55, all-lower or all-upper hex, with an optional CAIP-10, DID,
    /// `ethereum:` or `ourspace:` prefix.
    fn from_str(text: &str) -> Result<Self, AccountError> {
        let text = text.trim();
        let hex = ["did:pkh:eip155:1:", "eip155:1:", "ethereum:", "ourspace:"]
            .iter()
            .find_map(|prefix| text.strip_prefix(prefix))
            .unwrap_or(text);
        let account = Self::from_hex(hex)?;
        let has = |case: fn(&u8) -> bool| hex.as_bytes()[2..].iter().any(case);
        let is_mixed = has(u8::is_ascii_lowercase) && has(u8::is_ascii_uppercase);
        if is_mixed && account.to_string() != hex {
            return Err(AccountError::Checksum);
        }
        Ok(account)
    }
}

impl serde::Serialize for Account {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> serde::Deserialize<'de> for Account {
    /// Accepts only the EIP-55 form, since canonical JSON has one encoding per value.
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        match Self::from_hex(&text) {
            Ok(account) if account.to_string() == text => Ok(account),
            _ => Err(match text.parse::<Self>() {
                Ok(_) => serde::de::Error::custom("address is not in EIP-55 checksum form"),
                Err(error) => serde::de::Error::custom(error),
            }),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn eip55_examples() {
        // Test vectors from EIP-55.
        for text in [
            "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed",
            "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359",
            "0xdbF03B407c01E7cD3CBea99509d93f8DDDC8C6FB",
            "0xD1220A0cf47c7B9Be7A2E6BA89F429762e7b9aDb",
        ] {
            let account: Account = text.parse().unwrap();
            assert_eq!(account.to_string(), text);
            assert_eq!(account.did().parse::<Account>().unwrap(), account);
            let lower: Account = text.to_lowercase().parse().unwrap();
            assert_eq!(lower, account);
        }
    }

    #[test]
    fn mistyped_address_is_rejected() {
        let wrong = "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD";
        assert_eq!(wrong.parse::<Account>(), Err(AccountError::Checksum));
        assert_eq!("0x12".parse::<Account>(), Err(AccountError::Form));
        assert_eq!("alice".parse::<Account>(), Err(AccountError::Form));
    }
}
