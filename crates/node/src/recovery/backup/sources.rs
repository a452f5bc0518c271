//! Collects the files of a backup, and writes their archive.

use std::{
    fs::{self, File},
    io::{self, Read as _, Write},
    path::{Path, PathBuf},
};

use ourspace_platform::fs::{private_temp_dir, temp_dir};
use ourspace_protocol::time::{Millis, rfc3339};

use super::{
    BackupError, Counted, ENCRYPTED_VERSION, EXCLUDED_SETTINGS, Entry, KEYS, Manifest, VERSION,
};
use crate::{
    account::encryption,
    account::phrases,
    home::{
        Home,
        disk::{self, Space},
    },
};

/// Name prefix of a backup's scratch directory.
const SCRATCH: &str = ".backup-";
/// The file in a scratch directory that is locked while the directory is in use.
const LOCK: &str = "lock";

/// The files to back up, with their archive names.
pub(super) struct Sources {
    /// The copy of the database, which no longer has a name.
    database: File,
    /// The database comes first.
    files: Vec<(Entry, PathBuf)>,
}

/// A private folder with room for a copy of the database. That may be unencrypted, so it goes to the
/// backup's disk only if it fits nowhere else.
fn scratch(home: &Path, beside: &Path) -> Result<tempfile::TempDir, BackupError> {
    let needed = disk::database_bytes(home) + (1 << 20);
    let fits = |place: &&Path| Space::of(place).is_some_and(|space| space.free >= needed);
    let temporary = temp_dir();
    let places = [home, &temporary, Path::new("/dev/shm"), beside];
    let place = places.into_iter().find(fits).unwrap_or(home);
    private_temp_dir(place, SCRATCH).map_err(BackupError::file("write to", place))
}

impl Sources {
    /// Collects the files to back up. `without` names further settings and key files to leave out.
    pub(super) fn collect(
        home: &Home,
        beside: &Path,
        media: bool,
        without: &[&str],
    ) -> Result<Self, BackupError> {
        clear_scratch(home.path());
        let scratch = scratch(home.path(), beside)?;
        // The lock guards against a backup that begins meanwhile. A file system without locks can still be backed up.
        let _lock = File::create(scratch.path().join(LOCK)).inspect(|file| drop(file.lock()));
        let copy = scratch.path().join("store.db");
        // A thief who opens a backup must not get the successor phrase, which is the account's rescue.
        let phrases = phrases::setting(home.account()?);
        let excluded = [&EXCLUDED_SETTINGS[..], &[&*phrases], without].concat();
        let kept = home.store().snapshot_without(&copy, media, &excluded)?;
        let database = File::open(&copy).map_err(BackupError::file("open", &copy))?;
        let mut files = vec![(entry("store.db", size(&copy)?), copy)];
        for name in KEYS {
            let path = home.path().join("keys").join(name);
            if path.exists() && !without.contains(&name) {
                files.push((entry(&format!("keys/{name}"), size(&path)?), path));
            }
        }
        for file in kept {
            if size(&file.path)? < file.size {
                return Err(BackupError::Shortened(file.path));
            }
            files.push((entry(&format!("files/{}", file.name), file.size), file.path));
        }
        Ok(Self { database, files })
    }

    pub(super) fn manifest(
        &self,
        home: &Home,
        media: bool,
        now: Millis,
    ) -> Result<Manifest, BackupError> {
        let storage_key = encryption::key(home)?;
        Ok(Manifest {
            version: if storage_key.is_some() {
                ENCRYPTED_VERSION
            } else {
                VERSION
            },
            storage_key,
            account: home.account()?,
            created: rfc3339(now),
            media,
            entries: self.files.iter().map(|(entry, _)| entry.clone()).collect(),
        })
    }

    pub(super) fn write(
        &self,
        manifest: &Manifest,
        writer: &mut dyn Write,
        progress: &mut (dyn FnMut(u64, u64) + Send),
    ) -> Result<(), BackupError> {
        let total = self.files.iter().map(|(entry, _)| entry.size).sum();
        let mut archive = tar::Builder::new(writer);
        let manifest = serde_json::to_vec(manifest)
            .map_err(|error| BackupError::Archive(error.to_string()))?;
        let mut done = 0;
        append(
            &mut archive,
            "manifest.json",
            manifest.len() as u64,
            &*manifest,
        )
        .map_err(BackupError::file("write", Path::new("manifest.json")))?;
        for (at, (entry, path)) in self.files.iter().enumerate() {
            let failed = BackupError::file("read", path);
            let opened = (at > 0)
                .then(|| File::open(path))
                .transpose()
                .map_err(BackupError::file("open", path))?;
            let file = opened.as_ref().unwrap_or(&self.database);
            let counted = Counted {
                from: file.take(entry.size),
                told: |read| {
                    done += read;
                    progress(done, total);
                },
            };
            append(&mut archive, &entry.name, entry.size, counted).map_err(failed)?;
        }
        let finished = archive.finish();
        finished.map_err(BackupError::file("finish", Path::new("the archive")))
    }
}

fn append(
    archive: &mut tar::Builder<&mut dyn Write>,
    name: &str,
    size: u64,
    content: impl io::Read,
) -> io::Result<()> {
    let mut header = tar::Header::new_gnu();
    header.set_size(size);
    header.set_mode(0o600);
    archive.append_data(&mut header, name, content)
}

fn entry(name: &str, size: u64) -> Entry {
    let name = name.to_owned();
    Entry { name, size }
}

fn size(path: &Path) -> Result<u64, BackupError> {
    let found = fs::metadata(path).map_err(BackupError::file("read", path))?;
    Ok(found.len())
}

/// Removes the copies that an interrupted backup has left.
fn clear_scratch(home: &Path) {
    for entry in fs::read_dir(home).into_iter().flatten().flatten() {
        let is_in_use = || {
            File::open(entry.path().join(LOCK))
                .is_ok_and(|file| matches!(file.try_lock(), Err(fs::TryLockError::WouldBlock)))
        };
        if entry.file_name().to_string_lossy().starts_with(SCRATCH) && !is_in_use() {
            // Best effort: a leftover is harmless.
            fs::remove_dir_all(entry.path()).unwrap_or(());
        }
    }
}
