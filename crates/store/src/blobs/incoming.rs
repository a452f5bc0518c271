//! Receives a large file as a stream of already verified blocks. Each block is written on arrival
//! and is not hashed again.

use ourspace_protocol::{
    dag::{Block, Codec},
    limits::CHUNK_BYTES,
};

use crate::{
    blobs::{
        piece::{Output, Piece},
        volume::{Kind, VolumeId, Volumes},
        whole::{Whole, assemble},
    },
    error::StoreError,
    steps::Step,
};

/// A file that is being received; made by [`Stage::receive`](crate::Stage::receive). Dropped,
/// it removes what it has written.
#[derive(Debug)]
pub struct Incoming<'s> {
    volumes: &'s Volumes,
    volume: VolumeId,
    output: Output,
    /// Where each piece lies while it is written.
    room: Piece,
    pieces: Vec<[u8; 32]>,
    /// Whether somebody else answers for the file now.
    given: bool,
}

impl<'s> Incoming<'s> {
    pub(crate) fn new(volumes: &'s Volumes) -> Result<Self, StoreError> {
        let (volume, file) = volumes.create(Kind::Whole)?;
        Ok(Self {
            volumes,
            volume,
            output: Output::new(file, &volumes.path(volume)),
            room: Piece::new(),
            pieces: Vec::new(),
            given: false,
        })
    }

    /// Bytes so far.
    #[must_use]
    pub fn size(&self) -> u64 {
        self.output.size()
    }

    /// Writes the next piece: 1 MiB, the last one less. False for a block that cannot be the
    /// next piece of a file by the profile.
    ///
    /// # Errors
    /// [`StoreError::Full`] and the other errors of the disk.
    pub fn push(&mut self, piece: &Block) -> Result<bool, StoreError> {
        let bytes = piece.bytes();
        let whole = self.size().is_multiple_of(CHUNK_BYTES as u64);
        let fits = !bytes.is_empty() && bytes.len() <= CHUNK_BYTES;
        if piece.cid().codec() != Codec::Raw || !whole || !fits {
            return Ok(false);
        }
        self.room.fill(&mut &*bytes)?;
        let written = self.output.push(&self.room);
        written.map_err(StoreError::file("write", &self.volumes.path(self.volume)))?;
        self.pieces.push(*piece.cid().digest());
        Ok(true)
    }

    /// Syncs it.
    pub(crate) fn finish(mut self) -> Result<Whole, StoreError> {
        self.volumes.observer.reached(Step::WholeWritten);
        let synced = self.output.sync();
        synced.map_err(StoreError::file("sync", &self.volumes.path(self.volume)))?;
        self.volumes.observer.reached(Step::WholeSynced);
        let (dag, nodes) = assemble(&self.pieces, self.size());
        self.given = true;
        Ok(Whole {
            number: self.volume.number,
            dag,
            pieces: std::mem::take(&mut self.pieces),
            nodes,
        })
    }
}

impl Drop for Incoming<'_> {
    fn drop(&mut self) {
        if !self.given
            && let Err(error) = self.volumes.remove(self.volume)
        {
            tracing::warn!(%error, "could not remove an unused file; will retry at next startup");
        }
    }
}
