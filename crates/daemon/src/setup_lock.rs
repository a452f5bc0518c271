//! Lets `open` and `stop` find a node that waits for its account to be created. There is no data
//! directory yet, so the lock is in a private folder among the temporary files.

use std::{
    env,
    fs::{self, File},
    io::{self, Write as _},
    os::unix::{
        ffi::OsStrExt as _,
        fs::{DirBuilderExt as _, MetadataExt as _},
    },
    path::{self, Path, PathBuf},
};

use ourspace_node::running::read_locked;
use ourspace_protocol::hash::sha256;
use rustix::process::{Pid, getuid};
use tempfile::NamedTempFile;

/// Held while the setup pages are served.
#[derive(Debug)]
pub struct SetupLock {
    path: PathBuf,
    _file: File,
}

impl SetupLock {
    pub fn create(home: &Path, link: &str) -> io::Result<Self> {
        let (folder, name) = (folder()?, home_id(home)?);
        let mut file = NamedTempFile::new_in(&folder)?;
        file.as_file().lock()?;
        write!(file, "{} {link}", std::process::id())?;
        let path = folder.join(name);
        Ok(Self {
            _file: file.persist(&path)?,
            path,
        })
    }

    /// The process that holds the lock, and its sign-in link.
    pub fn holder(home: &Path) -> Option<(Pid, String)> {
        let text = read_locked(&folder().ok()?.join(home_id(home).ok()?))?;
        let (pid, link) = text.split_once(' ')?;
        Some((Pid::from_raw(pid.parse().ok()?)?, link.to_owned()))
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
    let digest = sha256(path.as_os_str().as_bytes());
    Ok(digest
        .iter()
        .take(6)
        .map(|byte| format!("{byte:02x}"))
        .collect())
}

/// A temporary folder that only this user can read.
pub fn folder() -> io::Result<PathBuf> {
    let user = getuid().as_raw();
    let path = env::temp_dir().join(format!("ourspace-user-{user}"));
    fs::DirBuilder::new()
        .recursive(true)
        .mode(0o700)
        .create(&path)?;
    let found = fs::symlink_metadata(&path)?;
    match found.is_dir() && found.uid() == user && found.mode() & 0o077 == 0 {
        true => Ok(path),
        false => Err(io::Error::other(format!(
            "{} is not private to you: remove it, or set TMPDIR",
            path.display()
        ))),
    }
}
