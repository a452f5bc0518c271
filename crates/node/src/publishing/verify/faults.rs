//! Collects verification errors by path.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_protocol::{record::SignedRecord, verify::Verified};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Report, State};
use crate::publishing::site::{
    NEW_LIST,
    folder::{FileError, Folder},
    take_named,
};

/// A verification error in one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Fault {
    /// The file's path relative to the folder; "." is the folder itself. For your data directory:
    /// the file's CID, or what is wrong.
    pub path: String,
    /// A human-readable description of the error.
    pub error: String,
}

/// Maximum number of web host files listed.
const MAX_HOST_FILES: usize = 20;

/// The errors found so far, sorted by path and truncated to the report's limit.
#[derive(Debug, Default)]
pub(super) struct Faults {
    by_path: BTreeMap<String, String>,
    /// Files that the signed tree does not have.
    extra: BTreeSet<String>,
    /// Files that may belong to the web host.
    of_host: BTreeSet<String>,
    notes: Vec<String>,
}

/// Files from a version other than the signed one, as seen while one version is written or copied
/// over another.
#[derive(Debug)]
pub(super) struct Others {
    /// Whether every replacement file is listed by a directory in `blocks/`.
    all_known: bool,
    /// Paths whose content differs, and whose signed content is in `blocks/`.
    replaced: BTreeSet<String>,
    /// Paths listed by a directory in `blocks/` but not by the signed tree.
    added: BTreeSet<String>,
}

impl Others {
    pub(super) fn new() -> Self {
        Self {
            all_known: true,
            replaced: BTreeSet::new(),
            added: BTreeSet::new(),
        }
    }

    /// Records a file that replaces a signed one.
    pub(super) fn replace(&mut self, path: &str, known: bool) {
        self.all_known &= known;
        insert(&mut self.replaced, path);
    }

    /// Records a file that only another version has.
    pub(super) fn add(&mut self, path: &str) {
        insert(&mut self.added, path);
    }

    /// Whether another version explains all differences.
    pub(super) fn are_of_a_version(&self) -> bool {
        self.all_known && !(self.replaced.is_empty() && self.added.is_empty())
    }

    /// Reports the files as errors. Used if no other version explains them, or another check
    /// failed.
    pub(super) fn condemn(self, faults: &mut Faults) {
        for path in self.replaced {
            faults.add(&path, CHANGED);
        }
        for path in self.added {
            faults.add_extra(&path);
        }
    }
}

/// Inserts `path`, keeping only the first paths up to the report's limit.
fn insert(paths: &mut BTreeSet<String>, path: &str) {
    paths.insert(path.to_owned());
    if paths.len() > Report::MOST {
        paths.pop_last();
    }
}

/// Error message for a modified file.
pub(super) const CHANGED: &str = "it does not match the signed file";

impl Faults {
    pub(super) fn add(&mut self, path: &str, error: &str) {
        self.by_path
            .entry(path.to_owned())
            .or_insert_with(|| error.to_owned());
        if self.by_path.len() > Report::MOST {
            self.by_path.pop_last();
        }
    }

    /// Records a file that is not in the signed tree.
    pub(super) fn add_extra(&mut self, path: &str) {
        insert(&mut self.extra, path);
    }

    /// Records an unsigned top-level file that a web host may need.
    pub(super) fn add_of_host(&mut self, name: &str) {
        self.of_host.insert(name.escape_debug().collect());
        if self.of_host.len() > MAX_HOST_FILES {
            self.of_host.pop_last();
        }
    }

    pub(super) fn note(&mut self, note: impl Into<String>) {
        self.notes.push(note.into());
    }

    pub(super) fn is_empty(&self) -> bool {
        self.by_path.is_empty() && self.extra.is_empty()
    }

    /// Ignores extra files written by an interrupted export.
    pub(super) fn forgive_listed(&mut self, folder: &Folder) -> Result<(), FileError> {
        take_named(folder, &mut self.extra)
    }

    /// Reports that the only problem is a partly written version.
    pub(super) fn unfinished(&mut self, others: Others) {
        self.add(
            NEW_LIST,
            "an export or upload was interrupted or is still running; run it again or let it finish",
        );
        for path in others.replaced.into_iter().chain(others.added) {
            self.add(
                &path,
                "it belongs to a different version than the one signed here",
            );
        }
    }

    pub(super) fn report(
        mut self,
        record: Option<&Verified<SignedRecord>>,
        state: State,
    ) -> Report {
        for path in std::mem::take(&mut self.extra) {
            self.add(&path, "it is not part of the signed feed");
        }
        if !self.of_host.is_empty() {
            let names: Vec<String> = std::mem::take(&mut self.of_host).into_iter().collect();
            self.note(format!(
                "not part of the signed feed, but may belong to the web host: {}",
                names.join(", ")
            ));
        }
        let faults = self.by_path.into_iter();
        Report {
            account: record.map(|record| record.record().account),
            timestamp: record.map(|record| record.record().timestamp),
            root: record.map(|record| record.record().root),
            signer: record.map(Verified::signer),
            valid: state == State::Complete,
            state,
            errors: faults.map(|(path, error)| Fault { path, error }).collect(),
            notes: self.notes,
        }
    }
}
