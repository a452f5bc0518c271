//! The storage interface from which a feed's tree is computed.
//!
//! The store implements it with a database, tests in memory. All methods see one consistent state
//! that includes earlier writes of the same change.

use std::{
    collections::{BTreeMap, BTreeSet},
    ops::Bound,
};

use super::{
    model::{Follows, Item, ItemId, ItemKey, Profile, Tombstone},
    pages::List,
};
use crate::dag::block::Link;

/// An error from the storage backend.
#[derive(Debug, thiserror::Error)]
#[error("feed storage error: {0}")]
pub struct StateError(#[source] pub Box<dyn std::error::Error + Send + Sync>);

/// Keys from `after` (exclusive) to `until` (inclusive); `None` is unbounded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Span {
    /// The last key before the span.
    pub after: Option<ItemKey>,
    /// The last key of the span.
    pub until: Option<ItemKey>,
}

/// Storage for one account's feed.
///
/// Every method returns [`StateError`] if the backend cannot read or write.
pub trait FeedState {
    /// All versions of an item, newest first; empty when there is none.
    fn versions(&self, id: ItemId) -> Result<Vec<Item>, StateError>;

    /// Replaces all versions of an item (newest first); an empty list removes it.
    fn put_versions(&mut self, id: ItemId, versions: &[Item]) -> Result<(), StateError>;

    /// The tombstone of an item.
    fn tombstone(&self, id: ItemId) -> Result<Option<Tombstone>, StateError>;

    /// Inserts or replaces an item's tombstone.
    fn put_tombstone(&mut self, tombstone: Tombstone) -> Result<(), StateError>;

    /// The newest versions of the items of a list ([`List::Posts`] or
    /// [`List::Reactions`]) within `span`, ascending.
    fn items(&self, list: List, span: Span) -> Result<Vec<Item>, StateError>;

    /// The keys of [`items`](Self::items).
    fn keys(&self, list: List, span: Span) -> Result<Vec<ItemKey>, StateError> {
        Ok(self.items(list, span)?.iter().map(Item::key).collect())
    }

    /// The tombstones within `span`, ascending.
    fn tombstones(&self, span: Span) -> Result<Vec<Tombstone>, StateError>;

    /// The nearest entry of a list before `key` (exclusive) whose id ends a page.
    fn end_before(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError>;

    /// The nearest entry of a list after `key` (exclusive) whose id ends a page.
    fn end_after(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError>;

    /// The profile, which is empty if never written.
    fn profile(&self) -> Result<Profile, StateError>;

    /// Replaces the profile.
    fn put_profile(&mut self, profile: &Profile) -> Result<(), StateError>;

    /// The public follows.
    fn follows(&self) -> Result<Follows, StateError>;

    /// Replaces the public follows.
    fn put_follows(&mut self, follows: &Follows) -> Result<(), StateError>;

    /// Merges entries into the public follows.
    fn merge_follows(&mut self, changes: &Follows) -> Result<(), StateError> {
        let merged = super::set::merge_follows(self.follows()?, changes.clone());
        self.put_follows(&merged)
    }

    /// Whether it is known to have no item and no tombstone.
    fn is_blank(&self) -> Result<bool, StateError> {
        Ok(false)
    }

    /// Adds items whose IDs have no version yet.
    fn add_items(&mut self, items: &[&Item]) -> Result<(), StateError> {
        items
            .iter()
            .try_for_each(|item| self.put_versions(item.id, std::slice::from_ref(item)))
    }

    /// The links last given to `put_follow_links`, or none if the follows have been replaced since.
    fn follow_links(&self) -> Result<Vec<(String, Link)>, StateError> {
        Ok(Vec::new())
    }

    /// Lets a backend remember the rendered follow list, so that a post need not render it again.
    fn put_follow_links(&mut self, _links: &[(String, Link)]) -> Result<(), StateError> {
        Ok(())
    }

    /// The keys of a list's pages within `span`, ascending.
    fn pages(&self, list: List, span: Span) -> Result<Vec<ItemKey>, StateError>;

    /// The last page of a list before `key` (exclusive), or its final page if `key` is `None`.
    fn page_before(&self, list: List, key: Option<ItemKey>) -> Result<Option<ItemKey>, StateError>;

    /// The first page of a list after `key` (exclusive).
    fn page_after(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError>;

    /// Adds or removes a page key.
    fn put_page(&mut self, list: List, page: ItemKey, present: bool) -> Result<(), StateError>;

    /// Adjusts the reference count of a media path and size by `by`. Returns the path's greatest
    /// referenced size before and after, each `None` if unreferenced.
    fn count_file(
        &mut self,
        path: &str,
        size: u64,
        by: i64,
    ) -> Result<(Option<u64>, Option<u64>), StateError>;
}

/// An in-memory feed for tests and small tools, and the reference model for other backends.
#[derive(Debug, Default, Clone)]
pub struct MemoryState {
    versions: BTreeMap<ItemId, Vec<Item>>,
    keys: BTreeMap<List, BTreeSet<ItemKey>>,
    dead: BTreeMap<ItemId, Tombstone>,
    profile: Profile,
    follows: Follows,
    pages: BTreeMap<List, BTreeSet<ItemKey>>,
    files: BTreeMap<String, BTreeMap<u64, i64>>,
}

impl MemoryState {
    /// An empty feed.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    fn keys(&self, list: List) -> impl DoubleEndedIterator<Item = &ItemKey> {
        self.keys.get(&list).into_iter().flatten()
    }
}

fn bounds(span: Span) -> (Bound<ItemKey>, Bound<ItemKey>) {
    (
        span.after.map_or(Bound::Unbounded, Bound::Excluded),
        span.until.map_or(Bound::Unbounded, Bound::Included),
    )
}

/// Whether the span is empty. A range query over it would panic.
fn is_void(span: Span) -> bool {
    matches!((span.after, span.until), (Some(after), Some(until)) if after >= until)
}

fn within(set: Option<&BTreeSet<ItemKey>>, span: Span) -> Vec<ItemKey> {
    match set {
        Some(set) if !is_void(span) => set.range(bounds(span)).copied().collect(),
        _ => Vec::new(),
    }
}

impl FeedState for MemoryState {
    fn versions(&self, id: ItemId) -> Result<Vec<Item>, StateError> {
        Ok(self.versions.get(&id).cloned().unwrap_or_default())
    }

    fn put_versions(&mut self, id: ItemId, versions: &[Item]) -> Result<(), StateError> {
        if let Some(old) = self
            .versions
            .remove(&id)
            .and_then(|old| old.into_iter().next())
        {
            self.keys
                .entry(List::of(&old))
                .or_default()
                .remove(&old.key());
        }
        if let Some(new) = versions.first() {
            self.keys
                .entry(List::of(new))
                .or_default()
                .insert(new.key());
            self.versions.insert(id, versions.to_vec());
        }
        Ok(())
    }

    fn tombstone(&self, id: ItemId) -> Result<Option<Tombstone>, StateError> {
        Ok(self.dead.get(&id).copied())
    }

    fn put_tombstone(&mut self, tombstone: Tombstone) -> Result<(), StateError> {
        let keys = self.keys.entry(List::Tombstones).or_default();
        if let Some(old) = self.dead.insert(tombstone.id, tombstone) {
            keys.remove(&old.key());
        }
        keys.insert(tombstone.key());
        Ok(())
    }

    fn items(&self, list: List, span: Span) -> Result<Vec<Item>, StateError> {
        let keys = within(self.keys.get(&list), span);
        let newest = |key: &ItemKey| self.versions.get(&key.id).and_then(|v| v.first()).cloned();
        Ok(keys.iter().filter_map(newest).collect())
    }

    fn tombstones(&self, span: Span) -> Result<Vec<Tombstone>, StateError> {
        let keys = within(self.keys.get(&List::Tombstones), span);
        Ok(keys
            .iter()
            .map(|key| Tombstone {
                date: key.date,
                id: key.id,
            })
            .collect())
    }

    fn end_before(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError> {
        Ok(self
            .keys(list)
            .rev()
            .find(|k| **k < key && k.id.ends_page())
            .copied())
    }

    fn end_after(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError> {
        Ok(self
            .keys(list)
            .find(|k| **k > key && k.id.ends_page())
            .copied())
    }

    fn profile(&self) -> Result<Profile, StateError> {
        Ok(self.profile.clone())
    }

    fn put_profile(&mut self, profile: &Profile) -> Result<(), StateError> {
        self.profile = profile.clone();
        Ok(())
    }

    fn follows(&self) -> Result<Follows, StateError> {
        Ok(self.follows.clone())
    }

    fn put_follows(&mut self, follows: &Follows) -> Result<(), StateError> {
        self.follows = follows.clone();
        Ok(())
    }

    fn pages(&self, list: List, span: Span) -> Result<Vec<ItemKey>, StateError> {
        Ok(within(self.pages.get(&list), span))
    }

    fn page_before(&self, list: List, key: Option<ItemKey>) -> Result<Option<ItemKey>, StateError> {
        let pages = self.pages.get(&list).into_iter().flatten().rev();
        Ok(pages
            .copied()
            .find(|page| key.is_none_or(|key| *page < key)))
    }

    fn page_after(&self, list: List, key: ItemKey) -> Result<Option<ItemKey>, StateError> {
        let mut pages = self.pages.get(&list).into_iter().flatten();
        Ok(pages.find(|page| **page > key).copied())
    }

    fn put_page(&mut self, list: List, page: ItemKey, present: bool) -> Result<(), StateError> {
        let pages = self.pages.entry(list).or_default();
        if present {
            pages.insert(page);
        } else {
            pages.remove(&page);
        }
        Ok(())
    }

    fn count_file(
        &mut self,
        path: &str,
        size: u64,
        by: i64,
    ) -> Result<(Option<u64>, Option<u64>), StateError> {
        let greatest = |sizes: &BTreeMap<u64, i64>| {
            let mut used = sizes.iter().rev().filter(|(_, uses)| **uses > 0);
            used.next().map(|(size, _)| *size)
        };
        let sizes = self.files.entry(path.to_owned()).or_default();
        let before = greatest(sizes);
        *sizes.entry(size).or_default() += by;
        sizes.retain(|_, uses| *uses != 0);
        let now = greatest(sizes);
        if sizes.is_empty() {
            self.files.remove(path);
        }
        Ok((before, now))
    }
}
