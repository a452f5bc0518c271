//! Appending small files to packs.

use std::fs::File;

use ourspace_platform::fs::FileExt as _;

use crate::{
    blobs::volume::{Kind, OpenPack, PACK_BYTES, VolumeId, Volumes},
    error::StoreError,
    steps::Step,
};

/// Write buffer size in bytes.
const BUFFER_BYTES: usize = 1 << 20;

/// Location of a block in a pack.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PackLocation {
    /// Pack number.
    pub(crate) number: i64,
    /// Byte offset.
    pub(crate) start: u64,
    pub(crate) length: u64,
}

/// A pack that was appended to and synced.
#[derive(Debug)]
pub(crate) struct Appended {
    pub(crate) number: i64,
    /// Committed size before the append; 0 for a new pack.
    pub(crate) kept: u64,
    /// Current size in bytes.
    pub(crate) size: u64,
    file: File,
}

/// Appends blocks, moving to another pack when one fills up.
#[derive(Debug, Default)]
pub(crate) struct PackWriter {
    full: Vec<Appended>,
    open: Option<Open>,
}

#[derive(Debug)]
struct Open {
    pack: OpenPack,
    written: u64,
    gathered: Vec<u8>,
}

impl Open {
    fn size(&self) -> u64 {
        self.written + self.gathered.len() as u64
    }

    /// Flushes the buffer. A retry writes the same bytes at the same offset.
    fn write(&mut self, volumes: &Volumes) -> Result<(), StoreError> {
        let path = volumes.path(pack(self.pack.number));
        let written = self.pack.file.write_all_at(&self.gathered, self.written);
        written.map_err(StoreError::file("write", &path))?;
        self.written += self.gathered.len() as u64;
        self.gathered.clear();
        Ok(())
    }

    fn finish(&mut self, volumes: &Volumes) -> Result<(), StoreError> {
        self.write(volumes)?;
        volumes.observer.reached(Step::PackWritten);
        let synced = self.pack.file.sync_data();
        synced.map_err(StoreError::file(
            "sync",
            &volumes.path(pack(self.pack.number)),
        ))?;
        volumes.observer.reached(Step::PackSynced);
        Ok(())
    }
}

fn pack(number: i64) -> VolumeId {
    let kind = Kind::Pack;
    VolumeId { number, kind }
}

impl PackWriter {
    /// Appends a block, which becomes readable after [`finish`](Self::finish).
    pub(crate) fn append(
        &mut self,
        volumes: &Volumes,
        bytes: &[u8],
    ) -> Result<PackLocation, StoreError> {
        if self.open.as_ref().is_some_and(|o| o.size() >= PACK_BYTES) {
            self.close(volumes)?;
        }
        let open = match &mut self.open {
            Some(open) => open,
            None => {
                let pack = volumes.take_pack()?;
                self.open.insert(Open {
                    written: pack.kept,
                    pack,
                    gathered: Vec::with_capacity(2 * BUFFER_BYTES),
                })
            }
        };
        let location = PackLocation {
            number: open.pack.number,
            start: open.size(),
            length: bytes.len() as u64,
        };
        open.gathered.extend_from_slice(bytes);
        if open.gathered.len() >= BUFFER_BYTES {
            open.write(volumes)?;
        }
        Ok(location)
    }

    fn close(&mut self, volumes: &Volumes) -> Result<(), StoreError> {
        let Some(open) = &mut self.open else {
            return Ok(());
        };
        open.finish(volumes)?;
        let size = open.size();
        self.full.extend(self.open.take().map(|open| Appended {
            number: open.pack.number,
            kept: open.pack.kept,
            size,
            file: open.pack.file,
        }));
        Ok(())
    }

    /// Flushes and syncs all writes, and returns the modified packs.
    pub(crate) fn finish(&mut self, volumes: &Volumes) -> Result<&[Appended], StoreError> {
        self.close(volumes)?;
        Ok(&self.full)
    }

    /// Releases the packs once the appends are committed.
    pub(crate) fn keep(self, volumes: &Volumes) {
        for pack in self.full {
            volumes.give_back(pack.number, pack.size);
        }
    }

    /// Discards the appended bytes. If that fails, the next open removes them.
    pub(crate) fn undo(&mut self, volumes: &Volumes) {
        let open = self.open.take().map(|open| open.pack);
        let full = self.full.drain(..).map(|pack| OpenPack {
            number: pack.number,
            file: pack.file,
            kept: pack.kept,
        });
        for OpenPack { number, file, kept } in full.chain(open) {
            let undone = if kept == 0 {
                volumes.remove(pack(number))
            } else {
                volumes.shorten(pack(number), &file, kept)
            };
            match undone {
                Ok(()) => volumes.give_back(number, kept),
                Err(error) => {
                    tracing::warn!(%error, "could not roll back a pack file; will retry at next startup")
                }
            }
        }
    }
}
