//! The `encryptionKeyHash` field of a grant, which is unused.
//!
//! A device signs its own encryption key (spec 11.3), so that no wallet signature is needed for it.

/// The `encryptionKeyHash` of every grant.
pub const NONE: [u8; 32] = [0; 32];
