//! Imports an OurSpace export: a file tree with every version of every item.
//!
//! An export of this account is merged as if another device had published it. Ids, versions and
//! tombstones are preserved, as are the profile and follows if the record authenticates them.
//! Another account's posts become posts of this account that cite their origin.

use std::io::Read as _;

use ourspace_import::{
    collector::Collector,
    convert::{Ready, UNDATED},
    error::SourceError,
    persona::Persona,
    vault::Vault,
};
use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{About, Attachment, Item, ItemId, Profile, Target},
    },
    limits,
    time::Millis,
};

use super::ImportError;
use crate::{
    publishing::{
        site::{
            FOLDER, RECORD,
            folder::{Folder, Found},
        },
        verify,
    },
    reading::sources::{Fault, Files, REACTIONS, Read, Sources, TOMBSTONES},
};

/// Warning for an export without a record.
const NO_RECORD: &str = "this copy of the feed has no signed record (.well-known/ourspace is missing), so its posts were imported without verifying that their author signed them";

/// Verifies an export against its record, like `verify`, and returns the record's account and time.
/// An archive or an export without a record is accepted unverified, with a warning.
fn check(
    vault: &Vault,
    collector: &mut Collector<'_>,
) -> Result<(Option<Account>, Option<Millis>), ImportError> {
    let Some(path) = vault.path() else {
        collector.gathered.tally.unsigned = Some(match vault.has(RECORD) {
            true => {
                "the signed record in the archive was not checked, so its posts are unverified; to verify them, unpack the archive and import the folder"
            }
            false => NO_RECORD,
        });
        return Ok((None, None));
    };
    if matches!(Folder::open(path)?.find(FOLDER)?, Found::Nothing) {
        collector.gathered.tally.unsigned = Some(NO_RECORD);
        return Ok((None, None));
    }
    let report = verify::site(path, None, collector.config().now, &mut || {})?;
    if report.valid {
        return Ok((report.account, report.timestamp));
    }
    let first = report.errors.into_iter().next();
    let (path, what) = first
        .map(|fault| (fault.path, fault.error))
        .unwrap_or_default();
    Err(ImportError::NotAsSigned {
        path: path.escape_debug().collect(),
        what,
    })
}

/// Lets a source be read as a feed tree.
impl Files for Vault {
    type Error = ImportError;

    fn read(&self, path: &str) -> Result<Option<Vec<u8>>, ImportError> {
        let Some(file) = self.open(path)? else {
            return Ok(None);
        };
        // Read one byte past the limit, so an oversized file is rejected rather than skipped.
        let mut bytes = Vec::new();
        let mut limited = file.take(limits::JSON_BYTES as u64 + 1);
        limited.read_to_end(&mut bytes).map_err(SourceError::Read)?;
        Ok(Some(bytes))
    }

    fn names(&self, folder: &str) -> Result<Vec<String>, ImportError> {
        Ok(self.list(folder))
    }
}

impl From<Fault<Self>> for ImportError {
    fn from(fault: Fault<Self>) -> Self {
        match fault {
            Fault::Files(error) => error,
            Fault::Source { path, error } => SourceError::Syntax {
                at: path,
                what: error.to_string(),
            }
            .into(),
        }
    }
}

/// Reads an export into `collector`.
pub(super) fn read(vault: Vault, collector: &mut Collector<'_>) -> Result<(), ImportError> {
    let (signed, at) = check(&vault, collector)?;
    let own = collector.config().account;
    let mut author = signed;
    // Without a record, the first page determines the account. Pages from a newer release are read
    // on a best-effort basis.
    let sources = Sources::of_anybody(&vault);
    for path in sources.pages()? {
        let Some(page) = sources.page(&path)? else {
            continue;
        };
        if *author.get_or_insert(page.account) != page.account {
            return Err(SourceError::Syntax {
                at: path,
                what: "it belongs to a different account than the rest of the feed".to_owned(),
            }
            .into());
        }
        for item in page.items {
            take(item, &vault, own, page.account, collector)?;
        }
    }
    if author == Some(own) {
        collector.gathered.signed = at;
        traces(&vault, own, collector)?;
    } else if collector.config().profile {
        let profile = readable(sources.profile())?;
        collector.gathered.persona = profile.map(persona);
    }
    collector.gathered.vault = Some(vault);
    Ok(())
}

/// Adds one item of a page. The newest pages are duplicated in `feed.json`.
fn take(
    mut item: Item,
    vault: &Vault,
    own: Account,
    author: Account,
    collector: &mut Collector<'_>,
) -> Result<(), ImportError> {
    if !collector.count(Some(item.date)) {
        return Ok(());
    }
    let now = collector.config().now;
    let named = item.attachments.len();
    let here = |attachment: &Attachment| attachment.files().all(|file| vault.has(&file.path));
    item.attachments.retain(here);
    collector.gathered.tally.lost_media += (named - item.attachments.len()) as u64;
    if author != own {
        collector
            .gathered
            .ready
            .push(Ready::whole(foreign(item, own, author, now)));
        return Ok(());
    }
    let older = readable(Sources::of(vault, own).history(item.id))?;
    collector
        .gathered
        .own
        .items
        .extend(older.unwrap_or_default());
    collector.gathered.own.items.push(item);
    Ok(())
}

/// Converts another account's post to one of this account. As with other sources, a future date is
/// discarded, because no record may contain one.
pub(crate) fn foreign(mut item: Item, own: Account, author: Account, now: Millis) -> Item {
    if item.date > now {
        (item.date, item.written) = (UNDATED, None);
    }
    item.written = item.written.filter(|at| *at <= now);
    let renamed = |id: ItemId| ItemId::of_import(&Target::Item(author, id).to_string());
    let moved = |target: Target| match target {
        Target::Item(account, id) if account == author => Target::Item(own, renamed(id)),
        other => other,
    };
    item.id = renamed(item.id);
    item.edits = 0;
    item.origin = item.origin.as_deref().and_then(clean::url);
    item.about = item.about.map(|about| About {
        target: moved(about.target),
        thread: about.thread.map(moved),
        value: about.value,
    });
    item
}

/// Reads the account's tombstones, likes, profile and follows.
fn traces(vault: &Vault, own: Account, collector: &mut Collector<'_>) -> Result<(), ImportError> {
    let sources = Sources::of(vault, own);
    for path in sources.paths(TOMBSTONES)? {
        let tombstones = readable(sources.tombstones(&path))?;
        let known = &mut collector.gathered.own.tombstones;
        known.extend(tombstones.unwrap_or_default());
    }
    for path in sources.paths(REACTIONS)? {
        let reactions = readable(sources.reactions(&path))?;
        let known = &mut collector.gathered.own.items;
        known.extend(reactions.unwrap_or_default());
    }
    let signed = collector.gathered.signed.is_some();
    if signed || collector.config().profile {
        collector.gathered.own_profile = readable(sources.profile())?;
    }
    if signed && let Some(follows) = readable(sources.follows())? {
        collector.gathered.own.follows = follows;
    }
    Ok(())
}

/// Converts another account's profile.
fn persona(profile: Profile) -> Persona {
    let text = |text: String| Some(text).filter(|text| !text.is_empty());
    let path = |picture: Option<Attachment>| picture.map(|picture| picture.file.path);
    Persona {
        name: text(profile.display_name.value),
        bio: text(profile.bio.value),
        links: profile.links.value,
        avatar: path(profile.avatar.value),
        banner: path(profile.banner.value),
    }
}

/// Treats an unparsable file as absent.
fn readable<T>(read: Read<T, ImportError>) -> Result<Option<T>, ImportError> {
    match read {
        Err(Fault::Source { .. }) => Ok(None),
        read => Ok(read?),
    }
}
