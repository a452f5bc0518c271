//! The increments of one device's backup on a mirror: `backups/ACCOUNT/increments/DEVICE.log` (spec 15.11).
//!
//! The log has each increment in the format of a backup's file. `DEVICE.json` says how much of it counts, and for
//! which backup. It is replaced atomically, so a kill leaves the previous increments.

use std::{
    fs::{self, File},
    io::{self, Read as _, Seek as _, SeekFrom},
    path::{Path, PathBuf},
};

use ourspace_platform::fs::{private_file, save};
use ourspace_protocol::host::{
    Blob,
    backup::{Descriptor, INCREMENT_BYTES, LOG_BYTES, MAX_INCREMENTS, PART_BYTES},
};
use serde::{Deserialize, Serialize};

const FOLDER: &str = "increments";

#[derive(Default, Serialize, Deserialize)]
pub(super) struct State {
    /// The hash of the backup that they extend.
    backup: Blob,
    pub(super) count: u32,
    length: u64,
    /// The last one's signed descriptor.
    pub(super) last: Option<Blob>,
}

pub(super) struct Log(PathBuf);

impl Log {
    /// The log that belongs to a backup's file.
    pub(super) fn of(backup: &Path) -> Self {
        let device = backup.file_name().unwrap_or_default();
        Self(backup.with_file_name(FOLDER).join(device))
    }

    fn file(&self, extension: &str) -> PathBuf {
        self.0.with_extension(extension)
    }

    /// Where the next increment is uploaded.
    pub(super) fn upload(&self) -> PathBuf {
        self.file("upload")
    }

    pub(super) fn bytes(&self) -> u64 {
        fs::metadata(self.file("log")).map_or(0, |file| file.len())
    }

    /// The increments of a backup. Those of an earlier one do not count.
    pub(super) fn state(&self, backup: &Descriptor) -> State {
        let json = fs::read(self.file("json")).unwrap_or_default();
        let stored = serde_json::from_slice(&json).ok();
        let is_intact = |state: &State| state.backup == backup.hash && state.length <= self.bytes();
        stored.filter(is_intact).unwrap_or_else(|| State {
            backup: backup.hash.clone(),
            ..State::default()
        })
    }

    /// Appends the finished upload.
    pub(super) fn append(&self, mut state: State, descriptor: &Blob) -> io::Result<()> {
        let mut options = private_file();
        let mut log = options
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.file("log"))?;
        log.set_len(state.length)?;
        log.seek(SeekFrom::End(0))?;
        state.length += io::copy(&mut File::open(self.upload())?, &mut log)?;
        log.sync_all()?;
        state.count += 1;
        state.last = Some(descriptor.clone());
        save(&self.file("json"), &serde_json::to_vec(&state)?)?;
        fs::remove_file(self.upload())
    }

    pub(super) fn read(&self, state: &State, offset: u64) -> io::Result<Blob> {
        let mut part = Blob::default();
        if offset < state.length {
            let mut log = File::open(self.file("log"))?;
            log.seek(SeekFrom::Start(offset))?;
            log.take(PART_BYTES.min(state.length - offset))
                .read_to_end(&mut part.0)?;
        }
        Ok(part)
    }

    pub(super) fn delete(&self) -> io::Result<()> {
        let files = ["json", "log", "upload"].map(|extension| self.file(extension));
        let mut present = files.iter().filter(|file| file.exists());
        present.try_for_each(fs::remove_file)?;
        // The folder stays if another device has increments.
        drop(self.0.parent().map(fs::remove_dir));
        Ok(())
    }
}

impl State {
    /// Whether an increment is the next one, and within the limits.
    pub(super) fn accepts(&self, increment: &Descriptor) -> bool {
        let position = increment.extends.as_ref();
        position.is_some_and(|one| one.backup == self.backup && one.number == self.count + 1)
            && self.count < MAX_INCREMENTS
            && increment.size <= INCREMENT_BYTES
            && self.length + 2 * INCREMENT_BYTES <= LOG_BYTES
    }
}
