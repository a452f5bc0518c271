//! Closest-peers lookups for density estimation and for region searches around Sybil clusters.

use libp2p::{PeerId, kad::QueryId};
use ourspace_protocol::{
    machine::{
        density::Spacing,
        rows::{Key, distance},
    },
    time::Millis,
};

use super::{Finding, Purpose, Queries, QueryEvent};
use crate::{
    dht::{self, Guarded},
    task::regions::Region,
};

impl Queries {
    /// Records the known nodes and returns the estimated distance between nodes.
    pub(in crate::task) fn note_known(&mut self, own: &PeerId, known: &[Key]) -> Option<Spacing> {
        self.density.note_known(&dht::position(own), known);
        self.density.spacing()
    }

    /// Occasionally looks up a random key to estimate network density.
    pub(in crate::task) fn probe(&mut self, rows: &mut Guarded, now: Millis) {
        if self.density.take_probe(now) {
            let mut key = [0; 32];
            for part in key.chunks_mut(8) {
                part.copy_from_slice(&self.rng.roll().to_le_bytes());
            }
            let query = rows.get_closest_peers(key.to_vec());
            self.finding.insert(query, Finding::Probe(key));
        }
    }

    /// Keeps the peers that are close enough to a key to store its entry. A lookup that ended early
    /// has reached only intermediate nodes.
    pub(super) fn near(&self, key: &[u8], mut peers: Vec<PeerId>) -> Vec<PeerId> {
        if let Some(spacing) = self.density.spacing() {
            let position = dht::key_position(key);
            peers.retain(|peer| spacing.holds(self.replicas, &dht::position(peer), &position));
        }
        peers
    }

    /// Detects peers clustered abnormally close to a key. Returns the expected spacing and the
    /// cluster's radius.
    pub(super) fn crowded(&self, key: &[u8], peers: &[PeerId]) -> Option<(Spacing, Key)> {
        let places: Vec<Key> = peers.iter().map(dht::position).collect();
        let spacing = self.density.spacing()?;
        let far = spacing.crowd(&dht::key_position(key), &places)?;
        Some((spacing, far))
    }

    /// Starts the lookups that find all nodes in a region.
    pub(super) fn widen(
        &mut self,
        rows: &mut Guarded,
        spacing: Spacing,
        far: Key,
        mut region: Region<Purpose>,
    ) -> Vec<QueryEvent> {
        let position = dht::key_position(&region.key);
        // Include a quarter of the region, since the cluster may be larger than observed.
        let near = |node: &Key| {
            distance(node, &position) <= far || spacing.holds(self.replicas / 4, node, &position)
        };
        forget(rows, near);
        let aims = spacing.aims(&position, self.replicas, &mut self.rng);
        region.spacing = Some(spacing);
        let number = self.regions.begin(region, aims.len());
        if aims.is_empty() {
            return self.found_part(rows, number, Vec::new());
        }
        for aim in aims {
            let query = rows.get_closest_peers(aim.to_vec());
            self.finding.insert(query, Finding::Part(number));
        }
        Vec::new()
    }

    pub(super) fn found_nearest(
        &mut self,
        rows: &mut Guarded,
        query: QueryId,
        mut peers: Vec<PeerId>,
    ) -> Vec<QueryEvent> {
        match self.finding.remove(&query) {
            Some(Finding::Put(putting)) => {
                let key = putting.key;
                peers.truncate(self.replicas);
                match self.crowded(&key, &peers) {
                    Some((spacing, far)) => {
                        let region = Region::new(key, peers, Purpose::Put(putting));
                        return self.widen(rows, spacing, far, region);
                    }
                    None => self.send_row(rows, putting, peers),
                }
            }
            Some(Finding::Part(number)) => return self.found_part(rows, number, peers),
            Some(Finding::Probe(key)) => {
                let places: Vec<Key> = peers.iter().map(dht::position).collect();
                self.density.note_probe(&dht::key_position(&key), &places);
            }
            None => {}
        }
        Vec::new()
    }

    /// Records one of a region's lookups. After the last, performs the pending put or read.
    fn found_part(
        &mut self,
        rows: &mut Guarded,
        number: u64,
        peers: Vec<PeerId>,
    ) -> Vec<QueryEvent> {
        let Some(seen) = self.regions.found(number, peers, self.replicas) else {
            return Vec::new();
        };
        match seen.purpose {
            Purpose::Put(putting) => {
                let peers = seen.crowd.into_iter().chain(seen.others).collect();
                self.send_row(rows, putting, peers);
                Vec::new()
            }
            Purpose::Read(account, found) => vec![QueryEvent::Region(account, seen.others, found)],
        }
    }
}

/// Removes the peers near a key from the routing table. A lookup starts at the closest known nodes,
/// so it would otherwise find only the cluster.
fn forget(rows: &mut Guarded, near: impl Fn(&Key) -> bool) {
    let mut crowd = Vec::new();
    for bucket in rows.kbuckets() {
        let peers = bucket.iter().map(|entry| *entry.node.key.preimage());
        crowd.extend(peers.filter(|peer| near(&dht::position(peer))));
    }
    for peer in crowd {
        rows.remove_peer(&peer);
    }
}
