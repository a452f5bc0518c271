//! Single-writer lock on a home directory. The operating system releases it when its holder exits,
//! even after a crash.
//!
//! A command holds the lock for as long as it runs. A node runs for weeks, so it is a *resident*:
//! it takes the write lock per transaction only, which lets commands write in between. It also
//! holds a second lock, which tells commands that a node is running and that they must not remove
//! its unfinished files.

use std::{
    fs::File,
    io::{Read, Seek, Write},
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};

use ourspace_platform::{fs::private_file, lock};

use crate::error::StoreError;

/// Write lock on a data directory, released on drop.
#[derive(Debug)]
pub(crate) struct HomeLock {
    _file: File,
}

impl HomeLock {
    /// Acquires the lock, waiting at most `wait`. On timeout, the error names the holder.
    pub(crate) fn take(home: &Path, wait: Duration) -> Result<Self, StoreError> {
        let path = home.join("lock");
        let failed = |source: std::io::Error| match source.kind() {
            std::io::ErrorKind::PermissionDenied => StoreError::ReadOnly,
            _ => StoreError::file("open", &path)(source),
        };
        let mut file = private_file()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .open(&path)
            .map_err(failed)?;
        match lock::acquire(&file, wait) {
            Ok(true) => {}
            Ok(false) => {
                return Err(StoreError::InUse {
                    home: home.to_owned(),
                    holder: holder(&mut file),
                });
            }
            Err(error) => return Err(StoreError::file("lock", &path)(error)),
        }
        // The holder's PID is only informational, and a full disk must not stop the user from
        // freeing space.
        if let Err(error) = sign(&mut file) {
            tracing::debug!(%error, "could not record the lock owner");
        }
        Ok(Self { _file: file })
    }
}

/// Lock that marks a node as running in a data directory, released on drop.
#[derive(Debug)]
pub(crate) struct Residence {
    _file: File,
}

impl Residence {
    /// Acquires the lock, or returns `None` if another process holds it.
    pub(crate) fn take(home: &Path) -> Result<Option<Self>, StoreError> {
        let path = home.join("resident");
        let mut options = private_file();
        options.read(true).write(true).create(true).truncate(false);
        let file = options.open(&path);
        let file = file.map_err(StoreError::file("open", &path))?;
        match lock::acquire(&file, Duration::ZERO) {
            Ok(true) => Ok(Some(Self { _file: file })),
            Ok(false) => Ok(None),
            Err(error) => Err(StoreError::file("lock", &path)(error)),
        }
    }
}

/// A store's write locking strategy.
#[derive(Debug)]
pub(crate) enum Turns {
    /// Holds the lock while the store is open.
    Always(#[expect(dead_code, reason = "held for what its end does")] HomeLock),
    /// Acquires the lock per transaction.
    Each {
        /// Held while the store is open.
        _residence: Residence,
        /// Directory of the lock file.
        home: PathBuf,
        /// Earliest time to lock again, so that waiting commands can go first.
        after: Mutex<Instant>,
    },
}

/// A node yields to other writers after holding the lock this long.
const YIELD_AFTER: Duration = Duration::from_millis(20);
/// How long the node yields; longer than the polling interval.
const PAUSE: Duration = Duration::from_millis(8);
/// How long a running node waits for a command to release the write lock.
const LOCK_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// A node's write lock for one transaction, released on drop.
#[derive(Debug)]
pub(crate) struct Turn<'t> {
    after: &'t Mutex<Instant>,
    since: Instant,
    _lock: HomeLock,
}

impl Turns {
    /// Waits for the write lock. Returns `None` if the store holds it permanently.
    pub(crate) fn next(&self) -> Result<Option<Turn<'_>>, StoreError> {
        let Self::Each { home, after, .. } = self else {
            return Ok(None);
        };
        let pause = after.lock().unwrap_or_else(PoisonError::into_inner);
        thread::sleep(pause.saturating_duration_since(Instant::now()));
        drop(pause);
        let lock = HomeLock::take(home, LOCK_TIMEOUT)?;
        Ok(Some(Turn {
            after,
            since: Instant::now(),
            _lock: lock,
        }))
    }
}

impl Drop for Turn<'_> {
    fn drop(&mut self) {
        if self.since.elapsed() > YIELD_AFTER {
            let mut after = self.after.lock().unwrap_or_else(PoisonError::into_inner);
            *after = Instant::now() + PAUSE;
        }
    }
}

fn holder(file: &mut File) -> String {
    match noted(file) {
        Some(pid) => format!("process {pid}"),
        None => "unknown process".to_owned(),
    }
}

/// The PID last written to the lock file.
fn noted(file: &mut File) -> Option<u32> {
    let mut text = String::new();
    file.rewind().ok()?;
    file.take(20).read_to_string(&mut text).ok()?;
    text.trim().parse().ok()
}

/// Writes our PID to the lock file, but only if it differs: a node locks thousands of times.
fn sign(file: &mut File) -> std::io::Result<()> {
    let own = ourspace_platform::process::id();
    if noted(file) == Some(own) {
        return Ok(());
    }
    file.set_len(0)?;
    file.rewind()?;
    file.write_all(format!("{own}\n").as_bytes())
}
