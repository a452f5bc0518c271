//! Repairs a damaged data directory. What cannot be salvaged is dropped, so that the running node
//! fetches it again from mirrors. Nothing is deleted: the damaged data moves to `damaged-N/`.
//!
//! `store::salvage` rebuilds the database, with `store::db::root_pages` if the schema is lost.

use std::{
    fs::{self},
    io,
    path::{Path, PathBuf},
};

use ourspace_platform::fs::{create_private_dir, rename, sync_dir, sync_file};
use ourspace_protocol::{account::Account, dag::Cid, time::Millis};
use ourspace_store::{Salvage, Store, StoreError};
use ourspace_wallet::{KeystoreError, keystore};
use schemars::JsonSchema;
use serde::Serialize;

use crate::{
    account,
    home::{DAMAGED, DATABASE, Home, HomeError, TOR_ONLY, copies, put_account},
    identity::orphaned_posts,
    publishing::{
        publish::{When, publish_after},
        verify,
    },
    recovery::backup::{BackupError, republish},
    sync::tor,
};

/// The new data directory while it is built, and once it only has to be moved into place.
const BUILDING: &str = ".repair";
const READY: &str = ".repaired";
/// What a rebuild replaces. The database is last, so an interrupted swap leaves none that opens.
const REPLACED: [&str; 5] = [
    "files",
    "keys/device.json",
    "store.db-shm",
    "store.db-wal",
    DATABASE,
];

/// What a repair did (`spec/schemas/repair.json`).
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Repaired {
    /// What became of the database.
    pub database: Database,
    /// The tables of which some rows were unreadable.
    pub damaged_tables: Vec<String>,
    /// The number of stored files that were checked.
    pub files: u64,
    /// The CIDs of the damaged files, which are fetched again.
    pub damaged_files: Vec<Cid>,
    /// Whether dates from a clock that was ahead were corrected.
    pub redated: bool,
    /// The folder with the damaged data.
    pub saved: Option<PathBuf>,
}

/// What became of the database.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Database {
    /// It was not damaged.
    #[default]
    Intact,
    /// All of its rows were copied into a new one.
    Copied,
    /// The readable rows were copied, and the feeds are fetched again.
    Rebuilt,
}

/// A repair failed. The damaged data is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum RepairError {
    /// Nothing says whose data directory it is.
    #[error("too little of the database is left; restore a backup, or link a new data directory")]
    NoAccount,
    /// The settings are lost, and Tor has run here.
    #[error(
        "the database no longer says whether this account is Tor-only; add --tor-only or --not-tor-only"
    )]
    TorUnknown,
    #[error(transparent)]
    Home(#[from] HomeError),
    #[error(transparent)]
    Keystore(#[from] KeystoreError),
    #[error(transparent)]
    Backup(#[from] BackupError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// A file could not be copied, moved or written.
    #[error("could not repair the data directory: {0}")]
    Io(#[from] io::Error),
    /// What was salvaged could not be stored.
    #[error("could not store the salvaged posts: {0}")]
    Posts(String),
}

/// Whether the database needs [`rebuild`].
///
/// # Errors
/// [`HomeError`] if there is no data directory, or it cannot be read for another reason.
pub fn is_damaged(path: &Path) -> Result<bool, HomeError> {
    match Home::open_reader(path) {
        _ if path.join(READY).exists() => Ok(true),
        Ok(home) => Ok(!verify::has_intact_database(&home)),
        Err(
            HomeError::Lost(_)
            | HomeError::Store(StoreError::Corrupt { .. } | StoreError::Damaged { .. }),
        ) => Ok(true),
        Err(error) => Err(error),
    }
}

/// Reads every stored file, and drops the damaged ones.
pub(crate) fn files(home: &Home, report: &mut Repaired) -> Result<(), RepairError> {
    let kept = verify::kept_within(home, u64::MAX)?;
    report.files += kept.files;
    report.damaged_files.extend(kept.damaged);
    if !report.damaged_files.is_empty() && report.saved.is_none() {
        report.saved = Some(new_folder(home.path())?);
    }
    let is_intact = home.store().read()?.integrity()?.is_empty();
    home.write(|writer| {
        for (cid, folder) in report.damaged_files.iter().zip(report.saved.iter().cycle()) {
            writer.drop_damaged(*cid, &folder.join(cid.to_string()))?;
        }
        if is_intact {
            writer.remove_setting(DAMAGED)?;
        }
        Ok(writer.reopen_trees()?)
    })
}

/// Replaces a damaged database with what can be read of it. No node may be running. The password
/// authorizes a new device key, as after a restore. `tor_only` is for when that setting is lost.
pub fn rebuild(
    path: &Path,
    password: Option<&str>,
    tor_only: Option<bool>,
    now: Millis,
) -> Result<Repaired, RepairError> {
    let salvage = Salvage::begin(path)?;
    let mut report = Repaired {
        database: Database::Rebuilt,
        ..Repaired::default()
    };
    if !path.join(READY).exists() {
        let new = path.join(BUILDING);
        if new.exists() {
            fs::remove_dir_all(&new)?;
        }
        copy_folder(path, &new, "keys", |from, to| fs::copy(from, to).map(drop))?;
        copy_folder(path, &new, "files", |from, to| {
            fs::hard_link(from, to).or_else(|_| fs::copy(from, to).map(drop))
        })?;
        report.damaged_tables = salvage.copy(&new)?;
        let is_whole = report.damaged_tables.is_empty()
            && open_rebuilt(&new, path).is_ok_and(|home| verify::has_intact_database(&home));
        if is_whole {
            report.database = Database::Copied;
        } else {
            let has_tor = path.join("tor").exists();
            resume(
                &new,
                &report.damaged_tables,
                password,
                tor_only.or((!has_tor).then_some(false)),
                now,
            )?;
        }
        for folder in [new.join("keys"), new.join("files"), new.clone()] {
            sync_dir(folder)?;
        }
        sync_file(new.join("keys/device.json"))?;
        rename(new, path.join(READY))?;
    }
    report.saved = Some(swap(path)?);
    Ok(report)
}

/// Opens a database whose files are new, but which counts as a copy only if the `damaged` one was.
fn open_rebuilt(path: &Path, damaged: &Path) -> Result<Home, StoreError> {
    let store = Store::open(path)?;
    if store.read()?.setting::<String>(copies::FINGERPRINT)? == copies::fingerprint(damaged) {
        store.write(|writer| writer.remove_setting(copies::FINGERPRINT))?;
    }
    Ok(Home::of_store(store))
}

fn copy_folder(
    from: &Path,
    to: &Path,
    name: &str,
    copy: fn(&Path, &Path) -> io::Result<()>,
) -> io::Result<()> {
    create_private_dir(to.join(name))?;
    for entry in fs::read_dir(from.join(name)).into_iter().flatten() {
        let entry = entry?;
        if entry.file_type()?.is_file() {
            copy(&entry.path(), &to.join(name).join(entry.file_name()))?;
        }
    }
    Ok(())
}

/// Empties the feeds of a salvaged database, and publishes what could be read of the user's.
fn resume(
    new: &Path,
    damaged: &[String],
    password: Option<&str>,
    tor_only: Option<bool>,
    now: Millis,
) -> Result<(), RepairError> {
    let key_path = new.join("keys/account.json");
    let stored = Store::open_reader(new)
        .map(Home::of_store)
        .ok()
        .and_then(|home| home.account().ok());
    let own: Account = keystore::stated_in(&key_path)?
        .or(stored)
        .ok_or(RepairError::NoAccount)?;
    if let Some(password) = password.filter(|_| key_path.exists()) {
        keystore::open(&key_path, password)?;
    }
    let changes = Salvage::clear_feeds(new, own)?;
    let home = Home::of_store(Store::open(new)?);
    let is_lost = |table: &str| damaged.iter().any(|one| one == table);
    let tor_only =
        home.is_tor_only()? || is_lost("setting") && tor_only.ok_or(RepairError::TorUnknown)?;
    home.store().write(|writer| {
        put_account(writer, own)?;
        tor::ensure_secret(writer)?;
        if tor_only {
            writer.put_setting(TOR_ONLY, &true)
        } else {
            Ok(())
        }
    })?;
    let is_blank = home.store().read()?.grants(own)?.is_empty();
    let has_keys = !["secret_key", "pair_key", "membership", "setting"]
        .into_iter()
        .any(is_lost);
    republish::begin(&home, password, now, has_keys, republish::OldDevice::Kept)?;
    if is_blank {
        let grants = home.store().read()?.grants(own)?;
        let grant = &grants.first().ok_or(RepairError::NoAccount)?.get().grant;
        account::note_existing(&home, false)
            .map_err(|error| RepairError::Posts(error.to_string()))?;
        home.store()
            .write(|writer| account::begin_device(writer, grant))?;
    }
    let when = When {
        merging: Some([0; 32]),
        ..When::at(now)
    };
    let is_new_device = crate::identity::restore_guard::behind(&home)?
        == Some(crate::identity::restore_guard::Behind::Others);
    if !is_new_device || publish_after(&home, when, None, |_| Ok(changes.clone())).is_err() {
        orphaned_posts::put_aside(&home, own, now, changes.items)
            .map_err(|error| RepairError::Posts(error.to_string()))?;
    }
    Ok(())
}

/// Moves the damaged data aside and the new data in. It can be repeated after an interruption.
fn swap(path: &Path) -> Result<PathBuf, RepairError> {
    let new = path.join(READY);
    let saved = new_folder(path)?;
    fs::create_dir(saved.join("keys"))?;
    if new.join(DATABASE).exists() {
        for name in REPLACED.into_iter().rev() {
            let is_due = name.starts_with(DATABASE) || new.join(name).exists();
            if is_due && path.join(name).exists() {
                rename(path.join(name), saved.join(name))?;
            }
        }
    }
    let posts = fs::read_dir(&new)?
        .flatten()
        .map(|entry| entry.file_name().to_string_lossy().into_owned());
    let posts: Vec<String> = posts
        .filter(|name| name.starts_with(orphaned_posts::LEFT_OUT))
        .collect();
    for name in posts
        .iter()
        .map(String::as_str)
        .chain(REPLACED)
        .filter(|name| new.join(name).exists())
    {
        rename(new.join(name), path.join(name))?;
    }
    for folder in [&path.join("keys"), path] {
        sync_dir(folder)?;
    }
    fs::remove_dir_all(new)?;
    Ok(saved)
}

fn new_folder(home: &Path) -> io::Result<PathBuf> {
    let free = (1..)
        .map(|number: u32| home.join(format!("damaged-{number}")))
        .find(|path| !path.exists());
    let folder = free.ok_or(io::ErrorKind::AlreadyExists)?;
    create_private_dir(&folder).map(|()| folder)
}
