//! The attachments on a mirror: `backups/ACCOUNT/attachments/ID` (spec 15.13).
//!
//! An ID includes the size, so a shorter file is an unfinished upload.

use std::{
    fs::{self, File},
    io::{self, Seek as _, SeekFrom, Write as _},
    path::{Path, PathBuf},
    sync::{Arc, Mutex, PoisonError},
};

use data_encoding::HEXLOWER;
use ourspace_platform::fs::{private_file, sync_dir};
use ourspace_protocol::host::{
    Blob, Refusal, Usage,
    attachment::{AttachmentId, MAX_ATTACHMENTS, Operation, PAGE},
};

use crate::{
    home::{Home, disk},
    hosting::{HostError, parts},
};

const FOLDER: &str = "attachments";
/// Caches their number and size, which every request needs. Each listing corrects it.
const TOTALS: &str = "totals";

/// Serializes changes, since two devices may upload the same attachment. It holds the last listing of several pages.
static CHANGING: Mutex<Option<Listing>> = Mutex::new(None);

/// A folder's attachments as of a first page, so that the later pages need not scan it again.
struct Listing {
    folder: PathBuf,
    ids: Arc<[AttachmentId]>,
}

/// The message attachments that a mirror stores for one user.
pub(crate) struct Attachments(PathBuf);

impl Attachments {
    pub(super) fn inside(backups: &Path) -> Self {
        Self(backups.join(FOLDER))
    }

    fn path(&self, id: AttachmentId) -> PathBuf {
        self.0.join(HEXLOWER.encode(&Blob::from(id).0))
    }

    /// The number and total size of the files, with unfinished ones counted in full.
    pub(super) fn totals(&self) -> (usize, u64) {
        serde_json::from_slice(&fs::read(self.0.join(TOTALS)).unwrap_or_default())
            .unwrap_or_default()
    }

    /// Overwrites in place, which also works on a full disk.
    fn set_totals(&self, count: usize, bytes: u64) -> io::Result<()> {
        if self.totals() == (count, bytes) {
            return Ok(());
        }
        private_file()
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.0.join(TOTALS))?
            .write_all(format!("[{count:20},{bytes:20}]").as_bytes())
    }

    /// Lists them all in order, and corrects the totals.
    fn scan(&self) -> io::Result<Vec<AttachmentId>> {
        if !self.0.exists() {
            return Ok(Vec::new());
        }
        let mut all = Vec::new();
        for entry in fs::read_dir(&self.0)? {
            let name = HEXLOWER
                .decode(entry?.file_name().as_encoded_bytes())
                .unwrap_or_default();
            all.extend(AttachmentId::try_from(Blob(name)));
        }
        self.set_totals(all.len(), all.iter().map(|id| u64::from(id.size)).sum())?;
        all.sort_unstable();
        Ok(all)
    }

    /// The next page of the complete ones.
    fn page(&self, all: &[AttachmentId], after: Option<AttachmentId>) -> Vec<Blob> {
        all[all.partition_point(|id| Some(*id) <= after)..]
            .iter()
            .filter(|id| {
                fs::metadata(self.path(**id)).is_ok_and(|file| file.len() == u64::from(id.size))
            })
            .take(PAGE)
            .map(|id| (*id).into())
            .collect()
    }

    /// Makes room for a new one. Half of the quota always stays free for posts and for the backups themselves.
    fn reserve(&self, size: u64, usage: Usage) -> Result<(), HostError> {
        let (count, bytes) = self.totals();
        if count >= MAX_ATTACHMENTS
            || bytes + size > usage.quota / 2
            || usage.media + size > usage.media_limit()
        {
            return Err(Refusal::Quota.into());
        }
        fs::create_dir_all(&self.0)?;
        Ok(self.set_totals(count + 1, bytes + size)?)
    }

    /// Returns the file and its new length.
    fn append(&self, id: AttachmentId, offset: u32, data: &[u8]) -> io::Result<(File, u64)> {
        let mut file = private_file()
            .write(true)
            .create(true)
            .truncate(false)
            .open(self.path(id))?;
        let length = file.seek(SeekFrom::End(0))?;
        let start = u64::from(offset);
        let end = start + data.len() as u64;
        if !(start..end).contains(&length) || end > id.size.into() {
            return Ok((file, length));
        }
        parts::write_at(&file, start, data)?;
        Ok((file, end))
    }

    pub(super) fn handle(
        &self,
        home: &Home,
        operation: &Operation,
        usage: impl FnOnce() -> Result<Usage, HostError>,
    ) -> Result<Vec<Blob>, HostError> {
        let mut guard = CHANGING.lock().unwrap_or_else(PoisonError::into_inner);
        match operation {
            Operation::List { after } => {
                let all = match guard.as_ref() {
                    Some(last) if after.is_some() && last.folder == self.0 => Arc::clone(&last.ids),
                    _ => self.scan()?.into(),
                };
                if all.len() >= PAGE {
                    *guard = Some(Listing {
                        folder: self.0.clone(),
                        ids: Arc::clone(&all),
                    });
                } else {
                    guard.take_if(|last| last.folder == self.0);
                }
                drop(guard);
                Ok(self.page(&all, *after))
            }
            Operation::Put { id, offset, data } => {
                let size = u64::from(id.size);
                if size > disk::available(home.path()) {
                    return Err(Refusal::Disk.into());
                }
                if !self.path(*id).exists() {
                    self.reserve(size, usage()?)?;
                }
                let (file, length) = self.append(*id, *offset, &data.0)?;
                drop(guard);
                if length == size {
                    file.sync_all()?;
                    self.0.ancestors().take(2).try_for_each(sync_dir)?;
                }
                Ok(vec![Blob(
                    u32::try_from(length)
                        .unwrap_or(u32::MAX)
                        .to_be_bytes()
                        .into(),
                )])
            }
            Operation::Get { id, offset } => {
                drop(guard);
                let file = File::open(self.path(*id))?;
                Ok(vec![parts::read_at(file, (*offset).into())?])
            }
            Operation::Delete(ids) => {
                ids.iter()
                    .map(|id| self.path(*id))
                    .filter(|path| path.exists())
                    .try_for_each(fs::remove_file)?;
                self.scan()?;
                Ok(Vec::new())
            }
        }
    }
}
