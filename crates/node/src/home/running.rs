//! Ensures that only one node runs per data directory.
//!
//! `node.lock` holds the node's address. It is locked while the node runs and released however the
//! process exits.

use std::{
    fs::File,
    io::{self, Read as _, Seek as _, Write as _},
    path::{Path, PathBuf},
    time::Duration,
};

use ourspace_platform::{fs::private_file, lock};

use crate::home::Home;

/// Maximum bytes of an address to read.
const MAX_ADDRESS_BYTES: u64 = 256;
/// How long to wait for an exiting node to release the lock.
const EXIT_TIMEOUT: Duration = Duration::from_secs(1);

/// An error acquiring the node lock.
#[derive(Debug, thiserror::Error)]
pub enum RunningError {
    /// Another node is running.
    #[error("a node is already running for this data directory at {0}; use it or stop it first")]
    Already(String),
    /// The lock cannot be taken.
    #[error("could not write {path}: {source}", path = .path.display())]
    File {
        /// The lock file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
}

impl RunningError {
    /// Whether the file system is read-only. There are no writers then, so the data directory can
    /// be served without the lock.
    #[must_use]
    pub fn is_read_only(&self) -> bool {
        matches!(self, Self::File { source, .. } if source.kind() == io::ErrorKind::ReadOnlyFilesystem)
    }
}

/// The address that a data directory's node has announced: empty while it starts, and `None` if no
/// node runs.
#[must_use]
pub fn address(home: &Path) -> Option<String> {
    read_locked(&home.join("node.lock"))
}

/// The text of a lock file, while another process holds the lock.
#[must_use]
pub fn read_locked(path: &Path) -> Option<String> {
    let file = File::open(path).ok()?;
    let is_held = lock::is_held(&file);
    is_held.then(|| io::read_to_string(file.take(MAX_ADDRESS_BYTES)).unwrap_or_default())
}

/// A data directory's node lock, released on drop.
#[derive(Debug)]
pub struct Running {
    file: File,
    path: PathBuf,
}

impl Running {
    /// Acquires the lock.
    pub fn claim(home: &Home) -> Result<Self, RunningError> {
        let path = home.path().join("node.lock");
        let fail = |source| RunningError::File {
            path: path.clone(),
            source,
        };
        let mut options = private_file();
        options.read(true).write(true).create(true).truncate(false);
        let mut file = options.open(&path).map_err(fail)?;
        // A node that was just killed may not have exited yet.
        if !lock::acquire(&file, EXIT_TIMEOUT).map_err(fail)? {
            let mut address = String::new();
            let read = (&mut file)
                .take(MAX_ADDRESS_BYTES)
                .read_to_string(&mut address);
            read.map_err(fail)?;
            let address = match address.trim() {
                "" => "an address that is not known yet".to_owned(),
                address => address.chars().filter(|c| !c.is_control()).collect(),
            };
            return Err(RunningError::Already(address));
        }
        let this = Self { file, path };
        this.write("")?;
        Ok(this)
    }

    /// Writes the node's address to the lock file, for other processes.
    ///
    /// # Errors
    /// [`RunningError::File`].
    pub fn announce(&self, address: &str) -> Result<(), RunningError> {
        self.write(address)
    }

    fn write(&self, address: &str) -> Result<(), RunningError> {
        let mut file = &self.file;
        let written = file
            .set_len(0)
            .and_then(|()| file.rewind())
            .and_then(|()| file.write_all(address.as_bytes()));
        written.map_err(|source| RunningError::File {
            path: self.path.clone(),
            source,
        })
    }
}

impl Drop for Running {
    fn drop(&mut self) {
        // The OS releases the lock, but the stale address must be cleared here.
        if let Err(error) = self.write("") {
            tracing::debug!(%error, "could not clear the saved node address");
        }
    }
}
