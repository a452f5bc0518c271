//! A pass: a device's signature of its peer ID, which shows that a node is one of its account's (spec 8.14).

use super::{decode_from_device, encode};
use crate::{
    grant::{Grant, SignedGrant},
    signature::Signature,
};

fn context(peer: &str) -> String {
    format!("ourspace/node-pass/1\n{peer}\n")
}

pub fn sign(grant: &SignedGrant, peer: &str, sign: impl FnOnce(&[u8; 32]) -> Signature) -> Vec<u8> {
    encode(&context(peer), &grant.to_bytes(), &(), sign)
}

/// The grant of the device that has signed for this peer. The caller checks whether it is revoked.
#[must_use]
pub fn verify(bytes: &[u8], peer: &str) -> Option<Grant> {
    decode_from_device(&context(peer), bytes).map(|((), grant)| grant)
}
