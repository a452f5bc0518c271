//! Advisory file locks. Closing the file releases a lock, and so does a crash.
//!
//! Use these instead of [`File::lock`], which on Windows keeps other handles from reading the file.
//! The file must be open for reading or writing, not only for appending.

use std::{
    fs::File,
    io,
    path::Path,
    thread,
    time::{Duration, Instant},
};

use crate::sys::lock::{for_dir, try_exclusive};
pub use crate::sys::lock::{is_held, wait};

/// The system's locks have no timeout.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// Locks a file exclusively. Returns false if it is still locked after `timeout`.
pub fn acquire(file: &File, timeout: Duration) -> io::Result<bool> {
    let start = Instant::now();
    while !try_exclusive(file)? {
        if start.elapsed() >= timeout {
            return Ok(false);
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(true)
}

/// Waits for the exclusive lock of a directory, without creating anything in it.
pub fn directory(path: &Path) -> io::Result<File> {
    let file = for_dir(path)?;
    wait(&file).map(|()| file)
}
