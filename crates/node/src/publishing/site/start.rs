//! Starts an export: checks that the folder may be written, and finds out what is there.

use std::{fs, path::Path};

use ourspace_protocol::{account::Account, record::SignedRecord};

use super::{
    FOLDER, MAX_RECORD_BYTES, RECORD, destination,
    error::{BaseUrl, ExportError},
    export::{Export, Exported, Seen, Watch},
    folder::{FileError, Folder},
    list::{self, Lists},
    newer,
    podcast::{self, Show},
    previous::Previous,
    sums::Sums,
};
use crate::{home::Home, identity::recover};

/// How to export.
#[derive(Clone, Debug, Default)]
pub struct ExportOptions {
    /// The site's URL. With it, `podcast.xml` is written.
    pub base: Option<BaseUrl>,
    /// What `podcast.xml` tells directories.
    pub show: Show,
    /// Compare every file, even if the folder looks untouched.
    pub full: bool,
}

/// The result of [`export_with`].
#[derive(Clone, Debug)]
pub struct ExportReport {
    /// Summary of the export.
    pub exported: Exported,
    /// What a web host or a podcast directory may refuse.
    pub warnings: Vec<String>,
}

/// Exports the local feed to the directory `to`, creating it if needed. Only files that differ from
/// an earlier export are touched.
///
/// Uses memory for the largest page, plus about 30 bytes per file of an earlier export.
///
/// # Errors
/// [`ExportError`]. Even after an error, the record in the directory has all of its blocks.
pub fn export(
    home: &Home,
    to: &Path,
    base: Option<&BaseUrl>,
    watch: &mut Watch<'_>,
) -> Result<Exported, ExportError> {
    let options = ExportOptions {
        base: base.cloned(),
        ..ExportOptions::default()
    };
    export_with(home, to, &options, watch).map(|report| report.exported)
}

/// Like [`export`], with more options and with warnings.
///
/// # Errors
/// As [`export`].
pub fn export_with(
    home: &Home,
    to: &Path,
    options: &ExportOptions,
    watch: &mut Watch<'_>,
) -> Result<ExportReport, ExportError> {
    let account = home.account()?;
    let reader = home.store().read()?;
    let root = reader.root(account)?.ok_or(ExportError::NotSigned)?;
    let heads = reader.heads(account)?;
    let record = heads
        .iter()
        .filter(|head| head.record().root == root.cid)
        .max_by_key(|head| head.order())
        .ok_or(ExportError::NotSigned)?;
    let folder = open(home, to)?;
    let _lock = folder
        .lock()?
        .ok_or_else(|| ExportError::Busy(to.to_owned()))?;
    admit(&folder, account)?;
    let previous = match options.full {
        true => None,
        false => Previous::of(&folder, &reader, root.cid)?,
    };
    newer::admit(&folder, &reader, record, previous.as_ref())?;
    let mut export = Export {
        folder: &folder,
        reader: &reader,
        lists: Lists::begin(&folder, account)?,
        watch,
        sums: Sums::default(),
        previous: previous.as_ref(),
        seen: Seen::default(),
        succession: recover::kept(home)?.map(|statement| statement.to_bytes()),
        done: Exported {
            account,
            root: root.cid,
            timestamp: record.record().timestamp,
            files: 0,
            bytes: 0,
            written: 0,
            removed: 0,
        },
    };
    export.run(
        record,
        options.base.as_ref().map(|base| (base, &options.show)),
    )?;
    let mut warnings = host_limits(export.lists.wanted, export.seen.largest);
    if options.base.is_some() && export.seen.has_episodes {
        warnings.extend(podcast::warnings(&reader.feed(account)?)?);
    }
    let exported = export.done;
    Ok(ExportReport { exported, warnings })
}

fn open(home: &Home, to: &Path) -> Result<Folder, ExportError> {
    destination::admit(home, to)?;
    fs::create_dir_all(to).map_err(|source| FileError {
        doing: "create the folder",
        path: to.to_owned(),
        source,
    })?;
    Ok(Folder::open(to)?)
}

/// Warnings about the limits of free web hosts.
fn host_limits(files: u64, largest: u64) -> Vec<String> {
    let mut warnings = Vec::new();
    if files > 20_000 {
        warnings.push(format!(
            "the site has about {files} files; some hosts accept fewer (Cloudflare Pages: 20,000 on the free plan)"
        ));
    }
    if largest > 25 << 20 {
        warnings.push(format!(
            "the largest file has {} MiB; some hosts accept less (Cloudflare Pages: 25 MiB, GitHub: 100 MiB)",
            largest.div_ceil(1 << 20)
        ));
    }
    warnings
}

/// Checks that the directory is empty or holds an earlier export of the same account.
fn admit(folder: &Folder, account: Account) -> Result<(), ExportError> {
    let owner = match list::owner(folder)? {
        Some(owner) => Some(owner),
        None => folder
            .read(RECORD, MAX_RECORD_BYTES)?
            .and_then(|bytes| SignedRecord::from_bytes(&bytes).ok())
            .map(|signed| signed.record.account),
    };
    match owner {
        Some(owner) if owner == account => Ok(()),
        Some(owner) => Err(ExportError::OtherAccount {
            folder: folder.path().to_owned(),
            owner,
        }),
        None if is_bare(folder)? => Ok(()),
        None => Err(ExportError::NotOurs(folder.path().to_owned())),
    }
}

/// Whether the directory holds at most what the first step of an export creates.
fn is_bare(folder: &Folder) -> Result<bool, FileError> {
    for (path, only) in [
        ("", ".well-known"),
        (".well-known", "ourspace"),
        (FOLDER, "new"),
    ] {
        let mut bare = true;
        folder.names::<FileError>(path, &mut |name, _| {
            bare &= name == only;
            Ok(())
        })?;
        if !bare {
            return Ok(false);
        }
    }
    Ok(true)
}
