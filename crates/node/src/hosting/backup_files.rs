//! The backups on a mirror: `backups/ACCOUNT/DEVICE`, each the length of its descriptor, that and the ciphertext.
//!
//! An upload is renamed once it is whole, so a kill leaves the previous backup.

use std::{
    cmp::Reverse,
    fs::{self, File},
    io::{self, Read as _, Seek as _, SeekFrom, Write as _},
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use ourspace_platform::fs::{private_file, rename, sync_dir};
use ourspace_protocol::{
    account::Account,
    grant::Grant,
    host::{
        Blob, Refusal, Usage,
        backup::{Descriptor, MAX_BACKUPS, PART_BYTES, Part, Query},
    },
    time::Millis,
};

use super::{
    HostError,
    attachment_files::{self, Attachments},
};
use crate::{
    home::{Home, disk},
    recovery::backup::for_mirror::hash,
};

/// How far a backup may exceed a quota that media has filled.
const ALLOWANCE: u64 = 64_000_000;
/// A user has one upload at a time. Another device's replaces it after this long without progress.
const UPLOAD: &str = "upload";
const STALL: Duration = Duration::from_secs(30);

/// The folder of one user.
pub(crate) struct Backups(PathBuf);

/// Returns the descriptor, and the file at the start of the ciphertext.
fn open(path: &Path) -> io::Result<(Blob, File)> {
    let mut file = private_file().read(true).write(true).open(path)?;
    let mut length = [0; 2];
    file.read_exact(&mut length)?;
    let mut descriptor = vec![0; u16::from_be_bytes(length).into()];
    file.read_exact(&mut descriptor)?;
    Ok((Blob(descriptor), file))
}

fn describe(path: &Path) -> Option<(Descriptor, Grant)> {
    Descriptor::verify(&open(path).ok()?.0.0)
}

impl Backups {
    pub(crate) fn of(home: &Home, user: Account) -> Self {
        Self(home.path().join("backups").join(user.to_string()))
    }

    fn path(&self, device: Account) -> PathBuf {
        self.0.join(device.to_string())
    }

    /// The paths and sizes, the last to arrive first.
    fn list(&self) -> Vec<(PathBuf, u64)> {
        let entries = fs::read_dir(&self.0)
            .into_iter()
            .flatten()
            .flatten()
            .filter(|entry| {
                entry.file_name() != UPLOAD && entry.file_name() != attachment_files::FOLDER
            });
        let mut all = Vec::from_iter(
            entries.filter_map(|entry| Some((entry.path(), entry.metadata().ok()?))),
        );
        all.sort_by_key(|(_, file)| Reverse(file.modified().ok()));
        all.into_iter()
            .map(|(path, file)| (path, file.len()))
            .collect()
    }

    pub(super) fn bytes(&self) -> u64 {
        self.list().iter().map(|(_, size)| size).sum::<u64>() + self.attachments().totals().1
    }

    pub(super) fn attachments(&self) -> Attachments {
        Attachments::inside(&self.0)
    }

    pub(super) fn created(&self, device: Account) -> Option<Millis> {
        describe(&self.path(device)).map(|(one, _)| one.created)
    }

    /// Whether a device's backup fails to cover one that is of none of the `current` devices.
    pub(super) fn has_orphan(&self, device: Account, current: &[Account]) -> bool {
        let orphans = self
            .list()
            .into_iter()
            .filter(|(path, _)| current.iter().all(|one| self.path(*one) != *path));
        orphans
            .filter_map(|(path, _)| describe(&path))
            .any(|(orphan, _)| {
                describe(&self.path(device)).is_none_or(|(own, _)| !own.covers(&orphan))
            })
    }

    pub(super) fn delete(&self) -> io::Result<()> {
        match self.0.exists() {
            true => fs::remove_dir_all(&self.0),
            false => Ok(()),
        }
    }

    pub(crate) fn answer(&self, query: Query) -> io::Result<Vec<Blob>> {
        let Some(device) = query.device else {
            return Ok(self
                .list()
                .iter()
                .filter_map(|(path, _)| Some(open(path).ok()?.0))
                .collect());
        };
        let (_, mut file) = open(&self.path(device))?;
        let mut part = Vec::new();
        file.seek(SeekFrom::Current(
            query.offset.try_into().map_err(io::Error::other)?,
        ))?;
        file.take(PART_BYTES).read_to_end(&mut part)?;
        Ok(vec![Blob(part)])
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
                Reverse((describe(path).map(|(one, _)| one.messages), *size))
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
        if usage.without_media() > usage.quota
            || usage.media > usage.media_limit().saturating_add(ALLOWANCE)
        {
            return Err(Refusal::Quota.into());
        }
        let path = self.0.join(UPLOAD);
        let is_recent = |time: SystemTime| time.elapsed().is_ok_and(|age| age < STALL);
        if describe(&path).is_some_and(|(_, grant)| grant.device != device)
            && is_recent(fs::metadata(&path)?.modified()?)
        {
            return Err(Refusal::Other.into());
        }
        fs::create_dir_all(&self.0)?;
        let length = u16::try_from(descriptor.0.len()).map_err(io::Error::other)?;
        Ok(private_file()
            .write(true)
            .create(true)
            .truncate(true)
            .open(path)?
            .write_all(&[&length.to_be_bytes()[..], &descriptor.0].concat())?)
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
        let (begun, mut file) = open(&upload)?;
        let start = file.stream_position()?;
        if begun != part.descriptor || part.offset > file.metadata()?.len() - start {
            return Err(Refusal::Other.into());
        }
        file.seek(SeekFrom::Start(start + part.offset))?;
        file.write_all(&part.data.0)?;
        if end < descriptor.size {
            return Ok(false);
        }
        file.sync_all()?;
        file.seek(SeekFrom::Start(start))?;
        if hash(file)? != descriptor.hash {
            fs::remove_file(&upload)?;
            return Err(Refusal::Other.into());
        }
        rename(&upload, &target)?;
        self.0.ancestors().take(3).try_for_each(sync_dir)?;
        let [_, displaced] = self.others(sender.device);
        displaced
            .iter()
            .try_for_each(|(path, _)| fs::remove_file(path))?;
        Ok(true)
    }
}
