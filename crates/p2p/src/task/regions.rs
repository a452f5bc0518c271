//! Region search: finds all nodes around a DHT key whose closest nodes form a Sybil cluster.

use std::collections::{BTreeMap, BTreeSet};

use libp2p::{PeerId, swarm::DialError};
use ourspace_protocol::{
    account::Account,
    machine::{density::Spacing, rows::Key},
    seams::Candidate,
    time::Millis,
};
use tokio::sync::mpsc;

use super::Task;
use crate::dht;

/// How long to wait for a node in a region to speak the peer protocol.
const PEER_TIMEOUT: Millis = 10_000;
/// Maximum peers awaited at once.
const MAX_AWAITED: usize = 1_024;

/// A region search in progress.
#[derive(Debug)]
pub(super) struct Region<P> {
    /// The entry key at the region's center.
    pub(super) key: Key,
    pub(super) spacing: Option<Spacing>,
    /// The already known cluster around the key.
    crowd: BTreeSet<PeerId>,
    peers: BTreeSet<PeerId>,
    purpose: P,
    /// Number of pending lookups.
    open: usize,
}

/// The result of a region search.
#[derive(Debug)]
pub(super) struct Seen<P> {
    pub(super) purpose: P,
    /// The cluster around the key.
    pub(super) crowd: Vec<PeerId>,
    /// The region's other nodes.
    pub(super) others: Vec<PeerId>,
}

impl<P> Region<P> {
    pub(super) fn new(key: Key, crowd: Vec<PeerId>, purpose: P) -> Self {
        Self {
            key,
            spacing: None,
            crowd: crowd.into_iter().collect(),
            peers: BTreeSet::new(),
            purpose,
            open: 0,
        }
    }

    fn end(mut self, replicas: usize) -> Seen<P> {
        let position = dht::key_position(&self.key);
        let inside = |peer: &PeerId| {
            let spacing = self.spacing;
            spacing.is_some_and(|spacing| spacing.holds(replicas, &dht::position(peer), &position))
        };
        self.peers.retain(inside);
        let others = self.peers.difference(&self.crowd).copied().collect();
        Seen {
            purpose: self.purpose,
            others,
            crowd: self.crowd.into_iter().collect(),
        }
    }
}

/// All region searches in progress.
#[derive(Debug)]
pub(super) struct Regions<P> {
    open: BTreeMap<u64, Region<P>>,
    searched: u64,
}

impl<P> Default for Regions<P> {
    fn default() -> Self {
        Self {
            open: BTreeMap::new(),
            searched: 0,
        }
    }
}

impl<P> Regions<P> {
    /// Starts a search that consists of `lookups` lookups, and returns its ID.
    pub(super) fn begin(&mut self, mut region: Region<P>, lookups: usize) -> u64 {
        region.open = lookups.max(1);
        self.searched += 1;
        self.open.insert(self.searched, region);
        self.searched
    }

    /// Records one lookup's peers. Returns the search result after the last lookup.
    pub(super) fn found(
        &mut self,
        number: u64,
        peers: Vec<PeerId>,
        replicas: usize,
    ) -> Option<Seen<P>> {
        let region = self.open.get_mut(&number)?;
        region.peers.extend(peers);
        region.open -= 1;
        match region.open {
            0 => self.open.remove(&number).map(|region| region.end(replicas)),
            _ => None,
        }
    }

    /// Number of searches since startup.
    pub(super) fn searched(&self) -> u64 {
        self.searched
    }
}

/// A peer to query for an account's entry once it opens the peer protocol.
#[derive(Debug)]
pub(super) struct Unasked {
    peer: PeerId,
    account: Account,
    found: mpsc::Sender<Candidate>,
    until: Millis,
}

impl Task {
    /// Requests an account's entry from a region's nodes.
    pub(super) fn ask_region(
        &mut self,
        account: Account,
        peers: Vec<PeerId>,
        found: Option<mpsc::Sender<Candidate>>,
    ) {
        // Records of followed accounts are ingested even if no caller is waiting.
        let found = found.unwrap_or_else(|| mpsc::channel(1).0);
        let own = *self.swarm.local_peer_id();
        let until = self.now() + PEER_TIMEOUT;
        let mut ready = Vec::new();
        for peer in peers.into_iter().filter(|peer| *peer != own) {
            if self.peers.get_mut(&peer).is_some_and(|peer| peer.speaks) {
                ready.push(peer);
                continue;
            }
            if !self.swarm.is_connected(&peer)
                && let Err(error) = self.swarm.dial(peer)
                // A peer that is already being dialed is queried once it opens the protocol.
                && !matches!(error, DialError::DialPeerConditionFalse(_))
            {
                tracing::debug!(%peer, %error, "could not dial a peer in a DHT region");
                continue;
            }
            if self.unasked.len() < MAX_AWAITED {
                let found = found.clone();
                self.unasked.push(Unasked {
                    peer,
                    account,
                    found,
                    until,
                });
            }
        }
        let out = self.gossip.ask(&ready, account, &found);
        self.execute(out);
    }

    /// Sends the requests that were waiting for a peer to open the protocol.
    pub(super) fn ask_who_speaks(&mut self, peer: PeerId) {
        let all = std::mem::take(&mut self.unasked);
        let (now, later): (Vec<_>, Vec<_>) = all.into_iter().partition(|one| one.peer == peer);
        self.unasked = later;
        for one in now {
            let out = self.gossip.ask(&[peer], one.account, &one.found);
            self.execute(out);
        }
    }

    /// Drops requests whose peers did not open the protocol in time.
    pub(super) fn forget_unasked(&mut self, now: Millis) {
        self.unasked.retain(|one| one.until > now);
    }
}
