//! Single-writer lock on a home directory. The operating system releases it when its holder exits,
//! even after a crash.
//!
//! A command holds the lock for as long as it runs. A node runs for weeks, so it is a *resident*:
//! it takes the write lock per transaction only, which lets commands write in between. It also
//! holds a second lock, which tells commands that a node is running and that they must not remove
//! its unfinished files.

use std::{
    fs::{File, OpenOptions},
    io::{Read, Seek, Write},
    os::unix::fs::OpenOptionsExt as _,
    path::{Path, PathBuf},
    sync::{Mutex, PoisonError},
    thread,
    time::{Duration, Instant},
};

use rustix::{
    fs::{FlockOperation, flock},
    io::Errno,
};

use crate::error::StoreError;

/// Between two askings for a lock that another process has.
const ASK_AGAIN: Duration = Duration::from_millis(5);

/// The right to write to a home; given back when dropped.
#[derive(Debug)]
pub(crate) struct HomeLock {
    _file: File,
}

impl HomeLock {
    /// Takes the lock, waits at most `wait` for whoever has it, or says who that is.
    pub(crate) fn take(home: &Path, wait: Duration) -> Result<Self, StoreError> {
        let path = home.join("lock");
        let failed = |source: std::io::Error| match source.kind() {
            std::io::ErrorKind::PermissionDenied => StoreError::ReadOnly,
            _ => StoreError::file("open", &path)(source),
        };
        let mut file = OpenOptions::new()
            .read(true)
            .write(true)
            .create(true)
            .truncate(false)
            .mode(0o600)
            .open(&path)
            .map_err(failed)?;
        match lock(&file, wait) {
            Ok(()) => {}
            Err(Errno::WOULDBLOCK) => {
                return Err(StoreError::InUse {
                    home: home.to_owned(),
                    holder: holder(&mut file),
                });
            }
            Err(errno) => return Err(StoreError::file("lock", &path)(errno.into())),
        }
        // Who holds it is only for people to read: a failure to say so harms nothing, and
        // a full disk must not keep anybody from freeing space.
        if let Err(error) = sign(&mut file) {
            tracing::debug!(%error, "could not record the lock owner");
        }
        Ok(Self { _file: file })
    }
}

/// The right to reside in a home; given back when dropped.
#[derive(Debug)]
pub(crate) struct Residence {
    _file: File,
}

impl Residence {
    /// Takes it; none when somebody else resides there.
    pub(crate) fn take(home: &Path) -> Result<Option<Self>, StoreError> {
        let path = home.join("resident");
        let mut options = OpenOptions::new();
        options.read(true).write(true).create(true).truncate(false);
        let file = options.mode(0o600).open(&path);
        let file = file.map_err(StoreError::file("open", &path))?;
        match lock(&file, Duration::ZERO) {
            Ok(()) => Ok(Some(Self { _file: file })),
            Err(Errno::WOULDBLOCK) => Ok(None),
            Err(errno) => Err(StoreError::file("lock", &path)(errno.into())),
        }
    }
}

/// How a store comes to its turns.
#[derive(Debug)]
pub(crate) enum Turns {
    /// It has the lock as long as it is open.
    Always(#[expect(dead_code, reason = "held for what its end does")] HomeLock),
    /// It takes the lock for each change.
    Each {
        /// Held as long as it is open.
        _residence: Residence,
        /// Where the lock is.
        home: PathBuf,
        /// Not before; commands that wait may be first.
        after: Mutex<Instant>,
    },
}

/// A resident lets others go first after it has held the lock for so long,
const LONG: Duration = Duration::from_millis(20);
/// and for so long: more than passes between two askings.
const PAUSE: Duration = Duration::from_millis(8);
/// How long a running node waits for a command to release the write lock.
const LOCK_TIMEOUT: Duration = Duration::from_secs(30 * 60);

/// A turn of a resident; it ends when this is dropped.
#[derive(Debug)]
pub(crate) struct Turn<'t> {
    after: &'t Mutex<Instant>,
    since: Instant,
    _lock: HomeLock,
}

impl Turns {
    /// Waits for the next turn; none is needed by who has the lock anyway.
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
        if self.since.elapsed() > LONG {
            let mut after = self.after.lock().unwrap_or_else(PoisonError::into_inner);
            *after = Instant::now() + PAUSE;
        }
    }
}

/// The system tells nobody for how long at most it shall wait, so it is asked again.
fn lock(file: &File, wait: Duration) -> Result<(), Errno> {
    let begin = Instant::now();
    loop {
        match flock(file, FlockOperation::NonBlockingLockExclusive) {
            Err(Errno::WOULDBLOCK) if begin.elapsed() < wait => thread::sleep(ASK_AGAIN),
            result => return result,
        }
    }
}

fn holder(file: &mut File) -> String {
    match noted(file) {
        Some(pid) => format!("process {pid}"),
        None => "unknown process".to_owned(),
    }
}

/// The process that has written its number into the lock last.
fn noted(file: &mut File) -> Option<u32> {
    let mut text = String::new();
    file.rewind().ok()?;
    file.take(20).read_to_string(&mut text).ok()?;
    text.trim().parse().ok()
}

/// Writes the number of this process into the lock, where another one stands: a node takes its
/// turn thousands of times.
fn sign(file: &mut File) -> std::io::Result<()> {
    let own = std::process::id();
    if noted(file) == Some(own) {
        return Ok(());
    }
    file.set_len(0)?;
    file.rewind()?;
    file.write_all(format!("{own}\n").as_bytes())
}
