//! A model of libp2p's Kademlia routing table: k-buckets indexed by common prefix length.

use crate::keys::Place;

/// A node's index.
pub type Id = u32;

#[derive(Clone, Copy, Debug)]
struct Entry {
    place: Place,
    id: Id,
    connected: bool,
}

/// A routing table, with the farthest bucket first.
#[derive(Clone, Debug)]
pub struct Table {
    own: Place,
    size: usize,
    buckets: Vec<Vec<Entry>>,
}

impl Table {
    /// Creates an empty table with `size` nodes per bucket.
    #[must_use]
    pub fn new(own: Place, size: usize) -> Self {
        Self {
            own,
            size,
            buckets: Vec::new(),
        }
    }

    fn bucket(&self, position: Place) -> usize {
        (position ^ self.own).leading_zeros() as usize
    }

    /// Adds a connected node. In a full bucket, it replaces a disconnected node, if there is one.
    pub fn insert(&mut self, id: Id, place: Place) {
        self.note(id, place, true);
    }

    /// Adds a discovered node, if its bucket has space.
    pub fn hear(&mut self, id: Id, place: Place) {
        self.note(id, place, false);
    }

    fn note(&mut self, id: Id, place: Place, connected: bool) {
        if place == self.own {
            return;
        }
        let at = self.bucket(place);
        if at >= self.buckets.len() {
            self.buckets.resize_with(at + 1, Vec::new);
        }
        let size = self.size;
        let bucket = &mut self.buckets[at];
        let entry = Entry {
            place,
            id,
            connected,
        };
        if let Some(known) = bucket.iter_mut().find(|known| known.id == id) {
            known.connected |= connected;
        } else if bucket.len() < size {
            bucket.push(entry);
        } else if connected && let Some(idle) = bucket.iter_mut().find(|known| !known.connected) {
            *idle = entry;
        }
    }

    /// Marks a node as disconnected.
    pub fn disconnected(&mut self, id: Id, place: Place) {
        let at = self.bucket(place);
        let bucket = self.buckets.get_mut(at).into_iter().flatten();
        for entry in bucket.filter(|entry| entry.id == id) {
            entry.connected = false;
        }
    }

    /// Removes an unreachable node.
    pub fn remove(&mut self, id: Id, place: Place) {
        let at = self.bucket(place);
        if let Some(bucket) = self.buckets.get_mut(at) {
            bucket.retain(|entry| entry.id != id);
        }
    }

    /// Up to `number` known nodes closest to `to`, closest first.
    #[must_use]
    pub fn nearest(&self, to: Place, number: usize) -> Vec<(Place, Id)> {
        // The target's bucket is closest, then all later buckets, then earlier ones in reverse.
        let (before, rest) = self
            .buckets
            .split_at(self.bucket(to).min(self.buckets.len()));
        let (its, behind) = rest.split_at(rest.len().min(1));
        let mut all: Vec<(Place, Id)> = Vec::with_capacity(2 * number);
        for some in [its, behind].into_iter().chain(before.rchunks(1)) {
            if all.len() >= number {
                break;
            }
            all.extend(
                some.iter()
                    .flatten()
                    .map(|entry| (entry.place ^ to, entry.id)),
            );
        }
        if number < all.len() {
            all.select_nth_unstable(number);
            all.truncate(number);
        }
        all.sort_unstable();
        all
    }

    /// All known nodes.
    pub fn ids(&self) -> impl Iterator<Item = Id> {
        self.buckets.iter().flatten().map(|entry| entry.id)
    }

    /// Number of non-empty buckets.
    #[must_use]
    pub fn buckets(&self) -> usize {
        self.buckets.iter().filter(|all| !all.is_empty()).count()
    }

    /// Free slots in a bucket.
    #[must_use]
    pub fn room(&self, bucket: usize) -> usize {
        let there = self.buckets.get(bucket).map_or(0, Vec::len);
        self.size - there
    }

    /// Removes the nodes for which `keep` returns `false`.
    pub fn retain(&mut self, keep: impl Fn(Id) -> bool) {
        for bucket in &mut self.buckets {
            bucket.retain(|entry| keep(entry.id));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_are_bounded_and_prefer_connected_peers() {
        let mut table = Table::new(0, 2);
        let far = 1_u128 << 127;
        for id in 1..=3 {
            table.insert(id, far + u128::from(id));
        }
        assert_eq!(table.ids().collect::<Vec<_>>(), [1, 2]);
        table.disconnected(1, far + 1);
        table.insert(3, far + 3);
        assert_eq!(table.ids().collect::<Vec<_>>(), [3, 2]);
        table.insert(9, 5);
        assert_eq!(table.nearest(0, 2), [(5, 9), (far + 2, 2)]);
        assert_eq!((table.room(0), table.room(1)), (0, 2));
        table.hear(4, far + 4);
        assert_eq!(table.nearest(far, 9).len(), 3);
        table.remove(3, far + 3);
        assert_eq!(table.buckets(), 2);
    }
}
