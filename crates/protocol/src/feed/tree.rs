//! Incremental updates of a feed's file tree.
//!
//! [`merge`] applies a change to the state and returns the changed paths. It renders only the pages
//! with a changed item, their successors (which link back by name) and the live feed, so the cost
//! of publishing is independent of the feed's length. The result depends only on the set of items:
//! any history that ends in the same set yields the same root.

use std::collections::{BTreeMap, BTreeSet};

pub use super::links::link_of;
use super::{
    error::{Budget, TreeError},
    links::follow_links,
    live::{live_files, renderer, with_head},
    model::{File, Item, ItemId, ItemKey},
    page::Archive,
    pages::{Entry as _, List, cut},
    render,
    set::{Changes, merge_profiles, merge_tombstones, merge_versions},
    state::{FeedState, Span},
};
use crate::{
    account::Account,
    dag::{block::Link, cid::Cid, file},
};

/// Changed paths in sorted order; `None` marks a deletion.
pub type PathChanges = BTreeMap<String, Option<Link>>;

/// Applies `changes` to `state` and returns the changed paths. Idempotent.
///
/// Items must have passed [`check`](super::check).
///
/// # Errors
/// [`TreeError`]; the state must then be rolled back.
pub fn merge(
    state: &mut dyn FeedState,
    account: Account,
    changes: &Changes,
    budget: Budget,
) -> Result<PathChanges, TreeError> {
    let mut work = Work::new(account, budget);
    work.take(state, changes)?;
    work.write_head(state)?;
    Ok(work.paths)
}

/// Like [`merge`] without rendering, for callers that already have the tree. Returns the added and
/// removed media files.
///
/// # Errors
/// [`TreeError`]; the state must then be rolled back.
pub fn gather(
    state: &mut dyn FeedState,
    account: Account,
    changes: &Changes,
) -> Result<PathChanges, TreeError> {
    let mut work = Work::new(account, Budget::OWN);
    work.renders = false;
    work.take(state, changes)?;
    work.paths.retain(|path, _| path.starts_with("media/"));
    Ok(work.paths)
}

/// A merge in progress.
struct Work {
    account: Account,
    renders: bool,
    /// The weights of the new items, unless it renders.
    weights: BTreeMap<ItemKey, usize>,
    budget: Budget,
    pages_left: usize,
    paths: PathChanges,
    /// Keys of added, removed or modified entries.
    touched: BTreeMap<List, BTreeSet<ItemKey>>,
    /// The older versions of each changed item.
    changed: BTreeMap<ItemId, Vec<Item>>,
    /// Reference count changes of media files.
    files: BTreeMap<(String, u64), i64>,
}

impl Work {
    fn new(account: Account, budget: Budget) -> Self {
        Self {
            account,
            renders: true,
            weights: BTreeMap::new(),
            budget,
            pages_left: budget.pages,
            paths: PathChanges::new(),
            touched: BTreeMap::new(),
            changed: BTreeMap::new(),
            files: BTreeMap::new(),
        }
    }

    /// Applies `changes` to everything except the live feed.
    fn take(&mut self, state: &mut dyn FeedState, changes: &Changes) -> Result<(), TreeError> {
        self.merge_tombstones(state, changes)?;
        self.merge_items(state, changes)?;
        self.merge_about(state, changes)?;
        self.count_files(state)?;
        List::ALL
            .into_iter()
            .try_for_each(|list| self.rewrite(state, list))
    }

    fn merge_tombstones(
        &mut self,
        state: &mut dyn FeedState,
        changes: &Changes,
    ) -> Result<(), TreeError> {
        for tombstone in &changes.tombstones {
            let old = state.tombstone(tombstone.id)?;
            let new = old.map_or(*tombstone, |old| merge_tombstones(old, *tombstone));
            if old == Some(new) {
                continue;
            }
            let touched = self.touched.entry(List::Tombstones).or_default();
            touched.extend(old.map(|old| old.key()));
            touched.insert(new.key());
            state.put_tombstone(new)?;
            let versions = state.versions(new.id)?;
            if let Some(item) = versions.first() {
                self.leave(item);
                state.put_versions(new.id, &[])?;
            }
        }
        Ok(())
    }

    fn merge_items(
        &mut self,
        state: &mut dyn FeedState,
        changes: &Changes,
    ) -> Result<(), TreeError> {
        let mut incoming: Vec<&Item> = changes.items.iter().collect();
        incoming.sort_by_key(|item| item.id);
        let mut groups: Vec<&[&Item]> = incoming.chunk_by(|a, b| a.id == b.id).collect();
        // List order is the most efficient insertion order for the store.
        groups.sort_by_key(|versions| versions.first().map(|item| item.key()));
        let is_blank = groups.len() > 1 && state.is_blank()?;
        let mut added = Vec::new();
        for versions in groups {
            let Some(id) = versions.first().map(|item| item.id) else {
                continue;
            };
            if !is_blank && state.tombstone(id)?.is_some() {
                continue;
            }
            let old = if is_blank {
                Vec::new()
            } else {
                state.versions(id)?
            };
            // The newest items come twice, from the live feed and from their page.
            if let ([], &[item, ref others @ ..]) = (&old[..], versions)
                && others.iter().all(|other| *other == item)
            {
                self.enter(item);
                self.changed.insert(id, Vec::new());
                added.push(item);
                continue;
            }
            let all = versions.iter().copied().chain(&old).cloned().collect();
            let new = merge_versions(all);
            if new == old {
                continue;
            }
            state.put_versions(id, &new)?;
            if let Some(item) = old.first() {
                self.leave(item);
            }
            if let Some((item, older)) = new.split_first() {
                self.enter(item);
                self.changed.insert(id, older.to_vec());
            }
        }
        Ok(state.add_items(&added)?)
    }

    /// Records that this version of an item is no longer shown.
    fn leave(&mut self, item: &Item) {
        self.touched
            .entry(List::of(item))
            .or_default()
            .insert(item.key());
        self.paths
            .insert(format!("posts/{}/index.html", item.id), None);
        self.paths
            .insert(format!("posts/{}/history.json", item.id), None);
        self.use_files(item.files(), -1);
    }

    /// Records that this version of an item is now shown.
    fn enter(&mut self, item: &Item) {
        self.touched
            .entry(List::of(item))
            .or_default()
            .insert(item.key());
        self.weights
            .extend((!self.renders).then(|| (item.key(), item.weight())));
        self.use_files(item.files(), 1);
    }

    fn use_files<'a>(&mut self, files: impl Iterator<Item = &'a File>, by: i64) {
        for file in files {
            *self
                .files
                .entry((file.path.clone(), file.size))
                .or_default() += by;
        }
    }

    /// Merges the profile and follows.
    fn merge_about(
        &mut self,
        state: &mut dyn FeedState,
        changes: &Changes,
    ) -> Result<(), TreeError> {
        let old = state.profile()?;
        let new = match &changes.profile {
            Some(profile) => merge_profiles(old.clone(), profile.clone()),
            None => old.clone(),
        };
        if new != old {
            self.use_files(old.files(), -1);
            self.use_files(new.files(), 1);
            state.put_profile(&new)?;
        }
        if !changes.follows.is_empty() {
            state.merge_follows(&changes.follows)?;
        }
        Ok(())
    }

    /// Adds media files on their first reference and removes them with their last. If items
    /// disagree on a path's size, the greatest wins, so the result is independent of order.
    fn count_files(&mut self, state: &mut dyn FeedState) -> Result<(), TreeError> {
        for ((path, size), by) in std::mem::take(&mut self.files) {
            if by == 0 {
                continue;
            }
            let (before, now) = state.count_file(&path, size, by)?;
            if before == now {
                continue;
            }
            let link = match now {
                Some(size) => Some(Link {
                    cid: cid_of_path(&path)?,
                    tsize: file::tsize_of(size),
                }),
                None => None,
            };
            self.paths.insert(path, link);
        }
        Ok(())
    }

    /// Repaginates and renders the runs around a list's changed keys.
    fn rewrite(&mut self, state: &mut dyn FeedState, list: List) -> Result<(), TreeError> {
        let keys = self.touched.remove(&list).unwrap_or_default();
        let mut done: Option<Span> = None;
        let mut successors = BTreeSet::new();
        let mut written = BTreeSet::new();
        for key in keys {
            // A change to a run's last entry also affects the next run.
            if done.is_some_and(|span| span.until.is_none_or(|until| key < until)) {
                continue;
            }
            let span = Span {
                after: state.end_before(list, key)?,
                until: state.end_after(list, key)?,
            };
            done = Some(span);
            written.extend(span.after);
            let last = self.rewrite_span(state, list, span)?;
            if let Some(until) = span.until
                && last
            {
                successors.insert(until);
            }
        }
        if list == List::Posts && self.renders {
            // Skip pages rendered after their predecessor: they already use its new name.
            successors.retain(|until| !written.contains(until));
            self.rewrite_successors(state, &successors)?;
        }
        Ok(())
    }

    /// Renders the pages within `span`. Returns whether the last page's name changed.
    fn rewrite_span(
        &mut self,
        state: &mut dyn FeedState,
        list: List,
        span: Span,
    ) -> Result<bool, TreeError> {
        if list == List::Tombstones {
            let all = state.tombstones(span)?;
            let pages = split(&all, &cut(&all));
            for page in pages.iter().take(self.rendered(pages.len())) {
                self.spend_page()?;
                let key = page[0].key();
                self.write(render::tombstone_file(1, &self.account, &key, page)?)?;
            }
            return self.rename_pages(state, list, span, pages.iter().map(|page| page[0].key()));
        }
        // A first download has just stored all of them, and need not read them back.
        if !self.renders
            && let Some(all) = state
                .keys(list, span)?
                .into_iter()
                .map(|key| Some((key, *self.weights.get(&key)?)))
                .collect::<Option<Vec<_>>>()
        {
            return self.rename_pages(state, list, span, cut(&all).into_iter().map(|at| all[at].0));
        }
        let all = state.items(list, span)?;
        let pages = split(&all, &cut(&all));
        let renamed =
            self.rename_pages(state, list, span, pages.iter().map(|page| page[0].key()))?;
        for (at, page) in pages.iter().enumerate().take(self.rendered(pages.len())) {
            let previous = state.page_before(list, Some(page[0].key()))?;
            let open = span.until.is_none() && at + 1 == pages.len();
            self.write_page(list, page, previous, open)?;
        }
        Ok(renamed)
    }

    /// Replaces the page keys within `span` with `new`. Returns whether the last key changed.
    fn rename_pages(
        &mut self,
        state: &mut dyn FeedState,
        list: List,
        span: Span,
        new: impl Iterator<Item = ItemKey>,
    ) -> Result<bool, TreeError> {
        let old = state.pages(list, span)?;
        let new: BTreeSet<ItemKey> = new.collect();
        for gone in old.iter().filter(|key| !new.contains(key)) {
            self.remove_page(list, *gone);
            state.put_page(list, *gone, false)?;
        }
        for page in &new {
            state.put_page(list, *page, true)?;
        }
        Ok(old.last() != new.last())
    }

    fn write_page(
        &mut self,
        list: List,
        page: &[Item],
        previous: Option<ItemKey>,
        open: bool,
    ) -> Result<(), TreeError> {
        self.spend_page()?;
        let (Some(first), Some(last)) = (page.first(), page.last()) else {
            return Ok(());
        };
        let version = renderer(page);
        if list == List::Reactions {
            let files = render::reaction_file(version, &self.account, &first.key(), page)?;
            return self.write(files);
        }
        let mut entries = Vec::with_capacity(page.len());
        for item in page.iter().rev() {
            entries.push(render::entry(version, item)?);
        }
        for entry in &entries {
            if let Some(older) = self.changed.remove(&entry.item.id) {
                let files = render::own_item_files(version, &self.account, entry, &older)?;
                self.write(files)?;
            }
        }
        // Until it is closed, the newest page appears only in the live feed.
        if open && !last.id.ends_page() {
            self.remove_page(list, first.key());
            return Ok(());
        }
        let archive = Archive {
            account: self.account,
            key: first.key(),
            previous,
            entries: &entries,
        };
        self.write(render::archive_files(version, &archive)?)
    }

    fn remove_page(&mut self, list: List, key: ItemKey) {
        let endings: &[&str] = if list == List::Posts {
            &["json", "xml", "html"]
        } else {
            &["json"]
        };
        for ending in endings {
            self.paths
                .insert(format!("{}/{key}.{ending}", list.folder()), None);
        }
    }

    /// Re-renders pages whose predecessor was renamed, since they link to it.
    fn rewrite_successors(
        &mut self,
        state: &mut dyn FeedState,
        after: &BTreeSet<ItemKey>,
    ) -> Result<(), TreeError> {
        for until in after {
            let Some(key) = state.page_after(List::Posts, *until)? else {
                continue;
            };
            let next = state.page_after(List::Posts, key)?;
            let span = Span {
                after: Some(*until),
                until: next.and_then(ItemKey::before),
            };
            let page = state.items(List::Posts, span)?;
            self.write_page(
                List::Posts,
                &page,
                state.page_before(List::Posts, Some(key))?,
                next.is_none(),
            )?;
        }
        Ok(())
    }

    fn write_head(&mut self, state: &mut dyn FeedState) -> Result<(), TreeError> {
        let files = with_head(state, self.account, |version, head| {
            live_files(version, head, None)
        })?;
        self.write(files)?;
        let links = follow_links(state, self.account, self.budget)?;
        self.paths
            .extend(links.into_iter().map(|(path, link)| (path, Some(link))));
        Ok(())
    }

    /// The number of pages to render: all, or none if rendering is off.
    fn rendered(&self, pages: usize) -> usize {
        if self.renders { pages } else { 0 }
    }

    fn spend_page(&mut self) -> Result<(), TreeError> {
        self.pages_left = self
            .pages_left
            .checked_sub(1)
            .ok_or(TreeError::Budget(self.budget))?;
        Ok(())
    }

    fn write(&mut self, files: Vec<(String, Vec<u8>)>) -> Result<(), TreeError> {
        for (path, bytes) in files {
            if bytes.len() > self.budget.page_bytes {
                return Err(TreeError::Budget(self.budget));
            }
            self.paths.insert(path, Some(link_of(&bytes)));
        }
        Ok(())
    }
}

fn split<'a, T>(all: &'a [T], starts: &[usize]) -> Vec<&'a [T]> {
    let ends = starts.iter().skip(1).copied().chain([all.len()]);
    starts
        .iter()
        .zip(ends)
        .map(|(start, end)| &all[*start..end])
        .collect()
}

/// The CID in `media/YYYY/MM/CID.ext`.
fn cid_of_path(path: &str) -> Result<Cid, TreeError> {
    let name = path.rsplit('/').next().unwrap_or(path);
    let cid = name.split('.').next().unwrap_or(name);
    cid.parse().map_err(|source| TreeError::Path {
        path: path.to_owned(),
        source,
    })
}
