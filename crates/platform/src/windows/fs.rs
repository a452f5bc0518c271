//! Files on Windows, where they inherit the access control list of a private directory.

use std::{
    fs::{self, File, Metadata, OpenOptions},
    io::{self, Read, Write},
    os::windows::fs::{FileExt as _, MetadataExt as _, OpenOptionsExt as _},
    path::{Path, PathBuf},
    time::SystemTime,
};

pub(crate) use dirs::data_local_dir as data_root;
use tempfile::{Builder, NamedTempFile, TempDir};
use windows_sys::Win32::{
    Foundation::{
        ERROR_ACCESS_DENIED, ERROR_CANT_RESOLVE_FILENAME, ERROR_INVALID_FUNCTION,
        ERROR_NOT_SUPPORTED, ERROR_SHARING_VIOLATION,
    },
    Storage::FileSystem::FILE_FLAG_BACKUP_SEMANTICS,
};

use super::ffi;

/// Positioned I/O. Unlike on Unix, it moves the file's cursor.
pub trait FileExt {
    /// Reads some bytes.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;
    /// Fills the buffer.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    /// Writes all bytes.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

impl FileExt for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        self.seek_read(buffer, offset)
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        Cursor(self, offset).read_exact(buffer)
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        Cursor(self, offset).write_all(bytes)
    }
}

/// A position that other threads do not share.
struct Cursor<'f>(&'f File, u64);

impl Read for Cursor<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        self.0
            .seek_read(buffer, self.1)
            .inspect(|count| self.1 += *count as u64)
    }
}

impl Write for Cursor<'_> {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        self.0
            .seek_write(bytes, self.1)
            .inspect(|count| self.1 += *count as u64)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// Options that create a file which is as private as its directory.
#[must_use]
pub fn private_file() -> OpenOptions {
    File::options()
}

/// Creates a directory that only its owner can enter, unless it exists, and any missing parents.
pub fn create_private_dir(path: impl AsRef<Path>) -> io::Result<()> {
    match path.as_ref() {
        path if path.is_dir() => Ok(()),
        path => fs::create_dir_all(path).and_then(|()| make_private(path)),
    }
}

/// Restricts an empty directory to its owner, unless the file system has no owners (FAT).
pub fn make_private(directory: &Path) -> io::Result<()> {
    match ffi::restrict_to_user(directory) {
        Err(error) if ffi::is(&error, &[ERROR_NOT_SUPPORTED, ERROR_INVALID_FUNCTION]) => Ok(()),
        result => result,
    }
}

/// Creates a private temporary directory.
pub fn private_temp_dir(parent: &Path, prefix: &str) -> io::Result<TempDir> {
    let directory = Builder::new().prefix(prefix).tempdir_in(parent)?;
    make_private(directory.path()).map(|()| directory)
}

/// Creates a temporary file with the permissions of an ordinary one.
pub fn ordinary_temp_file(parent: &Path, prefix: &str) -> io::Result<NamedTempFile> {
    Builder::new().prefix(prefix).tempfile_in(parent)
}

/// A private directory for the locks, logs and service files that belong to no data directory.
pub fn runtime_dir() -> io::Result<PathBuf> {
    let root = data_root().ok_or_else(|| io::Error::other("this user has no AppData folder"))?;
    let path = root.join("ourspace-state");
    create_private_dir(&path).map(|()| path)
}

/// Zero, because Windows has no permission bits.
#[must_use]
pub fn mode(_metadata: &Metadata) -> u32 {
    0
}

/// Whether a path, given without `.exe`, can be run.
#[must_use]
pub fn is_program(path: &Path) -> bool {
    path.with_extension("exe").is_file()
}

/// Makes the entries of a directory durable, where the file system and the permissions allow that.
pub fn sync_dir(path: impl AsRef<Path>) -> io::Result<()> {
    let opened = File::options()
        .write(true)
        .custom_flags(FILE_FLAG_BACKUP_SEMANTICS)
        .open(&path);
    opened
        .and_then(|directory| directory.sync_all())
        .or_else(|_| fs::metadata(path).map(drop))
}

/// The available and the total bytes of the disk that holds a path.
pub fn disk_space(path: &Path) -> io::Result<(u64, u64)> {
    // Windows would answer for a path that does not exist.
    fs::metadata(path)?;
    fs4::statvfs(path).map(|disk| (disk.available_space(), disk.total_space()))
}

/// Reads exactly `length` bytes at `start`; `None` when the file is shorter.
pub fn read_at(file: &File, start: u64, length: usize) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = vec![0; length];
    match file.read_exact_at(&mut bytes, start) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        result => result.map(|()| Some(bytes)),
    }
}

/// `None`: writes always use the cache.
#[must_use]
pub fn open_direct(_path: &Path) -> Option<File> {
    None
}

/// Sets a file's modification time to now.
pub fn touch(file: &File) -> io::Result<()> {
    file.set_modified(SystemTime::now())
}

/// Whether an error is a loop of symbolic links.
#[must_use]
pub fn is_link_loop(error: &io::Error) -> bool {
    ffi::is(error, &[ERROR_CANT_RESOLVE_FILENAME])
}

pub(crate) fn is_busy(error: &io::Error) -> bool {
    ffi::is(error, &[ERROR_ACCESS_DENIED, ERROR_SHARING_VIOLATION])
}

/// A value that changes when a file that is never written is replaced by a copy, unless that
/// preserves its creation time. Moving its directory within its disk keeps it.
pub fn copy_fingerprint(unchanging: &Path, _changing: &Path) -> io::Result<String> {
    Ok(fs::metadata(unchanging)?.creation_time().to_string())
}

/// When a file was put in its place, in Unix milliseconds, unless that preserved its creation time.
pub fn arrival_time(path: &Path) -> io::Result<u64> {
    let created = fs::metadata(path)?.created()?;
    let since = created.duration_since(std::time::UNIX_EPOCH);
    u64::try_from(since.map_err(io::Error::other)?.as_millis()).map_err(io::Error::other)
}

/// Runs `unlink`, which replaces or removes a file. The old content is not overwritten, because an open
/// file cannot be replaced on every file system.
pub fn wipe_after(path: &Path, unlink: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    unlink()?;
    sync_dir(path.parent().unwrap_or(path))
}
