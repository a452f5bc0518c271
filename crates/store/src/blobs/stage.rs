//! Staging area for files: their bytes are on disk, but are not part of the store until a
//! transaction adds them.

use std::{collections::HashSet, io::Read};

use ourspace_protocol::{
    account::Account,
    dag::{Cid, Codec, FileDag},
};

use crate::{
    blobs::{
        incoming::Incoming,
        pack::{PackLocation, PackWriter},
        piece::AlignedBuf,
        volume::Volumes,
        whole,
        whole::Whole,
    },
    error::StoreError,
};

/// Staging area for files that a transaction will add, created by
/// [`Store::stage`](crate::Store::stage).
///
/// The files join the store only through [`Writer::keep`](crate::Writer::keep). Dropping the stage
/// removes them, as does the next open after a crash. Concurrent stages do not interfere with each
/// other or with transactions.
#[derive(Debug)]
pub struct Stage<'s> {
    volumes: &'s Volumes,
    piece: Option<AlignedBuf>,
    pub(crate) files: Staged,
}

/// The contents of a stage.
#[derive(Debug, Default)]
pub(crate) struct Staged {
    pub(crate) packs: PackWriter,
    /// Single-block files, deduplicated by digest.
    pub(crate) small: Vec<([u8; 32], PackLocation)>,
    pub(crate) large: Vec<Whole>,
    seen: HashSet<[u8; 32]>,
}

impl Staged {
    /// Removes everything that was written.
    pub(crate) fn undo(&mut self, volumes: &Volumes) {
        self.packs.undo(volumes);
        for file in self.large.drain(..) {
            if let Err(error) = volumes.remove(whole::volume(file.number)) {
                tracing::warn!(%error, "could not remove an unused file; will retry at next startup");
            }
        }
    }
}

impl<'s> Stage<'s> {
    pub(crate) fn new(volumes: &'s Volumes) -> Self {
        Self {
            volumes,
            piece: None,
            files: Staged::default(),
        }
    }

    /// Whether this stage belongs to the store that owns `volumes`.
    pub(crate) fn belongs_to(&self, volumes: &Volumes) -> bool {
        std::ptr::eq(self.volumes, volumes)
    }

    /// Stages all of `input` as a file and returns its CID and sizes. Files up to 1 MiB go into
    /// packs; larger ones are hashed in parallel, written to their own volume and synced. Uses at
    /// most about 10 MiB of memory.
    ///
    /// # Errors
    /// [`StoreError::Input`] if `input` fails; [`StoreError::Full`] or another disk error. Files
    /// added earlier remain staged.
    pub fn add(&mut self, input: &mut dyn Read) -> Result<FileDag, StoreError> {
        let mut first = self.piece.take().unwrap_or_else(AlignedBuf::new);
        first.fill(input)?;
        if !first.is_full() {
            return self.add_small(first);
        }
        let mut second = AlignedBuf::new();
        second.fill(input)?;
        if second.is_empty() {
            return self.add_small(first);
        }
        let file = whole::write(self.volumes, [first, second], input)?;
        let dag = file.dag;
        if self.files.seen.insert(*dag.cid.digest()) {
            self.files.large.push(file);
        } else {
            self.volumes.remove(whole::volume(file.number))?;
        }
        Ok(dag)
    }

    /// Starts receiving a file larger than 1 MiB, and keeps received chunks as a
    /// [`PartialFile`](crate::PartialFile) for the next call.
    ///
    /// # Errors
    /// [`StoreError`] on a disk error.
    pub fn resume(&self, account: Account, cid: Cid) -> Result<Incoming<'s>, StoreError> {
        Incoming::resumable(self.volumes, account, cid)
    }

    /// Syncs a received file and stages it if its CID is `expected`. Returns whether it matched.
    ///
    /// # Errors
    /// [`StoreError::Full`] or another disk error.
    pub fn received(&mut self, file: Incoming<'s>, expected: Cid) -> Result<bool, StoreError> {
        let file = file.finish()?;
        let fits = file.dag.cid == expected && expected.codec() == Codec::DagPb;
        if fits && self.files.seen.insert(*expected.digest()) {
            self.files.large.push(file);
        } else {
            self.volumes.remove(whole::volume(file.number))?;
        }
        Ok(fits)
    }

    fn add_small(&mut self, piece: AlignedBuf) -> Result<FileDag, StoreError> {
        let bytes = piece.bytes();
        let cid = Cid::of(Codec::Raw, bytes);
        let digest = *cid.digest();
        if !self.files.seen.contains(&digest) {
            let place = self.files.packs.append(self.volumes, bytes)?;
            self.files.small.push((digest, place));
            self.files.seen.insert(digest);
        }
        let size = bytes.len() as u64;
        self.piece = Some(piece);
        Ok(FileDag {
            cid,
            size,
            tsize: size,
        })
    }
}

impl Drop for Stage<'_> {
    fn drop(&mut self) {
        self.files.undo(self.volumes);
    }
}
