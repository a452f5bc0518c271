//! Content-defined pagination of sorted entries.
//!
//! Entry IDs determine page boundaries ([`ends_page`](super::model::ItemId::ends_page)), so the boundaries do not depend on
//! insertion order. A *run* is the entries between two such boundaries. A run that exceeds the
//! count or weight limit is split further, from its start. A page is named by the key of its first
//! entry.

use super::model::{Item, ItemKey, Tombstone};
use crate::limits;

/// An entry in a paginated list.
pub trait Entry {
    /// The sort key.
    fn key(&self) -> ItemKey;
    /// Approximate size in bytes, counted against [`limits::PAGE_WEIGHT`].
    fn weight(&self) -> usize;
}

impl Entry for (ItemKey, usize) {
    fn key(&self) -> ItemKey {
        self.0
    }

    fn weight(&self) -> usize {
        self.1
    }
}

impl Entry for Item {
    fn key(&self) -> ItemKey {
        Self::key(self)
    }

    fn weight(&self) -> usize {
        let bytes = |text: &Option<String>| text.as_ref().map_or(0, String::len);
        let labels = &self.labels;
        let tags: usize = labels.tags.iter().map(String::len).sum();
        let attached = self.attachments.iter();
        let attached: usize = attached.map(|a| 256 + a.alt.len() + bytes(&a.title)).sum();
        let more: usize = self
            .more
            .iter()
            .map(|(name, text)| name.len() + text.len())
            .sum();
        256 + self.text.len() + bytes(&self.title) + bytes(&labels.warning) + tags + more + attached
    }
}

impl Entry for Tombstone {
    fn key(&self) -> ItemKey {
        Self::key(self)
    }

    fn weight(&self) -> usize {
        64
    }
}

/// Splits an ascending run into pages and returns the start index of each.
pub fn cut<E: Entry>(run: &[E]) -> Vec<usize> {
    let mut starts = Vec::new();
    let mut count = 0;
    let mut weight = 0;
    let mut ended = true;
    for (at, entry) in run.iter().enumerate() {
        let full = count == limits::PAGE_ITEMS || weight + entry.weight() > limits::PAGE_WEIGHT;
        if ended || full {
            starts.push(at);
            (count, weight) = (0, 0);
        }
        count += 1;
        weight += entry.weight();
        ended = entry.key().id.ends_page();
    }
    starts
}

/// A feed's paginated lists.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum List {
    /// Posts, replies, reposts, quotes: `archive/`.
    Posts,
    /// Likes and votes: `reactions/`.
    Reactions,
    /// Deleted items: `tombstones/`.
    Tombstones,
}

impl List {
    /// Every list.
    pub const ALL: [Self; 3] = [Self::Posts, Self::Reactions, Self::Tombstones];

    /// The directory that holds the list's pages.
    #[must_use]
    pub fn folder(self) -> &'static str {
        match self {
            Self::Posts => "archive",
            Self::Reactions => "reactions",
            Self::Tombstones => "tombstones",
        }
    }

    /// The list that an item belongs to.
    #[must_use]
    pub fn of(item: &Item) -> Self {
        if item.kind.is_post() {
            Self::Posts
        } else {
            Self::Reactions
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::feed::model::ItemId;
    use crate::feed::model::{Attachment, File};

    fn item(n: u32, text: usize) -> Item {
        let mut id = [0; 10];
        id[..4].copy_from_slice(&n.to_be_bytes());
        Item::new(ItemId(id), u64::from(n), "x".repeat(text))
    }

    #[test]
    fn removing_an_item_keeps_later_page_boundaries() {
        let run: Vec<Item> = (0..5000).map(|n| item(n, 10)).collect();
        let starts = cut(&run);
        assert!(
            (5000 / 128..5000 / 32).contains(&starts.len()),
            "{} pages",
            starts.len()
        );
        // Removing the first item leaves the later page boundaries unchanged.
        let shorter: Vec<usize> = cut(&run[1..]).iter().map(|at| at + 1).collect();
        assert_eq!(starts[1..], shorter[1..]);
    }

    #[test]
    fn item_weight_counts_every_text_field() {
        let file = File {
            path: String::new(),
            size: 1,
            mime: String::new(),
            pixels: None,
        };
        let mut item = item(1, 10);
        assert_eq!(item.weight(), 266);
        item.title = Some("abc".into());
        item.labels.warning = Some("abcd".into());
        item.labels.tags = vec!["a".into(), "é".into()];
        assert_eq!(item.weight(), 276);
        item.attachments = vec![Attachment::new(file.clone(), "12345"); 2];
        item.attachments.push(Attachment {
            title: Some("title".into()),
            ..Attachment::new(file, "")
        });
        assert_eq!(item.weight(), 276 + 2 * 261 + 261);
        item.more = [("a.b".into(), "12".into()), ("c".into(), "3".into())].into();
        assert_eq!(item.weight(), 276 + 2 * 261 + 261 + 7);
    }

    #[test]
    fn pages_are_split_at_weight_and_count_limits() {
        let heavy: Vec<Item> = (0..20).map(|n| item(n, limits::TEXT_BYTES)).collect();
        assert_eq!(cut(&heavy).len(), 20);
        let calm: Vec<Item> = (0..200_000)
            .map(|n| item(n, 0))
            .filter(|i| !i.id.ends_page())
            .take(1000)
            .collect();
        assert_eq!(cut(&calm), [0, 256, 512, 768]);
    }
}
