//! Receives a large file as a stream of already verified blocks. Each block is written on arrival
//! and is not hashed again.

use std::{
    fs,
    path::{Path, PathBuf},
};

use ourspace_platform::fs::rename;
use ourspace_protocol::{
    account::Account,
    dag::{Block, Cid, Codec},
    limits::CHUNK_BYTES,
};

use crate::{
    blobs::{
        partial,
        piece::{AlignedBuf, Output},
        volume::{Kind, VolumeId, Volumes},
        whole::{Whole, assemble},
    },
    error::StoreError,
    steps::Step,
};

/// A file that is being received. If it is dropped, [`Stage::resume`](crate::Stage::resume) finds what it has written.
#[derive(Debug)]
pub struct Incoming<'s> {
    volumes: &'s Volumes,
    /// The volume to remove on drop. It gets one only when it is complete.
    volume: Option<VolumeId>,
    path: PathBuf,
    output: Output,
    /// Buffer for the chunk being written.
    room: AlignedBuf,
    pieces: Vec<[u8; 32]>,
}

impl<'s> Incoming<'s> {
    pub(crate) fn resumable(
        volumes: &'s Volumes,
        account: Account,
        cid: Cid,
    ) -> Result<Self, StoreError> {
        let home = volumes.folder().parent().unwrap_or(Path::new("."));
        let (file, path) = partial::open(home, account, cid)?;
        Ok(Self {
            volumes,
            volume: None,
            output: Output::new(file, &path),
            path,
            room: AlignedBuf::new(),
            pieces: Vec::new(),
        })
    }

    /// Reuses the next chunk if an earlier download left it intact on disk. Returns whether it did.
    ///
    /// # Errors
    /// [`StoreError`] on a disk error.
    pub fn reuse(&mut self, cid: Cid, size: u64) -> Result<bool, StoreError> {
        if !self.is_next(cid, size) {
            return Ok(false);
        }
        let found = self.output.reuse(size as usize, |bytes| cid.matches(bytes));
        let found = found.map_err(StoreError::file("read", &self.path))?;
        self.pieces.extend(found.then_some(*cid.digest()));
        Ok(found)
    }

    fn is_next(&self, cid: Cid, size: u64) -> bool {
        let chunk = CHUNK_BYTES as u64;
        cid.codec() == Codec::Raw
            && self.size().is_multiple_of(chunk)
            && (1..=chunk).contains(&size)
    }

    /// Removes what was written, even if it could be resumed.
    pub fn discard(self) {
        if let Err(error) = fs::remove_file(&self.path) {
            tracing::debug!(%error, "could not remove an unfinished download");
        }
    }

    /// Bytes so far.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.output.size()
    }

    /// Writes the next chunk, which is 1 MiB unless it is the last. Returns false if the UnixFS
    /// profile does not allow the block as the next chunk.
    ///
    /// # Errors
    /// [`StoreError::Full`] or another disk error.
    pub fn push(&mut self, piece: &Block) -> Result<bool, StoreError> {
        let bytes = piece.bytes();
        if !self.is_next(piece.cid(), bytes.len() as u64) {
            return Ok(false);
        }
        self.room.fill(&mut &*bytes)?;
        let written = self.output.push(&self.room);
        written.map_err(StoreError::file("write", &self.path))?;
        self.pieces.push(*piece.cid().digest());
        Ok(true)
    }

    /// Syncs the file and assembles its DAG.
    pub(crate) fn finish(mut self) -> Result<Whole, StoreError> {
        self.volumes.observer.reached(Step::WholeWritten);
        let synced = self.output.sync();
        synced.map_err(StoreError::file("sync", &self.path))?;
        self.volumes.observer.reached(Step::WholeSynced);
        let (dag, nodes) = assemble(&self.pieces, self.size());
        let volume = match self.volume {
            Some(volume) => volume,
            None => {
                let volume = *self.volume.insert(self.volumes.create(Kind::Whole)?.0);
                let moved = rename(&self.path, self.volumes.path(volume));
                moved.map_err(StoreError::file("move", &self.path))?;
                volume
            }
        };
        self.volume = None;
        Ok(Whole {
            number: volume.number,
            dag,
            pieces: std::mem::take(&mut self.pieces),
            nodes,
        })
    }
}

impl Drop for Incoming<'_> {
    fn drop(&mut self) {
        if let Some(volume) = self.volume
            && let Err(error) = self.volumes.remove(volume)
        {
            tracing::warn!(%error, "could not remove an unused file; will retry at next startup");
        }
    }
}
