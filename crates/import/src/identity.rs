//! Gives every post of a source its own id, the same at every import.
//!
//! Some feeds give all their items one GUID or link. Such items are told apart by their link, and
//! failing that by their title, text and files.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::{
    feed::{
        model::{Item, ItemId},
        state::{FeedState, StateError},
    },
    time::Millis,
};

use super::{
    convert::{Ready, UNDATED},
    report::Tally,
    scope::Scope,
};

/// Assigns ids and drops duplicates. `feed` has the posts of earlier imports, if there are any.
///
/// # Errors
/// If `feed` cannot be read.
pub(super) fn assign(
    ready: &mut Vec<Ready>,
    scope: &Scope,
    feed: Option<&dyn FeedState>,
    tally: &mut Tally,
) -> Result<(), StateError> {
    for post in ready.iter_mut() {
        if let Some(bare) = post.bare.take() {
            post.item.id = scope.id_of(&bare);
        }
    }
    let mut shared = shared_ids(ready);
    if !shared.is_empty() {
        let before = ready.len();
        split_by_link(ready);
        drop_duplicates(ready, &shared_ids(ready));
        tally.twice += (before - ready.len()) as u64;
        shared = shared_ids(ready);
    }
    let mut claimed = HashSet::new();
    for post in ready {
        let id = post.item.id;
        if !shared.contains(&id) {
            // The others may have dropped out of the source since.
            if let Some(feed) = feed
                && !is_stored_as(feed, &post.item)?
                && (is_known(feed, content_id(post))? || is_another_post(feed, post)?)
            {
                post.item.id = content_id(post);
            }
            continue;
        }
        // It keeps the shared id if it was imported when it was the only one.
        let keeps = match feed {
            Some(feed) => !is_known(feed, content_id(post))? && is_stored_as(feed, &post.item)?,
            None => false,
        };
        if !(keeps && claimed.insert(id)) {
            post.item.id = content_id(post);
        }
    }
    Ok(())
}

fn is_known(feed: &dyn FeedState, id: ItemId) -> Result<bool, StateError> {
    Ok(!feed.versions(id)?.is_empty() || feed.tombstone(id)?.is_some())
}

/// Whether a version under the item's id has its title and text.
fn is_stored_as(feed: &dyn FeedState, item: &Item) -> Result<bool, StateError> {
    let same = |known: &Item| {
        known.title == item.title && super::inline::same_text(&known.text, &item.text)
    };
    Ok(feed.versions(item.id)?.iter().any(same))
}

/// Whether its id belongs to an earlier post of a feed that shows one item at a time. An edit
/// keeps the date, the title or the text.
fn is_another_post(feed: &dyn FeedState, post: &Ready) -> Result<bool, StateError> {
    let new = &post.item;
    let differs = |old: &Item| {
        let is_untitled = new.title.is_none() && !post.has_guid;
        old.date != new.date
            && (old.title != new.title || is_untitled)
            && (old.text != new.text || new.text.is_empty())
    };
    let versions = feed.versions(new.id)?;
    Ok(new.date != UNDATED && !versions.is_empty() && versions.iter().all(differs))
}

fn content_id(post: &Ready) -> ItemId {
    let Item {
        id, title, text, ..
    } = &post.item;
    let files: Vec<&str> = post.media.iter().map(|media| media.url.as_str()).collect();
    let title = title.as_deref().unwrap_or_default();
    let text = post.unlinked.as_deref().unwrap_or(text);
    ItemId::of_import(&format!("{id}\0{title}\0{text}\0{}", files.join("\0")))
}

fn shared_ids(ready: &[Ready]) -> HashSet<ItemId> {
    let mut seen = HashSet::with_capacity(ready.len());
    let ids = ready.iter().map(|post| post.item.id);
    ids.filter(|id| !seen.insert(*id)).collect()
}

fn split_by_link(ready: &mut [Ready]) {
    let mut first = HashMap::with_capacity(ready.len());
    let mut several = HashSet::new();
    for Ready { item, .. } in ready.iter() {
        if *first.entry(item.id).or_insert(&item.origin) != &item.origin {
            several.insert(item.id);
        }
    }
    for Ready { item, .. } in ready {
        if several.contains(&item.id) {
            let origin = item.origin.as_deref().unwrap_or_default();
            item.id = ItemId::of_import(&format!("{}\n{origin}", item.id));
        }
    }
}

/// Keeps the newest of posts with the same content, and of versions of one post: those have the
/// same publication date and different modification dates.
fn drop_duplicates(ready: &mut Vec<Ready>, shared: &HashSet<ItemId>) {
    let written = |post: &Ready| Some(post.item.written()).filter(|at| *at != UNDATED);
    let mut edited: HashMap<(ItemId, Millis), Option<Millis>> = HashMap::new();
    for post in ready.iter().filter(|post| shared.contains(&post.item.id)) {
        let newest = edited.entry((post.item.id, post.item.date)).or_default();
        *newest = written(post).max(*newest);
    }
    ready.retain(|post| {
        let newest = edited.get(&(post.item.id, post.item.date));
        newest.is_none_or(|newest| *newest == written(post))
    });
    let mut copies: HashMap<ItemId, Option<Millis>> = HashMap::new();
    for post in ready.iter().filter(|post| shared.contains(&post.item.id)) {
        let newest = copies.entry(content_id(post)).or_default();
        *newest = written(post).max(*newest);
    }
    ready.retain(|post| {
        if !shared.contains(&post.item.id) {
            return true;
        }
        let id = content_id(post);
        copies.get(&id) == Some(&written(post)) && copies.remove(&id).is_some()
    });
}
