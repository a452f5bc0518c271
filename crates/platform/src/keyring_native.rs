//! The macOS Keychain and the Windows Credential Manager.

use std::collections::HashMap;

#[cfg(target_os = "macos")]
use apple_native_keyring_store::keychain::Store;
use keyring_core::{Entry, Error, api::CredentialStoreApi as _};
#[cfg(windows)]
use windows_native_keyring_store::Store;

use crate::types::KeyringError;

impl From<Error> for KeyringError {
    fn from(error: Error) -> Self {
        match error {
            Error::NoEntry => Self::NoEntry,
            Error::NoStorageAccess(_) => Self::Locked,
            _ => Self::Missing,
        }
    }
}

fn entry(name: &str) -> Result<Entry, Error> {
    // By default, Windows would copy it to other computers with the roaming profile.
    let options = cfg!(windows).then(|| HashMap::from([("persistence", "Local")]));
    Store::new()?.build("ourspace", name, options.as_ref())
}

pub(crate) fn check() -> Result<(), KeyringError> {
    match get("check") {
        Ok(_) | Err(KeyringError::NoEntry) => Ok(()),
        Err(error) => Err(error),
    }
}

pub(crate) fn get(name: &str) -> Result<Vec<u8>, KeyringError> {
    Ok(entry(name)?.get_secret()?)
}

/// These keyrings prompt by themselves.
pub(crate) use get as unlock;

pub(crate) fn set(name: &str, secret: &[u8]) -> Result<(), KeyringError> {
    Ok(entry(name)?.set_secret(secret)?)
}

pub(crate) fn delete(name: &str) -> Result<(), KeyringError> {
    Ok(entry(name)?.delete_credential()?)
}
