//! File access confined to a folder: follows no symbolic links and opens only regular files.
//!
//! Each path component is opened relative to its parent, so concurrent changes cannot redirect
//! access outside the folder either.

use std::{
    fs::File,
    io::{self, ErrorKind, Read, Write},
    path::{Path, PathBuf},
};

pub use ourspace_platform::dir::Found;
use ourspace_platform::dir::{Dir, Lock, Stat};
use ourspace_protocol::{dag::block::is_name, limits};

use crate::reading::sources::Files;

/// Temporary path for atomic writes. A crash leaves at most this file behind.
const TEMP_PATH: &str = ".well-known/ourspace/new";

/// A file operation failed.
#[derive(Debug, thiserror::Error)]
#[error("could not {doing} {}: {source}", path.display())]
pub struct FileError {
    /// The attempted operation.
    pub doing: &'static str,
    /// The file.
    pub path: PathBuf,
    /// The underlying error.
    pub source: io::Error,
}

/// An open folder.
#[derive(Debug)]
pub struct Folder {
    root: Dir,
    path: PathBuf,
}

impl Folder {
    /// Opens a folder. The user chose `path`, so it may contain symbolic links.
    ///
    /// # Errors
    /// [`FileError`] if it is missing, unreadable or not a folder.
    pub fn open(path: &Path) -> Result<Self, FileError> {
        let root = Dir::open(path).map_err(|error| FileError {
            doing: "open the folder",
            path: path.to_owned(),
            source: match error.kind() {
                kind @ ErrorKind::NotADirectory => {
                    io::Error::new(kind, "it is a file, not a folder")
                }
                kind @ ErrorKind::NotFound => io::Error::new(kind, "no such folder"),
                _ => error,
            },
        })?;
        Ok(Self {
            root,
            path: path.to_owned(),
        })
    }

    /// The folder's path.
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Locks the folder exclusively until the result is dropped. Returns `None` if already locked.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure.
    pub fn lock(&self) -> Result<Option<Lock>, FileError> {
        self.root.lock().map_err(|error| self.io("lock", "", error))
    }

    /// Looks up `path` without following symbolic links.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure.
    pub fn find(&self, path: &str) -> Result<Found, FileError> {
        let fail = |error| self.io("read", path, error);
        let Some((parent, name)) = self.open_parent(path).map_err(fail)? else {
            return Ok(Found::Nothing);
        };
        parent.find(name).map_err(fail)
    }

    /// Looks at a regular file with one system call, which follows links among the folders above.
    pub(super) fn stat(&self, path: &str) -> Option<Stat> {
        self.root.stat(path)
    }

    /// Reads a whole file. Returns `None` if it is missing or larger than `most` bytes.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure.
    pub fn read(&self, path: &str, most: u64) -> Result<Option<Vec<u8>>, FileError> {
        let Found::File(file, size) = self.find(path)? else {
            return Ok(None);
        };
        if size > most {
            return Ok(None);
        }
        let mut bytes = Vec::new();
        let read = file.take(most.saturating_add(1)).read_to_end(&mut bytes);
        read.map_err(|error| self.io("read", path, error))?;
        // The file may have grown since the size check.
        Ok((u64::try_from(bytes.len()).is_ok_and(|len| len <= most)).then_some(bytes))
    }

    /// Calls `visit` with each name in a folder, in arbitrary order. Names that are not UTF-8 are
    /// passed in display form, with `false`.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure, or any error from `visit`.
    pub fn names<E: From<FileError>>(
        &self,
        path: &str,
        visit: &mut dyn FnMut(&str, bool) -> Result<(), E>,
    ) -> Result<(), E> {
        let fail = |error| self.io("list", path, error);
        let Some(folder) = self.below(path, false).map_err(fail)? else {
            return Ok(());
        };
        for name in folder.names().map_err(fail)? {
            let name = name.map_err(fail)?;
            match name.to_str() {
                Some("." | "..") => {}
                Some(name) => visit(name, true)?,
                None => visit(&name.to_string_lossy(), false)?,
            }
        }
        Ok(())
    }

    /// Writes a file atomically by renaming a temporary one, creating parent folders as needed.
    /// Replaces any existing entry except a folder.
    ///
    /// # Errors
    /// [`FileError`]; the path is left unchanged.
    pub fn write(
        &self,
        path: &str,
        fill: &mut dyn FnMut(&mut File) -> io::Result<()>,
    ) -> Result<(), FileError> {
        let fail = |error| self.io("write", path, error);
        let (from, fresh) = self
            .made(TEMP_PATH)
            .map_err(|error| self.barred(TEMP_PATH, error))?;
        // Remove any file left by a crash or placed by another program.
        match from.remove_file(fresh) {
            Err(error) if error.kind() != ErrorKind::NotFound => return Err(fail(error)),
            _ => {}
        }
        let mut file = from.create_new(fresh).map_err(fail)?;
        fill(&mut file).map_err(|error| self.io("write", path, error))?;
        drop(file);
        let (to, name) = self.made(path).map_err(|error| self.barred(path, error))?;
        from.rename(fresh, &to, name).map_err(fail)
    }

    /// Like [`write`](Self::write), but takes a byte slice.
    ///
    /// # Errors
    /// As [`write`](Self::write).
    pub fn put(&self, path: &str, bytes: &[u8]) -> Result<(), FileError> {
        self.write(path, &mut |file| file.write_all(bytes))
    }

    /// Renames a file, replacing the destination.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure.
    pub fn rename(&self, from: &str, to: &str) -> Result<(), FileError> {
        let fail = |error| self.io("rename", from, error);
        let (old, old_name) = self.made(from).map_err(fail)?;
        let (new, new_name) = self.made(to).map_err(fail)?;
        old.rename(old_name, &new, new_name).map_err(fail)
    }

    /// Opens a file for appending, creating it if needed.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure or if it is a symbolic link.
    pub fn append(&self, path: &str) -> Result<File, FileError> {
        let fail = |error| self.io("write", path, error);
        let (parent, name) = self.made(path).map_err(|error| self.barred(path, error))?;
        parent.append(name).map_err(fail)
    }

    /// Removes a file or symbolic link, and any parents left empty. Returns whether it existed.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure or if it is a folder.
    pub fn remove(&self, path: &str) -> Result<bool, FileError> {
        let fail = |error| self.io("remove", path, error);
        let Some((parent, name)) = self.open_parent(path).map_err(fail)? else {
            return Ok(false);
        };
        let there = match parent.remove_file(name) {
            Ok(()) => true,
            Err(error) if error.kind() == ErrorKind::NotFound => false,
            Err(error) => return Err(fail(error)),
        };
        // Windows cannot remove an open folder.
        drop(parent);
        let mut at = split(path).0;
        while !at.is_empty() {
            let Some((parent, name)) = self.open_parent(at).map_err(fail)? else {
                break;
            };
            at = split(at).0;
            if parent.remove_dir(name).is_err() {
                break;
            }
        }
        Ok(there)
    }

    /// Flushes all writes to disk, on platforms that can sync a single file system.
    ///
    /// # Errors
    /// [`FileError`] on I/O failure.
    pub fn sync(&self) -> Result<(), FileError> {
        self.root.sync().map_err(|error| self.io("sync", "", error))
    }

    /// Builds an error for a file in this folder.
    pub(crate) fn io(&self, doing: &'static str, path: &str, source: io::Error) -> FileError {
        FileError {
            doing,
            path: self.path.join(path),
            source,
        }
    }

    /// Builds a write error that names the obstructing path component, if any.
    fn barred(&self, path: &str, error: io::Error) -> FileError {
        for (end, _) in path.match_indices('/') {
            let on_the_way = path.get(..end).unwrap_or_default();
            let words = match self.find(on_the_way) {
                Ok(Found::Folder) => continue,
                Ok(Found::File(..)) => {
                    "expected a folder but found a file; remove it or choose another folder"
                }
                Ok(Found::Other(_)) => {
                    "it is a symbolic link or not a folder, and exports never write outside the chosen folder; remove it or choose another folder"
                }
                Ok(Found::Nothing) | Err(_) => break,
            };
            return self.io("write to", on_the_way, io::Error::new(error.kind(), words));
        }
        self.io("write", path, error)
    }

    /// Opens the folder at `path`. Returns `None` if any component is missing or not a folder.
    fn below(&self, path: &str, make: bool) -> io::Result<Option<Dir>> {
        let mut at: Option<Dir> = None;
        let names = || path.split('/').filter(|_| !path.is_empty());
        if names().count() > limits::PATH_DEPTH || !names().all(is_name) {
            return Err(ErrorKind::InvalidInput.into());
        }
        for name in names() {
            let parent = at.as_ref().unwrap_or(&self.root);
            let child = parent.child(name);
            at = Some(match child.as_ref().map_err(io::Error::kind) {
                Err(ErrorKind::NotFound) if make => {
                    parent.create_dir(name)?;
                    parent.child(name)?
                }
                Err(ErrorKind::NotFound | ErrorKind::NotADirectory) if !make => return Ok(None),
                _ => child?,
            });
        }
        at.map_or_else(|| self.root.reopen(), Ok).map(Some)
    }

    /// Opens a path's parent folder, if it exists, and returns it with the file name.
    fn open_parent<'p>(&self, path: &'p str) -> io::Result<Option<(Dir, &'p str)>> {
        let (parent, name) = split(path);
        if !is_name(name) {
            return Err(ErrorKind::InvalidInput.into());
        }
        Ok(self.below(parent, false)?.map(|parent| (parent, name)))
    }

    /// Like [`open_parent`](Self::open_parent), but creates the folder.
    fn made<'p>(&self, path: &'p str) -> io::Result<(Dir, &'p str)> {
        let (parent, name) = split(path);
        if !is_name(name) {
            return Err(ErrorKind::InvalidInput.into());
        }
        let parent = self.below(parent, true)?.ok_or(ErrorKind::NotADirectory)?;
        Ok((parent, name))
    }
}

impl Files for Folder {
    type Error = FileError;

    fn read(&self, path: &str) -> Result<Option<Vec<u8>>, FileError> {
        Self::read(self, path, limits::JSON_BYTES as u64)
    }

    fn names(&self, folder: &str) -> Result<Vec<String>, FileError> {
        let mut names = Vec::new();
        Self::names::<FileError>(self, folder, &mut |name, whole| {
            if whole {
                names.push(name.to_owned());
            }
            Ok(())
        })?;
        Ok(names)
    }
}

/// Splits a path into its parent (empty at the top level) and file name.
fn split(path: &str) -> (&str, &str) {
    path.rsplit_once('/').unwrap_or(("", path))
}

#[cfg(test)]
mod tests {
    use std::os::unix::fs::symlink;

    use rustix::fs::{self, CWD, FileType, Mode};

    use super::*;

    fn folder() -> (tempfile::TempDir, Folder) {
        let temp = tempfile::tempdir().unwrap();
        let folder = Folder::open(temp.path()).unwrap();
        (temp, folder)
    }

    #[test]
    fn put_replaces_files_and_remove_prunes_empty_directories() {
        let (temp, folder) = folder();
        folder.put("a/b/c.txt", b"one").unwrap();
        folder.put("a/b/c.txt", b"two").unwrap();
        assert_eq!(folder.read("a/b/c.txt", 3).unwrap().unwrap(), b"two");
        assert_eq!(folder.read("a/b/c.txt", 2).unwrap(), None);
        assert!(folder.remove("a/b/c.txt").unwrap());
        assert!(!temp.path().join("a").exists());
        assert!(!folder.remove("a/b/c.txt").unwrap());
    }

    #[test]
    fn paths_and_symlinks_cannot_escape_root() {
        let (temp, folder) = folder();
        let outside = tempfile::tempdir().unwrap();
        std::fs::write(outside.path().join("secret"), "x").unwrap();
        symlink(outside.path(), temp.path().join("way")).unwrap();
        symlink(outside.path().join("secret"), temp.path().join("file")).unwrap();
        assert!(matches!(folder.find("file").unwrap(), Found::Other(_)));
        assert!(matches!(folder.find("way/secret").unwrap(), Found::Nothing));
        assert!(folder.put("way/secret", b"y").is_err());
        assert!(folder.append("file").is_err());
        assert!(!folder.remove("way/secret").unwrap());
        for path in ["../x", "a//b", "./x", "a/../../x", "..", ""] {
            assert!(folder.put(path, b"y").is_err(), "{path}");
        }
        folder.put("file", b"mine").unwrap();
        let secret = std::fs::read(outside.path().join("secret")).unwrap();
        assert_eq!(secret, b"x");
        assert!(outside.path().join("secret").exists());
    }

    #[test]
    fn fifos_do_not_block_reads() {
        let (temp, folder) = folder();
        fs::mknodat(
            CWD,
            temp.path().join("pipe"),
            FileType::Fifo,
            Mode::from_raw_mode(0o600),
            0,
        )
        .unwrap();
        assert!(matches!(folder.find("pipe").unwrap(), Found::Other(_)));
        assert!(folder.read("pipe", 10).unwrap().is_none());
    }
}
