//! The protocol's hash functions.

use aws_lc_rs::digest::{Context, SHA1_FOR_LEGACY_USE_ONLY, SHA256};
use sha3::Digest as _;

/// SHA-256 (FIPS 180-4), used for CIDs, deltas and all other content.
#[must_use]
pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    Sha256::of(bytes)
}

/// An incremental hash of `N` bytes: [`Sha1`] or [`Sha256`].
#[derive(Clone)]
pub struct Sha<const N: usize>(Context);

/// SHA-1, which git and BitTorrent require. Integrity never depends on it alone.
pub type Sha1 = Sha<20>;
/// SHA-256.
pub type Sha256 = Sha<32>;

impl Default for Sha1 {
    fn default() -> Self {
        Self(Context::new(&SHA1_FOR_LEGACY_USE_ONLY))
    }
}

impl Default for Sha256 {
    fn default() -> Self {
        Self(Context::new(&SHA256))
    }
}

impl<const N: usize> std::fmt::Debug for Sha<N> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        self.0.algorithm().fmt(f)
    }
}

impl<const N: usize> Sha<N>
where
    Self: Default,
{
    /// The hash of `bytes`.
    #[must_use]
    pub fn of(bytes: &[u8]) -> [u8; N] {
        let mut hash = Self::default();
        hash.update(bytes);
        hash.finish()
    }

    /// Appends bytes.
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// The hash of everything appended.
    #[must_use]
    pub fn finish(self) -> [u8; N] {
        let mut hash = [0; N];
        hash.copy_from_slice(self.0.finish().as_ref());
        hash
    }
}

/// Keccak-256 (the pre-standard SHA-3 that Ethereum uses): addresses and EIP-712.
#[must_use]
pub fn keccak256(bytes: &[u8]) -> [u8; 32] {
    sha3::Keccak256::digest(bytes).into()
}

/// An incremental Keccak-256 hasher.
#[derive(Clone, Debug, Default)]
pub struct Keccak(sha3::Keccak256);

impl Keccak {
    /// Creates a hasher.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// Appends `bytes` to the input.
    pub fn update(&mut self, bytes: &[u8]) {
        self.0.update(bytes);
    }

    /// Returns the digest.
    #[must_use]
    pub fn finish(self) -> [u8; 32] {
        self.0.finalize().into()
    }
}
