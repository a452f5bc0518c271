//! The reasons to drop a payload.

use ourspace_protocol::cbor::CborError;

/// A payload is invalid. One that is merely addressed to others is not.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Invalid {
    /// Truncated, oversized or otherwise malformed.
    #[error("malformed encrypted data")]
    Format,
    /// The key matches, but the ciphertext was changed or moved.
    #[error("the ciphertext failed authentication")]
    Authentication,
    /// A signature or a grant is not valid for the account.
    #[error("invalid signature on encrypted data")]
    Signature,
    /// The plaintext breaks the rules for its type.
    #[error("invalid content in encrypted data")]
    Content,
}

impl Invalid {
    /// The name in the test vectors.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Format => "format",
            Self::Authentication => "authentication",
            Self::Signature => "signature",
            Self::Content => "content",
        }
    }
}

impl From<CborError> for Invalid {
    fn from(_: CborError) -> Self {
        Self::Format
    }
}
