//! Backups: a whole data directory in one password-encrypted file.
//!
//! ```text
//! encrypted by ourspace_wallet::backup, a tar archive with exactly these entries:
//! manifest.json          version, account, timestamp, and name and size of every entry below
//! store.db               a consistent snapshot of the database
//! keys/device.json …     the keys that are present
//! files/N.pack, N.file   stored media, unless excluded
//! ```
//! Both directions are atomic. A backup is written to a temporary file and renamed once it is
//! complete and synced; a restore goes to a staging directory, which is moved into place once it is
//! fully verified.

pub(crate) mod automatic;
pub(crate) mod for_mirror;
pub mod for_phrase;
pub(crate) mod increments;
mod pipe;
pub(crate) mod republish;
mod restore;
mod sources;

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
};

use ourspace_platform::at_rest::StorageKey;
use ourspace_platform::fs::sync_dir;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::StoreError;
use ourspace_wallet::{
    KeystoreError,
    backup::{self as sealed, BackupError as SealError},
    keystore,
};
use serde::{Deserialize, Serialize};

use self::sources::Sources;
use crate::home::{DAMAGED, Home, HomeError, copies, held::SCHEDULED_DRAFTS};
use crate::publishing::verify;

pub use automatic::{BackupSchedule, ScheduleError, ScheduleOptions};
pub use increments::index as index_increments;
pub use republish::OldDevice;
pub use restore::{Restored, restore, restore_from};

/// The archive format of an unencrypted data directory, and that of an encrypted one.
const VERSION: u32 = 1;
const ENCRYPTED_VERSION: u32 = 2;
/// Name suffix of an unfinished backup.
const PARTIAL: &str = ".partial";
/// Maximum number of archive entries.
const MAX_ENTRIES: usize = 1_000_000;
/// Maximum manifest size. Each entry takes about 60 bytes.
const MANIFEST_BYTES: u64 = 128 << 20;
/// The key files of a data directory.
const KEYS: [&str; 4] = [
    "account.json",
    "storage.json",
    "device.json",
    "successor.json",
];
/// The settings that stay out of a backup: what may be revoked after it, and what is about this computer.
const EXCLUDED_SETTINGS: [&str; 10] = [
    ATTACHMENT_PROGRESS,
    BROWSERS,
    copies::FINGERPRINT,
    TOKENS,
    crate::account::apps::STATE,
    crate::account::apps::SERVER,
    crate::account::apps::LISTENER,
    "web.key",
    automatic::SCHEDULE,
    SCHEDULED_DRAFTS,
];
/// The setting that says how far each mirror has the files of messages.
pub(crate) const ATTACHMENT_PROGRESS: &str = "backup.attachment_progress";
/// The setting with the Web Push subscriptions.
pub(crate) const BROWSERS: &str = "alerts.browsers";
/// The setting with the API tokens.
pub(crate) const TOKENS: &str = "web.tokens";

/// Maximum size of a key file.
const KEY_BYTES: u64 = 64 * 1024;

/// A backup or restore failed. Nothing was left behind.
#[derive(Debug, thiserror::Error)]
pub enum BackupError {
    /// The revocation of the backup's device could not be signed.
    #[error("the old device cannot be revoked: {0}")]
    Revocation(Box<crate::account::devices::DevicesError>),
    /// A browser cannot connect through Tor.
    #[error("this account is Tor-only, so restore it on a computer")]
    TorOnly,
    #[error(transparent)]
    Home(#[from] HomeError),
    #[error(transparent)]
    Seal(#[from] SealError),
    /// A file could not be read or written.
    #[error("could not {doing} {}: {source}", path.display())]
    File {
        /// The attempted operation.
        doing: &'static str,
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The target exists. A backup never overwrites a file.
    #[error("{} already exists and was not overwritten; choose another name", .0.display())]
    Exists(PathBuf),
    /// The restore target is not empty.
    #[error(
        "{} is not empty; restore into a new folder (--home DIR) so that nothing is overwritten",
        .0.display()
    )]
    NotEmpty(PathBuf),
    /// The restore target has no account, but holds data that would be lost.
    #[error(
        "{} has no account yet, but contains {what}; finish that setup first, move the folder, or restore into another one (--home DIR)",
        home.display()
    )]
    Waits {
        /// The data directory.
        home: PathBuf,
        /// A description of that data.
        what: &'static str,
    },
    /// A stored file is shorter than the database records.
    #[error(
        "the data directory is damaged: {} is shorter than the database says; run `ourspace backup --no-media` to back up without media",
        .0.display()
    )]
    Shortened(PathBuf),
    /// The password does not unlock the account key. This check catches typos.
    #[error(
        "wrong password for this account; backups are encrypted with the password that unlocks {} (nothing was written)",
        .0.display()
    )]
    WrongPassword(PathBuf),
    /// The account key is unreadable, so it would be useless in the backup too.
    #[error(
        "{0}; nothing was written. To back up everything except the account key, move that file away and try again; your recovery phrase can restore the key"
    )]
    Keystore(KeystoreError),
    /// The decrypted data is not a valid backup archive.
    #[error("the backup does not contain a valid data directory ({0})")]
    Archive(String),
    /// A newer version created the backup.
    #[error("the backup was created by a newer version of OurSpace; update OurSpace to restore it")]
    Newer,
}

impl From<StoreError> for BackupError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

impl BackupError {
    fn file(doing: &'static str, path: &Path) -> impl FnOnce(io::Error) -> Self {
        let path = path.to_owned();
        move |source| Self::File {
            doing,
            path,
            source,
        }
    }
}

/// The first entry of an archive.
#[derive(Debug, Serialize, Deserialize)]
struct Manifest {
    version: u32,
    account: Account,
    created: String,
    media: bool,
    entries: Vec<Entry>,
    /// The key of the database and of the device key, if they are encrypted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    storage_key: Option<StorageKey>,
}

/// An archive entry, as listed in the manifest.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Entry {
    name: String,
    size: u64,
}

/// A completed backup.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BackedUp {
    /// The backed-up account.
    pub account: Account,
    /// Size in bytes before encryption.
    pub bytes: u64,
    /// Whether media is included.
    pub media: bool,
}

/// Backs up a data directory that this process has locked.
///
/// If the account key is stored there, the backup is encrypted with the same password.
///
/// `progress` receives the completed and total bytes. Some disk needs space for a copy of the
/// database, and the disk of `file` for the whole backup.
///
/// # Errors
/// [`BackupError`]; `file` is not created.
pub fn backup(
    home: &Home,
    file: &Path,
    options: Options<'_>,
    progress: &mut (dyn FnMut(u64, u64) + Send),
) -> Result<BackedUp, BackupError> {
    ourspace_platform::fs::check_name(file).map_err(BackupError::file("write", file))?;
    if file.exists() {
        return Err(BackupError::Exists(file.to_owned()));
    }
    check_password(home, options.password)?;
    let seal = |mut reader: &mut dyn io::Read, file: &mut File| {
        sealed::seal(&mut reader, file, options.password)
    };
    let made = write(home, file, options.media, options.now, &seal, progress)?;
    // A full disk or a read-only data directory must not fail the backup.
    if home.store().is_writable() {
        automatic::note_backup(home, options.now).unwrap_or(());
    }
    Ok(made)
}

/// Encrypts an archive into a file, and returns its size.
type Seal<'s> = dyn Fn(&mut dyn io::Read, &mut File) -> Result<u64, SealError> + Sync + 's;

fn write(
    home: &Home,
    file: &Path,
    media: bool,
    now: Millis,
    seal: &Seal<'_>,
    progress: &mut (dyn FnMut(u64, u64) + Send),
) -> Result<BackedUp, BackupError> {
    let account = home.account()?;
    let above = folder_of(file);
    note_damage(home, media)?;
    let mut target = unfinished(file, above)?;
    let sources = Sources::collect(home, above, media, &[])?;
    let manifest = sources.manifest(home, media, now)?;
    let bytes = pipe::through(
        |writer| sources.write(&manifest, writer, progress),
        |reader| Ok(seal(reader, target.as_file_mut())?),
    )?;
    finish(target, file)?;
    Ok(BackedUp {
        account,
        bytes,
        media,
    })
}

fn folder_of(file: &Path) -> &Path {
    let above = file.parent().filter(|above| !above.as_os_str().is_empty());
    above.unwrap_or(Path::new("."))
}

/// Makes a complete backup durable, and gives it its name.
fn finish(target: tempfile::NamedTempFile, file: &Path) -> Result<(), BackupError> {
    let failed = || BackupError::file("write", file);
    target.as_file().sync_all().map_err(failed())?;
    ourspace_platform::fs::persist(target, file, tempfile::NamedTempFile::persist_noclobber)
        .map_err(|error| match error.kind() {
            io::ErrorKind::AlreadyExists => BackupError::Exists(file.to_owned()),
            _ => failed()(error),
        })?;
    sync_folder(folder_of(file))
}

/// Checks what is about to be saved. A backup of damaged data is better than none, so this fails only
/// if it cannot leave a warning.
fn note_damage(home: &Home, media: bool) -> Result<(), StoreError> {
    let what = match home.store().read()?.integrity()?.first() {
        Some(found) => format!("database ({found})"),
        None if media && !verify::kept_within(home, u64::MAX)?.damaged.is_empty() => {
            "file".to_owned()
        }
        // A whole backup shows that any reported damage is gone.
        None if media && home.store().read()?.setting::<bool>(DAMAGED)?.is_some() => {
            let cleared = home.store().write(|writer| writer.remove_setting(DAMAGED));
            return cleared.or(Ok(()));
        }
        None => return Ok(()),
    };
    let noted = home
        .store()
        .write(|writer| writer.put_setting(DAMAGED, &true));
    noted.map_err(|_| StoreError::Damaged { what })
}

/// Checks that the account key, if present, is readable and that the password unlocks it.
fn check_password(home: &Home, password: &str) -> Result<(), BackupError> {
    let path = home.keystore_path();
    if !path.exists() {
        return Ok(());
    }
    match keystore::open(&path, password) {
        Ok(_) => Ok(()),
        Err(KeystoreError::WrongPassword) => Err(BackupError::WrongPassword(path)),
        Err(error) => Err(BackupError::Keystore(error)),
    }
}

/// Creates the temporary file that is renamed once the backup is complete, or deleted on failure.
/// Also deletes any that a killed attempt left for the same name.
fn unfinished(file: &Path, above: &Path) -> Result<tempfile::NamedTempFile, BackupError> {
    let failed = || BackupError::file("write to", above);
    let name = file.file_name().unwrap_or_default().to_string_lossy();
    let prefix = format!(".{name}.");
    for entry in fs::read_dir(above).map_err(failed())?.flatten() {
        let found = entry.file_name().to_string_lossy().into_owned();
        if found.starts_with(&prefix) && found.ends_with(PARTIAL) {
            // Best effort: a leftover is encrypted and harmless.
            fs::remove_file(entry.path()).unwrap_or(());
        }
    }
    let mut named = tempfile::Builder::new();
    named.prefix(&prefix).suffix(PARTIAL);
    named.tempfile_in(above).map_err(failed())
}

/// Backup options.
#[derive(Clone, Copy)]
pub struct Options<'a> {
    /// The encryption password.
    pub password: &'a str,
    /// Whether to include stored media.
    pub media: bool,
    /// The backup's timestamp.
    pub now: Millis,
}

impl std::fmt::Debug for Options<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Options {{ media: {}, now: {} }}", self.media, self.now)
    }
}

/// A reader that reports the number of bytes read.
struct Counted<R, F> {
    from: R,
    told: F,
}

impl<R: io::Read, F: FnMut(u64)> io::Read for Counted<R, F> {
    fn read(&mut self, bytes: &mut [u8]) -> io::Result<usize> {
        let read = self.from.read(bytes)?;
        (self.told)(read as u64);
        Ok(read)
    }
}

fn sync_folder(folder: &Path) -> Result<(), BackupError> {
    sync_dir(folder).map_err(BackupError::file("sync", folder))
}

#[cfg(test)]
mod tests {
    use ourspace_store::Store;

    use super::EXCLUDED_SETTINGS;

    #[test]
    fn increments_leave_out_what_a_backup_does() {
        for name in EXCLUDED_SETTINGS.into_iter().chain(["account.phrases/0x"]) {
            assert!(Store::is_unlogged_setting(name), "{name}");
        }
    }
}
