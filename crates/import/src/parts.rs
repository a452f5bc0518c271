//! Exports that come as several archives.

use std::{
    fs::{self, File},
    io::{Read as _, Seek as _},
    path::{Path, PathBuf},
};

use super::{
    choices::Part,
    error::SourceError,
    vault::{Packing, Vault},
};

const MAX_PARTS: usize = 200;

/// What the names of one export's parts share: all but the number in `NAME-part-2.zip`, or all but
/// the random end of `instagram-ada-2026-01-31-Xy12abCD.zip`.
fn family(path: &Path) -> Option<String> {
    let name = path.file_name()?.to_str()?.to_lowercase();
    if let Some((start, rest)) = name
        .rsplit_once("part")
        .map(|(start, rest)| (start, rest.trim_start_matches(['-', '_', ' '])))
        && rest.starts_with(|c: char| c.is_ascii_digit())
    {
        return Some([start, rest.trim_start_matches(|c: char| c.is_ascii_digit())].join("*"));
    }
    let (start, end) = name.rsplit_once('-')?;
    let is_meta = ["instagram-", "facebook-", "meta-"]
        .iter()
        .any(|service| start.starts_with(service));
    (is_meta && start.matches('-').count() >= 3 && end.trim_end_matches(".zip").len() == 8)
        .then(|| format!("{start}*{}", &end[8..]))
}

fn list(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .flatten()
        .map(|entry| entry.path())
        .collect();
    paths.sort();
    paths
}

/// The candidates for an export's other parts: the archives of a folder that has nothing else, or else the
/// archives beside the source that are named like it.
pub(super) fn near(source: &Path) -> Vec<PathBuf> {
    let source = source.canonicalize().unwrap_or_default();
    let mut inside = list(&source);
    inside.retain(|path| {
        path.file_name()
            .is_some_and(|name| !name.as_encoded_bytes().starts_with(b"."))
    });
    if !inside.is_empty()
        && inside.iter().all(|path| {
            path.extension()
                .is_some_and(|end| end.eq_ignore_ascii_case("zip"))
        })
    {
        return inside;
    }
    let Some((own, folder)) = family(&source).zip(source.parent()) else {
        return Vec::new();
    };
    list(folder)
        .into_iter()
        .filter(|path| *path != source && family(path).as_ref() == Some(&own))
        .collect()
}

pub(super) fn open(parts: &[Part], scratch: &Path) -> Result<Vec<Vault>, SourceError> {
    if parts.len() >= MAX_PARTS {
        return Err(SourceError::refused(&format!(
            "an export can have at most {MAX_PARTS} parts"
        )));
    }
    let archive = |mut file: File, name: &str| {
        let mut head = Vec::new();
        file.rewind()
            .and_then(|()| (&file).take(512).read_to_end(&mut head))
            .and_then(|_| file.rewind())
            .map_err(SourceError::Read)?;
        let packing = Packing::of(&head)
            .ok_or_else(|| SourceError::refused(&format!("{name} is not an archive")))?;
        Vault::archive(file, packing, scratch).map_err(|error| match error {
            SourceError::Archive(why) => SourceError::Archive(format!("{name}: {why}")),
            error => error,
        })
    };
    let open = |part: &Part| match part {
        Part::Path(path) if path.is_dir() => Vault::folder(path, scratch),
        Part::Path(path) => archive(
            File::open(path).map_err(|source| SourceError::Open {
                path: path.clone(),
                source,
            })?,
            &path.to_string_lossy(),
        ),
        Part::File(file) => archive(
            file.try_clone().map_err(SourceError::Read)?,
            "one of the parts",
        ),
    };
    parts.iter().map(open).collect()
}
