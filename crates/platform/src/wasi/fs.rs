//! Files in the browser, where all are private to the app's origin.

use std::{
    fs::{self, File, Metadata, OpenOptions},
    io::{self, Read as _, Seek as _, SeekFrom, Write as _},
    path::{Path, PathBuf},
    time::SystemTime,
};

use tempfile::{Builder, NamedTempFile, TempDir};

use super::ffi;

/// Positioned I/O, which the standard library has not stabilized for WASI.
pub trait FileExt {
    /// Reads some bytes at an offset.
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize>;
    /// Fills the buffer from an offset.
    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()>;
    /// Writes all bytes at an offset.
    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()>;
}

impl FileExt for File {
    fn read_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<usize> {
        at(self, offset, |mut file| file.read(buffer))
    }

    fn read_exact_at(&self, buffer: &mut [u8], offset: u64) -> io::Result<()> {
        at(self, offset, |mut file| file.read_exact(buffer))
    }

    fn write_all_at(&self, bytes: &[u8], offset: u64) -> io::Result<()> {
        at(self, offset, |mut file| file.write_all(bytes))
    }
}

fn at<T>(mut file: &File, offset: u64, work: impl FnOnce(&File) -> io::Result<T>) -> io::Result<T> {
    let before = file.stream_position()?;
    file.seek(SeekFrom::Start(offset))?;
    let result = work(file);
    file.seek(SeekFrom::Start(before))?;
    result
}

/// Options for a private file.
#[must_use]
pub fn private_file() -> OpenOptions {
    File::options()
}

/// Creates a directory, unless it exists, and any missing parents.
pub fn create_private_dir(path: impl AsRef<Path>) -> io::Result<()> {
    fs::create_dir_all(path)
}

/// Does nothing.
pub fn make_private(_directory: &Path) -> io::Result<()> {
    Ok(())
}

/// Creates a temporary directory.
pub fn private_temp_dir(parent: &Path, prefix: &str) -> io::Result<TempDir> {
    Builder::new().prefix(prefix).tempdir_in(parent)
}

/// Creates a temporary file.
pub fn ordinary_temp_file(parent: &Path, prefix: &str) -> io::Result<NamedTempFile> {
    Builder::new().prefix(prefix).tempfile_in(parent)
}

pub(crate) fn data_root() -> Option<PathBuf> {
    Some(PathBuf::from("/"))
}

/// The permission bits of a private file.
#[must_use]
pub fn mode(_metadata: &Metadata) -> u32 {
    0o600
}

/// A constant: nothing shows that a browser's storage was copied.
pub fn copy_fingerprint(_unchanging: &Path, _changing: &Path) -> io::Result<String> {
    Ok("browser".to_owned())
}

/// A browser does not record when a file was put in its place.
pub fn arrival_time(_path: &Path) -> io::Result<u64> {
    Err(io::ErrorKind::Unsupported.into())
}

/// No file can be run.
#[must_use]
pub fn is_program(_path: &Path) -> bool {
    false
}

/// Makes the entries of a directory durable.
pub fn sync_dir(path: impl AsRef<Path>) -> io::Result<()> {
    File::open(path)?.sync_all()
}

/// The available and the total bytes of the browser's quota.
pub fn disk_space(_path: &Path) -> io::Result<(u64, u64)> {
    Ok((ffi::available_bytes(), ffi::total_bytes()))
}

/// Reads exactly `length` bytes at `start`; `None` when the file is shorter.
pub fn read_at(file: &File, start: u64, length: usize) -> io::Result<Option<Vec<u8>>> {
    let mut bytes = vec![0; length];
    match file.read_exact_at(&mut bytes, start) {
        Err(error) if error.kind() == io::ErrorKind::UnexpectedEof => Ok(None),
        result => result.map(|()| Some(bytes)),
    }
}

/// Always `None`, because there is no page cache to bypass.
#[must_use]
pub fn open_direct(_path: &Path) -> Option<File> {
    None
}

/// Sets a file's modification time to now.
pub fn touch(file: &File) -> io::Result<()> {
    file.set_modified(SystemTime::now())
}

/// Always false, because there are no symbolic links.
#[must_use]
pub fn is_link_loop(_error: &io::Error) -> bool {
    false
}

pub(crate) fn is_busy(_error: &io::Error) -> bool {
    false
}

/// Runs `unlink`, which replaces or removes a file. The sync overwrites the freed blocks.
pub fn wipe_after(path: &Path, unlink: impl FnOnce() -> io::Result<()>) -> io::Result<()> {
    unlink()?;
    sync_dir(path.parent().unwrap_or(path))
}
