//! Atomic writes of a command's output files: a file is either complete or absent.

use std::{
    io::{self, Write as _},
    path::Path,
};

use ourspace_platform::fs::{check_name, ordinary_temp_file, persist};
use tempfile::NamedTempFile;

use crate::failure::Failure;

/// Writes a file, replacing any existing one.
pub(crate) fn write(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let written = fill(path, bytes).and_then(|file| persist(file, path, NamedTempFile::persist));
    written.map(drop).map_err(|error| failed(path, &error))
}

/// Writes a file that must not exist yet.
pub(crate) fn write_new(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    let written =
        fill(path, bytes).and_then(|file| persist(file, path, NamedTempFile::persist_noclobber));
    written.map(drop).map_err(|error| failed(path, &error))
}

/// Checks up front that [`write_new`] can succeed, leaving no file behind.
pub(crate) fn check_new(path: &Path) -> Result<(), Failure> {
    // A dangling symlink counts as existing.
    if path.symlink_metadata().is_ok() {
        return Err(failed(path, &io::ErrorKind::AlreadyExists.into()));
    }
    if path.file_name().is_none() {
        return Err(failed(path, &io::ErrorKind::InvalidFilename.into()));
    }
    fill(path, &[])
        .map(drop)
        .map_err(|error| failed(path, &error))
}

/// Writes a temporary file next to `path`, which is deleted unless persisted.
fn fill(path: &Path, bytes: &[u8]) -> io::Result<NamedTempFile> {
    check_name(path)?;
    let above = path.parent().filter(|above| !above.as_os_str().is_empty());
    let mut file = ordinary_temp_file(above.unwrap_or(Path::new(".")), ".ourspace-")
        .map_err(|error| io::Error::from(error.kind()))?;
    file.write_all(bytes)?;
    file.as_file().sync_all()?;
    Ok(file)
}

fn failed(path: &Path, error: &io::Error) -> Failure {
    let shown = path.display();
    Failure::refused(match error.kind() {
        io::ErrorKind::AlreadyExists => {
            format!("{shown} already exists: choose another file name")
        }
        io::ErrorKind::NotFound | io::ErrorKind::NotADirectory => {
            format!("cannot write {shown}: its directory does not exist")
        }
        _ => format!("cannot write {shown}: {error}"),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;

    #[test]
    fn output_files_are_written_atomically() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        check_new(&path).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 0);
        write_new(&path, b"one").unwrap();
        assert!(check_new(&path).is_err());
        assert!(write_new(&path, b"two").is_err());
        assert_eq!(fs::read(&path).unwrap(), b"one");
        write(&path, b"three").unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"three");
        let nowhere = folder.path().join("none").join("a");
        for result in [check_new(&nowhere), write(&nowhere, b"x")] {
            let Err(Failure::Refused(error)) = result else {
                panic!("it was written");
            };
            assert!(error.to_string().contains("does not exist"), "{error}");
        }
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }

    #[test]
    fn failed_write_leaves_no_temp_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("taken");
        fs::create_dir(&path).unwrap();
        assert!(write(&path, b"x").is_err());
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
