//! Anonymous temporary files for input that can be read only once: pipes and archive entries.
//!
//! They go on the data directory's disk, whose size the user knows; the system's temporary
//! directory is often small or in memory. Being unlinked, they disappear however the process exits.

use std::{
    fs::File,
    io::{self, Read, Seek as _, Write as _},
    path::{Path, PathBuf},
};

use super::error::SourceError;

/// Size of the copy buffer, in bytes.
const BUFFER_BYTES: usize = 256 * 1024;

/// An empty temporary file and its directory.
#[derive(Debug)]
pub(super) struct Spool {
    file: File,
    folder: PathBuf,
}

/// An error while spooling.
#[derive(Debug)]
pub(super) enum SpoolError {
    /// The input cannot be read.
    Input(io::Error),
    /// The input exceeds the size limit.
    TooMuch,
    /// The file cannot be written.
    Import(SourceError),
}

impl Spool {
    /// Creates a file in `scratch`, or in the system's temporary directory if that is not writable.
    ///
    /// # Errors
    /// [`SourceError::Full`], [`SourceError::Spool`].
    pub(super) fn new(scratch: &Path) -> Result<Self, SourceError> {
        let made = match tempfile::tempfile_in(scratch) {
            Err(error) if is_full(&error) => Err((error, scratch.to_owned())),
            Err(_) => {
                let folder = std::env::temp_dir();
                let made = tempfile::tempfile_in(&folder);
                made.map(|file| (file, folder.clone()))
                    .map_err(|error| (error, folder))
            }
            Ok(file) => Ok((file, scratch.to_owned())),
        };
        match made {
            Ok((file, folder)) => Ok(Self { file, folder }),
            Err((error, folder)) => Err(failed(error, folder)),
        }
    }

    /// Copies `input`, which must not exceed `most` bytes. Returns the rewound file and its size.
    pub(super) fn fill(
        mut self,
        input: &mut dyn Read,
        most: u64,
    ) -> Result<(File, u64), SpoolError> {
        let mut buffer = vec![0; BUFFER_BYTES];
        let mut size = 0u64;
        loop {
            let read = match input.read(&mut buffer) {
                Ok(0) => break,
                Ok(read) => read,
                Err(error) if error.kind() == io::ErrorKind::Interrupted => continue,
                Err(error) => return Err(SpoolError::Input(error)),
            };
            size = size.saturating_add(read as u64);
            if size > most {
                return Err(SpoolError::TooMuch);
            }
            let piece = buffer.get(..read).unwrap_or_default();
            if let Err(error) = self.file.write_all(piece) {
                return Err(SpoolError::Import(failed(error, self.folder)));
            }
        }
        match self.file.rewind() {
            Ok(()) => Ok((self.file, size)),
            Err(error) => Err(SpoolError::Import(failed(error, self.folder))),
        }
    }
}

fn is_full(error: &io::Error) -> bool {
    use io::ErrorKind::{QuotaExceeded, StorageFull};
    matches!(error.kind(), StorageFull | QuotaExceeded)
}

fn failed(source: io::Error, folder: PathBuf) -> SourceError {
    match is_full(&source) {
        true => SourceError::Full(folder),
        false => SourceError::Spool { folder, source },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn spool_round_trips_and_leaves_no_files() {
        let folder = tempfile::tempdir().unwrap();
        let spool = Spool::new(folder.path()).unwrap();
        assert_eq!(spool.folder, folder.path());
        let (mut file, size) = spool.fill(&mut &b"some words"[..], 10).unwrap();
        let mut read = String::new();
        file.read_to_string(&mut read).unwrap();
        assert_eq!((read.as_str(), size), ("some words", 10));
        assert_eq!(std::fs::read_dir(folder.path()).unwrap().count(), 0);
    }

    #[test]
    fn an_endless_input_ends_at_the_limit() {
        let folder = tempfile::tempdir().unwrap();
        let spool = Spool::new(folder.path()).unwrap();
        let most = 3 * BUFFER_BYTES as u64;
        let result = spool.fill(&mut io::repeat(b'<'), most);
        assert!(matches!(result, Err(SpoolError::TooMuch)), "{result:?}");
    }

    #[test]
    fn full_disk_error_includes_path() {
        let failure = |kind| failed(io::Error::from(kind), PathBuf::from("/some/place"));
        let message = failure(io::ErrorKind::StorageFull).to_string();
        assert!(message.contains("/some/place is full"), "{message}");
        let message = failure(io::ErrorKind::PermissionDenied).to_string();
        assert!(
            message.contains("/some/place") && !message.contains("full"),
            "{message}"
        );
    }
}
