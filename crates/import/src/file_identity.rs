//! Finds the post that an earlier import made of a Markdown file.
//!
//! Files have no IDs, and their names repeat across folders and sites. A file takes the first free
//! ID of three: from its name, from its path, and from its date, name and title, which is the only
//! one that release 0.3.0 uses. It updates the post under one of them if the two are alike.

use std::collections::{HashMap, HashSet};

use ourspace_protocol::feed::{
    model::{Item, ItemId, ItemKey},
    pages::List,
    state::{FeedState, Span, StateError},
};

use super::{convert::Ready, draft::SourceFile, report::Tally};

fn titled_id(file: &SourceFile, title: &str) -> ItemId {
    ItemId::of_import(format!("urn:markdown:{}:{}:{title}", file.date, file.name).trim())
}

fn ids(file: &SourceFile) -> [ItemId; 3] {
    [
        ItemId::of_import(&format!("urn:markdown:name:{}", file.name)),
        ItemId::of_import(&format!("urn:markdown:path:{}", file.path)),
        titled_id(file, &file.title),
    ]
}

/// How alike two versions are: 4 for most of the words, 2 for the date and 1 for the title.
fn likeness(old: &Item, new: &Item, file: &SourceFile) -> u8 {
    let [before, after] =
        [old, new].map(|item| item.text.split_whitespace().collect::<HashSet<_>>());
    let shares_text = 2 * before.intersection(&after).count() > before.len().max(after.len());
    4 * u8::from(shares_text)
        + 2 * u8::from([new.date, file.date].contains(&old.date))
        + u8::from(old.title.is_some() && old.title == new.title)
}

/// The IDs that release 0.3.0 gave to the file under another title.
fn retitled(feed: &dyn FeedState, file: &SourceFile) -> Result<Vec<ItemId>, StateError> {
    let key = |byte| {
        Some(ItemKey {
            date: file.date,
            id: ItemId([byte; 10]),
        })
    };
    let same_date = feed.items(
        List::Posts,
        Span {
            after: key(0),
            until: key(u8::MAX),
        },
    )?;
    let mut found = Vec::new();
    for old in same_date {
        let is_named_after = |version: &Item| {
            old.id == titled_id(file, version.title.as_deref().unwrap_or_default())
        };
        if is_named_after(&old)
            || old.edits > 0 && feed.versions(old.id)?.iter().any(is_named_after)
        {
            found.push(old.id);
        }
    }
    Ok(found)
}

/// Gives each post that has a file its ID.
pub fn assign<'p>(
    posts: impl Iterator<Item = &'p mut Ready>,
    feed: &dyn FeedState,
    tally: &mut Tally,
) -> Result<(), StateError> {
    let mut posts: Vec<_> = posts
        .filter_map(|post| Some((post.file.take()?, post)))
        .collect();
    posts.sort_by_key(|(_, post)| post.entry);
    let mut matches = Vec::new();
    for (at, (file, post)) in posts.iter().enumerate() {
        let [by_name, by_path, by_title] = ids(file);
        let score = |id: ItemId| -> Result<_, StateError> {
            let needed = if id == by_title {
                0
            } else if file.has_namesake && id != by_path {
                4
            } else if file.is_in_site {
                2
            } else {
                3
            };
            let best = feed
                .versions(id)?
                .iter()
                .map(|old| likeness(old, &post.item, file))
                .max();
            Ok(best
                .filter(|best| *best >= needed)
                .map(|best| (best, id != by_name, at, id)))
        };
        let before = matches.len();
        for id in [by_name, by_path, by_title] {
            matches.extend(score(id)?);
        }
        if matches[before..].iter().all(|(score, ..)| *score < 4) {
            for id in retitled(feed, file)? {
                matches.extend(score(id)?);
            }
        }
    }
    matches.sort_by_key(|(score, is_specific, ..)| std::cmp::Reverse((*score, *is_specific)));
    let mut taken = HashSet::new();
    let mut found = HashMap::new();
    for (.., at, id) in matches {
        if !found.contains_key(&at) && taken.insert(id) {
            found.insert(at, id);
        }
    }
    for (at, (file, post)) in posts.into_iter().enumerate() {
        post.item.id = found
            .get(&at)
            .map_or_else(|| new_id(feed, &file, &taken), |id| Ok(*id))?;
        let exact = titled_id(&file, &file.title);
        if let Some(is_chosen) = file.is_chosen
            && post.item.id != exact
            && feed.tombstone(post.item.id)?.is_some()
        {
            if is_chosen {
                post.item.id = exact;
            } else {
                tally.deleted_namesakes.insert(post.entry);
            }
        }
        post.bare = None;
        taken.insert(post.item.id);
    }
    Ok(())
}

/// The ID for a file that matches no existing post. A deleted post cannot be compared, so a file that may
/// have been its source gets its ID, and stays deleted unless the user chooses it.
fn new_id(
    feed: &dyn FeedState,
    file: &SourceFile,
    taken: &HashSet<ItemId>,
) -> Result<ItemId, StateError> {
    let mut free = titled_id(file, &file.title);
    let ids = ids(file);
    for id in ids.into_iter().rev() {
        if feed.tombstone(id)?.is_some() && !taken.contains(&id) {
            return Ok(id);
        }
        let is_ambiguous = file.has_namesake && id == ids[0];
        if !is_ambiguous && !taken.contains(&id) && feed.versions(id)?.is_empty() {
            free = id;
        }
    }
    Ok(free)
}
