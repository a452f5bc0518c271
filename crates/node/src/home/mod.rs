//! The data directory, which holds a node's keys and data.
//!
//! ```text
//! store.db …           the store: items, records, trees, settings, media files
//! keys/account.json    the password-encrypted account key; absent with an external wallet
//! keys/device.json     the device key, readable by its owner only
//! keys/storage.json    the wrapped storage key, if the directory is encrypted; storage-copy.json is a spare
//! keys/successor.json  the successor commitment (not secret)
//! tor/                 Tor's guards, service keys and directory cache, once Tor has run
//! ```

pub mod autostart;
pub(crate) mod catch_up;
pub mod changes;
pub(crate) mod copies;
pub mod disk;
pub mod health;
pub(crate) mod held;
pub(crate) mod mirrors;
pub(crate) mod reservation;
pub mod running;
pub(crate) mod ticket_keys;

use std::{
    io,
    path::{Path, PathBuf},
    sync::{Mutex, MutexGuard, OnceLock, PoisonError},
    time::{Duration, Instant},
};

use ourspace_platform::{at_rest::Header, fs::disk_space};
use ourspace_protocol::{account::Account, dag::Cid};
use ourspace_store::{Store, StoreError};

use crate::home::{
    catch_up::{CatchUp, Reason},
    changes::Changes,
    reservation::Reservations,
};

/// The setting that holds the account. Written last when a data directory is created.
const ACCOUNT: &str = "node.account";

/// The setting that makes everything go through Tor. Nothing ever clears it.
pub(crate) const TOR_ONLY: &str = "tor.only";

/// The setting of an always-on mirror, whose account is a placeholder without keys.
pub(crate) const MIRROR_ONLY: &str = "host.only";

/// The setting that is present from a backup that has found damage until the repair.
pub(crate) const DAMAGED: &str = "node.damaged";

/// The file that identifies a data directory.
pub(crate) const DATABASE: &str = "store.db";
pub(crate) const KEYSTORE: &str = "keys/account.json";
pub(crate) const DEVICE_KEY: &str = "keys/device.json";
/// The key of the device that a restore has replaced. It signs nothing, and is in no backup.
pub(crate) const FORMER_DEVICE_KEY: &str = "keys/former-device.json";

/// Timeout for the write lock while another command writes to the same data directory.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);

/// An error opening a data directory.
#[derive(Debug, thiserror::Error)]
pub enum HomeError {
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The data directory exists but has no account.
    #[error("there is no account in {home} yet; run `ourspace init` to create one", home = .0.display())]
    NoAccount(PathBuf),
    /// The keys exist but the database does not. It is created before any key, so it was lost.
    #[error(
        "the database {} is damaged or missing, but your keys are still there (nothing was changed); run `ourspace repair`, restore a backup into a new data directory (`ourspace --home NEW restore FILE`), or create one from your recovery phrase (`ourspace --home NEW init --mnemonic -`) and import your exported site into it; for a Tor-only account, add --tor-only to `init`",
        .0.join(DATABASE).display()
    )]
    Lost(PathBuf),
}

/// An open data directory.
#[derive(Debug)]
pub struct Home {
    store: Store,
    changes: Changes,
    reservations: Reservations,
    /// Cached on first use; never changes.
    account: OnceLock<Account>,
    /// The version of the public follow list that the local follows are known to match.
    reconciled: Mutex<Option<Cid>>,
    opened: Instant,
}

impl Home {
    /// Opens a data directory for writing, creating it if needed. Waits some seconds for another
    /// process to release the write lock.
    ///
    /// # Errors
    /// [`HomeError::Store`], [`HomeError::Lost`]; the directory is left unchanged.
    pub fn open_or_make(path: &Path) -> Result<Self, HomeError> {
        check_lost(path)?;
        Self::open_writer(path)
    }

    fn open_writer(path: &Path) -> Result<Self, HomeError> {
        let begin = Instant::now();
        let store = Store::open_waiting(path, LOCK_TIMEOUT)?;
        tracing::debug!(home = %path.display(), took = ?begin.elapsed(), "opened the data directory for writing");
        Self::of_store(store).checked()
    }

    /// Opens an existing data directory for writing.
    ///
    /// # Errors
    /// [`HomeError::Store`] ([`StoreError::Absent`] if it does not exist),
    /// [`HomeError::NoAccount`], [`HomeError::Lost`].
    pub fn open(path: &Path) -> Result<Self, HomeError> {
        // Fail here rather than create a missing directory.
        drop(Self::open_reader(path)?);
        Self::open_writer(path)
    }

    /// Opens an existing data directory for a node. Commands can write between its transactions.
    ///
    /// # Errors
    /// As [`open`](Self::open); [`StoreError::InUse`] if another node is using it.
    pub fn open_resident(path: &Path) -> Result<Self, HomeError> {
        drop(Self::open_reader(path)?);
        let store = Store::open_resident(path, LOCK_TIMEOUT)?;
        tracing::debug!(home = %path.display(), "opened the data directory for a running node");
        Self::of_store(store).checked()
    }

    fn checked(self) -> Result<Self, HomeError> {
        if let Err(error) = Header::repair(self.path()) {
            tracing::warn!(%error, "could not keep a second copy of the storage key");
        }
        self.upgrade()?;
        self.check_copy()?;
        Ok(self)
    }

    /// Marks the data directory if it is a copy.
    pub(crate) fn check_copy(&self) -> Result<(), StoreError> {
        let account = self.store.read()?.setting(ACCOUNT)?;
        account.map_or(Ok(()), |own| copies::check(&self.store, own))
    }

    /// Whether it has come back from a copy, and has yet to catch up.
    pub fn is_copy(&self) -> Result<bool, StoreError> {
        Ok(self.pause()? == Some(Reason::Copied))
    }

    /// Why something waits, if it does. A copy that has only been read so far counts too.
    pub(crate) fn pause(&self) -> Result<Option<Reason>, StoreError> {
        let reason = CatchUp::of(self.store.read()?.private()?).reason()?;
        Ok(match reason {
            Some(Reason::RestoredKey) => reason,
            _ if copies::is_unnoticed(&self.store)? => Some(Reason::Copied),
            _ => reason,
        })
    }

    /// Whether the node may sign without the user. It may not while it may lack some of its own history.
    pub(crate) fn may_sign_unasked(&self) -> Result<bool, StoreError> {
        Ok(!self.changes.is_starting()
            && CatchUp::of(self.store.read()?.private()?).may_announce()?)
    }

    /// Opens a data directory read-only. Works alongside a writer and on a read-only disk.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub fn open_reader(path: &Path) -> Result<Self, HomeError> {
        let store = Store::open_reader(path);
        if store.is_err() {
            check_lost(path)?;
        }
        let home = Self::of_store(store?);
        let account = home.account()?;
        // On a read-only disk, or beside a writer, the data is read as it is.
        if home.needs_upgrade()?
            && let Ok(writable) = Store::open(path)
        {
            Self::of_store(writable).upgrade()?;
        }
        tracing::debug!(home = %path.display(), %account, "opened the data directory for reading");
        Ok(home)
    }

    /// Returns the free bytes on the disk that holds `path`.
    ///
    /// # Errors
    /// If the file system cannot be queried.
    pub fn free(path: &Path) -> io::Result<u64> {
        disk_space(path).map(|(free, _)| free)
    }

    pub(crate) fn reconciled(&self) -> MutexGuard<'_, Option<Cid>> {
        self.reconciled
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// Wraps a store that is already open: for tests with an observer.
    #[must_use]
    pub fn of_store(mut store: Store) -> Self {
        let changes = Changes::default();
        let hook = changes.clone();
        store.on_scoped_change(move |scope| hook.notify_within(scope));
        Self {
            store,
            changes,
            reservations: Reservations::default(),
            account: OnceLock::new(),
            reconciled: Mutex::default(),
            opened: Instant::now(),
        }
    }

    /// Runs a job that writes. If the data directory is open for reading only, the write lock is
    /// held for just this job, so a command can wait for the network without blocking the daemon.
    pub(crate) fn writable<T, E: From<HomeError>>(
        &self,
        job: impl FnOnce(&Self) -> Result<T, E>,
    ) -> Result<T, E> {
        match self.store.is_writable() {
            true => job(self),
            false => job(&Self::open_or_make(self.path())?),
        }
    }

    /// One transaction, with [`writable`](Self::writable)'s locking.
    pub(crate) fn write<T, E: From<HomeError> + From<StoreError>>(
        &self,
        change: impl FnOnce(&ourspace_store::Writer<'_>) -> Result<T, E>,
    ) -> Result<T, E> {
        self.writable(|home| home.store.write(change))
    }

    /// How long it has been open.
    #[must_use]
    pub fn uptime(&self) -> Duration {
        self.opened.elapsed()
    }

    /// Space reserved for downloads in progress.
    pub(crate) fn reservations(&self) -> &Reservations {
        &self.reservations
    }

    /// Change notifications for background services.
    #[must_use]
    pub fn changes(&self) -> &Changes {
        &self.changes
    }

    /// The underlying store.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// The path of the data directory.
    #[must_use]
    pub fn path(&self) -> &Path {
        self.store.home()
    }

    /// The account that owns the data directory.
    ///
    /// # Errors
    /// [`HomeError::NoAccount`] if `init` has not completed.
    pub fn account(&self) -> Result<Account, HomeError> {
        if let Some(account) = self.account.get() {
            return Ok(*account);
        }
        let account = self.store.read()?.setting(ACCOUNT)?;
        let account = account.ok_or_else(|| HomeError::NoAccount(self.path().to_owned()))?;
        Ok(*self.account.get_or_init(|| account))
    }

    /// Whether it sends nothing outside Tor.
    ///
    /// # Errors
    /// [`StoreError`]. Callers must then not use the network.
    pub fn is_tor_only(&self) -> Result<bool, StoreError> {
        Ok(self.store.read()?.setting(TOR_ONLY)?.unwrap_or(false))
    }

    /// Whether it is an always-on mirror, which has no keys and publishes nothing.
    pub fn is_mirror_only(&self) -> Result<bool, StoreError> {
        Ok(self.store.read()?.setting(MIRROR_ONLY)?.unwrap_or(false))
    }

    /// The path of the account's keystore.
    #[must_use]
    pub fn keystore_path(&self) -> PathBuf {
        self.path().join("keys").join("account.json")
    }

    /// The path of the device key.
    #[must_use]
    pub fn device_path(&self) -> PathBuf {
        self.path().join("keys").join("device.json")
    }

    /// The path of the successor commitment.
    #[must_use]
    pub fn successor_path(&self) -> PathBuf {
        self.path().join("keys").join("successor.json")
    }
}

/// Detects a lost database. `init` creates the database before any key, so keys without one cannot
/// come from an interrupted `init`. Continuing would replace the user's published feed with an
/// empty one.
///
/// # Errors
/// [`HomeError::Lost`].
pub(crate) fn check_lost(path: &Path) -> Result<(), HomeError> {
    // Check the keys first, because a concurrent `init` creates them last.
    let keys = path.join("keys");
    let has_keys = ["account.json", "device.json"]
        .iter()
        .any(|name| keys.join(name).exists());
    if has_keys && matches!(Store::open_reader(path), Err(StoreError::Absent(_))) {
        return Err(HomeError::Lost(path.to_owned()));
    }
    Ok(())
}

/// Stores the account, as part of the transaction that initializes the data directory.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn put_account(
    writer: &ourspace_store::Writer<'_>,
    account: Account,
) -> Result<(), StoreError> {
    writer.put_setting(ACCOUNT, &account)
}
