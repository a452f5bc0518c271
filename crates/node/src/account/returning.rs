//! A device that was set up from the account key, alone or with a backup (spec 11.11).
//!
//! It learns the account's epoch and earlier devices only from the feed, and then needs the account key again: for a
//! grant in that epoch, and to revoke a lost device. So the key stays in this process's memory until then.

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{Arc, Mutex, MutexGuard, PoisonError},
};

use ourspace_protocol::time::Millis;
use ourspace_store::{Private, StoreError};
use ourspace_wallet::{KeystoreError, SecretKey, keystore};

pub use crate::identity::device_trust::{EarlierDevices, Return};
use crate::{
    home::{Home, KEYSTORE},
    identity::device_trust,
};

/// How long the node waits for the feed with the key unlocked. A wallet that is new to OurSpace has none.
const MAX_WAIT: Millis = 7 * 24 * 3_600_000;

/// The unlocked account keys, by data directory.
static KEYS: Mutex<BTreeMap<PathBuf, Arc<SecretKey>>> = Mutex::new(BTreeMap::new());

fn keys() -> MutexGuard<'static, BTreeMap<PathBuf, Arc<SecretKey>>> {
    KEYS.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Records what the user has said, right after the account was set up.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn begin(home: &Home, state: Return) -> Result<(), StoreError> {
    (home.store()).write(|writer| device_trust::update_return(writer, |_| Some(state)))
}

/// Whether the node of a data directory still needs the account key.
#[must_use]
pub fn needs_key(home: &Path, now: Millis) -> bool {
    let is_needed = |home: Home| is_open(home.store().read()?.private()?, now);
    Home::open_reader(home).is_ok_and(|home| is_needed(home).unwrap_or(false))
}

pub(crate) fn is_open(private: Private<'_>, now: Millis) -> Result<bool, StoreError> {
    Ok(device_trust::returning_since(private)?
        .is_some_and(|(state, since)| state.needs_key && now.saturating_sub(since) < MAX_WAIT))
}

/// Gives the account key to the node that this process runs.
pub fn hold(home: &Path, key: SecretKey) {
    keys().insert(home.to_owned(), Arc::new(key));
}

/// The same with the key that a password opens.
///
/// # Errors
/// [`KeystoreError`] if the password is wrong.
pub fn unlock(home: &Path, password: &str) -> Result<(), KeystoreError> {
    keystore::open(&home.join(KEYSTORE), password).map(|key| hold(home, key))
}

pub(crate) fn key(home: &Home) -> Option<Arc<SecretKey>> {
    keys().get(home.path()).cloned()
}

pub(crate) fn forget_key(home: &Home) {
    keys().remove(home.path());
}
