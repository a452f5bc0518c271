//! The backups on a mirror: `backups/ACCOUNT/DEVICE`, each the length of its descriptor, that and the ciphertext.
//!
//! An upload is renamed once it is whole, so a kill leaves the previous backup. The backups of a user whom the operator
//! has removed stay for 30 days, beside a file that says so.

use std::{
    cmp::Reverse,
    fs::{self, File},
    io::{self, Seek as _, SeekFrom, Write as _},
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use ourspace_platform::fs::{private_file, rename, save, sync_dir};
use ourspace_protocol::{
    account::Account,
    grant::Grant,
    host::{
        Blob, Refusal, Response, Usage,
        backup::{Descriptor, MAX_BACKUPS, Part, Query},
    },
    time::Millis,
};
use serde::{Deserialize, Serialize};

use super::{attachment_files::Attachments, increment_files::Log};
use crate::{
    home::{Home, disk},
    hosting::{HostError, parts},
    recovery::backup::{for_mirror::hash, increments::read_descriptor},
};

/// How far a backup may exceed a quota that media has filled.
const ALLOWANCE: u64 = 64_000_000;
/// A user has one upload at a time. Another device's replaces it after this long without progress.
const UPLOAD: &str = "upload";
const STALL: Duration = Duration::from_secs(30);

const FOLDER: &str = "backups";
/// The file with a [`Removal`].
const REMOVED: &str = "removed";
const RETENTION: Millis = 30 * 24 * 3_600_000;

/// The folder of one user.
pub(crate) struct Backups(PathBuf);

/// The operator has removed the user.
#[derive(Clone, Copy, Serialize, Deserialize)]
pub(crate) struct Removal {
    /// When the backups are deleted.
    pub(crate) until: Millis,
    /// The account's epoch at that time.
    pub(crate) epoch: u64,
}

/// Returns the descriptor, and the file at the start of the ciphertext.
fn open(path: &Path) -> io::Result<(Blob, File)> {
    let mut file = private_file().read(true).write(true).open(path)?;
    Ok((Blob(read_descriptor(&mut file)?), file))
}

/// A backup's descriptor, with the date and the messages of its last increment.
fn summarize(path: &Path) -> Option<Descriptor> {
    let (backup, _) = describe(path)?;
    let last = Log::of(path).state(&backup).last;
    let last = last.and_then(|signed| Descriptor::verify(&signed.0));
    Some(backup.extended_by(last.as_ref().map(|(one, _)| one)))
}

/// Starts the file of an upload.
fn create(path: &Path, descriptor: &Blob) -> io::Result<()> {
    path.parent().map(fs::create_dir_all).transpose()?;
    let length = u16::try_from(descriptor.0.len()).map_err(io::Error::other)?;
    private_file()
        .write(true)
        .create(true)
        .truncate(true)
        .open(path)?
        .write_all(&[&length.to_be_bytes()[..], &descriptor.0].concat())
}

/// Writes a part to an upload that has begun. Returns the file once it is whole and has the right hash.
fn write_part(
    upload: &Path,
    part: &Part,
    descriptor: &Descriptor,
) -> Result<Option<File>, HostError> {
    let (begun, mut file) = open(upload)?;
    let start = file.stream_position()?;
    if begun != part.descriptor || part.offset > file.metadata()?.len() - start {
        return Err(Refusal::Other.into());
    }
    parts::write_at(&file, start + part.offset, &part.data.0)?;
    if part.offset + (part.data.0.len() as u64) < descriptor.size {
        return Ok(None);
    }
    file.seek(SeekFrom::Start(start))?;
    if hash(&file)? != descriptor.hash {
        drop(file);
        fs::remove_file(upload)?;
        return Err(Refusal::Other.into());
    }
    Ok(Some(file))
}

fn check_quota(usage: Usage) -> Result<(), Refusal> {
    match usage.without_media() > usage.quota
        || usage.media > usage.media_limit().saturating_add(ALLOWANCE)
    {
        true => Err(Refusal::Quota),
        false => Ok(()),
    }
}

fn describe(path: &Path) -> Option<(Descriptor, Grant)> {
    Descriptor::verify(&open(path).ok()?.0.0)
}

impl Backups {
    pub(crate) fn of(home: &Home, user: Account) -> Self {
        Self(home.path().join(FOLDER).join(user.to_string()))
    }

    fn path(&self, device: Account) -> PathBuf {
        self.0.join(device.to_string())
    }

    /// The paths and the sizes with increments, the last to arrive first.
    fn list(&self) -> Vec<(PathBuf, u64)> {
        let entries = fs::read_dir(&self.0)
            .into_iter()
            .flatten()
            .flatten()
            .filter(|entry| entry.file_name().as_encoded_bytes().starts_with(b"0x"));
        let mut all = Vec::from_iter(
            entries.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?))),
        );
        all.sort_by_key(|(_, file)| Reverse(file.modified().ok()));
        all.into_iter()
            .map(|(path, file)| {
                let size = file.len() + Log::of(&path).bytes();
                (path, size)
            })
            .collect()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.list().iter().map(|(_, size)| size).sum::<u64>() + self.attachments().totals().1
    }

    pub(crate) fn attachments(&self) -> Attachments {
        Attachments::inside(&self.0)
    }

    /// Sets a response's date of a device's backup, and the number of its increments.
    pub(crate) fn report(&self, device: Account, response: &mut Response) {
        let path = self.path(device);
        let state = describe(&path).map(|(backup, _)| Log::of(&path).state(&backup));
        response.backup = summarize(&path).map(|one| one.created);
        response.increments = state.map_or(0, |state| state.count);
    }

    /// Whether a device's backup fails to cover one that is of none of the `current` devices.
    pub(super) fn has_orphan(&self, device: Account, current: &[Account]) -> bool {
        let orphans = self
            .list()
            .into_iter()
            .filter(|(path, _)| current.iter().all(|one| self.path(*one) != *path));
        orphans
            .filter_map(|(path, _)| summarize(&path))
            .any(|orphan| summarize(&self.path(device)).is_none_or(|own| !own.covers(&orphan)))
    }

    /// Keeps the backups of a removed user for a while.
    pub(super) fn retire(&self, epoch: u64, now: Millis) -> io::Result<()> {
        if self.list().is_empty() {
            return self.delete();
        }
        let until = now + RETENTION;
        save(
            &self.0.join(REMOVED),
            &serde_json::to_vec(&Removal { until, epoch })?,
        )
    }

    /// Undoes that for a user who has paired again.
    pub(super) fn reinstate(&self) -> io::Result<()> {
        match self.removal() {
            Some(_) => fs::remove_file(self.0.join(REMOVED)),
            None => Ok(()),
        }
    }

    pub(crate) fn removal(&self) -> Option<Removal> {
        serde_json::from_slice(&fs::read(self.0.join(REMOVED)).ok()?).ok()
    }

    /// Deletes the backups of removed users whose time is up.
    pub(crate) fn expire(home: &Home, now: Millis) -> Result<(), HostError> {
        for entry in fs::read_dir(home.path().join(FOLDER)).into_iter().flatten() {
            let backups = Self(entry?.path());
            let account = backups
                .0
                .file_name()
                .and_then(|name| name.to_str()?.parse().ok());
            if let Some(account) = account
                && backups.removal().is_some_and(|one| one.until < now)
                && !super::user::is_user(&home.store().read()?, account)?
            {
                backups.delete()?;
            }
        }
        Ok(())
    }

    pub(super) fn delete(&self) -> io::Result<()> {
        match self.0.exists() {
            true => fs::remove_dir_all(&self.0),
            false => Ok(()),
        }
    }

    pub(crate) fn answer(&self, query: Query) -> io::Result<Vec<Blob>> {
        let state = |path: &Path| describe(path).map(|(backup, _)| Log::of(path).state(&backup));
        let Some(device) = query.device else {
            let descriptor = |(path, _): &(PathBuf, u64)| match query.increments {
                true => state(path)?.last,
                false => Some(open(path).ok()?.0),
            };
            return Ok(self.list().iter().filter_map(descriptor).collect());
        };
        if query.increments {
            let path = self.path(device);
            let state = state(&path).ok_or(io::ErrorKind::NotFound)?;
            return Ok(vec![Log::of(&path).read(&state, query.offset)?]);
        }
        let (_, file) = open(&self.path(device))?;
        Ok(vec![parts::read_at(file, query.offset)?])
    }

    /// The other devices' backups: those that stay beside a new one, and those that it displaces.
    fn others(&self, device: Account) -> [Vec<(PathBuf, u64)>; 2] {
        let mut staying = self.list();
        staying.retain(|(path, _)| *path != self.path(device));
        // Besides the latest, the fullest stays: it may be the only one with the history.
        staying
            .get_mut(1..)
            .unwrap_or_default()
            .sort_by_cached_key(|(path, size)| {
                Reverse((summarize(path).map(|one| one.messages), *size))
            });
        let displaced = staying.split_off(staying.len().min(MAX_BACKUPS - 1));
        [staying, displaced]
    }

    fn begin(
        &self,
        descriptor: &Blob,
        device: Account,
        size: u64,
        mut usage: Usage,
    ) -> Result<(), HostError> {
        let [staying, _] = self.others(device);
        usage.backups = staying
            .iter()
            .map(|(_, size)| *size)
            .chain([self.attachments().totals().1])
            .fold(size, u64::saturating_add);
        check_quota(usage)?;
        let path = self.0.join(UPLOAD);
        let is_recent = |time: SystemTime| time.elapsed().is_ok_and(|age| age < STALL);
        if describe(&path).is_some_and(|(_, grant)| grant.device != device)
            && is_recent(fs::metadata(&path)?.modified()?)
        {
            return Err(Refusal::Other.into());
        }
        Ok(create(&path, descriptor)?)
    }

    /// Stores a part from a device, and returns whether its backup is now whole. A part may come twice.
    pub(super) fn receive(
        &self,
        home: &Home,
        part: &Part,
        sender: &Grant,
        usage: impl FnOnce() -> Result<Usage, HostError>,
    ) -> Result<bool, HostError> {
        let end = part.offset.saturating_add(part.data.0.len() as u64);
        let (descriptor, _) = Descriptor::verify(&part.descriptor.0)
            .filter(|(one, grant)| grant == sender && end <= one.size)
            .ok_or(Refusal::Other)?;
        let target = self.path(sender.device);
        let upload = self.0.join(UPLOAD);
        if descriptor.extends.is_some() {
            return receive_increment(home, &target, part, &descriptor, usage);
        }
        if open(&target).is_ok_and(|(stored, _)| stored == part.descriptor) {
            return Ok(true);
        }
        if descriptor.size - part.offset > disk::available(home.path()) {
            drop(fs::remove_file(&upload));
            return Err(Refusal::Disk.into());
        }
        if part.offset == 0 {
            self.begin(&part.descriptor, sender.device, descriptor.size, usage()?)?;
        }
        let Some(file) = write_part(&upload, part, &descriptor)? else {
            return Ok(false);
        };
        file.sync_all()?;
        drop(file);
        rename(&upload, &target)?;
        self.0.ancestors().take(3).try_for_each(sync_dir)?;
        Log::of(&target).delete()?;
        let [_, displaced] = self.others(sender.device);
        for (path, _) in displaced {
            fs::remove_file(&path)?;
            Log::of(&path).delete()?;
        }
        Ok(true)
    }
}

/// Like [`Backups::receive`], for an increment of the backup at `target`.
fn receive_increment(
    home: &Home,
    target: &Path,
    part: &Part,
    descriptor: &Descriptor,
    usage: impl FnOnce() -> Result<Usage, HostError>,
) -> Result<bool, HostError> {
    let (backup, _) = describe(target).ok_or(Refusal::Other)?;
    let log = Log::of(target);
    let state = log.state(&backup);
    if state.last.as_ref() == Some(&part.descriptor) {
        return Ok(true);
    }
    if !state.accepts(descriptor) {
        return Err(Refusal::Other.into());
    }
    if part.offset == 0 {
        if 2 * descriptor.size > disk::available(home.path()) {
            return Err(Refusal::Disk.into());
        }
        let mut usage = usage()?;
        usage.backups += descriptor.size;
        check_quota(usage)?;
        create(&log.upload(), &part.descriptor)?;
    }
    if write_part(&log.upload(), part, descriptor)?.is_none() {
        return Ok(false);
    }
    let is_first = state.count == 0;
    log.append(state, &part.descriptor)?;
    target
        .parent()
        .filter(|_| is_first)
        .map(sync_dir)
        .transpose()?;
    Ok(true)
}
