//! Unfinished downloads of large files, kept as `partial/ACCOUNT.CID` so that they can resume.
//!
//! The database knows nothing of them and they need not be durable: every piece is checked against its
//! CID before it is used again.

use std::{
    fs::{self, File},
    io,
    path::{Path, PathBuf},
    time::{Duration, SystemTime},
};

use ourspace_platform::fs::{create_private_dir, private_file};
use ourspace_protocol::{account::Account, dag::Cid};

use crate::error::StoreError;

/// An unfinished download.
#[derive(Clone, Debug)]
pub struct PartialFile {
    /// The feed that it is downloaded for.
    pub account: Account,
    /// The file's CID.
    pub cid: Cid,
    /// The bytes on the disk.
    pub size: u64,
    /// When the last of them arrived.
    pub modified: SystemTime,
    path: PathBuf,
}

impl PartialFile {
    /// All of them in a data directory, the most recent first.
    #[must_use]
    pub fn all(home: &Path) -> Vec<Self> {
        let read = |entry: fs::DirEntry| {
            let name = entry.file_name();
            let found = entry.metadata().ok()?;
            let (account, cid) = name.to_str()?.split_once('.')?;
            Some(Self {
                account: account.parse().ok()?,
                cid: cid.parse().ok()?,
                size: found.len(),
                modified: found.modified().ok()?,
                path: entry.path(),
            })
        };
        let entries = fs::read_dir(folder(home)).into_iter().flatten().flatten();
        let mut all: Vec<Self> = entries.filter_map(read).collect();
        all.sort_by_key(|one| std::cmp::Reverse(one.modified));
        all
    }

    /// Deletes it, unless it is being downloaded.
    pub fn remove(&self) {
        let idle = File::open(&self.path).ok().filter(lock);
        if let Some(Err(error)) = idle.map(|_locked| fs::remove_file(&self.path)) {
            tracing::debug!(%error, "could not remove an unfinished download");
        }
    }
}

fn folder(home: &Path) -> PathBuf {
    home.join("partial")
}

fn lock(file: &File) -> bool {
    ourspace_platform::lock::acquire(file, Duration::ZERO).unwrap_or(false)
}

/// Opens or creates the file of a download, and locks it.
pub(crate) fn open(home: &Path, account: Account, cid: Cid) -> Result<(File, PathBuf), StoreError> {
    let folder = folder(home);
    let mut options = private_file();
    let made = create_private_dir(&folder);
    made.map_err(StoreError::file("create", &folder))?;
    let path = folder.join(format!("{account}.{cid}"));
    options.read(true).write(true).create(true);
    let file = options
        .open(&path)
        .map_err(StoreError::file("open", &path))?;
    match lock(&file) {
        true => Ok((file, path)),
        false => Err(StoreError::file("lock", &path)(
            io::ErrorKind::WouldBlock.into(),
        )),
    }
}
