//! Peer subscriptions and per-topic link state.

use std::collections::BTreeMap;

use super::events::Known;
use crate::{
    account::Account,
    limits,
    machine::{
        rate::{Bucket, Rate},
        rng::Rng,
    },
    message::{Short, Topic},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};

/// Maximum topics tracked per peer. Further subscriptions are ignored unless this node shares them.
const TOPICS_PER_PEER: usize = 10_240;
/// Guaranteed forwarding rate per topic.
const TOPIC_RATE: Rate = Rate {
    burst: 10,
    second: 1,
};
/// Additional rate shared by all topics, well below a peer's disconnect threshold (spec 8.5).
const SHARED_RATE: Rate = Rate {
    burst: 1_000,
    second: 20,
};

/// A link's delivery mode.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Link {
    /// Announcements are forwarded immediately.
    Eager,
    /// Only the author pushes announcements.
    Lazy,
    /// The peer sent PRUNE, so no announcements are pushed.
    Pruned,
}

#[derive(Debug)]
struct Tree<P> {
    account: Account,
    links: BTreeMap<P, Link>,
    /// The newest record seen from each signer.
    newest: BTreeMap<Account, (u64, Millis, [u8; 32])>,
    asked: Option<Millis>,
    passed: Bucket,
}

/// The broadcast trees of all followed topics.
#[derive(Debug)]
pub(super) struct Topics<P> {
    trees: BTreeMap<Topic, Tree<P>>,
    /// All topics of each connected peer, sorted, in case this node joins one later.
    peers: BTreeMap<P, Vec<Topic>>,
    passed: Bucket,
}

impl<P> Default for Topics<P> {
    fn default() -> Self {
        Self {
            trees: BTreeMap::new(),
            peers: BTreeMap::new(),
            passed: Bucket::new(SHARED_RATE),
        }
    }
}

impl<P: Copy + Ord> Topics<P> {
    pub(super) fn join(&mut self, account: Account, known: &[Known]) {
        let topic = Topic::of(account);
        let peers = self.peers.iter();
        let peers = peers.filter(|(_, topics)| topics.binary_search(&topic).is_ok());
        let links = peers.map(|(peer, _)| (*peer, Link::Lazy)).collect();
        let tree = self.trees.entry(topic).or_insert_with(|| Tree {
            account,
            links,
            newest: BTreeMap::new(),
            asked: None,
            passed: Bucket::new(TOPIC_RATE),
        });
        for known in known {
            tree.note(known.signer, known.order);
        }
    }

    /// Tries to charge one announcement to the forwarding rate limit.
    pub(super) fn may_pass(&mut self, topic: Topic, now: Millis) -> bool {
        let tree = self.trees.get_mut(&topic);
        tree.is_some_and(|tree| tree.passed.take(1, now) || self.passed.take(1, now))
    }

    pub(super) fn leave(&mut self, topic: Topic) {
        self.trees.remove(&topic);
    }

    pub(super) fn all(&self) -> Vec<Topic> {
        self.trees.keys().copied().collect()
    }

    pub(super) fn connected(&mut self, peer: P) {
        self.peers.entry(peer).or_default();
    }

    /// Removes a peer and returns the topics that lost an eager link.
    pub(super) fn gone(&mut self, peer: P) -> Vec<Topic> {
        let mut topics = self.peers.remove(&peer).unwrap_or_default();
        topics.retain(|topic| {
            self.trees
                .get_mut(topic)
                .and_then(|tree| tree.links.remove(&peer))
                == Some(Link::Eager)
        });
        topics
    }

    /// Records a peer's subscriptions and returns those shared with this node.
    pub(super) fn joined(&mut self, peer: P, topics: &[Topic]) -> Vec<Topic> {
        let Some(known) = self.peers.get_mut(&peer) else {
            return Vec::new();
        };
        let mut shared = Vec::new();
        for topic in topics {
            let Err(at) = known.binary_search(topic) else {
                continue;
            };
            if known.len() >= TOPICS_PER_PEER && !self.trees.contains_key(topic) {
                continue;
            }
            known.insert(at, *topic);
            if let Some(tree) = self.trees.get_mut(topic) {
                tree.links.entry(peer).or_insert(Link::Lazy);
                shared.push(*topic);
            }
        }
        shared
    }

    /// Removes a peer's subscriptions and returns the topics that lost an eager link.
    pub(super) fn left(&mut self, peer: P, topics: &[Topic]) -> Vec<Topic> {
        let Some(known) = self.peers.get_mut(&peer) else {
            return Vec::new();
        };
        let mut broken = Vec::new();
        for topic in topics {
            if let Ok(at) = known.binary_search(topic) {
                known.remove(at);
            }
            if let Some(tree) = self.trees.get_mut(topic)
                && tree.links.remove(&peer) == Some(Link::Eager)
            {
                broken.push(*topic);
            }
        }
        broken
    }

    pub(super) fn pruned(&mut self, peer: P, topics: &[Topic]) {
        for topic in topics {
            self.set(peer, *topic, Link::Pruned);
        }
    }

    /// Makes a link lazy in both directions. Returns whether to send PRUNE.
    pub(super) fn prune(&mut self, peer: P, topic: Topic) -> bool {
        match self.link(peer, topic) {
            // A pruned link's peer has already sent PRUNE.
            None | Some(Link::Pruned) => false,
            Some(Link::Eager | Link::Lazy) => self.set(peer, topic, Link::Lazy),
        }
    }

    /// Makes a link eager after it delivered an announcement. Forwarding implies a subscription,
    /// even if that was lost with an earlier connection; otherwise no provider of the new content
    /// would be known.
    pub(super) fn heard(&mut self, peer: P, topic: Topic) {
        if !self.make_eager(peer, topic) {
            self.connected(peer);
            self.joined(peer, &[topic]);
            self.make_eager(peer, topic);
        }
    }

    /// Makes a link eager. Returns whether it exists.
    pub(super) fn make_eager(&mut self, peer: P, topic: Topic) -> bool {
        self.set(peer, topic, Link::Eager)
    }

    fn set(&mut self, peer: P, topic: Topic, link: Link) -> bool {
        let tree = self.trees.get_mut(&topic);
        let known = tree.and_then(|tree| tree.links.get_mut(&peer));
        known.map(|known| *known = link).is_some()
    }

    fn link(&self, peer: P, topic: Topic) -> Option<Link> {
        self.trees.get(&topic)?.links.get(&peer).copied()
    }

    pub(super) fn has_link(&self, peer: P, topic: Topic) -> bool {
        self.link(peer, topic).is_some()
    }

    /// Promotes links until `number` are eager. Returns the promoted peers.
    pub(super) fn grow(&mut self, topic: Topic, number: usize, rng: &mut Rng) -> Vec<P> {
        let Some(tree) = self.trees.get_mut(&topic) else {
            return Vec::new();
        };
        let eager = tree.of(Link::Eager, None).len();
        let mut others = tree.of(Link::Lazy, None);
        if others.is_empty() && eager == 0 {
            others = tree.of(Link::Pruned, None);
        }
        let taken = rng.take(others, number.saturating_sub(eager));
        for peer in &taken {
            tree.links.insert(*peer, Link::Eager);
        }
        taken
    }

    pub(super) fn eager(&self, topic: Topic, but: Option<P>) -> Vec<P> {
        let tree = self.trees.get(&topic);
        tree.map_or_else(Vec::new, |tree| tree.of(Link::Eager, but))
    }

    pub(super) fn lazy(&self, topic: Topic, but: Option<P>) -> Vec<P> {
        let Some(tree) = self.trees.get(&topic) else {
            return Vec::new();
        };
        let mut lazy = tree.of(Link::Lazy, but);
        lazy.extend(tree.of(Link::Pruned, but));
        lazy
    }

    /// Returns the author's fanout and all other links. Promotes lazy links until `most` are
    /// eager, and never omits an eager link, which may be a subtree's only source.
    pub(super) fn fan(&mut self, topic: Topic, most: usize) -> (Vec<P>, Vec<P>) {
        let Some(tree) = self.trees.get_mut(&topic) else {
            return Default::default();
        };
        let more = most.saturating_sub(tree.of(Link::Eager, None).len());
        let lazy = tree.links.values_mut().filter(|link| **link == Link::Lazy);
        lazy.take(more).for_each(|link| *link = Link::Eager);
        (self.eager(topic, None), self.lazy(topic, None))
    }

    pub(super) fn members(&self, topic: Topic) -> Vec<P> {
        if let Some(tree) = self.trees.get(&topic) {
            return tree.links.keys().copied().collect();
        }
        let all = self.peers.iter();
        all.filter(|(_, topics)| topics.binary_search(&topic).is_ok())
            .map(|(peer, _)| *peer)
            .collect()
    }

    pub(super) fn peers(&self) -> Vec<P> {
        self.peers.keys().copied().collect()
    }

    /// The topics shared with a peer, in order. It scans the shorter list, because a mirror has thousands.
    fn shared(&self, peer: P) -> Box<dyn Iterator<Item = (&Topic, &Tree<P>)> + '_> {
        let theirs = self.peers.get(&peer).map_or(&[][..], Vec::as_slice);
        match theirs.len() < self.trees.len() {
            true => Box::new(
                theirs
                    .iter()
                    .filter_map(|topic| self.trees.get_key_value(topic)),
            ),
            false => Box::new(
                self.trees
                    .iter()
                    .filter(move |(_, tree)| tree.links.contains_key(&peer)),
            ),
        }
    }

    /// The peers that share at least one topic with this node.
    pub(super) fn linked(&self) -> Vec<P> {
        let follows = |peer: &P| self.shared(*peer).next().is_some();
        self.peers.keys().copied().filter(follows).collect()
    }

    /// The newest records of all topics shared with `peer`.
    pub(super) fn newest(&self, peer: P) -> Vec<(Topic, Short)> {
        self.shared(peer)
            .flat_map(|(topic, tree)| {
                let newest = tree.newest.values();
                newest.map(|order| (*topic, Short::of(&order.2)))
            })
            .collect()
    }

    /// The anti-entropy checksum for `peer`: the XOR of the digests from `newest`.
    pub(super) fn sum(&self, peer: P) -> Short {
        let mut sum = [0; 8];
        for (_, Short(short)) in self.newest(peer) {
            for (sum, byte) in sum.iter_mut().zip(short) {
                *sum ^= byte;
            }
        }
        Short(sum)
    }

    pub(super) fn shared_accounts(&self, peer: P) -> Vec<Account> {
        self.shared(peer).map(|(_, tree)| tree.account).collect()
    }

    pub(super) fn overlap(&self, peer: P) -> usize {
        self.shared(peer).count()
    }

    pub(super) fn account(&self, topic: Topic) -> Option<Account> {
        self.trees.get(&topic).map(|tree| tree.account)
    }

    pub(super) fn is_followed(&self, topic: Topic) -> bool {
        self.trees.contains_key(&topic)
    }

    /// Notes a record if it is the newest from its signer, and returns whether it is new.
    pub(super) fn is_fresh(&mut self, topic: Topic, record: &Verified<SignedRecord>) -> bool {
        let tree = self.trees.get_mut(&topic);
        tree.is_some_and(|tree| tree.note(record.signer(), record.order()))
    }

    /// Whether this exact record is the newest seen from its signer.
    pub(super) fn is_known(&self, topic: Topic, record: &Verified<SignedRecord>) -> bool {
        let tree = self.trees.get(&topic);
        let newest = tree.and_then(|tree| tree.newest.get(&record.signer()));
        newest == Some(&record.order())
    }

    /// Whether one of the topic's newest records has this digest.
    pub(super) fn knows(&self, topic: Topic, short: Short) -> bool {
        let newest = self.trees.get(&topic).map(|tree| tree.newest.values());
        newest.is_some_and(|mut all| all.any(|order| Short::of(&order.2) == short))
    }

    /// Marks a topic as polled and returns its account, unless it was polled within `pause`.
    pub(super) fn ask(&mut self, topic: Topic, now: Millis, pause: Millis) -> Option<Account> {
        let tree = self.trees.get_mut(&topic)?;
        if tree
            .asked
            .is_some_and(|asked| asked.saturating_add(pause) > now)
        {
            return None;
        }
        tree.asked = Some(now);
        Some(tree.account)
    }

    /// Topics not polled after `since`.
    pub(super) fn unasked(&self, since: Millis) -> Vec<Topic> {
        let trees = self.trees.iter();
        trees
            .filter(|(_, tree)| tree.asked.is_none_or(|asked| asked <= since))
            .map(|(topic, _)| *topic)
            .collect()
    }
}

impl<P: Copy + Ord> Tree<P> {
    fn of(&self, kind: Link, but: Option<P>) -> Vec<P> {
        let links = self.links.iter();
        links
            .filter(|(peer, link)| **link == kind && Some(**peer) != but)
            .map(|(peer, _)| *peer)
            .collect()
    }

    /// Notes a record and returns whether it is new. Records of past epochs never are.
    fn note(&mut self, signer: Account, order: (u64, Millis, [u8; 32])) -> bool {
        let epoch = self.newest.values().map(|order| order.0).max().unwrap_or(0);
        if order.0 < epoch || self.newest.get(&signer).is_some_and(|old| *old >= order) {
            return false;
        }
        self.newest.retain(|_, old| old.0 >= order.0);
        self.newest.insert(signer, order);
        if self.newest.len() > limits::SIGNERS {
            let oldest = self.newest.iter().min_by_key(|(_, order)| **order);
            if let Some(oldest) = oldest.map(|(signer, _)| *signer) {
                self.newest.remove(&oldest);
                return oldest != signer;
            }
        }
        true
    }
}
