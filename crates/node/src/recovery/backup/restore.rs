//! Restores a backup into a staging directory, verifies it, then moves it into place.

use std::{
    collections::BTreeSet,
    fs::{self, File},
    io::{self, Read},
    path::{Path, PathBuf},
};

use ourspace_platform::{
    IN_BROWSER,
    at_rest::{Header, Phase},
    fs::{create_private_dir, private_file, rename, rename_locked},
};
use ourspace_protocol::{
    account::Account,
    time::{Millis, parse_rfc3339, rfc3339},
};
use ourspace_store::{Store, StoreError};
use ourspace_wallet::{SecretKey, backup as sealed, device, keystore, successor::Successor};

use super::{
    BackupError, Entry, KEY_BYTES, KEYS, MANIFEST_BYTES, MAX_ENTRIES, Manifest, VERSION,
    increments::Increments,
    pipe,
    republish::{self, OldDevice},
    sync_folder,
};
use crate::{
    account::{
        self, Place,
        returning::{self, Return},
    },
    home::{Home, HomeError, KEYSTORE},
};

/// A restored data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// The restored account.
    pub account: Account,
    /// When the backup was made, RFC 3339.
    pub created: String,
    /// Whether the backup included media.
    pub media: bool,
    /// The device that made the backup, if this one revokes it once it has caught up.
    pub revokes: Option<Account>,
}

/// Restores a backup into `home`, which must be missing, empty, or an interrupted setup with
/// nothing to lose (which is replaced).
///
/// If the backup has the account key, the restored node becomes a new device, which revokes a lost
/// `old_device`. Otherwise it reuses the device key and [may not
/// publish](crate::identity::restore_guard) immediately.
///
/// `progress` receives the number of bytes read from the file.
///
/// # Errors
/// [`BackupError`]; `home` is left unchanged.
pub fn restore(
    home: &Path,
    file: &Path,
    (password, now): (&str, Millis),
    old_device: OldDevice,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<Restored, BackupError> {
    check_free(home)?;
    let source = File::open(file).map_err(BackupError::file("open", file))?;
    restore_from(home, source, (password, now), old_device, progress)
}

/// Like [`restore`], from an open reader.
///
/// # Errors
/// As [`restore`].
pub fn restore_from(
    home: &Path,
    mut source: impl Read + Send,
    (password, now): (&str, Millis),
    old_device: OldDevice,
    progress: &mut (dyn FnMut(u64) + Send),
) -> Result<Restored, BackupError> {
    restore_with(home, password, None, now, old_device, |mut writer| {
        let mut counted = super::Counted {
            from: &mut source,
            told: |read| progress(read),
        };
        Ok(sealed::open(&mut counted, &mut writer, password).map(drop)?)
    })
}

/// What a backup that is encrypted to the account key needs besides its archive.
pub(super) struct ByAccountKey<'k> {
    /// The account key, which is stored under the password.
    pub(super) key: &'k SecretKey,
    pub(super) increments: Option<Increments>,
}

/// Restores the archive that `decrypt` writes.
pub(super) fn restore_with(
    home: &Path,
    password: &str,
    by_key: Option<ByAccountKey<'_>>,
    now: Millis,
    old_device: OldDevice,
    decrypt: impl FnOnce(&mut dyn io::Write) -> Result<(), BackupError> + Send,
) -> Result<Restored, BackupError> {
    check_free(home)?;
    let above = home.parent().filter(|above| !above.as_os_str().is_empty());
    let above = above.unwrap_or(Path::new("."));
    fs::create_dir_all(above).map_err(BackupError::file("create", above))?;
    let staging = staging(home, above)?;
    let location = staging.path().join("home");
    let mut manifest = pipe::through(decrypt, |reader| unpack(reader, &location))?;
    let account_key = by_key.as_ref().map(|one| one.key);
    if let Some(key) = account_key {
        keystore::create(&location.join(KEYSTORE), key, password)
            .map_err(|error| BackupError::file("write to", above)(io::Error::other(error)))?;
    }
    if let Some(key) = &manifest.storage_key {
        key.remember();
        if account_key.is_some() {
            // Such a backup has no wrapped keys, which are added below.
            let header = Header {
                id: key.id(),
                phase: Phase::Encrypting,
                for_account: String::new(),
                for_password: None,
            };
            header
                .save(&location)
                .map_err(BackupError::file("write to", above))?;
        }
    }
    if let Some(ByAccountKey {
        key,
        increments: Some(increments),
    }) = by_key
    {
        increments.apply(&location, key)?;
        manifest.created = increments.created().map_or(manifest.created, rfc3339);
    }
    let restored = check(&location, &manifest)?;
    if IN_BROWSER && restored.is_tor_only()? {
        return Err(BackupError::TorOnly);
    }
    account::encryption::rewrap(&restored, password)?;
    if account_key.is_some() || manifest.storage_key.is_none() {
        let grant = account::encryption::any_grant(&restored);
        let grant = grant.map_err(|error| BackupError::Archive(error.to_string()))?;
        account::encryption::begin(&restored, &grant, password)?;
    }
    let revokes = republish::begin(&restored, Some(password), now, true, old_device)?;
    if account_key.is_some() {
        returning::begin(&restored, Return::after_restore(now))?;
    }
    let saved = parse_rfc3339(&manifest.created).unwrap_or(now);
    restored
        .store()
        .write(|writer| writer.private().put_last_restore(saved, now))?;
    restored.suspend_restored_access()?;
    drop(restored);
    sync_all(&location)?;
    move_in(&location, home, staging.path())?;
    sync_folder(above)?;
    Ok(Restored {
        account: manifest.account,
        created: manifest.created,
        media: manifest.media,
        revokes,
    })
}

/// Creates the staging directory. First deletes any that a killed attempt left for the same target,
/// since it contains keys.
fn staging(home: &Path, above: &Path) -> Result<tempfile::TempDir, BackupError> {
    let failed = || BackupError::file("write to", above);
    let name = home.file_name().unwrap_or_default().to_string_lossy();
    let prefix = format!(".{name}.restore-");
    for entry in fs::read_dir(above).map_err(failed())?.flatten() {
        if entry.file_name().to_string_lossy().starts_with(&prefix) {
            fs::remove_dir_all(entry.path()).map_err(BackupError::file("remove", &entry.path()))?;
        }
    }
    let mut named = tempfile::Builder::new();
    named.prefix(&prefix).tempdir_in(above).map_err(failed())
}

/// The state of the restore target.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Occupant {
    Nobody,
    /// An unfinished data directory with nothing to lose.
    Begun,
}

/// Checks that a backup may be restored to `home`.
pub(super) fn check_free(home: &Path) -> Result<Occupant, BackupError> {
    let taken = || BackupError::NotEmpty(home.to_owned());
    let entries = match fs::read_dir(home) {
        Ok(entries) => entries,
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Occupant::Nobody),
        Err(error) => return Err(BackupError::file("read", home)(error)),
    };
    let mut names = Vec::new();
    for entry in entries {
        names.push(entry.map_err(BackupError::file("read", home))?.file_name());
    }
    match account::place(home).map_err(|_| taken())? {
        Place::Free if names.is_empty() => Ok(Occupant::Nobody),
        Place::Free if names == ["lock"] => Ok(Occupant::Begun),
        Place::Free => Err(taken()),
        Place::Begun => {
            let store = match Store::open_reader(home) {
                Ok(store) => store,
                // An empty database, as left by a killed setup.
                Err(StoreError::Absent(_)) => return Ok(Occupant::Begun),
                Err(_) => return Err(taken()),
            };
            match account::worth_keeping(&Home::of_store(store))? {
                None => Ok(Occupant::Begun),
                Some(what) => Err(BackupError::Waits {
                    home: home.to_owned(),
                    what,
                }),
            }
        }
    }
}

/// Moves the restored data directory into place, and any unfinished one into `aside`.
fn move_in(location: &Path, home: &Path, aside: &Path) -> Result<(), BackupError> {
    // Hold the lock so that no account is created there meanwhile.
    let old = match check_free(home)? {
        Occupant::Nobody => None,
        Occupant::Begun => Some(Home::open_or_make(home)?),
    };
    if old.is_some() {
        check_free(home)?;
        rename_locked(old, home, &aside.join("old")).map_err(BackupError::file("move", home))?;
    }
    // Windows cannot rename onto an empty directory. If it stays, the rename reports that.
    drop(fs::remove_dir(home));
    rename(location, home).map_err(|error| match error.kind() {
        io::ErrorKind::DirectoryNotEmpty | io::ErrorKind::AlreadyExists => {
            BackupError::NotEmpty(home.to_owned())
        }
        _ => BackupError::file("create", home)(error),
    })
}

/// Extracts an untrusted archive into the new directory `location`. Writes only allowlisted names,
/// each once and with the size given in the manifest.
fn unpack(reader: impl Read, location: &Path) -> Result<Manifest, BackupError> {
    let mut archive = tar::Archive::new(reader);
    let broken = |error: io::Error| BackupError::Archive(error.to_string());
    let mut entries = archive.entries().map_err(broken)?;
    let first = entries
        .next()
        .ok_or_else(|| BackupError::Archive("it is empty".to_owned()))?;
    let manifest = read_manifest(first.map_err(broken)?)?;
    for folder in [
        location.to_owned(),
        location.join("keys"),
        location.join("files"),
    ] {
        let made = create_private_dir(&folder);
        made.map_err(BackupError::file("create", &folder))?;
    }
    let mut expected = manifest.entries.iter();
    for entry in entries {
        let mut entry = entry.map_err(broken)?;
        let wanted = expected
            .next()
            .ok_or_else(|| BackupError::Archive("it has an unexpected extra entry".to_owned()))?;
        let name = entry.path_bytes().into_owned();
        let regular = entry.header().entry_type().is_file();
        if !regular || name != wanted.name.as_bytes() || entry.size() != wanted.size {
            return Err(BackupError::Archive(format!(
                "expected {:?}, but found a different entry",
                wanted.name
            )));
        }
        write(&mut entry, &location.join(&wanted.name), wanted.size)?;
    }
    match expected.next() {
        None => Ok(manifest),
        Some(missing) => Err(BackupError::Archive(format!(
            "{:?} is missing",
            missing.name
        ))),
    }
}

fn read_manifest(entry: tar::Entry<'_, impl Read>) -> Result<Manifest, BackupError> {
    let broken = |what: &str| BackupError::Archive(what.to_owned());
    if !entry.header().entry_type().is_file() || *entry.path_bytes() != *b"manifest.json" {
        return Err(broken("it does not start with a manifest"));
    }
    let mut bytes = Vec::new();
    entry
        .take(MANIFEST_BYTES)
        .read_to_end(&mut bytes)
        .map_err(|error| BackupError::Archive(error.to_string()))?;
    let version: Version =
        serde_json::from_slice(&bytes).map_err(|_| broken("its manifest is malformed"))?;
    if ![VERSION, super::ENCRYPTED_VERSION].contains(&version.version) {
        return Err(BackupError::Newer);
    }
    let manifest: Manifest =
        serde_json::from_slice(&bytes).map_err(|_| broken("its manifest is malformed"))?;
    let mut seen = BTreeSet::new();
    for entry in &manifest.entries {
        if !is_name(entry) || !seen.insert(&entry.name) {
            return Err(broken("its manifest lists an unexpected file"));
        }
    }
    if manifest.entries.len() > MAX_ENTRIES || !seen.contains(&"store.db".to_owned()) {
        return Err(broken("its manifest lists too many files or no database"));
    }
    Ok(manifest)
}

#[derive(serde::Deserialize)]
struct Version {
    version: u32,
}

/// Whether the entry belongs in a data directory. Nothing else is extracted.
fn is_name(entry: &Entry) -> bool {
    let name = entry.name.as_str();
    if let Some(key) = name.strip_prefix("keys/") {
        return KEYS.contains(&key) && entry.size <= KEY_BYTES;
    }
    let volume = |name: &str| {
        let (number, kind) = name.split_once('.')?;
        let digits = !number.is_empty() && number.bytes().all(|byte| byte.is_ascii_digit());
        Some(digits && number.len() < 20 && matches!(kind, "pack" | "file"))
    };
    match name.strip_prefix("files/") {
        Some(name) => volume(name) == Some(true),
        None => name == "store.db",
    }
}

fn write(from: &mut impl Read, path: &Path, size: u64) -> Result<(), BackupError> {
    let failed = || BackupError::file("write", path);
    let mut file = private_file()
        .write(true)
        .create_new(true)
        .open(path)
        .map_err(failed())?;
    let written = io::copy(from, &mut file).map_err(failed())?;
    if written != size {
        return Err(BackupError::Archive("an entry is truncated".to_owned()));
    }
    file.sync_all().map_err(failed())
}

/// Opens the restored data directory normally and checks its integrity.
fn check(location: &Path, manifest: &Manifest) -> Result<Home, BackupError> {
    let wrong = |what: &dyn std::fmt::Display| BackupError::Archive(what.to_string());
    let home = Home::open(location)?;
    home.store().check()?;
    let account = home.account()?;
    if account != manifest.account {
        return Err(wrong(&"the database belongs to another account"));
    }
    let reader = home.store().read().map_err(HomeError::from)?;
    // Loading verifies each record and grant.
    reader.heads(account)?;
    reader.grants(account)?;
    drop(reader);
    device::load(&home.device_path()).map_err(|error| wrong(&error))?;
    if home.successor_path().exists() {
        Successor::load(&home.successor_path()).map_err(|error| wrong(&error))?;
    }
    match fs::read(home.keystore_path()) {
        Ok(json) => {
            let stated = keystore::stated_address(&json).map_err(|error| wrong(&error))?;
            if stated.is_some_and(|stated| stated != account) {
                return Err(wrong(&"the keystore belongs to another account"));
            }
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        Err(error) => return Err(wrong(&error)),
    }
    Ok(home)
}

/// Makes the check's writes and all directory entries durable.
fn sync_all(location: &Path) -> Result<(), BackupError> {
    let folders: [PathBuf; 3] = [
        location.join("keys"),
        location.join("files"),
        location.to_owned(),
    ];
    folders.iter().try_for_each(|folder| sync_folder(folder))
}

#[cfg(test)]
mod tests;
