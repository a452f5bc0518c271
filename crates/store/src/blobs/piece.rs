//! Write buffer for one chunk of a file, and the file that it is written to.
//!
//! Full chunks bypass the page cache (direct I/O) where the system supports it: this saves one copy
//! of a large file and evicts no useful pages from memory. Direct I/O requires page-aligned
//! addresses, offsets and lengths.

use std::{
    fs::File,
    io::{self, Read},
    path::Path,
    thread::{self, JoinHandle},
};

use ourspace_platform::fs::{FileExt as _, open_direct, read_at};
use ourspace_protocol::limits::CHUNK_BYTES;

use crate::error::StoreError;

/// Buffer alignment: the largest that current disks require.
const ALIGNMENT: usize = 4096;
/// The drive's cache is flushed after so many bytes, so that the final sync has little to wait for.
const FLUSH_BYTES: u64 = 16 << 20;

/// An aligned 1 MiB buffer.
#[derive(Debug)]
pub(crate) struct AlignedBuf {
    room: Vec<u8>,
    start: usize,
    filled: usize,
}

impl AlignedBuf {
    pub(crate) fn new() -> Self {
        let room = vec![0; CHUNK_BYTES + ALIGNMENT];
        // At worst the buffer is misaligned, and the OS rejects the direct write.
        let start = room.as_ptr().align_offset(ALIGNMENT).min(ALIGNMENT);
        Self {
            room,
            start,
            filled: 0,
        }
    }

    /// Replaces the contents, reading until the buffer is full or the input ends.
    pub(crate) fn fill(&mut self, input: &mut dyn Read) -> Result<(), StoreError> {
        self.filled = 0;
        let room = self.room.get_mut(self.start..).unwrap_or_default();
        while let Some(rest) = room
            .get_mut(self.filled..CHUNK_BYTES)
            .filter(|rest| !rest.is_empty())
        {
            match input.read(rest) {
                Ok(0) => break,
                Ok(read) => self.filled += read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
                Err(error) => return Err(StoreError::Input(error)),
            }
        }
        Ok(())
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        let end = self.start + self.filled;
        self.room.get(self.start..end).unwrap_or_default()
    }

    pub(crate) fn is_full(&self) -> bool {
        self.filled == CHUNK_BYTES
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.filled == 0
    }
}

/// A new file that is written sequentially.
#[derive(Debug)]
pub(crate) struct Output {
    file: File,
    /// Direct I/O handle to the same file, if supported.
    direct: Option<File>,
    /// The sync that runs beside the writes.
    flush: Option<JoinHandle<io::Result<()>>>,
    size: u64,
}

impl Output {
    pub(crate) fn new(file: File, path: &Path) -> Self {
        Self {
            file,
            direct: open_direct(path),
            flush: None,
            size: 0,
        }
    }

    /// Appends a chunk.
    pub(crate) fn push(&mut self, piece: &AlignedBuf) -> io::Result<()> {
        let bytes = piece.bytes();
        let done = self.past_the_cache(piece)?;
        if !done {
            self.file.write_all_at(bytes, self.size)?;
        }
        self.size += bytes.len() as u64;
        if !ourspace_platform::IN_BROWSER
            && self.size.is_multiple_of(FLUSH_BYTES)
            && self.flush.as_ref().is_none_or(JoinHandle::is_finished)
        {
            self.join_flush()?;
            let file = self.file.try_clone()?;
            self.flush = thread::Builder::new().spawn(move || file.sync_data()).ok();
        }
        Ok(())
    }

    /// The system reports a failed write to only one sync, so this result matters.
    fn join_flush(&mut self) -> io::Result<()> {
        self.flush.take().map_or(Ok(()), |flush| {
            flush.join().unwrap_or(Err(io::ErrorKind::Other.into()))
        })
    }

    /// Tries a direct write. Returns false if the chunk needs a buffered write instead.
    fn past_the_cache(&mut self, piece: &AlignedBuf) -> io::Result<bool> {
        let Some(direct) = self.direct.as_ref().filter(|_| piece.is_full()) else {
            return Ok(false);
        };
        match direct.write_all_at(piece.bytes(), self.size) {
            Ok(()) => Ok(true),
            Err(error) if error.kind() == io::ErrorKind::InvalidInput => {
                self.direct = None;
                Ok(false)
            }
            Err(error) => Err(error),
        }
    }

    /// Counts the next bytes of the file as written, if they are there and `is_right` says so.
    pub(crate) fn reuse(
        &mut self,
        length: usize,
        is_right: impl Fn(&[u8]) -> bool,
    ) -> io::Result<bool> {
        let found = read_at(&self.file, self.size, length)?.is_some_and(|bytes| is_right(&bytes));
        self.size += if found { length as u64 } else { 0 };
        Ok(found)
    }

    /// Bytes written.
    pub(crate) fn size(&self) -> u64 {
        self.size
    }

    /// Syncs the file to disk.
    pub(crate) fn sync(&mut self) -> io::Result<()> {
        self.join_flush()?;
        // A crash may have left more than was reused.
        self.file.set_len(self.size)?;
        self.file.sync_data()
    }
}

impl Drop for Output {
    fn drop(&mut self) {
        // Its handle shares the file's lock.
        drop(self.join_flush());
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn piece(bytes: &[u8]) -> AlignedBuf {
        let mut piece = AlignedBuf::new();
        piece.fill(&mut &*bytes).unwrap();
        piece
    }

    #[test]
    fn chunk_buffers_are_aligned_for_direct_io() {
        let full = piece(&vec![7; CHUNK_BYTES + 5]);
        assert!(full.is_full());
        assert_eq!(full.bytes().len(), CHUNK_BYTES);
        assert_eq!(full.bytes().as_ptr().align_offset(ALIGNMENT), 0);
        let mut short = full;
        short.fill(&mut &b"abc"[..]).unwrap();
        assert_eq!(short.bytes(), b"abc");
        assert!(!short.is_full() && !short.is_empty());
    }

    #[test]
    fn direct_and_buffered_writes_produce_the_same_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        for direct in [true, false] {
            let file = File::options()
                .write(true)
                .create(true)
                .truncate(true)
                .open(&path)
                .unwrap();
            let mut output = Output::new(file, &path);
            if !direct {
                output.direct = None;
            }
            let pieces = [vec![1; CHUNK_BYTES], vec![2; CHUNK_BYTES], vec![3; 5]];
            for bytes in &pieces {
                output.push(&piece(bytes)).unwrap();
            }
            assert_eq!(output.size(), 2 * CHUNK_BYTES as u64 + 5);
            output.sync().unwrap();
            assert!(fs::read(&path).unwrap() == pieces.concat());
        }
    }

    #[test]
    fn failed_direct_write_falls_back_to_buffered_io() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("file");
        let file = File::create(&path).unwrap();
        let mut output = Output::new(file, &path);
        // Misalign the buffer to get the error that a disk with larger sectors would return.
        let mut odd = piece(&vec![9; CHUNK_BYTES]);
        odd.room.rotate_right(1);
        odd.start += 1;
        output.push(&odd).unwrap();
        assert!(fs::read(&path).unwrap() == vec![9; CHUNK_BYTES]);
    }
}
