//! Markdown files that come one by one, and not in a folder or an archive.

use std::{
    fs::File,
    io::{self, Seek as _},
    path::Path,
};

use super::{archives::markdown, choices::Part, error::SourceError};

/// Whether a file name is that of a Markdown post.
#[must_use]
pub fn is_markdown(name: &str) -> bool {
    markdown::is_post(name)
}

/// Packs named files into an anonymous archive, which is imported like the folder that they came from.
///
/// # Errors
/// If a file cannot be read, or the archive cannot be written in `scratch`.
pub fn bundle(files: impl IntoIterator<Item = (String, File)>, scratch: &Path) -> io::Result<File> {
    let mut archive = tar::Builder::new(tempfile::tempfile_in(scratch)?);
    for (name, mut file) in files {
        let name = name.rsplit(['/', '\\']).next().unwrap_or_default();
        archive.append_file(name, &mut file)?;
    }
    let mut file = archive.into_inner()?;
    file.rewind()?;
    Ok(file)
}

/// The archive of a path and the further parts, if that path is a Markdown file.
pub(super) fn of_paths(
    first: &Path,
    parts: &[Part],
    scratch: &Path,
) -> Result<Option<File>, SourceError> {
    let name = |path: &Path| {
        path.file_name()
            .unwrap_or_default()
            .to_string_lossy()
            .into_owned()
    };
    if !first.is_file() || !is_markdown(&name(first)) {
        return Ok(None);
    }
    let others = parts.iter().filter_map(|part| match part {
        Part::Path(path) => Some(path.as_path()),
        Part::File(_) => None,
    });
    let mut files = Vec::new();
    for path in [first].into_iter().chain(others) {
        let file = File::open(path).map_err(|source| SourceError::Open {
            path: path.to_owned(),
            source,
        })?;
        files.push((name(path), file));
    }
    bundle(files, scratch).map(Some).map_err(SourceError::Read)
}
