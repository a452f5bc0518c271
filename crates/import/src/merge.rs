//! Plans an import by comparing each source post with the feed.
//!
//! Importing is idempotent. A post that changed in the source gets a new version; local edits and
//! deletions are preserved.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    account::Account,
    feed::{
        check,
        model::{Item, ItemId, Kind, Target},
        pages::List,
        set::adds_nothing,
        state::{FeedState, StateError},
    },
    time::Millis,
};

use super::{
    article,
    choices::Action,
    convert::{Ready, UNDATED, about_own, about_url},
    draft::Media,
    identity,
    report::Tally,
    scope::{Scope, everywhere},
};

/// A version to add to the feed, with its pending files.
#[derive(Debug)]
pub struct Planned {
    pub item: Item,
    pub media: Vec<Media>,
    /// Set if only files may be new: the file names of all existing versions. The post is then
    /// added only if it gains a file not among them.
    pub had: Option<HashSet<String>>,
    pub entry: usize,
}

/// The files that a source post references.
#[derive(Debug, Clone, Copy)]
struct Files {
    /// The number present in the source.
    count: usize,
    /// Whether any are missing from the source.
    missing: bool,
}

/// Returns a file's name, which is its CID and the same in every directory.
pub fn file_name(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// Compares a source with a feed.
pub struct Planner<'p> {
    pub feed: &'p dyn FeedState,
    pub account: Account,
    pub now: Millis,
    /// The namespace of feed-local identifiers.
    pub scope: &'p Scope,
    pub tally: &'p mut Tally,
    /// Whether the feed is empty, so lookups can be skipped.
    pub fresh: bool,
    /// Whether this is a web feed. These have no local edits, so the source's current text always
    /// wins, even if it reverts to an earlier version.
    pub web: bool,
}

/// Whether a feed has no items or tombstones.
///
/// # Errors
/// If the feed cannot be read.
pub fn is_fresh(feed: &dyn FeedState) -> Result<bool, StateError> {
    for list in List::ALL {
        if feed.page_before(list, None)?.is_some() {
            return Ok(false);
        }
    }
    Ok(true)
}

impl Planner<'_> {
    /// Returns the versions to add for new and changed posts.
    ///
    /// # Errors
    /// If the feed cannot be read.
    pub fn plan(&mut self, mut ready: Vec<Ready>) -> Result<Vec<Planned>, StateError> {
        self.identify(&mut ready)?;
        self.plan_identified(ready)
    }

    /// Gives the posts their ids, and drops duplicates.
    ///
    /// # Errors
    /// If the feed cannot be read.
    pub(super) fn identify(&mut self, ready: &mut Vec<Ready>) -> Result<(), StateError> {
        let feed = (!self.fresh).then_some(self.feed);
        identity::assign(ready, self.scope, feed, self.tally)
    }

    /// Like [`plan`](Self::plan), after [`identify`](Self::identify).
    ///
    /// # Errors
    /// If the feed cannot be read.
    pub(super) fn plan_identified(
        &mut self,
        mut ready: Vec<Ready>,
    ) -> Result<Vec<Planned>, StateError> {
        self.thread(&mut ready)?;
        let mut planned = Vec::new();
        let mut latest = self.now;
        for post in ready {
            planned.extend(self.one(post, &mut latest)?);
        }
        Ok(planned)
    }

    /// Records which non-public entries an earlier import published.
    ///
    /// # Errors
    /// If the feed cannot be read.
    pub fn find_exposed(&mut self, withheld: &[Ready]) -> Result<(), StateError> {
        for post in withheld {
            let id = post
                .bare
                .as_ref()
                .map_or(post.item.id, |bare| self.scope.id_of(bare));
            if self.versions(id)?.is_empty() || self.feed.tombstone(id)?.is_some() {
                continue;
            }
            // The user may have chosen to publish a post that is only held back.
            match self
                .tally
                .entries
                .get(post.entry)
                .is_some_and(|entry| entry.action == Action::HoldBack || !entry.text.is_empty())
            {
                true => self.tally.note(
                    post.entry,
                    &format!(
                        "an earlier import published it; to remove it, run: ourspace delete {id}"
                    ),
                ),
                false => drop(self.tally.exposed.insert(id)),
            }
        }
        Ok(())
    }

    fn versions(&self, id: ItemId) -> Result<Vec<Item>, StateError> {
        match self.fresh {
            true => Ok(Vec::new()),
            false => self.feed.versions(id),
        }
    }

    /// The version of one post to add, if any.
    fn one(&mut self, post: Ready, latest: &mut Millis) -> Result<Option<Planned>, StateError> {
        let Ready {
            mut item,
            mut media,
            missing,
            entry,
            ..
        } = post;
        let files = Files {
            count: media.len(),
            missing,
        };
        if !self.fresh && self.feed.tombstone(item.id)?.is_some() {
            self.tally.skip_deleted(entry);
            return Ok(None);
        }
        let mut versions = self.versions(item.id)?;
        if item.date == UNDATED {
            item.date = match versions.first() {
                Some(known) => known.date,
                None => {
                    // Sources list the newest post first.
                    *latest = latest.saturating_sub(1);
                    *latest
                }
            };
        }
        if self.web {
            if versions.first().is_some_and(|newest| same(newest, &item)) {
                return Ok(None);
            }
            versions.truncate(1);
        }
        let fields = item.more.get(article::FIELD).cloned();
        let changed = version(item, &versions, files, self.now).or_else(|| {
            media.clear();
            Some((with_slug(&versions, fields?, self.now)?, None))
        });
        let Some((mut item, had)) = changed else {
            self.tally.skip(entry, "it is imported already");
            return Ok(None);
        };
        if let Some(newest) = versions.first() {
            article::inherit(&mut item, newest);
        }
        if let Err(error) = check::item(&item) {
            self.tally.invalid += 1;
            self.tally.skip(entry, &error.to_string());
            self.tally.warn(format!("{}: {error}", name(&item)));
            return Ok(None);
        }
        match versions.is_empty() {
            true => self.tally.added += 1,
            false => self.tally.updated += 1,
        }
        self.tally.decide(
            entry,
            if versions.is_empty() {
                Action::Publish
            } else {
                Action::Update
            },
        );
        Ok(Some(Planned {
            item,
            media,
            had,
            entry,
        }))
    }

    /// Resolves each post's reference to an item of this feed if possible, else to a URL.
    fn thread(&mut self, ready: &mut [Ready]) -> Result<(), StateError> {
        if ready.iter().all(|post| post.about.is_none()) {
            return Ok(());
        }
        let here: HashSet<ItemId> = ready.iter().map(|ready| ready.item.id).collect();
        let mut parents: HashMap<ItemId, ItemId> = HashMap::new();
        for post in ready.iter_mut() {
            let Some(reference) = post.about.take() else {
                continue;
            };
            let id = reference.identity.as_deref().map(|name| {
                everywhere(self.account, name).unwrap_or_else(|| self.scope.id_of(name))
            });
            let known = match id.filter(|id| *id != post.item.id) {
                Some(id) if here.contains(&id) => Some(id),
                Some(id) if !self.versions(id)?.is_empty() => Some(id),
                _ => None,
            };
            post.item.about = match known {
                Some(id) => {
                    parents.insert(post.item.id, id);
                    Some(about_own(self.account, id))
                }
                None => about_url(&reference),
            };
            if post.item.about.is_none() && post.item.kind != Kind::Repost {
                self.tally.unknown_reply += 1;
                post.item.kind = Kind::Post;
            }
        }
        for post in ready.iter_mut() {
            if let Some(about) = &mut post.item.about
                && post.item.kind == Kind::Reply
                && let Some(root) = root(&parents, post.item.id)
            {
                let root = Target::Item(self.account, root);
                about.thread = (root != about.target).then_some(root);
            }
        }
        Ok(())
    }
}

/// Maximum reply depth to follow when finding a thread's root.
const MAX_DEPTH: usize = 10_000;

/// The first post of the thread that a post belongs to.
fn root(parents: &HashMap<ItemId, ItemId>, id: ItemId) -> Option<ItemId> {
    let mut top = *parents.get(&id)?;
    for _ in 0..MAX_DEPTH {
        match parents.get(&top) {
            Some(above) => top = *above,
            None => return Some(top),
        }
    }
    None
}

/// Identifies a post in a warning.
fn name(item: &Item) -> String {
    let origin = item.origin.as_ref().or(item.title.as_ref());
    origin.map_or_else(|| format!("post dated {}", item.date), Clone::clone)
}

/// A version to add, with the value of [`Planned::had`].
type Version = (Item, Option<HashSet<String>>);

/// Returns the version to add to `versions` (newest first), or `None` if it is already there.
fn version(mut item: Item, versions: &[Item], media: Files, now: Millis) -> Option<Version> {
    let Some(newest) = versions.first() else {
        return Some((item, None));
    };
    // Some referenced files may have been unsupported or missing.
    let files = |known: &Item| {
        let fewer = match media.count {
            _ if media.missing => true,
            0 => {
                let named = |file| item.attachments.contains(file);
                known.attachments.iter().all(named)
            }
            count => known.attachments.len() <= count,
        };
        let not_later = item.written.is_none_or(|at| at <= known.written());
        known.attachments == item.attachments || fewer && not_later
    };
    let mut seen = versions.iter().filter(|known| same(known, &item));
    if seen.clone().any(files) {
        let lacks = seen.all(|known| known.attachments.len() < media.count);
        return lacks.then(|| with_files(versions, newest, now));
    }
    // This content is new, so the source was edited after the last import. Prefer the source's edit
    // time.
    let edited = item.written.filter(|at| *at > newest.written());
    let edited = edited.unwrap_or(now).max(newest.written() + 1);
    item.written = (edited != item.date).then_some(edited);
    item.edits = newest.edits.saturating_add(1);
    Some((item, None))
}

/// Copies the newest version, local edits included, to attach files that were missing in an earlier
/// import.
fn with_files(versions: &[Item], newest: &Item, now: Millis) -> Version {
    let item = next_version(newest, now);
    let all = versions.iter().flat_map(|known| &known.attachments);
    let had = all.map(|known| file_name(&known.file.path).to_owned());
    (item, Some(had.collect()))
}

/// Copies the newest version with the source's slug and summary, if no version has had them.
fn with_slug(versions: &[Item], fields: String, now: Millis) -> Option<Item> {
    let is_new = versions
        .iter()
        .all(|old| old.more.get(article::FIELD) != Some(&fields));
    let mut item = next_version(versions.first().filter(|_| is_new)?, now);
    item.more.insert(article::FIELD.to_owned(), fields);
    Some(item)
}

fn next_version(newest: &Item, now: Millis) -> Item {
    Item {
        written: Some(now.max(newest.written() + 1)),
        edits: newest.edits.saturating_add(1),
        ..newest.clone()
    }
}

/// Whether two versions are equal, ignoring files and edit times.
fn same(a: &Item, b: &Item) -> bool {
    a.kind == b.kind
        && a.date == b.date
        && a.title == b.title
        && super::inline::same_text(&a.text, &b.text)
        && a.labels == b.labels
        && a.about == b.about
        && a.origin == b.origin
}

/// Returns the versions in an export of this account that the feed lacks. Unless the export is
/// `signed`, differences in files are ignored, since files may be missing from it.
///
/// # Errors
/// If the feed cannot be read.
pub fn unknown(
    feed: &dyn FeedState,
    items: Vec<Item>,
    signed: bool,
    tally: &mut Tally,
) -> Result<Vec<Item>, StateError> {
    let mut new = Vec::new();
    let mut counted = HashSet::new();
    for item in items {
        if feed.tombstone(item.id)?.is_some() {
            tally.deleted += u64::from(counted.insert(item.id));
            continue;
        }
        let known = feed.versions(item.id)?;
        let kept = |known: &Item| known.written() == item.written() && same(known, &item);
        let kept = match signed {
            true => adds_nothing(&known, std::slice::from_ref(&item)),
            false => known.iter().any(kept),
        };
        if kept {
            continue;
        }
        if counted.insert(item.id) {
            match known.is_empty() {
                true => tally.added += 1,
                false => tally.updated += 1,
            }
        }
        new.push(item);
    }
    Ok(new)
}
