//! Offline, trustless verification: [`site()`] checks a directory that claims to be an account's
//! feed, [`home()`] the local store, and [`kept()`] only some of its files.

mod checkout;
mod faults;
mod home;
mod kept;
mod named;
mod sources;
mod tree;

pub(crate) use home::has_intact_database;
use std::path::Path;

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    limits,
    record::SignedRecord,
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};
use schemars::JsonSchema;
use serde::Serialize;

pub use self::{
    faults::Fault,
    home::{HomeCheckError, home},
    kept::{Kept, kept},
};
use self::{faults::Faults, sources::Sources, tree::Tree};
use crate::{
    identity::recover,
    publishing::site::{
        self, RECORD, RECORD_JSON, SUCCESSION,
        folder::{FileError, Folder, Found},
        record::record_value,
    },
};
pub(crate) use kept::kept_within;

/// The database file, whose presence identifies a data directory.
const STORE: &str = "store.db";

/// Maximum bytes read from `record.json`.
const MAX_JSON_BYTES: u64 = 64 * 1024;

/// The result of a verification.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Report {
    /// The feed's account (EIP-55); null if no valid signed record identifies it.
    pub account: Option<Account>,
    /// When the record was signed, Unix milliseconds.
    pub timestamp: Option<Millis>,
    /// Root of the signed tree (CIDv1, base32).
    pub root: Option<Cid>,
    /// The address that signed the record: a device's or the account's.
    pub signer: Option<Account>,
    /// Whether everything is as it was signed.
    pub valid: bool,
    /// The overall result.
    pub state: State,
    /// The errors found, sorted by path.
    #[schemars(length(max = 1000))]
    pub errors: Vec<Fault>,
    /// What could not be checked and why, and which of the web host's files are next to the feed.
    pub notes: Vec<String>,
}

impl Report {
    /// Maximum number of errors listed.
    pub const MOST: usize = 1000;
}

/// The overall state of a verified directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "snake_case")]
pub enum State {
    /// Exactly what was signed.
    Complete,
    /// Two versions are mixed because an export or upload is running or was interrupted. All signed
    /// content is still readable.
    Unfinished,
    /// Content is missing, modified or invalid.
    Damaged,
}

impl State {
    fn of(faults: &Faults) -> Self {
        match faults.is_empty() {
            true => Self::Complete,
            false => Self::Damaged,
        }
    }
}

/// Verifies a directory written by [`export`](crate::publishing::site::export()), a GitTorrent checkout, or a
/// copy of a feed's tree with a separate `record` file.
///
/// The directory is untrusted: symlinks, pipes and files larger than their signed size are not
/// read.
///
/// # Errors
/// [`FileError`] if the directory or one of its entries is unreadable.
pub fn site(
    path: &Path,
    record: Option<&Path>,
    now: Millis,
    progress: &mut dyn FnMut(),
) -> Result<Report, FileError> {
    let folder = Folder::open(path)?;
    let mut faults = Faults::default();
    let beside = record.is_some();
    let Some(record) = read_record(&folder, record, now, &mut faults)? else {
        return Ok(faults.report(None, State::Damaged));
    };
    if !beside && checkout::is_checkout(&folder)? {
        Sources::new(&folder, &record).check_checkout(&mut faults)?;
        let state = State::of(&faults);
        return Ok(faults.report(Some(&record), state));
    }
    let json_of_other = check_json(&folder, &record, beside, &mut faults)?;
    check_succession(&folder, record.record().account, now, &mut faults)?;
    let mut tree = Tree::new(&folder, &mut faults, progress);
    let others = tree.check(record.record().root)?;
    let has_blocks = tree.has_blocks();
    let unfinished = site::is_unfinished(&folder)?;
    if unfinished {
        faults.forgive_listed(&folder)?;
    }
    if faults.is_empty() && (unfinished || json_of_other || others.are_of_a_version()) {
        faults.unfinished(others);
        return Ok(faults.report(Some(&record), State::Unfinished));
    }
    others.condemn(&mut faults);
    let sources = Sources::new(&folder, &record);
    if faults.is_empty() {
        sources.check(&mut faults)?;
    } else if !has_blocks {
        sources.name_wrong(&mut faults)?;
    }
    let state = State::of(&faults);
    Ok(faults.report(Some(&record), state))
}

/// Reads and verifies the record; `None` if it is missing or invalid.
fn read_record(
    folder: &Folder,
    beside: Option<&Path>,
    now: Millis,
    faults: &mut Faults,
) -> Result<Option<Verified<SignedRecord>>, FileError> {
    let most = limits::RECORD_BYTES as u64;
    // record.json repeats record.cbor for other tools, and lies beside it.
    let is_json = beside.is_some_and(|path| path.extension().is_some_and(|end| end == "json"));
    let cbor = beside
        .filter(|_| is_json)
        .map(|path| path.with_extension("cbor"));
    if let Some(json) = beside.filter(|_| cbor.as_ref().is_some_and(|cbor| !cbor.exists())) {
        let what = "this is the copy for Ethereum tools; pass record.cbor from the same folder of the site";
        faults.add(&json.display().to_string(), what);
        return Ok(None);
    }
    let (name, bytes, large) = match cbor.as_deref().or(beside) {
        None => (
            RECORD.to_owned(),
            folder.read(RECORD, most)?,
            is_larger(folder, RECORD, most)?,
        ),
        Some(path) => {
            let name = path.file_name().unwrap_or_default().to_string_lossy();
            let parent = path.parent().filter(|parent| *parent != Path::new(""));
            let parent = Folder::open(parent.unwrap_or(Path::new(".")))?;
            let bytes = parent.read(&name, most)?;
            let large = is_larger(&parent, &name, most)?;
            (path.display().to_string(), bytes, large)
        }
    };
    if large {
        let what = format!("it is too large to be a signed record (limit {most} bytes)");
        faults.add(&name, &what);
        return Ok(None);
    }
    let Some(bytes) = bytes else {
        let (path, what) = no_record(folder, &name, beside.is_some())?;
        faults.add(path, what);
        return Ok(None);
    };
    let context = Context {
        now,
        highest_epoch: 0,
    };
    match verify(&bytes, context, &mut KnownGrants::new()) {
        Ok(record) => Ok(Some(record)),
        Err(refusal) => {
            faults.add(&name, &format!("the signed record was rejected: {refusal}"));
            Ok(None)
        }
    }
}

fn is_larger(folder: &Folder, path: &str, most: u64) -> Result<bool, FileError> {
    Ok(matches!(folder.find(path)?, Found::File(_, size) if size > most))
}

/// The path and error message to report for a missing record.
fn no_record<'n>(
    folder: &Folder,
    name: &'n str,
    beside: bool,
) -> Result<(&'n str, &'static str), FileError> {
    if site::is_unfinished(folder)? {
        let what = "the first export was interrupted; run it again";
        return Ok((name, what));
    }
    if beside {
        return Ok((name, "this file does not contain a signed record"));
    }
    if matches!(folder.find(STORE)?, Found::File(..)) {
        let what = "this is a data directory, not an exported feed; run `ourspace verify` without a path to check a data directory (select it with --home DIR), or `ourspace export` to create a folder to verify";
        return Ok((".", what));
    }
    let mut empty = true;
    folder.names::<FileError>("", &mut |_, _| {
        empty = false;
        Ok(())
    })?;
    Ok(match empty {
        true => (
            ".",
            "the folder is empty, so there is nothing to verify; run `ourspace export` to write a feed and its signed record",
        ),
        false => (
            name,
            "no signed record found, so the feed's owner is unknown; choose a folder created by `ourspace export`, or pass the record with --record FILE",
        ),
    })
}

/// Checks that `succession.cbor`, if present, is a statement by the feed's account. Checking the
/// commitment would need the lost account's records, which a site does not have.
fn check_succession(
    folder: &Folder,
    account: Account,
    now: Millis,
    faults: &mut Faults,
) -> Result<(), FileError> {
    if matches!(folder.find(SUCCESSION)?, Found::Nothing) {
        return Ok(());
    }
    let bytes = folder.read(SUCCESSION, limits::RECORD_BYTES as u64)?;
    match recover::claim(&bytes.unwrap_or_default(), account, now) {
        Ok(lost) => faults.note(format!(
            "this account claims to be the successor of {lost}; anyone with a signed record of {lost} can verify that"
        )),
        Err(error) => faults.add(SUCCESSION, &error.to_string()),
    }
    Ok(())
}

/// Checks that `record.json` matches `record.cbor`. It may be missing only if the record was given
/// separately (`beside`). Returns whether it describes another, partly present version, which is
/// possible because the two files are written in turn.
fn check_json(
    folder: &Folder,
    record: &Verified<SignedRecord>,
    beside: bool,
    faults: &mut Faults,
) -> Result<bool, FileError> {
    if matches!(folder.find(RECORD_JSON)?, Found::Nothing) {
        if !beside {
            faults.add(
                RECORD_JSON,
                "it is missing (it is the copy of record.cbor for Ethereum tools); export again",
            );
        }
        return Ok(false);
    }
    let bytes = folder
        .read(RECORD_JSON, MAX_JSON_BYTES)?
        .unwrap_or_default();
    let found: serde_json::Value = serde_json::from_slice(&bytes).unwrap_or_default();
    // An export writes this file before record.cbor.
    if found == record_value(record) || site::is_unfinished(folder)? {
        return Ok(false);
    }
    let message = &found["record"]["typed_data"]["message"];
    let root = message["root"].as_str().and_then(|root| root.parse().ok());
    let other = root.filter(|root| *root != record.record().root);
    if let Some(other) = other
        && let Found::File(..) = folder.find(&site::block_path(&other))?
    {
        return Ok(true);
    }
    faults.add(RECORD_JSON, "it does not match record.cbor");
    Ok(false)
}
