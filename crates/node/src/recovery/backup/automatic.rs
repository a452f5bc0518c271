//! Daily backups into a folder, of which the newest are kept.

use std::{
    fs, io,
    path::{Path, PathBuf},
};

use ourspace_platform::fs::create_private_dir;
use ourspace_protocol::time::{Millis, rfc3339};
use ourspace_store::{Reader, StoreError};
use ourspace_wallet::backup::BackupKey;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{BackupError, check_password, write};
use crate::home::DAMAGED;
use crate::{
    home::Home,
    identity::{IdentityError, device_key_of},
};

pub(super) use crate::account::problems::BACKUP_SCHEDULE as SCHEDULE;
/// The setting with the time of the last backup, automatic or not.
const LAST: &str = "backup.last";
const INTERVAL: Millis = 24 * 3_600_000;
/// How long after a failure the next attempt is made.
const RETRY: Millis = 600_000;
const EXTENSION: &str = ".backup";
/// Folders in the user's home directory that are a good place for backups: first those that are synced elsewhere.
const PLACES: [&str; 6] = [
    "Nextcloud",
    "Dropbox",
    "OneDrive",
    "Library/Mobile Documents/com~apple~CloudDocs",
    "Documents",
    "",
];

/// Where automatic backups go, and how many stay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScheduleOptions {
    /// An existing folder outside the data directory, as an absolute path.
    pub folder: PathBuf,
    /// How many backups are kept.
    pub keep: usize,
    /// Whether they include media.
    pub media: bool,
}

impl ScheduleOptions {
    /// The most backups that can be kept.
    pub const MAX_KEEP: usize = 365;

    /// Seven backups, with media.
    #[must_use]
    pub fn new(folder: PathBuf) -> Self {
        Self {
            folder,
            keep: 7,
            media: true,
        }
    }

    /// A folder to offer the user. Turning backups on creates it.
    #[must_use]
    pub fn suggested_folder() -> Option<PathBuf> {
        let user_home = std::env::home_dir()?;
        let mut places = PLACES.iter().map(|name| user_home.join(name));
        Some(places.find(|one| one.is_dir())?.join("OurSpace backups"))
    }
}

/// An automatic backup was not made. The earlier ones are untouched.
#[derive(Debug, thiserror::Error)]
pub enum ScheduleError {
    /// The path is relative, or inside the data directory.
    #[error("the backup folder must be an absolute path outside the data directory")]
    Folder,
    /// The folder is missing.
    #[error("the backup folder {} does not exist; connect its disk, or create it", .0.display())]
    NoFolder(PathBuf),
    /// The number to keep is out of range.
    #[error("keep between 1 and {} backups", ScheduleOptions::MAX_KEEP)]
    Keep,
    /// The password is empty.
    #[error("the password cannot be empty")]
    NoPassword,
    /// The stored key is missing or damaged.
    #[error("the key of automatic backups is missing; turn them on again")]
    BackupKey,
    /// The database failed its check.
    #[error("the database is damaged; run `ourspace repair`")]
    Damaged,
    #[error(transparent)]
    Backup(#[from] BackupError),
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Stored {
    options: ScheduleOptions,
    attempted: Millis,
    problem: Option<String>,
}

/// The state of backups (`spec/schemas/backups.json`).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct BackupSchedule {
    /// The options; `None` while automatic backups are off.
    pub automatic: Option<ScheduleOptions>,
    /// When the last backup of any kind was made (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub last: Option<String>,
    /// Why the last automatic one failed.
    pub problem: Option<String>,
    /// A folder for automatic backups, while they are off. Turning them on creates it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub suggested_folder: Option<PathBuf>,
}

fn key_path(home: &Home) -> PathBuf {
    home.path().join("keys").join("backup.key")
}

pub(crate) fn schedule(reader: &Reader<'_>) -> Result<BackupSchedule, StoreError> {
    let stored: Option<Stored> = reader.setting(SCHEDULE)?;
    Ok(BackupSchedule {
        last: reader.setting(LAST)?.map(rfc3339),
        problem: stored.as_ref().and_then(|one| one.problem.clone()),
        suggested_folder: stored
            .is_none()
            .then(ScheduleOptions::suggested_folder)
            .flatten(),
        automatic: stored.map(|one| one.options),
    })
}

pub(crate) fn note_backup(home: &Home, now: Millis) -> Result<(), StoreError> {
    home.store().write(|writer| writer.put_setting(LAST, &now))
}

/// Makes a first backup and, if that works, turns automatic ones on.
pub(crate) fn turn_on(
    home: &Home,
    mut options: ScheduleOptions,
    password: &str,
    now: Millis,
) -> Result<(), ScheduleError> {
    if let Ok(rest) = options.folder.strip_prefix("~")
        && let Some(user_home) = std::env::home_dir()
    {
        options.folder = user_home.join(rest);
    }
    let is_inside = |folder: PathBuf| {
        home.path()
            .canonicalize()
            .is_ok_and(|home| folder.starts_with(home))
    };
    if options.folder.is_relative() || options.folder.canonicalize().is_ok_and(is_inside) {
        return Err(ScheduleError::Folder);
    }
    if !(1..=ScheduleOptions::MAX_KEEP).contains(&options.keep) {
        return Err(ScheduleError::Keep);
    }
    if password.is_empty() {
        return Err(ScheduleError::NoPassword);
    }
    let is_suggested = Some(&options.folder) == ScheduleOptions::suggested_folder().as_ref();
    if !is_suggested {
        check_folder(&options.folder)?;
    }
    check_password(home, password)?;
    if !options.folder.exists() {
        create_private_dir(&options.folder)
            .map_err(BackupError::file("create", &options.folder))?;
    }
    let key = BackupKey::new(password).map_err(BackupError::from)?;
    back_up(home, &options, &key, now)?;
    save(home, &key)?;
    let stored = Stored {
        options,
        attempted: now,
        problem: None,
    };
    Ok(home
        .store()
        .write(|writer| writer.put_setting(SCHEDULE, &stored))?)
}

/// Turns them off. The backups stay.
pub(crate) fn turn_off(home: &Home) -> Result<(), ScheduleError> {
    home.store()
        .write(|writer| writer.remove_setting(SCHEDULE))?;
    match fs::remove_file(key_path(home)) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => {
            Err(BackupError::file("remove", &key_path(home))(error).into())
        }
        _ => Ok(()),
    }
}

/// Makes later backups open with a new password. If that fails they stop, and say so.
pub(crate) fn change_password(home: &Home, password: &str) {
    if fs::remove_file(key_path(home)).is_ok() {
        let key = BackupKey::new(password).map_err(BackupError::from);
        if let Err(error) = key.and_then(|key| save(home, &key)) {
            tracing::warn!(%error, "could not store the key of automatic backups");
        }
    }
}

fn save(home: &Home, key: &BackupKey) -> Result<(), BackupError> {
    let path = key_path(home);
    key.save(&path)
        .map_err(|error| BackupError::file("write", &path)(io::Error::other(error)))
}

/// Makes a backup if one is due, and returns whether it tried. A clock that was set back makes one due.
pub(crate) fn run_due(home: &Home, now: Millis) -> Result<bool, StoreError> {
    let stored: Option<Stored> = home.store().read()?.setting(SCHEDULE)?;
    let is_due = |one: &Stored| {
        one.attempted.abs_diff(now)
            >= if one.problem.is_some() {
                RETRY
            } else {
                INTERVAL
            }
    };
    let Some(Stored { options, .. }) = stored.filter(is_due) else {
        return Ok(false);
    };
    let key = BackupKey::load(&key_path(home)).ok_or(ScheduleError::BackupKey);
    let problem = key
        .and_then(|key| back_up(home, &options, &key, now))
        .err()
        .map(|error| error.to_string());
    home.store().write(|writer| {
        if writer
            .setting::<Stored>(SCHEDULE)?
            .is_some_and(|current| current.options == options)
        {
            writer.put_setting(
                SCHEDULE,
                &Stored {
                    options,
                    attempted: now,
                    problem,
                },
            )?;
        }
        Ok(true)
    })
}

/// The folder is never created, because its disk may be unmounted.
fn check_folder(folder: &Path) -> Result<(), ScheduleError> {
    folder
        .is_dir()
        .then_some(())
        .ok_or_else(|| ScheduleError::NoFolder(folder.to_owned()))
}

/// Writes the next backup, and only then deletes the oldest. Their numbers order them, not their dates.
fn back_up(
    home: &Home,
    options: &ScheduleOptions,
    key: &BackupKey,
    now: Millis,
) -> Result<(), ScheduleError> {
    let folder = &options.folder;
    check_folder(folder)?;
    // Copies of a damaged database must not replace the good backups.
    if !home.store().read()?.integrity()?.is_empty() {
        return Err(ScheduleError::Damaged);
    }
    let prefix = format!(
        "ourspace-{}-",
        &device_key_of(home)?.address().to_string().to_lowercase()[2..10]
    );
    let mut older = Vec::new();
    for entry in fs::read_dir(folder)
        .map_err(BackupError::file("read", folder))?
        .flatten()
    {
        let name = entry.file_name().to_string_lossy().into_owned();
        if name.starts_with(&format!(".{prefix}")) && name.ends_with(super::PARTIAL) {
            drop(fs::remove_file(entry.path()));
        }
        let rest = name
            .strip_prefix(&prefix)
            .and_then(|rest| rest.strip_suffix(EXTENSION));
        let number = rest
            .and_then(|rest| rest.split_once('-'))
            .filter(|(_, day)| day.len() == 10);
        older.extend(
            number
                .and_then(|(number, _)| number.parse::<u32>().ok())
                .map(|number| (number, entry.path())),
        );
    }
    older.sort_unstable();
    let number = older.last().map_or(1, |(last, _)| last.saturating_add(1));
    let date = rfc3339(now);
    let file = folder.join(format!(
        "{prefix}{number:04}-{}{EXTENSION}",
        date.get(..10).unwrap_or_default()
    ));
    let was_damaged = home.store().read()?.setting::<bool>(DAMAGED)?.is_some();
    write(
        home,
        &file,
        options.media,
        now,
        &|mut reader, file| key.seal(&mut reader, file),
        &mut |_, _| {},
    )?;
    note_backup(home, now)?;
    // Until the repair, each backup replaces the last one, so that those with intact media stay.
    if was_damaged {
        older.reverse();
    }
    for (_, path) in older.iter().rev().skip(options.keep - 1) {
        fs::remove_file(path).map_err(BackupError::file("remove", path))?;
    }
    Ok(())
}
