//! The signing interface.

use crate::{account::Account, signature::Signature};

/// A signing key.
pub trait Signer: Send + Sync {
    /// The address of the key.
    fn address(&self) -> Account;

    /// Signs a hash from [`TypedData::signing_hash`](crate::eip712::TypedData::signing_hash).
    ///
    /// # Errors
    /// [`SignerError`] if the key cannot be used.
    fn sign(&self, hash: &[u8; 32]) -> Result<Signature, SignerError>;
}

/// A signing failure.
#[derive(Debug, Clone, thiserror::Error)]
#[error("could not sign with {address}: {reason}")]
pub struct SignerError {
    /// The key's address.
    pub address: Account,
    /// The cause and remedy. Never contains secrets.
    pub reason: String,
}
