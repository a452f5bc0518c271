//! Access to the entries of an open directory, without following symbolic links or junctions.

use std::{
    ffi::OsString,
    fs::{self, File},
    io::{self, Seek as _},
    os::windows::fs::MetadataExt as _,
    path::{Path, PathBuf},
};

use cap_fs_ext::{DirExt as _, FollowSymlinks, OpenOptionsFollowExt as _};
use cap_std::{ambient_authority, fs::OpenOptions};

use super::{fs::is_busy, lock};
pub use crate::types::{Found, Stat};
use crate::{busy::while_busy, names::portable};

/// A directory's lock, released on drop.
pub type Lock = File;

/// An open directory. Each name is a single path component.
#[derive(Debug)]
pub struct Dir(cap_std::fs::Dir, PathBuf);

/// Refuses a name that Windows would take for a path, a device or a stream.
fn checked(name: &str) -> io::Result<&str> {
    let invalid = || {
        io::Error::new(
            io::ErrorKind::InvalidFilename,
            "Windows does not allow this name",
        )
    };
    (portable(name) == name).then_some(name).ok_or_else(invalid)
}

impl Dir {
    /// Opens a path, which may contain links.
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self(
            cap_std::fs::Dir::open_ambient_dir(path, ambient_authority())?,
            path.to_owned(),
        ))
    }

    /// Opens it again.
    pub fn reopen(&self) -> io::Result<Self> {
        Ok(Self(self.0.try_clone()?, self.1.clone()))
    }

    /// Opens a subdirectory. A link is `NotADirectory`.
    pub fn child(&self, name: &str) -> io::Result<Self> {
        match self.0.symlink_metadata(checked(name)?)?.is_dir() {
            true => Ok(Self(self.0.open_dir_nofollow(name)?, self.1.join(name))),
            false => Err(io::ErrorKind::NotADirectory.into()),
        }
    }

    /// Locks it exclusively; `None` if it is locked.
    pub fn lock(&self) -> io::Result<Option<Lock>> {
        let file = lock::for_dir(&self.1)?;
        Ok(lock::try_exclusive(&file)?.then_some(file))
    }

    /// Looks up an entry, and opens it if it is a regular file.
    pub fn find(&self, name: &str) -> io::Result<Found> {
        match self.0.symlink_metadata(checked(name)?) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(Found::Nothing),
            Err(error) => Err(error),
            Ok(found) if found.is_symlink() => Ok(Found::Other("a symbolic link")),
            Ok(found) if found.is_dir() => Ok(Found::Folder),
            Ok(found) => Ok(Found::File(
                self.file(name, OpenOptions::new().read(true))?,
                found.len(),
            )),
        }
    }

    /// Looks at a regular file, following links among the folders above.
    #[must_use]
    pub fn stat(&self, path: &str) -> Option<Stat> {
        let path: PathBuf = path
            .split('/')
            .map(checked)
            .collect::<Result<_, _>>()
            .ok()?;
        let found = fs::symlink_metadata(self.1.join(path)).ok()?;
        found.is_file().then(|| Stat {
            size: found.len(),
            modified: found.last_write_time().into(),
            changed: found.last_write_time().max(found.creation_time()).into(),
        })
    }

    /// The names of its entries.
    pub fn names(&self) -> io::Result<impl Iterator<Item = io::Result<OsString>>> {
        Ok(self.0.entries()?.map(|entry| Ok(entry?.file_name())))
    }

    /// Creates a subdirectory.
    pub fn create_dir(&self, name: &str) -> io::Result<()> {
        self.0.create_dir(checked(name)?)
    }

    /// Creates a file that must not exist.
    pub fn create_new(&self, name: &str) -> io::Result<File> {
        self.file(name, OpenOptions::new().write(true).create_new(true))
    }

    /// Opens or creates a file, to write at its end. After truncating it, seek to the end again.
    pub fn append(&self, name: &str) -> io::Result<File> {
        // A file in append mode could not be truncated.
        let mut file = self.file(name, OpenOptions::new().write(true).create(true))?;
        file.seek(io::SeekFrom::End(0)).map(|_| file)
    }

    /// Renames a file, replacing the destination.
    pub fn rename(&self, name: &str, to: &Self, new_name: &str) -> io::Result<()> {
        while_busy(is_busy, || {
            self.0.rename(checked(name)?, &to.0, checked(new_name)?)
        })
    }

    /// Removes a file or a link.
    pub fn remove_file(&self, name: &str) -> io::Result<()> {
        self.0.remove_file(checked(name)?)
    }

    /// Removes an empty subdirectory that is not open.
    pub fn remove_dir(&self, name: &str) -> io::Result<()> {
        self.0.remove_dir(checked(name)?)
    }

    /// Does nothing: only an administrator can flush a volume.
    pub fn sync(&self) -> io::Result<()> {
        Ok(())
    }

    fn file(&self, name: &str, options: &mut OpenOptions) -> io::Result<File> {
        Ok(self
            .0
            .open_with(checked(name)?, options.follow(FollowSymlinks::No))?
            .into_std())
    }
}
