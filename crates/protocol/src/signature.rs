//! Ethereum signatures: 64 bytes, verified by recovering the signer's address.
//!
//! To prevent malleability, only the compact form (EIP-2098: `r`, then `s` with the parity in its
//! top bit) with a low `s` (EIP-2) is accepted. Callers convert other forms on input.

use std::fmt;

use data_encoding::HEXLOWER;
use secp256k1::{
    Message,
    ecdsa::{RecoverableSignature, RecoveryId},
};

use crate::account::Account;

/// The method used to derive the signing hash.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Scheme {
    /// EIP-712 typed data, which wallets display field by field.
    TypedData,
    /// EIP-191 `personal_sign` over a text with the same fields, for wallets without
    /// EIP-712.
    PersonalText,
}

impl Scheme {
    /// The number on the wire.
    #[must_use]
    pub fn number(self) -> u64 {
        match self {
            Self::TypedData => 0,
            Self::PersonalText => 1,
        }
    }

    /// The scheme with this number, if there is one.
    #[must_use]
    pub fn from_number(number: u64) -> Option<Self> {
        match number {
            0 => Some(Self::TypedData),
            1 => Some(Self::PersonalText),
            _ => None,
        }
    }
}

/// A compact recoverable signature (EIP-2098).
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct Signature(pub [u8; 64]);

/// No address can be recovered: `r` or `s` is out of range, `s` is high, or the point
/// does not exist.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("the signature is malformed")]
pub struct SignatureError;

/// Half of the group order, the greatest `s` that EIP-2 allows.
const HALF_ORDER: [u8; 32] = [
    0x7f, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff,
    0x5d, 0x57, 0x6e, 0x73, 0x57, 0xa4, 0x50, 0x1d, 0xdf, 0xe9, 0x2f, 0x46, 0x68, 0x1b, 0x20, 0xa0,
];

impl Signature {
    /// Recovers the address that signed `hash`. To verify the signature, compare it with the
    /// expected signer.
    ///
    /// # Errors
    /// [`SignatureError`] if no key can be recovered.
    pub fn signer(&self, hash: &[u8; 32]) -> Result<Account, SignatureError> {
        self.public_key(hash).map(|xy| Account::of_public_key(&xy))
    }

    /// Recovers the public key that signed `hash`, as its x and y coordinates.
    ///
    /// # Errors
    /// [`SignatureError`] if no key can be recovered.
    pub fn public_key(&self, hash: &[u8; 32]) -> Result<[u8; 64], SignatureError> {
        let mut rs = self.0;
        let odd = rs[32] & 0x80 != 0;
        rs[32] &= 0x7f;
        if rs[32..] > HALF_ORDER[..] {
            return Err(SignatureError);
        }
        let parity = if odd {
            RecoveryId::One
        } else {
            RecoveryId::Zero
        };
        let signature =
            RecoverableSignature::from_compact(&rs, parity).map_err(|_| SignatureError)?;
        let key = signature
            .recover_ecdsa(Message::from_digest(*hash))
            .map_err(|_| SignatureError)?
            .serialize_uncompressed();
        let mut xy = [0; 64];
        xy.copy_from_slice(&key[1..]);
        Ok(xy)
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "0x{}", HEXLOWER.encode(&self.0))
    }
}

impl fmt::Debug for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}
