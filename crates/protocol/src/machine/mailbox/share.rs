//! A mailbox quota shared by groups. When it is full, the largest group loses a notice.

use std::collections::{BTreeMap, BTreeSet};

use super::Key;

/// Notices by group, each group sorted with its next eviction candidate last.
#[derive(Clone, Debug)]
pub(super) struct Share<G, O> {
    room: usize,
    held: usize,
    groups: BTreeMap<G, BTreeSet<(O, Key)>>,
    /// The groups, sorted with the next to lose a notice last.
    ranks: BTreeSet<(usize, (O, Key), G)>,
    /// A group, and how many of its notices do not count toward its size.
    favoured: Option<(G, usize)>,
}

impl<G: Ord + Copy, O: Ord + Copy> Share<G, O> {
    /// Creates a quota with a capacity of `room` notices.
    pub(super) fn new(room: usize) -> Self {
        Self {
            room,
            held: 0,
            groups: BTreeMap::new(),
            ranks: BTreeSet::new(),
            favoured: None,
        }
    }

    /// Excludes `number` notices from the size of `group`.
    pub(super) fn favour(&mut self, group: G, number: usize) {
        let rank = self.rank(group);
        let favoured = Some((group, number));
        if self.favoured != favoured {
            self.favoured = favoured;
            self.rerank(group, rank);
        }
    }

    /// Inserts a notice and returns the evicted key, which may be `key` itself.
    pub(super) fn insert(&mut self, group: G, order: O, key: Key) -> Option<Key> {
        let rank = self.rank(group);
        let theirs = self.groups.entry(group).or_default();
        self.held += usize::from(theirs.insert((order, key)));
        self.rerank(group, rank);
        if self.held <= self.room {
            return None;
        }
        let (_, (order, key), group) = *self.ranks.last()?;
        self.remove(group, order, key);
        Some(key)
    }

    pub(super) fn remove(&mut self, group: G, order: O, key: Key) {
        let rank = self.rank(group);
        let Some(theirs) = self.groups.get_mut(&group) else {
            return;
        };
        self.held -= usize::from(theirs.remove(&(order, key)));
        if theirs.is_empty() {
            self.groups.remove(&group);
        }
        self.rerank(group, rank);
    }

    fn rank(&self, group: G) -> Option<(usize, (O, Key), G)> {
        let theirs = self.groups.get(&group)?;
        let free = self.favoured.filter(|(favoured, _)| *favoured == group);
        let counted = theirs
            .len()
            .saturating_sub(free.map_or(0, |(_, free)| free));
        Some((counted, *theirs.last()?, group))
    }

    /// Re-ranks a group, given its previous `rank`.
    fn rerank(&mut self, group: G, rank: Option<(usize, (O, Key), G)>) {
        if let Some(rank) = rank {
            self.ranks.remove(&rank);
        }
        self.ranks.extend(self.rank(group));
    }
}
