//! The parts of large files that have arrived so far. They are on disk, so that a transfer resumes after a restart.

use std::{
    fs,
    io::{self, Write},
    path::PathBuf,
    time::Duration,
};

use data_encoding::HEXLOWER;
use ourspace_e2ee::group::GroupId;
use ourspace_platform::fs::private_file;
use ourspace_protocol::{dag::Cid, hash::sha256};
use ourspace_store::{Stage, StoreError};

use crate::home::{Home, disk};

const FOLDER: &str = "transfers";
/// How long an interrupted transfer is kept.
const LIFETIME: Duration = Duration::from_hours(7 * 24);

/// One file on its way from one peer.
pub(crate) struct Transfer<'h> {
    home: &'h Home,
    cid: Cid,
    /// What the names of that peer's files of that log begin with.
    prefix: String,
}

impl<'h> Transfer<'h> {
    pub(crate) fn new(home: &'h Home, peer: &str, log: GroupId, cid: Cid) -> Self {
        let prefix = HEXLOWER.encode(&sha256(&[peer.as_bytes(), &log.0].concat())[..8]);
        Self { home, cid, prefix }
    }

    fn path(&self, extension: &str) -> PathBuf {
        self.home
            .path()
            .join(FOLDER)
            .join(format!("{}-{}.{extension}", self.prefix, self.cid))
    }

    fn error(&self, source: io::Error) -> StoreError {
        StoreError::File {
            doing: "write",
            path: self.path("part"),
            source,
        }
    }

    /// The bytes so far; `None` before its start.
    pub(crate) fn received(&self) -> Option<u64> {
        fs::metadata(self.path("part"))
            .ok()
            .map(|found| found.len())
    }

    /// Whether it is complete, and is being stored.
    pub(crate) fn is_finishing(&self) -> bool {
        let modified = fs::metadata(self.path("whole")).and_then(|found| found.modified());
        modified.is_ok_and(|time| {
            time.elapsed()
                .is_ok_and(|age| age < Duration::from_mins(10))
        })
    }

    /// Starts it, unless the disk lacks space for the two copies that storing it needs. It ends that peer's other transfers in its log, and old ones.
    pub(crate) fn start(&self, size: u64) -> Result<bool, StoreError> {
        let folder = self.home.path().join(FOLDER);
        fs::create_dir_all(&folder).map_err(|error| self.error(error))?;
        for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
            let age = entry
                .metadata()
                .and_then(|found| found.modified())
                .ok()
                .and_then(|time| time.elapsed().ok());
            if age > Some(LIFETIME)
                || entry
                    .file_name()
                    .to_string_lossy()
                    .starts_with(&self.prefix)
            {
                drop(fs::remove_file(entry.path()));
            }
        }
        let fits = !disk::is_full(self.home.path())
            && Home::free(self.home.path()).is_ok_and(|free| free > 2 * size);
        if fits {
            self.append(&[])?;
        }
        Ok(fits)
    }

    pub(crate) fn append(&self, part: &[u8]) -> Result<(), StoreError> {
        let file = private_file()
            .append(true)
            .create(true)
            .open(self.path("part"));
        file.and_then(|mut file| file.write_all(part))
            .map_err(|error| self.error(error))
    }

    /// Ends it. Returns the file for the store, if it has its CID.
    pub(crate) fn finish(&self) -> Result<Option<Stage<'h>>, StoreError> {
        let whole = self.path("whole");
        let opened = fs::rename(self.path("part"), &whole).and_then(|()| fs::File::open(&whole));
        let mut stage = self.home.store().stage()?;
        let added = stage.add(&mut opened.map_err(|error| self.error(error))?);
        drop(fs::remove_file(whole));
        Ok((added?.cid == self.cid).then_some(stage))
    }
}
