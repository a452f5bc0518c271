//! Windows enforces locks on reads and writes, so these cover a byte that no file reaches.

use std::{
    fs::File,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    io,
    path::Path,
};

use windows_sys::Win32::Storage::FileSystem::{LOCKFILE_EXCLUSIVE_LOCK, LOCKFILE_FAIL_IMMEDIATELY};

use super::{ffi, fs::runtime_dir};

pub(crate) fn try_exclusive(file: &File) -> io::Result<bool> {
    ffi::lock(file, LOCKFILE_EXCLUSIVE_LOCK | LOCKFILE_FAIL_IMMEDIATELY)
}

/// Waits for a file's exclusive lock.
pub fn wait(file: &File) -> io::Result<()> {
    ffi::lock(file, LOCKFILE_EXCLUSIVE_LOCK).map(drop)
}

/// Whether another handle has the exclusive lock. If not, this one now has a shared lock: close it.
#[must_use]
pub fn is_held(file: &File) -> bool {
    matches!(ffi::lock(file, LOCKFILE_FAIL_IMMEDIATELY), Ok(false))
}

/// A directory cannot be locked, so a file elsewhere stands for it.
pub(crate) fn for_dir(path: &Path) -> io::Result<File> {
    let mut hasher = DefaultHasher::new();
    path.canonicalize()?.hash(&mut hasher);
    let path = runtime_dir()?.join(format!("{:016x}.lock", hasher.finish()));
    File::options()
        .write(true)
        .create(true)
        .truncate(false)
        .open(path)
}
