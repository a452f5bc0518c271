//! Resumes publishing after a restore, without losing posts.
//!
//! Readers keep only the newest record of each device. Reusing the backup's device key would
//! supersede everything that key has signed since, and new readers would never see it. If the
//! account key is available to grant one, the restored node therefore gets a new device key; both
//! feeds are then shown, and merged when they meet. Otherwise it keeps the old key and is marked as
//! behind until it has searched for what that key signed.

use std::fs;

use ourspace_protocol::{
    account::Account,
    limits,
    time::{MAX_MILLIS, Millis},
};
use ourspace_store::Writer;
use ourspace_wallet::{KeystoreError, SecretKey, device, keystore};

use super::BackupError;
use crate::{
    account::{
        self,
        devices::{self, DevicesError},
        draft_grant, sign_grant,
    },
    communities::ledger,
    home::{
        FORMER_DEVICE_KEY, Home,
        catch_up::transitions,
        copies,
        held::{self, Scope},
    },
    identity::{device_trust, grant_of, restore_guard::Behind, vault},
    messages::KNOWN_DEVICES,
    waiting::{self, Action},
};

/// What becomes of the device that made a restored backup.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum OldDevice {
    /// It is revoked once the new device has caught up.
    #[default]
    Lost,
    /// The user still has it.
    Kept,
}

/// Lets a data directory that was just restored publish again. Its friends stay unconfirmed until it
/// has read the later changes, which it can only if it `has_keys`. Returns the device that it will revoke.
pub(crate) fn begin(
    home: &Home,
    password: Option<&str>,
    now: Millis,
    has_keys: bool,
    old_device: OldDevice,
) -> Result<Option<Account>, BackupError> {
    let address = || {
        device::load(&home.device_path())
            .map(|key| key.address())
            .map_err(|error| BackupError::Archive(error.to_string()))
    };
    let own = home.account()?;
    let before = address()?;
    let grant = grant_of(home, own, before)?.map(|one| one.get().grant.clone());
    let wallet = password.map_or(Ok(None), |password| allow_anew(home, password, now))?;
    let behind = match wallet {
        Some(_) => Behind::Others,
        None => Behind::Own,
    };
    let this = address()?;
    let friends = devices::confirmed_memberships(home, own)?;
    home.store().write(|writer| {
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
    })?;
    let Some(wallet) = wallet.filter(|_| old_device == OldDevice::Lost) else {
        return Ok(None);
    };
    let wrong = |what: &dyn std::fmt::Display| BackupError::Archive(what.to_string());
    let signed = match devices::prepare_replacement(home, &[before], friends, &wallet, now) {
        Ok(signed) => signed,
        Err(DevicesError::RevokedAlready(_) | DevicesError::Unknown(_)) => return Ok(None),
        Err(error) => return Err(BackupError::Revocation(Box::new(error))),
    };
    let action = Action::RevokeDevice(Box::new(signed));
    let queue = |writer: &Writer<'_>| waiting::push(writer, own, Scope::Friends, action, None, now);
    home.store().write(queue).map_err(|error| wrong(&error))?;
    Ok(Some(before))
}

/// Creates and authorizes a new device key, if the account key is available and the device limit
/// allows it. Returns the account key if it did.
fn allow_anew(home: &Home, password: &str, now: Millis) -> Result<Option<SecretKey>, BackupError> {
    let wrong = |what: &dyn std::fmt::Display| BackupError::Archive(what.to_string());
    let path = home.keystore_path();
    let wallet = match path.exists().then(|| keystore::open(&path, password)) {
        Some(Ok(wallet)) => wallet,
        None | Some(Err(KeystoreError::WrongPassword)) => return Ok(None),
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
        return Ok(None);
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
    Ok(Some(wallet))
}
