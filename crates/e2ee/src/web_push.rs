//! Web Push: the encryption of a message (RFC 8291), and the sender's signature (VAPID, RFC 8292).
//!
//! The libraries for this need OpenSSL, or second versions of half our cipher crates.

use aws_lc_rs::{
    aead::{AES_128_GCM, Aad, LessSafeKey, Nonce, UnboundKey},
    agreement::{ECDH_P256, PrivateKey, UnparsedPublicKey, agree},
    rand::SystemRandom,
    signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair},
};
use data_encoding::BASE64URL_NOPAD;
use hkdf::Hkdf;
use ourspace_protocol::host::alerts::Subscription;
use sha2::Sha256;

use crate::Rng;

const RECORD_BYTES: u32 = 4_096;
const POINT_BYTES: u8 = 65;
const LAST_RECORD: u8 = 2;

/// The uncompressed P-256 point of a secret key.
#[must_use]
pub fn public_key(secret: &[u8]) -> Option<Vec<u8>> {
    Some(
        PrivateKey::from_private_key(&ECDH_P256, secret)
            .ok()?
            .compute_public_key()
            .ok()?
            .as_ref()
            .to_vec(),
    )
}

fn hkdf<const N: usize>(salt: &[u8], secret: &[u8], info: &[&[u8]]) -> Option<[u8; N]> {
    let mut output = [0; N];
    Hkdf::<Sha256>::new(Some(salt), secret)
        .expand_multi_info(info, &mut output)
        .ok()?;
    Some(output)
}

/// Encrypts a short text as the body of a push message; `None` if the subscription's keys are invalid.
pub fn encrypt(to: &Subscription, text: &str, rng: &mut Rng) -> Option<Vec<u8>> {
    let secret = rng.key();
    let public = public_key(&secret.0)?;
    let browser = to.p256dh.0.as_array::<{ POINT_BYTES as usize }>()?;
    let auth = to.auth.0.as_array::<16>()?;
    let material: [u8; 32] = agree(
        &PrivateKey::from_private_key(&ECDH_P256, &secret.0).ok()?,
        UnparsedPublicKey::new(&ECDH_P256, browser),
        (),
        |shared| hkdf(auth, shared, &[b"WebPush: info\0", browser, &public]).ok_or(()),
    )
    .ok()?;
    let salt: [u8; 16] = rng.bytes();
    let key: [u8; 16] = hkdf(&salt, &material, &[b"Content-Encoding: aes128gcm\0"])?;
    let nonce =
        Nonce::assume_unique_for_key(hkdf(&salt, &material, &[b"Content-Encoding: nonce\0"])?);
    let mut record = [text.as_bytes(), &[LAST_RECORD]].concat();
    LessSafeKey::new(UnboundKey::new(&AES_128_GCM, &key).ok()?)
        .seal_in_place_append_tag(nonce, Aad::empty(), &mut record)
        .ok()?;
    Some(
        [
            &salt[..],
            &RECORD_BYTES.to_be_bytes(),
            &[POINT_BYTES],
            &public,
            &record,
        ]
        .concat(),
    )
}

/// The `Authorization` header with the claims of a JSON Web Token.
#[must_use]
pub fn authorization(secret: &[u8], claims: &str) -> Option<String> {
    let public = public_key(secret)?;
    let encode = |bytes: &[u8]| BASE64URL_NOPAD.encode(bytes);
    let token = format!(
        "{}.{}",
        encode(br#"{"typ":"JWT","alg":"ES256"}"#),
        encode(claims.as_bytes())
    );
    let key = EcdsaKeyPair::from_private_key_and_public_key(
        &ECDSA_P256_SHA256_FIXED_SIGNING,
        secret,
        &public,
    )
    .ok()?;
    let signature = key.sign(&SystemRandom::new(), token.as_bytes()).ok()?;
    Some(format!(
        "vapid t={token}.{}, k={}",
        encode(signature.as_ref()),
        encode(&public)
    ))
}
