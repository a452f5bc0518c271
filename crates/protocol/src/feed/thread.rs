//! The order of replies in a thread.

use std::collections::BTreeMap;

use super::model::ItemId;
use crate::{account::Account, time::Millis};

type Key = (Account, ItemId);

/// Orders replies, each given with its parent and date, and returns them with their depths.
/// Siblings sort by date, with the `late` ones last. Those that do not descend from `root` are dropped.
#[must_use]
pub fn depth_first(
    root: Key,
    replies: Vec<(Key, (Key, Millis))>,
    late: &dyn Fn(Key) -> bool,
) -> Vec<(usize, Key)> {
    let mut ordered = Vec::with_capacity(replies.len());
    let mut below: BTreeMap<Key, Vec<_>> = BTreeMap::new();
    for (key @ (author, id), (parent, date)) in replies {
        below
            .entry(parent)
            .or_default()
            .push((late(key), date, id, author));
    }
    let mut children = |parent| {
        let mut siblings = below.remove(&parent)?;
        siblings.sort_unstable();
        Some(siblings.into_iter())
    };
    let mut path = Vec::from_iter(children(root));
    while let Some(siblings) = path.last_mut() {
        let Some((.., id, author)) = siblings.next() else {
            path.pop();
            continue;
        };
        ordered.push((path.len(), (author, id)));
        path.extend(children((author, id)));
    }
    ordered
}
