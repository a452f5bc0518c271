//! Encryption at rest (decision 0059): turning it on and off, and unlocking a data directory whose key
//! the system's keyring does not give. With the key there, a [`Home`] opens like any other.

mod convert;

use std::{env, fs, io, path::Path, sync::mpsc, thread, time::Duration};

pub use convert::finish;
use convert::{failed, header};
pub use ourspace_platform::keyring::KeyringError;
use ourspace_platform::{
    IN_BROWSER,
    at_rest::{Header, Phase, StorageKey},
    keyring,
};
use ourspace_protocol::{grant::SignedGrant, time::Millis};
use ourspace_store::{Store, StoreError};
use ourspace_wallet::{KeystoreError, Mnemonic, keystore, storage_key};
use schemars::JsonSchema;
use serde::Serialize;

use super::access::{AccessError, Channel, rate_limit::RateLimit};
use crate::{
    home::{Home, KEYSTORE},
    identity::IdentityError,
};

/// The environment variable that leaves a new account unencrypted if it is `off`.
const VARIABLE: &str = "OURSPACE_ENCRYPTION";

/// Whether the database and the key files are encrypted.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Encryption {
    /// Whether they are.
    pub on: bool,
    /// Whether a change waits for the node's next start.
    pub pending: bool,
    /// Whether the system's keyring has the key or, while encryption is off, could keep it. Otherwise
    /// an encrypted data directory takes the password at each start.
    pub keyring: bool,
    /// Folders in an encrypted data directory with an older, unencrypted database.
    pub unencrypted: Vec<String>,
}

/// Encryption was not turned on or off.
#[derive(Debug, thiserror::Error)]
pub enum EncryptionError {
    /// There is no room for a second copy of the database.
    #[error("this needs {0} MB of free disk space, for a copy of the database")]
    Space(u64),
    /// A wrong or weak password.
    #[error(transparent)]
    Access(#[from] AccessError),
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

/// The state of a data directory, which may be locked.
///
/// # Errors
/// [`StoreError`] if its header is damaged.
pub fn state(home: &Path) -> Result<Encryption, StoreError> {
    let header = header(home)?;
    let phase = header.as_ref().map(|one| one.phase);
    let folders = fs::read_dir(home).into_iter().flatten().flatten();
    Ok(Encryption {
        on: phase.is_some_and(|phase| phase != Phase::Encrypting),
        pending: phase.is_some_and(|phase| phase != Phase::Encrypted),
        keyring: match header.map(|one| StorageKey::from_keyring(&one.id)) {
            // An open keyring may lock each entry until a program asks for it.
            None | Some(Err(KeyringError::Locked)) => keyring::check().is_ok(),
            Some(found) => found.is_ok(),
        },
        unencrypted: folders
            .filter(|folder| phase.is_some() && Store::is_unencrypted(&folder.path()))
            .map(|folder| folder.file_name().to_string_lossy().into_owned())
            .collect(),
    })
}

/// Why a data directory needs [`unlock`]; `None` if it does not.
#[must_use]
pub fn locked(home: &Path) -> Option<KeyringError> {
    StorageKey::find(&header(home).ok()??.id).err()
}

/// Asks a keyring that has locked the key to release it, for which it may prompt. Returns whether it has done so
/// within `patience`. A later answer still unlocks the data directory for this process.
#[must_use]
pub fn ask_keyring(home: &Path, patience: Duration) -> bool {
    let Ok(Some(Header { id, .. })) = header(home) else {
        return false;
    };
    let (sender, receiver) = mpsc::channel();
    let asking =
        thread::Builder::new().spawn(move || sender.send(StorageKey::request(&id).is_ok()));
    asking.is_ok() && receiver.recv_timeout(patience) == Ok(true)
}

/// Unlocks a data directory for this process with its password or the recovery phrase, and puts the key
/// back into the keyring if there is one.
///
/// # Errors
/// [`AccessError`]: a wrong password, too many, or a damaged key file.
pub fn unlock(home: &Path, secret: &str, channel: Channel, now: Millis) -> Result<(), AccessError> {
    static ATTEMPTS: std::sync::LazyLock<RateLimit> = std::sync::LazyLock::new(RateLimit::default);
    if let Some(header) = header(home)? {
        keep(&ATTEMPTS.attempt(channel, now, || unwrap(home, &header, secret))?);
    }
    Ok(())
}

fn unwrap(home: &Path, header: &Header, secret: &str) -> Result<StorageKey, AccessError> {
    let by_account = |account| storage_key::unwrap_for_account(&header.for_account, &account);
    let phrase = Mnemonic::parse(secret).and_then(|phrase| phrase.account_key());
    let key = match (phrase.ok().and_then(by_account), &header.for_password) {
        (Some(key), _) => Some(key),
        (None, Some(wrapped)) => Some(storage_key::unwrap_with_password(wrapped, secret)?),
        (None, None) => by_account(keystore::open(&home.join(KEYSTORE), secret)?),
    };
    Ok(key
        .filter(|key| key.id() == header.id)
        .ok_or(KeystoreError::WrongPassword)?)
}

fn keep(key: &StorageKey) {
    key.remember();
    // Replacing a locked entry would make the keyring prompt.
    if matches!(
        StorageKey::from_keyring(&key.id()),
        Err(KeyringError::Locked)
    ) {
        return;
    }
    if let Err(error) = key.add_to_keyring() {
        tracing::debug!(%error, "could not store the storage key");
    }
}

/// Wraps the storage key and saves it in the header. `password` is for a device without the account key.
fn wrap(
    home: &Home,
    key: &StorageKey,
    grant: &SignedGrant,
    password: &str,
    phase: Phase,
) -> Result<(), StoreError> {
    let header = || {
        Some(Header {
            id: key.id(),
            phase,
            for_account: storage_key::wrap_for_account(key, grant)?,
            for_password: match home.keystore_path().exists() {
                true => None,
                false => Some(storage_key::wrap_with_password(key, password)?),
            },
        })
    };
    let header = header().ok_or_else(|| io::Error::other("its key could not be wrapped"));
    header
        .and_then(|header| header.save(home.path()))
        .map_err(failed(home.path()))
}

/// Asks for encryption, which [`finish`] carries out. The caller has checked the password.
pub(crate) fn request(home: &Home, grant: &SignedGrant, password: &str) -> Result<(), StoreError> {
    // Under the write lock, because a second key would replace the one that the files have.
    home.store().write(|_| {
        if header(home.path())?.is_some() {
            return set_phase(home, Phase::Encrypting);
        }
        let key = StorageKey::generate().map_err(failed(home.path()))?;
        keep(&key);
        wrap(home, &key, grant, password, Phase::Encrypting)
    })
}

/// Asks for a conversion of an encrypted data directory.
pub(crate) fn set_phase(home: &Home, phase: Phase) -> Result<(), StoreError> {
    let header = header(home.path())?;
    header
        .map_or(Ok(()), |old| Header { phase, ..old }.save(home.path()))
        .map_err(failed(home.path()))
}

/// Encrypts a new or restored data directory before it is used. Without a keyring, each start takes the password.
pub(crate) fn begin(home: &Home, grant: &SignedGrant, password: &str) -> Result<(), StoreError> {
    let is_declined = env::var_os(VARIABLE).is_some_and(|value| value.eq_ignore_ascii_case("off"));
    if !IN_BROWSER && !is_declined && header(home.path())?.is_none() {
        let key = StorageKey::generate().map_err(failed(home.path()))?;
        keep(&key);
        wrap(home, &key, grant, password, Phase::Encrypting)?;
    }
    finish(home)
}

/// The key of a data directory, which travels inside its backups.
pub fn key(home: &Home) -> Result<Option<StorageKey>, StoreError> {
    header(home.path())?
        .as_ref()
        .map(Header::key)
        .transpose()
        .map_err(failed(home.path()))
}

/// Stores the key in this computer's keyring, and wraps it again: after a restore, or for a new password.
pub(crate) fn rewrap(home: &Home, password: &str) -> Result<(), StoreError> {
    let Some((key, header)) = key(home)?.zip(header(home.path())?) else {
        return Ok(());
    };
    keep(&key);
    let grant = any_grant(home)
        .map_err(io::Error::other)
        .map_err(failed(home.path()))?;
    wrap(home, &key, &grant, password, header.phase)
}

/// Any grant of the account. Its signature reveals the account's public key.
pub(crate) fn any_grant(home: &Home) -> Result<SignedGrant, IdentityError> {
    let grants = home.store().read()?.grants(home.account()?)?;
    Ok(grants.first().ok_or(IdentityError::NoGrant)?.get().clone())
}
