//! Locks by `flock`, which released versions use too.

use std::{
    fs::{File, TryLockError},
    io,
    path::Path,
};

pub(crate) fn try_exclusive(file: &File) -> io::Result<bool> {
    match file.try_lock() {
        Ok(()) => Ok(true),
        Err(TryLockError::WouldBlock) => Ok(false),
        Err(TryLockError::Error(error)) => Err(error),
    }
}

/// Waits for a file's exclusive lock.
pub fn wait(file: &File) -> io::Result<()> {
    file.lock()
}

/// Whether another handle has the exclusive lock. If not, this one now has a shared lock: close it.
#[must_use]
pub fn is_held(file: &File) -> bool {
    matches!(file.try_lock_shared(), Err(TryLockError::WouldBlock))
}

pub(crate) fn for_dir(path: &Path) -> io::Result<File> {
    File::open(path)
}
