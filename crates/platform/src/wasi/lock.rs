//! Locks between the handles of the one process.

use std::{fs::File, io, os::fd::AsRawFd as _, path::Path};

use super::ffi;

pub(crate) fn try_exclusive(file: &File) -> io::Result<bool> {
    Ok(ffi::try_lock(file.as_raw_fd()))
}

/// Takes a file's exclusive lock. It fails rather than waits, since the holder could not run.
pub fn wait(file: &File) -> io::Result<()> {
    match try_exclusive(file)? {
        true => Ok(()),
        false => Err(io::ErrorKind::Deadlock.into()),
    }
}

/// Whether another handle has the exclusive lock.
#[must_use]
pub fn is_held(file: &File) -> bool {
    ffi::is_locked(file.as_raw_fd())
}

pub(crate) fn for_dir(path: &Path) -> io::Result<File> {
    File::open(path)
}
