//! Lets `open` and `stop` find a node that waits for its account to be created. There is no data
//! directory yet, so the lock is in a private folder among the temporary files.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::{self, Path, PathBuf},
};

use ourspace_node::home::running::read_locked;
use ourspace_platform::fs::runtime_dir;
use ourspace_protocol::hash::sha256;
use tempfile::NamedTempFile;

/// Held while the setup pages are served.
#[derive(Debug)]
pub struct SetupLock {
    path: PathBuf,
    _file: File,
}

impl SetupLock {
    pub fn create(home: &Path, link: &str) -> io::Result<Self> {
        let folder = runtime_dir()?;
        let name = home_id(home)?;
        let mut file = NamedTempFile::new_in(&folder)?;
        ourspace_platform::lock::wait(file.as_file())?;
        write!(file, "{} {link}", std::process::id())?;
        let path = folder.join(name);
        Ok(Self {
            _file: ourspace_platform::fs::persist(file, &path, NamedTempFile::persist)?,
            path,
        })
    }

    /// The process that holds the lock, and its sign-in link.
    pub fn holder(home: &Path) -> Option<(u32, String)> {
        let text = read_locked(&runtime_dir().ok()?.join(home_id(home).ok()?))?;
        let (pid, link) = text.split_once(' ')?;
        Some((pid.parse().ok()?, link.to_owned()))
    }
}

impl Drop for SetupLock {
    fn drop(&mut self) {
        // A file that nobody has locked is ignored.
        drop(fs::remove_file(&self.path));
    }
}

/// A short name for a data directory, which need not exist.
pub fn home_id(home: &Path) -> io::Result<String> {
    let path: PathBuf = path::absolute(home)?.components().collect();
    let digest = sha256(path.as_os_str().as_encoded_bytes());
    Ok(digest
        .iter()
        .take(6)
        .map(|byte| format!("{byte:02x}"))
        .collect())
}
