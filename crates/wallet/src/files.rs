//! Small secret files: written atomically, and readable only by their owner.

use std::{
    fs::{self, File},
    io::{self, Read as _, Write as _},
    path::{Path, PathBuf},
};

use ourspace_platform::at_rest;
use ourspace_platform::fs::{private_file, rename, sync_dir};
use zeroize::Zeroizing;

/// Why a file could not be read or written.
#[derive(Debug, thiserror::Error)]
pub enum FileError {
    /// Writing failed. Any previous file is unchanged.
    #[error("could not write {}: {source}; nothing was changed", path.display())]
    Write {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file is complete, but its directory could not be synced.
    #[error("{} was written, but may not survive a power failure: {source}", path.display())]
    NotDurable {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// Reading failed.
    #[error("could not read {}: {source}", path.display())]
    Read {
        /// The file.
        path: PathBuf,
        /// The I/O error.
        source: io::Error,
    },
    /// The file exists, and keys are never overwritten.
    #[error("{} already exists and will not be overwritten; move it elsewhere first", path.display())]
    Exists {
        /// The file.
        path: PathBuf,
    },
    /// The file is too large to be a wallet file.
    #[error("{} is larger than {limit} bytes; check that it is the right file", path.display())]
    TooLarge {
        /// The file.
        path: PathBuf,
        /// Maximum size in bytes.
        limit: u64,
    },
    /// The path is a directory, device or pipe.
    #[error("{} is not a regular file", path.display())]
    NotAFile {
        /// The path.
        path: PathBuf,
    },
}

impl FileError {
    /// Whether the file does not exist.
    #[must_use]
    pub fn is_not_found(&self) -> bool {
        matches!(self, Self::Read { source, .. } if source.kind() == io::ErrorKind::NotFound)
    }
}

/// Atomically creates a file that must not exist yet.
///
/// Once this returns, the file survives a power failure.
pub(crate) fn write_new(path: &Path, bytes: &[u8]) -> Result<(), FileError> {
    write(path, bytes, |temporary| {
        match fs::hard_link(temporary, path) {
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => return Err(error),
            Ok(()) => return fs::remove_file(temporary),
            // The file system has no hard links: fall back to check and rename.
            Err(_) => {}
        }
        if path.try_exists()? {
            return Err(io::ErrorKind::AlreadyExists.into());
        }
        rename(temporary, path)
    })
}

/// The bytes of a key file with this content: ciphertext, if its data directory is encrypted.
pub(crate) fn encode(path: &Path, content: &[u8]) -> Result<Zeroizing<Vec<u8>>, FileError> {
    at_rest::encode(path, content).map_err(|source| FileError::Write {
        path: path.to_owned(),
        source,
    })
}

/// Atomically creates or replaces a file.
pub(crate) fn replace(path: &Path, bytes: &[u8]) -> Result<(), FileError> {
    write(path, bytes, |temporary| rename(temporary, path))
}

fn write(
    path: &Path,
    bytes: &[u8],
    publish: impl FnOnce(&Path) -> io::Result<()>,
) -> Result<(), FileError> {
    let temporary = temporary_name(path);
    let written = fill(&temporary, bytes).and_then(|()| publish(&temporary));
    if written.is_err() {
        drop(fs::remove_file(&temporary));
    }
    let owned = path.to_owned();
    match written {
        Ok(()) => sync_folder(path).map_err(|source| FileError::NotDurable {
            path: owned,
            source,
        }),
        Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
            Err(FileError::Exists { path: owned })
        }
        Err(source) => Err(FileError::Write {
            path: owned,
            source,
        }),
    }
}

/// `.NAME.new`. The name is fixed, so the next write cleans up after a crash.
fn temporary_name(path: &Path) -> PathBuf {
    let mut name = std::ffi::OsString::from(".");
    name.push(path.file_name().unwrap_or_default());
    name.push(".new");
    path.with_file_name(name)
}

fn fill(temporary: &Path, bytes: &[u8]) -> io::Result<()> {
    match fs::remove_file(temporary) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => {}
    }
    let mut file = private_file()
        .write(true)
        .create_new(true)
        .open(temporary)?;
    file.write_all(bytes)?;
    file.sync_all()
}

fn sync_folder(path: &Path) -> io::Result<()> {
    let folder = path
        .parent()
        .filter(|folder| !folder.as_os_str().is_empty());
    sync_dir(folder.unwrap_or(Path::new(".")))
}

/// Reads a file of at most `limit` bytes. Returns its content, zeroized on drop, and its permission
/// bits (0 if unsupported).
pub(crate) fn read(path: &Path, limit: u64) -> Result<(Zeroizing<Vec<u8>>, u32), FileError> {
    let failed = |source| FileError::Read {
        path: path.to_owned(),
        source,
    };
    // Check first: opening a pipe would block until it has a writer.
    if !fs::metadata(path).map_err(failed)?.is_file() {
        return Err(FileError::NotAFile {
            path: path.to_owned(),
        });
    }
    let mut file = File::open(path).map_err(failed)?;
    let metadata = file.metadata().map_err(failed)?;
    let too_large = || FileError::TooLarge {
        path: path.to_owned(),
        limit,
    };
    if metadata.len() > limit {
        return Err(too_large());
    }
    // Allocate the limit plus one byte up front: reallocating would leave unwiped copies.
    let mut bytes = Zeroizing::new(vec![0; usize::try_from(limit).unwrap_or(0) + 1]);
    let mut filled = 0;
    while filled < bytes.len() {
        match file.read(&mut bytes[filled..]) {
            Ok(0) => break,
            Ok(read) => filled += read,
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(failed(error)),
        }
    }
    if filled as u64 > limit {
        return Err(too_large());
    }
    bytes.truncate(filled);
    let bytes = at_rest::decode(path, bytes).map_err(failed)?;
    Ok((bytes, ourspace_platform::fs::mode(&metadata)))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::{
        os::unix::fs::PermissionsExt as _,
        process::{Command, Stdio},
        time::{Duration, Instant},
    };

    fn content(path: &Path) -> Vec<u8> {
        read(path, 1 << 20).unwrap().0.to_vec()
    }

    #[test]
    fn new_files_are_private_and_never_overwrite() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("key");
        write_new(&path, b"one").unwrap();
        assert_eq!(read(&path, 3).unwrap().1, 0o600);
        let error = write_new(&path, b"two").unwrap_err();
        assert!(matches!(error, FileError::Exists { .. }), "{error}");
        assert_eq!(content(&path), b"one");
        replace(&path, b"three").unwrap();
        assert_eq!(content(&path), b"three");
        let names: Vec<_> = fs::read_dir(home.path()).unwrap().collect();
        assert_eq!(names.len(), 1, "nothing is left behind: {names:?}");
    }

    #[test]
    fn oversized_and_non_regular_files_are_rejected() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("large");
        fs::write(&path, [7; 11]).unwrap();
        assert!(matches!(
            read(&path, 10),
            Err(FileError::TooLarge { limit: 10, .. })
        ));
        assert_eq!(read(&path, 11).unwrap().0.len(), 11);
        assert!(matches!(
            read(home.path(), 10),
            Err(FileError::NotAFile { .. })
        ));
        assert!(matches!(
            read(Path::new("/dev/zero"), 10),
            Err(FileError::NotAFile { .. })
        ));
        assert!(
            read(&home.path().join("none"), 10)
                .unwrap_err()
                .is_not_found()
        );
    }

    #[test]
    fn temp_file_left_by_a_crash_is_removed() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("key");
        fs::write(home.path().join(".key.new"), b"half").unwrap();
        write_new(&path, b"whole").unwrap();
        assert_eq!(content(&path), b"whole");
        assert!(!home.path().join(".key.new").exists());
    }

    #[test]
    fn a_write_that_fails_changes_nothing() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("key");
        write_new(&path, b"old").unwrap();
        // A directory at the temporary path makes the write fail, even for root.
        fs::create_dir(home.path().join(".key.new")).unwrap();
        let text = replace(&path, b"new").unwrap_err().to_string();
        assert!(
            text.contains("key: ") && text.ends_with("nothing was changed"),
            "{text}"
        );
        assert_eq!(content(&path), b"old");
        let missing = home.path().join("no/folder/key");
        assert!(matches!(
            write_new(&missing, b"new"),
            Err(FileError::Write { .. })
        ));
    }

    #[test]
    fn a_replaced_file_becomes_private() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("key");
        fs::write(&path, b"old").unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o666)).unwrap();
        replace(&path, b"new").unwrap();
        assert_eq!(read(&path, 3).unwrap().1, 0o600);
    }

    /// A child process that is killed on drop.
    struct Writer(std::process::Child);

    impl Drop for Writer {
        fn drop(&mut self) {
            self.0.kill().unwrap();
            self.0.wait().unwrap();
        }
    }

    /// Rewrites the file until the process is killed, for at most ten seconds.
    fn rewrite(path: &Path) {
        let started = Instant::now();
        for round in 0_u64.. {
            let bytes = [u8::try_from(round % 251).unwrap(); 5_000];
            if round % 5 == 4 {
                fs::remove_file(path).unwrap();
                write_new(path, &bytes).unwrap();
            } else {
                replace(path, &bytes).unwrap();
            }
            if started.elapsed() > Duration::from_secs(10) {
                return;
            }
        }
    }

    /// Kills a process that rewrites a file in a loop, then checks the file. The child runs this
    /// same test, with the path in an environment variable.
    #[test]
    fn file_stays_intact_when_the_writer_is_killed() {
        const ROLE: &str = "OURSPACE_TEST_REWRITE";
        if let Some(path) = std::env::var_os(ROLE) {
            return rewrite(Path::new(&path));
        }
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("key");
        for round in 0_u64..30 {
            let writer = Command::new(std::env::current_exe().unwrap())
                .args([
                    "--exact",
                    "files::tests::file_stays_intact_when_the_writer_is_killed",
                ])
                .env(ROLE, &path)
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .unwrap();
            let mut writer = Writer(writer);
            // Let some writes finish, then kill at a different point in each round.
            let state = || {
                fs::metadata(&path)
                    .and_then(|metadata| metadata.modified())
                    .ok()
            };
            for _ in 0..=round % 4 {
                let before = state();
                while state() == before {
                    assert!(writer.0.try_wait().unwrap().is_none(), "the writer ended");
                    std::thread::yield_now();
                }
            }
            std::thread::sleep(Duration::from_micros(97 * round));
            drop(writer);
            if path.exists() {
                let bytes = content(&path);
                assert_eq!(bytes.len(), 5_000);
                assert!(bytes.iter().all(|byte| *byte == bytes[0]));
            }
        }
    }
}
