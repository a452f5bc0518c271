//! Private files, durable renames, positioned I/O and the standard directories.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    path::{Path, PathBuf},
};

use tempfile::{NamedTempFile, PersistError};

use crate::busy::while_busy;
pub use crate::sys::fs::*;

/// The default data directory. On Windows it is outside the roaming profile, which would copy the
/// device key to other computers.
#[must_use]
pub fn data_dir() -> Option<PathBuf> {
    Some(data_root()?.join("ourspace"))
}

/// Renames a file or directory, and replaces a file. On Windows, nothing inside a directory may be
/// open, and the target cannot be a directory.
pub fn rename(from: impl AsRef<Path>, to: impl AsRef<Path>) -> io::Result<()> {
    while_busy(is_busy, || fs::rename(&from, &to))
}

/// Fails if this system would take a file's name for a device or a stream.
pub fn check_name(path: &Path) -> io::Result<()> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    match crate::names::local(&name) == name {
        true => Ok(()),
        false => Err(io::Error::new(
            io::ErrorKind::InvalidFilename,
            "Windows does not allow this name",
        )),
    }
}

/// Gives a temporary file its name, waiting as [`rename`] does. `how` is [`NamedTempFile::persist`] or
/// [`NamedTempFile::persist_noclobber`].
pub fn persist<'p>(
    file: NamedTempFile,
    path: &'p Path,
    how: fn(NamedTempFile, &'p Path) -> Result<File, PersistError>,
) -> io::Result<File> {
    check_name(path)?;
    let mut file = Some(file);
    while_busy(is_busy, || {
        how(file.take().ok_or(io::ErrorKind::NotFound)?, path).map_err(|failure| {
            file = Some(failure.file);
            failure.error
        })
    })
}

/// Renames a directory that `guard` has locked. Windows needs the guard's files closed first, and
/// refuses the rename if another process opens one meanwhile.
pub fn rename_locked<G>(guard: G, from: &Path, to: &Path) -> io::Result<()> {
    let _guard = cfg!(unix).then_some(guard);
    rename(from, to)
}

/// Replaces a file atomically and durably. The new file is private.
pub fn save(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let folder = path.parent().unwrap_or(path);
    let mut file = NamedTempFile::new_in(folder)?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    let temporary = file.into_temp_path().keep()?;
    rename(&temporary, path).inspect_err(|_| drop(fs::remove_file(&temporary)))?;
    sync_dir(folder)
}

/// Makes a closed file durable. Windows syncs only files that are open for writing.
pub fn sync_file(path: impl AsRef<Path>) -> io::Result<()> {
    File::options()
        .read(true)
        .write(cfg!(windows))
        .open(path)?
        .sync_all()
}

/// The directory for temporary files. In the browser it is emptied at every start.
#[must_use]
pub fn temp_dir() -> PathBuf {
    match crate::IN_BROWSER {
        true => PathBuf::from("/tmp"),
        false => std::env::temp_dir(),
    }
}
