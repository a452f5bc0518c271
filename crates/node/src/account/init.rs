//! Account creation that survives a crash at any point.
//!
//! ```text
//! begin     the data directory and its database exist and are locked; no account yet
//! prepare   the device key exists; the grant is signed
//!           (the caller now shows the recovery phrase)
//! finish    writes the successor, then the account key; encrypts the directory if there is a keyring;
//!           writes the device key if it is not on disk; then, in one transaction, the account,
//!           its grant and the first, empty feed
//! ```
//! An account or account key therefore exists only after its recovery phrase was shown. A key
//! without an account is completed by [`resume`] or moved by [`set_aside`], never deleted. The
//! database precedes the first key, so keys without one indicate a damaged data directory, in which
//! nothing is created.

use super::encryption;
use crate::{
    identity::{device_trust, vault},
    people::friends::preferences,
};
use ourspace_platform::fs::{create_private_dir, make_private, rename, sync_dir};
use ourspace_platform::{at_rest::Phase, keyring};
use ourspace_store::{StoreError, Writer};
use std::{
    fs,
    path::{Path, PathBuf},
};

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::set::Changes,
    grant::{Grant, SignedGrant},
    time::Millis,
    verify::Verified,
};
use ourspace_wallet::{
    SecretKey, device, elsewhere, keystore,
    successor::{Successor, SuccessorError},
};

use crate::{
    account::{
        InitError, Origin, Place, check_grant, draft_grant, forget, pending, place, put_origin,
        remember, sign_grant,
    },
    home::{Home, HomeError, put_account},
    identity::Identity,
    publishing::publish::{When, publish_as},
};

/// State left by an earlier attempt in a data directory without an account.
#[derive(Debug)]
pub enum Leftover {
    /// Nothing.
    Nothing,
    /// An account key whose recovery phrase was shown. [`resume`] completes the setup.
    Key(Account),
    /// A grant awaiting an external wallet's signature.
    Waiting(Box<Grant>),
}

/// Everything needed to create the account, except the account key.
#[derive(Debug)]
pub struct Prepared {
    /// The device key with its grant.
    pub identity: Identity,
    /// The successor that may take over the account.
    pub successor: Option<Successor>,
}

/// A newly created account.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Made {
    /// The account.
    pub account: Account,
    /// Root of its first feed.
    pub root: Cid,
    /// Timestamp of its first record.
    pub timestamp: Millis,
}

/// Opens or creates a data directory without an account, and locks it.
///
/// # Errors
/// As [`place()`], or [`InitError::Home`] if it is not writable or another process has locked it.
pub fn begin(path: &Path) -> Result<Home, InitError> {
    if place(path)? == Place::Free && path.is_dir() {
        // The empty directory already existed, and will now hold private data.
        let private = make_private(path);
        private.map_err(|source| InitError::Folder {
            path: path.to_owned(),
            source,
        })?;
    }
    let exists = |account| InitError::Exists {
        home: path.to_owned(),
        account,
    };
    let home = Home::open_or_make(path)?;
    match home.account() {
        Ok(account) => return Err(exists(account)),
        Err(HomeError::NoAccount(_)) => {}
        Err(error) => return Err(error.into()),
    }
    make_keys_folder(&home)?;
    Ok(home)
}

/// Detects state left by an earlier attempt.
///
/// # Errors
/// [`InitError`] if it cannot be read.
pub fn leftover(home: &Home) -> Result<Leftover, InitError> {
    // Keystores that we write always include the address.
    if let Some(account) = keystore::stated_in(&home.keystore_path())? {
        return Ok(Leftover::Key(account));
    }
    let Some(device) = existing_device(home)? else {
        return Ok(Leftover::Nothing);
    };
    let waiting = pending(&home.store().read()?, device.address())?;
    Ok(waiting.map_or(Leftover::Nothing, |grant| {
        Leftover::Waiting(Box::new(grant))
    }))
}

/// Moves an earlier attempt's keys to a sibling directory, `keys.NUMBER`, and discards pending
/// grants. Returns that directory if anything was moved.
///
/// # Errors
/// [`InitError::Folder`].
pub fn set_aside(home: &Home) -> Result<Option<PathBuf>, InitError> {
    let keys = keys_folder(home);
    let failed = |source| InitError::Folder {
        path: keys.clone(),
        source,
    };
    if fs::read_dir(&keys).map_err(failed)?.next().is_none() {
        return Ok(None);
    }
    let free = (1..)
        .map(|number: u32| home.path().join(format!("keys.{number}")))
        .find(|path| !path.exists());
    let Some(aside) = free else { return Ok(None) };
    // The storage key moves with the others.
    encryption::set_phase(home, Phase::Decrypting)?;
    encryption::finish(home)?;
    rename(&keys, &aside).map_err(failed)?;
    make_keys_folder(home)?;
    wait_no_more(home)?;
    Ok(Some(aside))
}

/// Creates the device key and its grant, signed by `wallet`, but not yet the account.
pub fn prepare(
    home: &Home,
    wallet: &SecretKey,
    successor: Option<Successor>,
    now: Millis,
) -> Result<Prepared, InitError> {
    let hash = successor_hash(wallet.address(), successor)?;
    // With a keyring, the key stays in memory until the directory is encrypted.
    let device = match !home.device_path().exists() && keyring::check().is_ok() {
        true => SecretKey::generate().map_err(device::DeviceError::from)?,
        false => device_key(home)?,
    };
    let epoch = super::epoch(&home.store().read()?, wallet.address())?;
    let draft = draft_grant(wallet.address(), device.address(), hash, epoch, now);
    let grant = sign_grant(draft, wallet)?;
    Ok(Prepared {
        identity: Identity {
            account: wallet.address(),
            device,
            grant,
        },
        successor,
    })
}

/// Stores the keys and creates the account with its first, empty feed. Call this after showing the
/// recovery phrase of `wallet`.
///
/// # Errors
/// [`InitError`]; no account is created, and [`leftover`] reports what remains.
pub fn finish(
    home: &Home,
    prepared: &Prepared,
    wallet: &SecretKey,
    password: &str,
    now: Millis,
) -> Result<Made, InitError> {
    if let Some(successor) = &prepared.successor {
        successor.save(&home.successor_path())?;
    }
    keystore::create(&home.keystore_path(), wallet, password)?;
    encryption::begin(home, prepared.identity.grant.get(), password)?;
    establish(home, &prepared.identity, Origin::Here, Some(wallet), now)
}

/// Creates an account for the demo. Its account key is not stored, which saves the time of
/// encrypting it, so the account cannot be renewed or spend money.
pub fn disposable(home: &Home, wallet: &SecretKey, now: Millis) -> Result<Made, InitError> {
    let prepared = prepare(home, wallet, None, now)?;
    establish(home, &prepared.identity, Origin::Elsewhere, None, now)
}

/// Completes an attempt that was interrupted after the account key was stored.
///
/// # Errors
/// [`InitError`]; a wrong password is
/// [`KeystoreError::WrongPassword`](ourspace_wallet::KeystoreError::WrongPassword).
pub fn resume(home: &Home, password: &str, now: Millis) -> Result<Made, InitError> {
    let wallet = keystore::open(&home.keystore_path(), password)?;
    let successor = match Successor::load(&home.successor_path()) {
        Ok(successor) => Some(successor),
        Err(SuccessorError::File(error)) if error.is_not_found() => None,
        Err(error) => return Err(error.into()),
    };
    let prepared = prepare(home, &wallet, successor, now)?;
    encryption::begin(home, prepared.identity.grant.get(), password)?;
    establish(home, &prepared.identity, Origin::Here, Some(&wallet), now)
}

/// Creates the device key and a grant for an external wallet to sign.
pub fn draft_elsewhere(
    home: &Home,
    account: Account,
    successor: Option<Successor>,
    now: Millis,
) -> Result<Grant, InitError> {
    let hash = successor_hash(account, successor)?;
    let device = device_key(home)?;
    let epoch = super::epoch(&home.store().read()?, account)?;
    Ok(draft_grant(account, device.address(), hash, epoch, now))
}

/// Stores a draft grant until the wallet signs it. Call this after showing the successor phrase.
pub fn wait_elsewhere(
    home: &Home,
    grant: &Grant,
    successor: Option<Successor>,
) -> Result<(), InitError> {
    if let Some(successor) = &successor {
        successor.save(&home.successor_path())?;
    }
    Ok(home.store().write(|writer| remember(writer, grant))?)
}

/// Discards all pending grants.
///
/// # Errors
/// [`InitError`] if the write fails.
pub fn wait_no_more(home: &Home) -> Result<(), InitError> {
    let waiting = super::waiting(&home.store().read()?)?;
    home.store().write(|writer| {
        let mut waiting = waiting.iter();
        waiting.try_for_each(|grant| forget(writer, grant.device))
    })?;
    Ok(())
}

/// Applies the wallet's signature to the pending grant and creates the account.
///
/// # Errors
/// [`InitError`]; the grant stays pending.
pub fn finish_elsewhere(home: &Home, signature: &str, now: Millis) -> Result<Made, InitError> {
    let device = existing_device(home)?.ok_or(InitError::NothingPending)?;
    let waiting = pending(&home.store().read()?, device.address())?;
    let waiting = waiting.ok_or(InitError::NothingPending)?;
    let grant = check_grant(&elsewhere::sign_grant(waiting, signature)?)?;
    let identity = identity(device, grant);
    establish(home, &identity, Origin::Elsewhere, None, now)
}

/// The successor commitment for the account's grants.
fn successor_hash(account: Account, successor: Option<Successor>) -> Result<[u8; 32], InitError> {
    match successor {
        Some(successor) if successor.address == account => Err(InitError::OwnSuccessor),
        Some(successor) => Ok(successor.hash()),
        None => Ok([0; 32]),
    }
}

pub(super) fn identity(device: SecretKey, grant: Verified<SignedGrant>) -> Identity {
    Identity {
        account: grant.get().grant.account,
        device,
        grant,
    }
}

/// Creates the account in a single transaction.
fn establish(
    home: &Home,
    identity: &Identity,
    origin: Origin,
    wallet: Option<&SecretKey>,
    now: Millis,
) -> Result<Made, InitError> {
    if !home.device_path().exists() {
        device::save(&home.device_path(), &identity.device)?;
    }
    let published = home.store().write(|writer| {
        put_account(writer, identity.account)?;
        put_origin(writer, origin)?;
        crate::sync::tor::ensure_secret(writer)?;
        writer.put_grant(&identity.grant)?;
        forget(writer, identity.device.address())?;
        begin_device(writer, &identity.grant.get().grant)?;
        if let Some(wallet) = wallet {
            vault::unlock(writer, wallet, identity.grant.get().grant.epoch)?;
        }
        publish_as(writer, identity, When::at(now), None, |_| {
            Ok(Changes::default())
        })
    })?;
    Ok(Made {
        account: identity.account,
        root: published.root,
        timestamp: published.timestamp,
    })
}

/// The setting that [`note_existing`] leaves: whether the successor was given too.
const EXISTING: &str = "node.existing";

/// Notes, before the account is finished, that its key was given and so may have been used before.
/// A successor that was not given too counts only if the account turns out to have none.
///
/// # Errors
/// [`InitError`] of the store.
pub fn note_existing(home: &Home, has_successor: bool) -> Result<(), InitError> {
    Ok(home
        .store()
        .write(|writer| writer.put_setting(EXISTING, &has_successor))?)
}

/// Starts the records of a data directory that has just got its first grant.
pub(crate) fn begin_device(writer: &Writer<'_>, grant: &Grant) -> Result<(), StoreError> {
    device_trust::begin(writer, grant.account, grant.device)?;
    preferences::begin(writer)?;
    // An earlier recovery with the same phrase may have committed to another successor.
    if writer
        .setting::<String>(crate::identity::recover::SUCCESSION)?
        .is_some()
    {
        writer.private().set_commitment_provisional(grant.account)?;
    }
    let Some(has_successor) = writer.setting::<bool>(EXISTING)? else {
        return Ok(());
    };
    if !has_successor {
        writer.private().set_commitment_provisional(grant.account)?;
    }
    device_trust::note_joined(writer, grant.issued_at)
}

/// Loads the device key, creating it if missing.
pub(crate) fn device_key(home: &Home) -> Result<SecretKey, InitError> {
    match existing_device(home)? {
        Some(key) => Ok(key),
        None => Ok(device::create(&home.device_path())?),
    }
}

pub(crate) fn existing_device(home: &Home) -> Result<Option<SecretKey>, InitError> {
    match device::load(&home.device_path()) {
        Ok(key) => Ok(Some(key)),
        Err(device::DeviceError::File(error)) if error.is_not_found() => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn keys_folder(home: &Home) -> PathBuf {
    home.path().join("keys")
}

/// Creates the owner-only keys directory and syncs it, so a crash cannot lose it and its keys.
fn make_keys_folder(home: &Home) -> Result<(), InitError> {
    let path = keys_folder(home);
    let made = create_private_dir(&path).and_then(|()| {
        let above = home.path().parent();
        let above = above.filter(|above| !above.as_os_str().is_empty());
        sync_dir(home.path())?;
        sync_dir(above.unwrap_or(Path::new(".")))
    });
    made.map_err(|source| InitError::Folder { path, source })
}
