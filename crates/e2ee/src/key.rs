//! Symmetric keys: HKDF-SHA256 to derive them, ChaCha20-Poly1305 to use them.

use std::fmt;

use aws_lc_rs::aead::{Aad, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use chacha20::ChaCha20Rng;
use hkdf::Hkdf;
use hpke::rand_core::{Rng as _, SeedableRng};
use serde::{Deserialize, Serialize};
use sha2::Sha256;
use zeroize::{Zeroize, ZeroizeOnDrop};

use crate::{Invalid, encoding};

/// The size of an authentication tag.
pub(crate) const TAG_BYTES: usize = 16;

/// A 32-byte secret. `Debug` does not show it, and it is zeroized on drop.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize, Zeroize, ZeroizeOnDrop)]
pub struct Key(#[serde(with = "encoding::base64")] pub [u8; 32]);

impl fmt::Debug for Key {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Key(..)")
    }
}

impl Key {
    /// HKDF without a salt, over the concatenation of `info`. `N` is at most 64.
    #[must_use]
    pub fn derive<const N: usize>(&self, info: &[&[u8]]) -> [u8; N] {
        const { assert!(N <= 64) };
        let mut out = [0; N];
        let expanded = Hkdf::<Sha256>::new(None, &self.0).expand_multi_info(info, &mut out);
        debug_assert!(expanded.is_ok(), "only a longer output can fail");
        out
    }

    /// Encrypts in place and appends the tag. A counter must not be used twice with one key.
    pub(crate) fn seal(&self, counter: u64, aad: &[u8], data: &mut Vec<u8>) -> Result<(), Invalid> {
        self.cipher()?
            .seal_in_place_append_tag(nonce(counter), Aad::from(aad), data)
            .map_err(|_| Invalid::Format)
    }

    /// Decrypts in place and removes the tag.
    pub(crate) fn open(&self, counter: u64, aad: &[u8], data: &mut Vec<u8>) -> Result<(), Invalid> {
        let cipher = self.cipher()?;
        let opened = cipher.open_in_place(nonce(counter), Aad::from(aad), data);
        let length = opened.map_err(|_| Invalid::Authentication)?.len();
        data.truncate(length);
        Ok(())
    }

    fn cipher(&self) -> Result<LessSafeKey, Invalid> {
        let key = UnboundKey::new(&CHACHA20_POLY1305, &self.0);
        key.map(LessSafeKey::new).map_err(|_| Invalid::Format)
    }
}

fn nonce(counter: u64) -> Nonce {
    let mut nonce = [0; 12];
    nonce[4..].copy_from_slice(&counter.to_be_bytes());
    Nonce::assume_unique_for_key(nonce)
}

/// A CSPRNG. Seed it from the operating system, except for test vectors.
pub struct Rng(pub(crate) ChaCha20Rng);

impl fmt::Debug for Rng {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Rng(..)")
    }
}

impl Rng {
    /// A generator with this seed.
    #[must_use]
    pub fn new(seed: [u8; 32]) -> Self {
        Self(ChaCha20Rng::from_seed(seed))
    }

    /// Random bytes.
    pub fn bytes<const N: usize>(&mut self) -> [u8; N] {
        let mut bytes = [0; N];
        self.0.fill_bytes(&mut bytes);
        bytes
    }

    /// A random key.
    pub fn key(&mut self) -> Key {
        Key(self.bytes())
    }
}
