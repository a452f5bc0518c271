//! Tracks the files that exports have written, so the next export knows what it may remove, even
//! after an interruption.
//!
//! There are two lists, each with the account on the first line and then one path per line. Each
//! file of the current version is added to the *new* list before it is written; the *old* list has
//! any other files that may exist. At the end, files only in the old list are removed, and the new
//! list replaces it. Neither is ever fully loaded into memory.

use std::{
    collections::{BTreeSet, HashSet},
    fs::File,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    io::{self, BufRead as _, BufReader, BufWriter, Read as _, Seek as _, Write as _},
};

use ourspace_platform::fs::touch;
use ourspace_protocol::account::Account;

use super::{
    LIST, NEW_LIST,
    folder::{FileError, Folder, Found},
};

/// Paths held in memory at a time.
const BATCH: u64 = 200_000;
const TICK: std::time::Duration = std::time::Duration::from_millis(11);
/// Maximum length of a valid line.
const LINE: u64 = 4096;

/// The lists of a running export.
#[derive(Debug)]
pub(super) struct Lists<'f> {
    folder: &'f Folder,
    new: BufWriter<File>,
    pub(super) wanted: u64,
}

impl<'f> Lists<'f> {
    /// Starts a new list, first moving an interrupted export's entries to the old one.
    pub(super) fn begin(folder: &'f Folder, account: Account) -> Result<Self, FileError> {
        let header = format!("{account}\n");
        if !matches!(folder.find(LIST)?, Found::File(..)) {
            folder.put(LIST, header.as_bytes())?;
        }
        let mut old = folder.append(LIST)?;
        // A crash may have left a partial last line; drop it before appending.
        let mut whole = 0;
        lines::<FileError>(folder, LIST, &mut |path| {
            whole += path.len() as u64 + 1;
            Ok(())
        })?;
        old.set_len(header.len() as u64 + whole)
            .and_then(|()| old.seek(io::SeekFrom::End(0)))
            .map_err(|error| folder.io("write", LIST, error))?;
        lines(folder, NEW_LIST, &mut |path| {
            let noted = old.write_all(format!("{path}\n").as_bytes());
            noted.map_err(|error| folder.io("write", LIST, error))
        })?;
        folder.put(NEW_LIST, header.as_bytes())?;
        Ok(Self {
            folder,
            new: BufWriter::new(folder.append(NEW_LIST)?),
            wanted: 0,
        })
    }

    /// Adds a file to the new list.
    pub(super) fn want(&mut self, path: &str) -> Result<(), FileError> {
        self.wanted += 1;
        let noted = self.new.write_all(format!("{path}\n").as_bytes());
        noted.map_err(|error| self.folder.io("write", NEW_LIST, error))
    }

    /// Writes out what was noted, as it must be before a file is written or the list is read.
    pub(super) fn flush(&mut self) -> Result<(), FileError> {
        self.new
            .flush()
            .map_err(|error| self.folder.io("write", NEW_LIST, error))
    }

    /// Calls `remove` with every path that the new version does not have.
    pub(super) fn sweep<E: From<FileError>>(
        &self,
        remove: &mut dyn FnMut(&str) -> Result<(), E>,
    ) -> Result<(), E> {
        let parts = self.wanted / BATCH + 1;
        for part in 0..parts {
            let mut wanted = HashSet::new();
            lines::<E>(self.folder, NEW_LIST, &mut |path| {
                if part_of(path, parts) == part {
                    wanted.insert(path.to_owned());
                }
                Ok(())
            })?;
            lines::<E>(self.folder, LIST, &mut |path| {
                if part_of(path, parts) == part && !wanted.contains(path) {
                    remove(path)?;
                }
                Ok(())
            })?;
        }
        Ok(())
    }

    /// The new list is the list now. Its modification time marks the end of the export.
    pub(super) fn finish(&self) -> Result<(), FileError> {
        // File times may be as coarse as a tick of the kernel's clock.
        std::thread::sleep(TICK);
        // Without it, the next export only takes longer.
        touch(self.new.get_ref()).unwrap_or(());
        self.folder.rename(NEW_LIST, LIST)
    }
}

fn part_of(path: &str, parts: u64) -> u64 {
    let mut hasher = DefaultHasher::new();
    path.hash(&mut hasher);
    hasher.finish() % parts
}

/// Returns the list's account, or `None` if there is no list.
pub(super) fn owner(folder: &Folder) -> Result<Option<Account>, FileError> {
    for list in [LIST, NEW_LIST] {
        let Found::File(file, _) = folder.find(list)? else {
            continue;
        };
        let mut line = Vec::new();
        let mut reader = BufReader::new(file).take(LINE);
        let read = reader.read_until(b'\n', &mut line);
        read.map_err(|error| folder.io("read", list, error))?;
        let account = std::str::from_utf8(&line).ok().map(str::trim_end);
        if let Some(account) = account.and_then(|text| text.parse().ok()) {
            return Ok(Some(account));
        }
    }
    Ok(None)
}

/// Whether an export started but has not finished.
pub(crate) fn is_unfinished(folder: &Folder) -> Result<bool, FileError> {
    Ok(matches!(folder.find(NEW_LIST)?, Found::File(..)))
}

/// Visits every path that the last complete export wrote.
pub(super) fn each_path(folder: &Folder, visit: &mut dyn FnMut(&str)) -> Result<(), FileError> {
    lines(folder, LIST, &mut |path| {
        visit(path);
        Ok(())
    })
}

/// Removes from `paths` every path that an export has written.
pub(crate) fn take_named(folder: &Folder, paths: &mut BTreeSet<String>) -> Result<(), FileError> {
    for list in [LIST, NEW_LIST] {
        lines::<FileError>(folder, list, &mut |path| {
            paths.remove(path);
            Ok(())
        })?;
    }
    Ok(())
}

/// Calls `visit` with each path in a list, stopping at the first invalid line.
fn lines<E: From<FileError>>(
    folder: &Folder,
    list: &str,
    visit: &mut dyn FnMut(&str) -> Result<(), E>,
) -> Result<(), E> {
    let Found::File(file, _) = folder.find(list)? else {
        return Ok(());
    };
    let mut reader = BufReader::new(file);
    let mut line = Vec::new();
    let mut first = true;
    loop {
        line.clear();
        let read = reader.by_ref().take(LINE).read_until(b'\n', &mut line);
        let read = read.map_err(|error: io::Error| folder.io("read", list, error))?;
        // A partial last line means that its file was never written.
        if read == 0 || line.pop() != Some(b'\n') {
            return Ok(());
        }
        let Ok(path) = std::str::from_utf8(&line) else {
            return Ok(());
        };
        if !std::mem::take(&mut first) {
            visit(path)?;
        }
    }
}
