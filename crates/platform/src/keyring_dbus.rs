//! The Secret Service. A locked keyring is reported, because its prompt may be on another screen.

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

/// A program that can watch the session bus can also ask for the secret, so a key exchange would add only time.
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
    let service = connect()?;
    let found = service.search_items(attributes(name))?;
    match found.unlocked.first() {
        Some(item) => Ok(item.get_secret()?),
        None if found.locked.is_empty() => Err(KeyringError::NoEntry),
        None => Err(KeyringError::Locked),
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
    for item in connect()?.search_items(attributes(name))?.unlocked {
        item.delete()?;
    }
    Ok(())
}
