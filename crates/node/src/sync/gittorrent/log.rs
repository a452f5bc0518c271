//! The log: the pack entries of a history, in order. Every pack is a range of it.

use std::{fs::File, io, ops::Range, path::Path, sync::Arc};

use ourspace_platform::fs::FileExt as _;
use ourspace_protocol::{
    gittorrent::{
        object::{BRANCH, Id},
        pack::{self, TRAILER_BYTES},
        torrent::{PIECE_BYTES, Torrent},
    },
    hash::{Sha1, Sha256},
    seams::Content,
};

use super::error::Result;

/// Accepted entries, followed by new ones in quarantine.
#[derive(Clone, Debug)]
pub(super) struct Log {
    /// The accepted entries, and their length.
    accepted: Option<(Arc<File>, u64)>,
    /// An unnamed file, which disappears with the process.
    quarantine: Option<Arc<File>>,
}

impl Log {
    pub(super) const EMPTY: Self = Self {
        accepted: None,
        quarantine: None,
    };

    /// The first `bytes` of a file.
    pub(super) fn of(file: File, bytes: u64) -> Self {
        Self {
            accepted: Some((Arc::new(file), bytes)),
            quarantine: None,
        }
    }

    /// This log, with room for new entries in `folder`.
    pub(super) fn extended(&self, folder: &Path) -> io::Result<Self> {
        Ok(Self {
            accepted: self.accepted.clone(),
            quarantine: Some(Arc::new(tempfile::tempfile_in(folder)?)),
        })
    }

    pub(super) fn accepted_bytes(&self) -> u64 {
        self.accepted.as_ref().map_or(0, |(_, bytes)| *bytes)
    }

    fn quarantine(&self) -> io::Result<&File> {
        Ok(self
            .quarantine
            .as_ref()
            .ok_or(io::ErrorKind::UnexpectedEof)?)
    }

    /// Writes new entries.
    pub(super) fn write_at(&self, offset: u64, bytes: &[u8]) -> io::Result<()> {
        let offset = offset.checked_sub(self.accepted_bytes());
        let offset = offset.ok_or(io::ErrorKind::InvalidInput)?;
        self.quarantine()?.write_all_at(bytes, offset)
    }

    pub(super) fn sha256(&self, range: Range<u64>) -> io::Result<[u8; 32]> {
        let mut hash = Sha256::default();
        each_piece(self, range, |_, piece| {
            hash.update(piece);
            Ok(())
        })?;
        Ok(hash.finish())
    }
}

impl Content for Log {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let accepted = self.accepted_bytes();
        let (old, new) = split(buffer, accepted.saturating_sub(offset));
        if let Some((file, _)) = &self.accepted {
            file.read_exact_at(old, offset)?;
        }
        match new {
            [] => Ok(()),
            _ => (self.quarantine()?).read_exact_at(new, offset.saturating_sub(accepted)),
        }
    }
}

fn split(buffer: &mut [u8], at: u64) -> (&mut [u8], &mut [u8]) {
    buffer.split_at_mut(at.min(buffer.len() as u64) as usize)
}

/// Reads a range one piece at a time.
pub(super) fn each_piece(
    content: &dyn Content,
    range: Range<u64>,
    mut visit: impl FnMut(u64, &[u8]) -> io::Result<()>,
) -> io::Result<()> {
    let mut piece = Vec::new();
    for offset in range.clone().step_by(PIECE_BYTES as usize) {
        piece.resize(PIECE_BYTES.min(range.end - offset) as usize, 0);
        content.read_at(offset, &mut piece)?;
        visit(offset, &piece)?;
    }
    Ok(())
}

/// Hashes a file into its torrent.
pub(super) fn torrent_of(name: &str, size: u64, content: &dyn Content) -> Result<Torrent> {
    let mut pieces = Vec::new();
    each_piece(content, 0..size, |_, piece| {
        pieces.extend(Sha1::of(piece));
        Ok(())
    })?;
    Ok(Torrent::new(name, size, pieces)?)
}

/// A range of a log as a git pack or bundle. Only its header and checksum take space.
#[derive(Debug)]
pub struct PackFile {
    header: Vec<u8>,
    log: Log,
    range: Range<u64>,
    checksum: [u8; 20],
}

impl PackFile {
    pub(super) fn new(log: &Log, range: Range<u64>, objects: u64) -> io::Result<Self> {
        let header = pack::header(u32::try_from(objects).map_err(io::Error::other)?);
        let mut hash = Sha1::default();
        hash.update(&header);
        each_piece(log, range.clone(), |_, piece| {
            hash.update(piece);
            Ok(())
        })?;
        Ok(Self {
            header,
            log: log.clone(),
            range,
            checksum: hash.finish(),
        })
    }

    /// Makes the pack of a whole history a file that `git clone` reads (`gitformat-bundle(5)`).
    pub(super) fn into_bundle(mut self, head: Id) -> Self {
        let refs = format!("# v2 git bundle\n{head} {BRANCH}\n{head} HEAD\n\n");
        self.header.splice(..0, refs.bytes());
        self
    }

    pub(super) fn size(&self) -> u64 {
        self.header.len() as u64 + (self.range.end - self.range.start) + TRAILER_BYTES
    }

    /// Writes the whole file.
    ///
    /// # Errors
    /// Those of the log and of `output`.
    pub fn write_to(&self, output: &mut dyn io::Write) -> io::Result<()> {
        each_piece(self, 0..self.size(), |_, piece| output.write_all(piece))
    }
}

impl Content for PackFile {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let copy = |from: &[u8], offset: u64, to: &mut [u8]| {
            let rest = from.get(offset.min(from.len() as u64) as usize..);
            let part = rest.and_then(|rest| rest.get(..to.len()));
            to.copy_from_slice(part.ok_or(io::ErrorKind::UnexpectedEof)?);
            io::Result::Ok(())
        };
        let start = self.header.len() as u64;
        let end = self.size() - TRAILER_BYTES;
        let (body, checksum) = split(buffer, end.saturating_sub(offset));
        let (header, entries) = split(body, start.saturating_sub(offset));
        copy(&self.header, offset, header)?;
        let first = self.range.start + offset.clamp(start, end) - start;
        self.log.read_at(first, entries)?;
        copy(&self.checksum, offset.saturating_sub(end), checksum)
    }
}
