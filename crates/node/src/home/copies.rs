//! Notices that the data directory has come back from a copy (decision 0057).
//!
//! The file system shows most copies when they are opened. A disk image shows only when a peer has a
//! record that this device does not remember signing (`identity::forks`). Either way, the node
//! announces nothing and signs nothing by itself until it has merged the other history.

use std::path::Path;

use ourspace_platform::fs::copy_fingerprint;
use ourspace_protocol::{account::Account, time::MAX_MILLIS};
use ourspace_store::{Private, Store, StoreError, Writer};
use ourspace_wallet::device;

use super::{catch_up::transitions, held};

/// The fingerprint of the files when the data directory was last opened for writing.
pub(crate) const FINGERPRINT: &str = "node.fingerprint";
/// Counts the restores and merged forks. What was derived under another count may be out of date.
const ROLLBACKS: &str = "node.rollbacks";

/// `None` without a device key, as on a mirror.
pub(crate) fn fingerprint(home: &Path) -> Option<String> {
    copy_fingerprint(&home.join(super::DEVICE_KEY), &home.join(super::DATABASE)).ok()
}

/// Compares the files with their fingerprint, and marks a copy. The store must be writable.
pub(super) fn check(store: &Store, own: Account) -> Result<(), StoreError> {
    let stored: Option<String> = store.read()?.setting(FINGERPRINT)?;
    let Some(current) = fingerprint(store.home()).filter(|one| stored.as_ref() != Some(one)) else {
        return Ok(());
    };
    let Ok(key) = device::load(&store.home().join(super::DEVICE_KEY)) else {
        return Ok(());
    };
    let result = store.write(|writer| {
        if stored.is_some() {
            mark(writer, own, key.address())?;
            held::hold(writer, own, MAX_MILLIS)?;
        }
        writer.put_setting(FINGERPRINT, &current)
    });
    match result {
        Err(StoreError::Full) if stored.is_none() => Ok(()),
        result => result,
    }
}

/// Pauses the node, and unconfirms its friends and groups.
pub(crate) fn mark(writer: &Writer<'_>, own: Account, device: Account) -> Result<(), StoreError> {
    transitions::copy_detected(writer, own, device)?;
    note_rollback(writer)
}

/// Ensures that no invitation, audience key, sequence number or outbox carrier of the other history is reused.
pub(crate) fn note_rollback(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.private().clear_sending_keys()?;
    super::ticket_keys::revoke_all(writer)?;
    writer.put_setting(ROLLBACKS, &(rollbacks(writer.private())? + 1))
}

pub(crate) fn rollbacks(private: Private<'_>) -> Result<u64, StoreError> {
    Ok(private.setting(ROLLBACKS)?.unwrap_or(0))
}

/// Whether it is a copy that has not been opened for writing yet.
pub(crate) fn is_unnoticed(store: &Store) -> Result<bool, StoreError> {
    let stored: Option<String> = store.read()?.setting(FINGERPRINT)?;
    Ok(stored
        .zip(fingerprint(store.home()))
        .is_some_and(|(old, new)| old != new))
}
