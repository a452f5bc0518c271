//! A home: the folder that holds everything of one place in the network.
//!
//! ```text
//! store.db …        the store: items, records, trees, settings, kept files
//! keys/account.json the account key under a password; absent where the wallet is elsewhere
//! keys/device.json  the device key, readable by its owner only
//! keys/successor.json  who may continue the account (no secret)
//! tor/              Tor's guards, service keys and directory cache, once Tor has run
//! ```

use std::{
    io,
    path::{Path, PathBuf},
    sync::OnceLock,
    time::{Duration, Instant},
};

use ourspace_protocol::account::Account;
use ourspace_store::{Store, StoreError};

use crate::reservation::Reservations;

/// The setting that says whose home it is; it is written last when a home is made.
const ACCOUNT: &str = "node.account";

/// The setting that makes everything go through Tor. Nothing ever clears it.
pub(crate) const TOR_ONLY: &str = "tor.only";

/// The file by which a home is known.
pub(crate) const DATABASE: &str = "store.db";

/// Timeout for the write lock while another command writes to the same data directory.
const LOCK_TIMEOUT: Duration = Duration::from_secs(20);

/// A home could not be opened.
#[derive(Debug, thiserror::Error)]
pub enum HomeError {
    /// The store says no.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// There is a home, but no account in it.
    #[error("there is no account in {home} yet; run `ourspace init` to create one", home = .0.display())]
    NoAccount(PathBuf),
    /// The keys of a home without its database: the database is made before any key, so it
    /// was lost.
    #[error(
        "the database {} is damaged or missing, but your keys are still there (nothing was changed); run `ourspace repair`, restore a backup into a new data directory (`ourspace --home NEW restore FILE`), or create one from your recovery phrase (`ourspace --home NEW init --mnemonic -`) and import your exported site into it; for a Tor-only account, add --tor-only to `init`",
        .0.join(DATABASE).display()
    )]
    Lost(PathBuf),
}

/// An open home.
#[derive(Debug)]
pub struct Home {
    store: Store,
    room: Reservations,
    /// Whose it is, once that was asked: it never changes.
    account: OnceLock<Account>,
}

impl Home {
    /// Opens a home to read and write, and makes it if it is not there. Waits some seconds
    /// for another program that writes to it.
    ///
    /// # Errors
    /// [`HomeError::Store`], [`HomeError::Lost`]; the home is then as it was.
    pub fn open_or_make(path: &Path) -> Result<Self, HomeError> {
        check_lost(path)?;
        let begin = Instant::now();
        let store = Store::open_waiting(path, LOCK_TIMEOUT)?;
        tracing::debug!(home = %path.display(), took = ?begin.elapsed(), "opened the data directory for writing");
        Ok(Self::of_store(store))
    }

    /// Opens a home that is there, to read and write.
    ///
    /// # Errors
    /// [`HomeError::Store`] ([`StoreError::Absent`] when there is none),
    /// [`HomeError::NoAccount`], [`HomeError::Lost`].
    pub fn open(path: &Path) -> Result<Self, HomeError> {
        // Nothing may be made where there is nothing.
        drop(Self::open_reader(path)?);
        Self::open_or_make(path)
    }

    /// Opens a home that is there for a node, which lets commands write between its changes.
    ///
    /// # Errors
    /// As [`open`](Self::open); [`StoreError::InUse`] when another node runs on it.
    pub fn open_resident(path: &Path) -> Result<Self, HomeError> {
        drop(Self::open_reader(path)?);
        let store = Store::open_resident(path, LOCK_TIMEOUT)?;
        tracing::debug!(home = %path.display(), "opened the data directory for a running node");
        Ok(Self::of_store(store))
    }

    /// Opens a home for reading only, also beside a program that writes to it and on a
    /// disk that cannot be written.
    ///
    /// # Errors
    /// As [`open`](Self::open).
    pub fn open_reader(path: &Path) -> Result<Self, HomeError> {
        check_lost(path)?;
        let home = Self::of_store(Store::open_reader(path)?);
        let account = home.account()?;
        tracing::debug!(home = %path.display(), %account, "opened the data directory for reading");
        Ok(home)
    }

    /// Bytes that are free on the disk that holds the home at a path.
    ///
    /// # Errors
    /// Of the disk.
    pub fn free(path: &Path) -> io::Result<u64> {
        let disk = rustix::fs::statvfs(path)?;
        Ok(disk.f_bavail.saturating_mul(disk.f_frsize))
    }

    /// Wraps a store that is already open: for tests with an observer.
    #[must_use]
    pub fn of_store(store: Store) -> Self {
        Self {
            store,
            room: Reservations::default(),
            account: OnceLock::new(),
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

    /// What is on its way into it.
    pub(crate) fn room(&self) -> &Reservations {
        &self.room
    }

    /// Its store.
    #[must_use]
    pub fn store(&self) -> &Store {
        &self.store
    }

    /// Where it is.
    #[must_use]
    pub fn path(&self) -> &Path {
        self.store.home()
    }

    /// Whose home it is.
    ///
    /// # Errors
    /// [`HomeError::NoAccount`] before `init` came to its end.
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

    /// The account's key store.
    #[must_use]
    pub fn keystore_path(&self) -> PathBuf {
        self.path().join("keys").join("account.json")
    }

    /// The device key.
    #[must_use]
    pub fn device_path(&self) -> PathBuf {
        self.path().join("keys").join("device.json")
    }

    /// The commitment to a successor.
    #[must_use]
    pub fn successor_path(&self) -> PathBuf {
        self.path().join("keys").join("successor.json")
    }
}

/// Whether a home has lost its database. `init` makes the database before the first key, so
/// keys beside none are no account whose making was interrupted: to go on with them would
/// sign an empty feed over what the person has published.
///
/// # Errors
/// [`HomeError::Lost`].
pub(crate) fn check_lost(path: &Path) -> Result<(), HomeError> {
    // The keys are looked for first: who makes a home meanwhile makes them last.
    let keys = path.join("keys");
    let has_keys = ["account.json", "device.json"]
        .iter()
        .any(|name| keys.join(name).exists());
    if has_keys && matches!(Store::open_reader(path), Err(StoreError::Absent(_))) {
        return Err(HomeError::Lost(path.to_owned()));
    }
    Ok(())
}

/// Notes whose home it is, as a part of the change that makes it one.
///
/// # Errors
/// [`StoreError`] of the database.
pub fn put_account(
    writer: &ourspace_store::Writer<'_>,
    account: Account,
) -> Result<(), StoreError> {
    writer.put_setting(ACCOUNT, &account)
}
