//! Resumes publishing after a restore, without losing posts.
//!
//! Readers keep only the newest record of each device. Reusing the backup's device key would
//! supersede everything that key has signed since, and new readers would never see it. If the
//! account key is available to grant one, the restored node therefore gets a new device key; both
//! feeds are then shown, and merged when they meet. Otherwise it keeps the old key and is marked as
//! behind until it has searched for what that key signed.

use crate::home::{catch_up::transitions, copies, held};
use crate::{
    communities::ledger,
    identity::{device_trust, grant_of, vault},
    messages::KNOWN_DEVICES,
};
use ourspace_protocol::account::Account;
use std::fs;

use ourspace_protocol::{
    limits,
    time::{MAX_MILLIS, Millis},
};
use ourspace_wallet::{KeystoreError, device, keystore};

use super::BackupError;
use crate::{
    account::{self, draft_grant, sign_grant},
    home::{FORMER_DEVICE_KEY, Home},
    identity::restore_guard::Behind,
};

/// Lets a data directory that was just restored publish again. Its friends stay unconfirmed until it
/// has read the later changes, which it can only if it `has_keys`.
pub(crate) fn begin(
    home: &Home,
    password: Option<&str>,
    now: Millis,
    has_keys: bool,
) -> Result<(), BackupError> {
    let address = || {
        device::load(&home.device_path())
            .map(|key| key.address())
            .map_err(|error| BackupError::Archive(error.to_string()))
    };
    let own = home.account()?;
    let before = address()?;
    let grant = grant_of(home, own, before)?.map(|one| one.get().grant.clone());
    let behind = match password.map_or(Ok(false), |password| allow_anew(home, password, now))? {
        true => Behind::Others,
        false => Behind::Own,
    };
    let this = address()?;
    Ok(home.store().write(|writer| {
        device_trust::begin(writer, own, this)?;
        let mut others: Vec<Account> = writer
            .private()
            .grants(own)?
            .iter()
            .map(|one| one.get().grant.device)
            .collect();
        others.retain(|device| *device != this);
        // They have the messages of the backup.
        writer.put_setting(KNOWN_DEVICES, &others)?;
        others.push(own);
        let readable = grant
            .filter(|grant| has_keys && grant.expires_at >= now)
            .map(|grant| grant.epoch);
        transitions::restored(writer, behind, readable, &others)?;
        ledger::after_restore(writer, own, now)?;
        copies::note_rollback(writer)?;
        held::hold(writer, own, MAX_MILLIS)?;
        writer.remove_setting(copies::FINGERPRINT)
    })?)
}

/// Creates and authorizes a new device key, if the account key is available and the device limit
/// allows it. Returns whether it did.
fn allow_anew(home: &Home, password: &str, now: Millis) -> Result<bool, BackupError> {
    let wrong = |what: &dyn std::fmt::Display| BackupError::Archive(what.to_string());
    let path = home.keystore_path();
    let wallet = match path.exists().then(|| keystore::open(&path, password)) {
        Some(Ok(wallet)) => wallet,
        None | Some(Err(KeystoreError::WrongPassword)) => return Ok(false),
        Some(Err(error)) => return Err(wrong(&error)),
    };
    let reader = home.store().read()?;
    let account = home.account()?;
    let epoch = account::epoch(&reader, account)?;
    let grants = reader.grants(account)?;
    drop(reader);
    let valid = grants.iter().map(|grant| &grant.get().grant);
    let valid = valid.filter(|grant| grant.epoch == epoch && grant.expires_at >= now);
    if valid.count() >= limits::SIGNERS {
        return Ok(false);
    }
    let successor = account::commitment(&home.store().read()?, account)?;
    let device = home.device_path();
    fs::rename(&device, home.path().join(FORMER_DEVICE_KEY))
        .map_err(BackupError::file("move", &device))?;
    let device = device::create(&device).map_err(|error| wrong(&error))?;

    let draft = draft_grant(account, device.address(), successor, epoch, now);
    let grant = sign_grant(draft, &wallet).map_err(|error| wrong(&error))?;
    home.store().write(|writer| {
        writer.put_grant(&grant)?;
        vault::unlock(writer, &wallet, epoch)
    })?;
    Ok(true)
}
