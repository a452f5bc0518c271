//! A browser has no keyring.

use crate::types::KeyringError;

pub(crate) fn check() -> Result<(), KeyringError> {
    Err(KeyringError::Missing)
}

pub(crate) fn get(_name: &str) -> Result<Vec<u8>, KeyringError> {
    Err(KeyringError::Missing)
}

pub(crate) use get as unlock;

pub(crate) fn set(_name: &str, _secret: &[u8]) -> Result<(), KeyringError> {
    Err(KeyringError::Missing)
}

pub(crate) fn delete(_name: &str) -> Result<(), KeyringError> {
    Err(KeyringError::Missing)
}
