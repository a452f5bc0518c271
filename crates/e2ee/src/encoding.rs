//! Encodings that the formats share: padding, Base64 fields and signatures.

use ourspace_protocol::{account::Account, hash::sha256, seams::Signer, signature::Signature};

use crate::Invalid;

/// Appends spaces, which JSON ignores: to a multiple of 1 KiB, or of 4 KiB above 8 KiB.
pub(crate) fn pad(plaintext: &mut Vec<u8>) {
    let step = if plaintext.len() <= 8192 { 1024 } else { 4096 };
    plaintext.resize(plaintext.len().next_multiple_of(step), b' ');
}

/// Signs the SHA-256 of the concatenated parts, the first of which is a label.
pub(crate) fn sign(device: &dyn Signer, parts: &[&[u8]]) -> Result<[u8; 64], Invalid> {
    let signature = device.sign(&sha256(&parts.concat()));
    Ok(signature.map_err(|_| Invalid::Signature)?.0)
}

/// The address that [`sign`]ed the parts.
pub(crate) fn signer(signature: [u8; 64], parts: &[&[u8]]) -> Result<Account, Invalid> {
    let signer = Signature(signature).signer(&sha256(&parts.concat()));
    signer.map_err(|_| Invalid::Signature)
}

/// Its public key.
pub(crate) fn public_key(signature: [u8; 64], parts: &[&[u8]]) -> Result<[u8; 64], Invalid> {
    let key = Signature(signature).public_key(&sha256(&parts.concat()));
    key.map_err(|_| Invalid::Signature)
}

/// Serde for bytes as Base64 without padding.
pub(crate) mod base64 {
    use data_encoding::BASE64_NOPAD;
    use serde::{Deserialize, Deserializer, Serializer, de::Error};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], to: S) -> Result<S::Ok, S::Error> {
        to.serialize_str(&BASE64_NOPAD.encode(bytes))
    }

    pub(crate) fn deserialize<'de, D, T>(from: D) -> Result<T, D::Error>
    where
        D: Deserializer<'de>,
        T: TryFrom<Vec<u8>>,
    {
        let bytes = BASE64_NOPAD.decode(String::deserialize(from)?.as_bytes());
        let value = bytes.ok().and_then(|bytes| bytes.try_into().ok());
        value.ok_or_else(|| D::Error::custom("invalid Base64 field"))
    }
}
