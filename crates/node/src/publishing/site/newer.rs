//! Prevents an export from overwriting content that this node has neither stored nor deleted.
//!
//! A site may be the last copy of a feed, or another device's export. Exporting after a restore
//! from a backup or the recovery phrase would silently wipe it. The site's source files are
//! therefore read first, and must add nothing to the local feed.

use ourspace_protocol::{
    account::Account,
    feed::{
        error::TreeError,
        model::{Item, ItemId},
        set::{adds_nothing, merge_follows, merge_profiles},
        state::FeedState as _,
    },
    record::SignedRecord,
    time::MAX_MILLIS,
    verify::{Context, KnownGrants, Verified, verify},
};
use ourspace_store::{Feed, Reader};

use super::{
    MAX_RECORD_BYTES, RECORD,
    error::{ExportError, Unknown},
    folder::{FileError, Folder},
    previous::Previous,
};
use crate::reading::sources::{Fault, Files, REACTIONS, Read, Sources, TOMBSTONES};

/// Checks that exporting `own` loses no data.
pub(super) fn admit(
    folder: &Folder,
    reader: &Reader<'_>,
    own: &Verified<SignedRecord>,
    previous: Option<&Previous>,
) -> Result<(), ExportError> {
    let account = own.record().account;
    let there = folder.read(RECORD, MAX_RECORD_BYTES)?;
    let context = Context {
        now: MAX_MILLIS,
        highest_epoch: 0,
    };
    // An invalid record cannot be newer than ours, so it is replaced.
    let there = there.and_then(|bytes| verify(&bytes, context, &mut KnownGrants::new()).ok());
    let there = there.filter(|there| there.record().account == account);
    if let Some(there) = &there {
        let digest = there.digest();
        if digest == own.digest() || own.record().parents.contains(&digest) {
            return Ok(());
        }
        if there.order() > own.order() {
            return Err(ExportError::Newer {
                folder: folder.path().to_owned(),
                there: there.record().timestamp,
                own: own.record().timestamp,
            });
        }
    }
    let feed = reader.feed(account)?;
    let mut site = Site {
        folder,
        feed: &feed,
        account,
        previous,
        unknown: Unknown::default(),
    };
    site.look()?;
    match site.unknown == Unknown::default() {
        true => Ok(()),
        false => Err(ExportError::Unknown {
            folder: folder.path().to_owned(),
            what: site.unknown,
        }),
    }
}

/// Compares a site's source files with the local feed, ignoring invalid files.
struct Site<'s> {
    folder: &'s Folder,
    feed: &'s Feed<'s>,
    account: Account,
    previous: Option<&'s Previous>,
    unknown: Unknown,
}

impl Site<'_> {
    fn look(&mut self) -> Result<(), ExportError> {
        let sources = Sources::of(self.folder, self.account);
        // A page that the home has byte for byte adds nothing.
        let previous = self.previous;
        let differs = |path: &String| !previous.is_some_and(|previous| previous.has_page(path));
        for path in sources.pages()?.into_iter().filter(differs) {
            let page = readable(sources.page(&path))?;
            for item in page.map(|page| page.items).unwrap_or_default() {
                let id = item.id;
                let mut versions = vec![item];
                versions.extend(readable(sources.history(id))?.unwrap_or_default());
                self.item(id, &versions)?;
            }
        }
        for path in sources.paths(REACTIONS)?.into_iter().filter(differs) {
            for item in readable(sources.reactions(&path))?.unwrap_or_default() {
                self.item(item.id, &[item])?;
            }
        }
        for path in sources.paths(TOMBSTONES)?.into_iter().filter(differs) {
            for dead in readable(sources.tombstones(&path))?.unwrap_or_default() {
                let known = self.feed.tombstone(dead.id).map_err(TreeError::from)?;
                self.unknown.deletions += u64::from(known.is_none());
            }
        }
        if previous.is_some() {
            return self.about(&sources);
        }
        // Posts may still exist even if their pages are damaged or missing.
        for name in Files::names(self.folder, "posts")? {
            if let Ok(id) = name.parse::<ItemId>() {
                let known = self.feed.versions(id).map_err(TreeError::from)?;
                let dead = self.feed.tombstone(id).map_err(TreeError::from)?;
                let gone = known.is_empty() && dead.is_none() && self.unknown.items == 0;
                self.unknown.items += u64::from(gone);
            }
        }
        self.about(&sources)
    }

    fn item(&mut self, id: ItemId, versions: &[Item]) -> Result<(), ExportError> {
        let known = self.feed.versions(id).map_err(TreeError::from)?;
        if adds_nothing(&known, versions) {
            return Ok(());
        }
        if self.feed.tombstone(id).map_err(TreeError::from)?.is_none() {
            self.unknown.items += u64::from(known.is_empty());
            self.unknown.edits += u64::from(!known.is_empty());
        }
        Ok(())
    }

    /// Compares the profile and follows.
    fn about(&mut self, sources: &Sources<'_, Folder>) -> Result<(), ExportError> {
        if let Some(theirs) = readable(sources.profile())? {
            let own = self.feed.profile().map_err(TreeError::from)?;
            self.unknown.profile = merge_profiles(own.clone(), theirs) != own;
        }
        if let Some(theirs) = readable(sources.follows())? {
            let own = self.feed.follows().map_err(TreeError::from)?;
            self.unknown.follows = merge_follows(own.clone(), theirs) != own;
        }
        Ok(())
    }
}

/// Maps a missing or invalid source file to `None`.
fn readable<T>(read: Read<T, FileError>) -> Result<Option<T>, FileError> {
    match read {
        Ok(found) => Ok(found),
        Err(Fault::Source { .. }) => Ok(None),
        Err(Fault::Files(error)) => Err(error),
    }
}
