//! Wraps the key of an encrypted data directory for the account key, or with a password.

use data_encoding::HEXLOWER;
use ourspace_platform::at_rest::StorageKey;
use ourspace_protocol::{eip712::TypedData as _, grant::SignedGrant};
use zeroize::Zeroizing;

use crate::{KeystoreError, SecretKey, keystore};

/// Encrypts a key to the signer of a grant (ECIES), so a device needs no account key for it.
#[must_use]
pub fn wrap_for_account(key: &StorageKey, signed: &SignedGrant) -> Option<String> {
    let digest = signed.grant.signing_hash(signed.scheme);
    let account = signed.signature.public_key(&digest).ok()?;
    let ephemeral = SecretKey::generate().ok()?;
    let public = ephemeral.sign_digest(&digest).public_key(&digest).ok()?;
    let sealed = StorageKey(ephemeral.agree(&account)?).seal(&*key.0).ok()?;
    Some(HEXLOWER.encode(&[&public[..], &sealed].concat()))
}

/// Decrypts a wrapped key with the account key; `None` if it is damaged, or for another account.
#[must_use]
pub fn unwrap_for_account(wrapped: &str, account: &SecretKey) -> Option<StorageKey> {
    let bytes = HEXLOWER.decode(wrapped.as_bytes()).ok()?;
    let (public, sealed) = bytes.split_first_chunk()?;
    StorageKey::from_slice(&StorageKey(account.agree(public)?).open(sealed)?)
}

/// A keystore with the key.
#[must_use]
pub fn wrap_with_password(key: &StorageKey, password: &str) -> Option<String> {
    let json = keystore::encrypt(&SecretKey::from_bytes(&key.0).ok()?, password);
    String::from_utf8(json.ok()?).ok()
}

pub fn unwrap_with_password(wrapped: &str, password: &str) -> Result<StorageKey, KeystoreError> {
    let key = keystore::decrypt(wrapped.as_bytes(), password)?;
    Ok(StorageKey(Zeroizing::new(*key.expose())))
}
