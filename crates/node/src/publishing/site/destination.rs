//! Validates an export's destination: a directory outside the data directory.

use std::{
    io,
    path::{Component, Path, PathBuf},
};

use super::{error::ExportError, folder::FileError};
use crate::home::Home;

/// Checks that `to` is an acceptable destination.
///
/// # Errors
/// [`ExportError::InHome`]; [`ExportError::File`] if it is a file.
pub(crate) fn admit(home: &Home, to: &Path) -> Result<(), ExportError> {
    if to.exists() && !to.is_dir() {
        return Err(ExportError::File(FileError {
            doing: "export to",
            path: to.to_owned(),
            source: io::Error::new(
                io::ErrorKind::NotADirectory,
                "it is a file; choose an empty folder, a new one or a previous export",
            ),
        }));
    }
    if resolved(to).starts_with(resolved(home.path())) {
        return Err(ExportError::InHome {
            folder: to.to_owned(),
            home: home.path().to_owned(),
        });
    }
    Ok(())
}

/// Resolves symlinks in the part of `path` that exists.
fn resolved(path: &Path) -> PathBuf {
    let whole = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
    let found = whole.ancestors().find_map(|above| {
        let there = above.canonicalize().ok()?;
        Some((there, whole.strip_prefix(above).ok()?))
    });
    let Some((mut there, rest)) = found else {
        return whole;
    };
    let turns = rest.components().any(|part| part == Component::ParentDir);
    for part in rest.components() {
        match part {
            Component::ParentDir => {
                there.pop();
            }
            Component::Normal(name) => there.push(name),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    // Components after `..` may exist, and may be symlinks.
    if turns { resolved(&there) } else { there }
}
