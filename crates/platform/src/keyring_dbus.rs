//! The Secret Service. Only [`unlock`] and [`delete`] may show a prompt.

use std::collections::HashMap;

use secret_service::{EncryptionType, Error, blocking::SecretService};

use crate::types::KeyringError;

impl From<Error> for KeyringError {
    fn from(error: Error) -> Self {
        match error {
            Error::Locked | Error::Prompt => Self::Locked,
            _ => Self::Missing,
        }
    }
}

/// Connects without encryption. A program that can watch the session bus can also ask for the secret, so a
/// key exchange would add only time.
fn connect() -> Result<SecretService<'static>, Error> {
    let bus = zbus::block_on(async {
        let bus = zbus::Connection::session().await?;
        // GNOME Keyring registers a client concurrently with its first request, and aborts if that request
        // needs the registration. This one does not.
        bus.call_method(
            Some("org.freedesktop.secrets"),
            "/org/freedesktop/secrets",
            Some("org.freedesktop.Secret.Service"),
            "ReadAlias",
            &"default",
        )
        .await?;
        Ok::<_, Error>(bus)
    })?;
    SecretService::connect_with_existing(EncryptionType::Plain, bus)
}

fn attributes(name: &str) -> HashMap<&str, &str> {
    HashMap::from([("service", "ourspace"), ("username", name)])
}

pub(crate) fn check() -> Result<(), KeyringError> {
    Ok(connect()?.get_default_collection()?.ensure_unlocked()?)
}

pub(crate) fn get(name: &str) -> Result<Vec<u8>, KeyringError> {
    read(name, false)
}

/// Reads a secret, and lets the keyring prompt to unlock it.
///
/// KeePassXC locks each item until a client asks for it, and KWallet may report a wallet as locked until
/// then. The permission holds for one connection.
pub(crate) fn unlock(name: &str) -> Result<Vec<u8>, KeyringError> {
    read(name, true)
}

fn read(name: &str, may_prompt: bool) -> Result<Vec<u8>, KeyringError> {
    let service = connect()?;
    let found = service.search_items(attributes(name))?;
    match (found.unlocked.first(), found.locked.first()) {
        (Some(item), _) => Ok(item.get_secret()?),
        (None, Some(item)) if may_prompt => {
            let secret = item.unlock().and_then(|()| item.get_secret());
            secret.map_err(|_| KeyringError::Locked)
        }
        (None, Some(_)) => Err(KeyringError::Locked),
        (None, None) => Err(KeyringError::NoEntry),
    }
}

pub(crate) fn set(name: &str, secret: &[u8]) -> Result<(), KeyringError> {
    let service = connect()?;
    let collection = service.get_default_collection()?;
    collection.ensure_unlocked()?;
    collection.create_item(
        "OurSpace storage key",
        attributes(name),
        secret,
        true,
        "text/plain",
    )?;
    Ok(())
}

pub(crate) fn delete(name: &str) -> Result<(), KeyringError> {
    let service = connect()?;
    let found = service.search_items(attributes(name))?;
    for item in &found.locked {
        item.unlock()?;
    }
    for item in found.unlocked.iter().chain(&found.locked) {
        item.delete()?;
    }
    Ok(())
}
