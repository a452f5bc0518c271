//! Access to the entries of an open directory, without following symbolic links.

use std::{
    ffi::OsString,
    fs::File,
    io,
    os::{fd::OwnedFd, unix::ffi::OsStringExt as _},
    path::Path,
};

use rustix::{
    fs::{self, AtFlags, CWD, FileType, Mode, OFlags},
    io::Errno,
};

pub use crate::types::{Found, Stat};

const DIRECTORY: OFlags = OFlags::RDONLY
    .union(OFlags::DIRECTORY)
    .union(OFlags::CLOEXEC);

/// A directory's lock, released on drop.
pub type Lock = OwnedFd;

/// An open directory. Each name is a single path component.
#[derive(Debug)]
pub struct Dir(OwnedFd);

impl Dir {
    /// Opens a path, which may contain links.
    pub fn open(path: &Path) -> io::Result<Self> {
        Ok(Self(fs::openat(CWD, path, DIRECTORY, Mode::empty())?))
    }

    /// Opens it again.
    pub fn reopen(&self) -> io::Result<Self> {
        self.child(".")
    }

    /// Opens a subdirectory. A link is `NotADirectory`.
    pub fn child(&self, name: &str) -> io::Result<Self> {
        match fs::openat(&self.0, name, DIRECTORY | OFlags::NOFOLLOW, Mode::empty()) {
            Err(Errno::LOOP) => Err(Errno::NOTDIR.into()),
            opened => Ok(Self(opened?)),
        }
    }

    /// Locks it exclusively; `None` if it is locked.
    pub fn lock(&self) -> io::Result<Option<Lock>> {
        let file = File::from(self.reopen()?.0);
        Ok(super::lock::try_exclusive(&file)?.then(|| file.into()))
    }

    /// Looks up an entry, and opens it if it is a regular file.
    pub fn find(&self, name: &str) -> io::Result<Found> {
        let file = match self.file(name, OFlags::RDONLY) {
            Err(Errno::NOENT | Errno::NOTDIR) => return Ok(Found::Nothing),
            Err(Errno::LOOP) => return Ok(Found::Other("a symbolic link")),
            Err(Errno::NXIO | Errno::NODEV) => return Ok(Found::Other("not a regular file")),
            opened => opened?,
        };
        Ok(match file.metadata()? {
            found if found.is_file() => Found::File(file, found.len()),
            found if found.is_dir() => Found::Folder,
            _ => Found::Other("not a regular file"),
        })
    }

    /// Looks at a regular file with one system call, which follows links among the folders above.
    #[must_use]
    pub fn stat(&self, path: &str) -> Option<Stat> {
        let found = fs::statat(&self.0, path, AtFlags::SYMLINK_NOFOLLOW).ok()?;
        let nanos = |seconds: i128, nanos: i128| seconds * 1_000_000_000 + nanos;
        (FileType::from_raw_mode(found.st_mode) == FileType::RegularFile).then(|| Stat {
            size: found.st_size.unsigned_abs(),
            modified: nanos(found.st_mtime.into(), found.st_mtime_nsec.into()),
            changed: nanos(found.st_ctime.into(), found.st_ctime_nsec.into()),
        })
    }

    /// The names of its entries, which may include `.` and `..`.
    pub fn names(&self) -> io::Result<impl Iterator<Item = io::Result<OsString>>> {
        Ok(fs::Dir::read_from(&self.0)?
            .map(|entry| Ok(OsString::from_vec(entry?.file_name().to_bytes().to_vec()))))
    }

    /// Creates a subdirectory.
    pub fn create_dir(&self, name: &str) -> io::Result<()> {
        Ok(fs::mkdirat(&self.0, name, Mode::from_raw_mode(0o755))?)
    }

    /// Creates a file that must not exist.
    pub fn create_new(&self, name: &str) -> io::Result<File> {
        Ok(self.file(name, OFlags::WRONLY | OFlags::CREATE | OFlags::EXCL)?)
    }

    /// Opens or creates a file, to write at its end. After truncating it, seek to the end again.
    pub fn append(&self, name: &str) -> io::Result<File> {
        Ok(self.file(name, OFlags::WRONLY | OFlags::CREATE | OFlags::APPEND)?)
    }

    /// Renames a file, replacing the destination.
    pub fn rename(&self, name: &str, to: &Self, new_name: &str) -> io::Result<()> {
        Ok(fs::renameat(&self.0, name, &to.0, new_name)?)
    }

    /// Removes a file or a link.
    pub fn remove_file(&self, name: &str) -> io::Result<()> {
        Ok(fs::unlinkat(&self.0, name, AtFlags::empty())?)
    }

    /// Removes an empty subdirectory that is not open.
    pub fn remove_dir(&self, name: &str) -> io::Result<()> {
        Ok(fs::unlinkat(&self.0, name, AtFlags::REMOVEDIR)?)
    }

    /// Flushes its whole file system. Only Linux can.
    pub fn sync(&self) -> io::Result<()> {
        #[cfg(target_os = "linux")]
        fs::syncfs(&self.0)?;
        Ok(())
    }

    fn file(&self, name: &str, flags: OFlags) -> Result<File, Errno> {
        // Without O_NONBLOCK, opening a pipe would block.
        let flags = flags | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
        fs::openat(&self.0, name, flags, Mode::from_raw_mode(0o644)).map(File::from)
    }
}
