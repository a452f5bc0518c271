//! Push gossip (Plumtree): delivers an announcement to every online follower, immediately and about
//! once.
//!
//! For each publicly followed account, the connected peers that also follow it are links.
//! Announcements are forwarded immediately over *eager* links. A node that receives a duplicate
//! replies with PRUNE, which makes that link *lazy*, so a topic's eager links converge to a tree
//! along the fastest paths. A few lazy links get only a delayed IHAVE; a node that still lacks the
//! announcement sends GRAFT to make the link eager again. (Epidemic broadcast trees: Leitão,
//! Pereira, Rodrigues, 2007.) The author sends to all links at once, so the tree is mostly one hop
//! deep.
//!
//! An idle link costs nothing: a node's load grows with the activity of the accounts it follows,
//! not with the size of the network. Anti-entropy finds what a silently failed link has lost within
//! minutes: a node periodically sends a peer a digest of the accounts that both follow, and the
//! peer replies with its own state where that differs.
//!
//! For an account that publishes faster than a person could, only an IHAVE for the newest
//! announcement is forwarded. Otherwise its followers would flood, and then disconnect, each other.

mod events;
mod links;
mod out;
mod queries;
mod recent;

use std::{collections::BTreeMap, sync::Arc};

pub use self::events::{Effect, Input, Known};
use self::{
    links::Topics,
    out::Out,
    recent::{Recent, Wait},
};
use super::rng::Rng;
use crate::{
    announcement::Announcement,
    limits,
    message::{Message, Short, Topic},
    time::Millis,
};

/// Initial number of eager links per topic.
const EAGER: usize = 3;
/// Number of lazy links that get an IHAVE for each announcement.
const LAZY: usize = 2;
/// IHAVE fanout after a GRAFT: the tree is broken, so other peers lack the announcement too.
const LAZY_AFTER_GRAFT: usize = 8;
/// The author's eager fanout, unless more peers have grafted.
const AUTHOR_FANOUT: usize = 32;
/// Batching delay for IHAVEs.
const IHAVE_DELAY: Millis = 200;
/// How long to wait after an IHAVE before sending GRAFT.
const GRAFT_TIMEOUT: Millis = 300;
/// Maximum requests for a missing announcement.
const TRIES: usize = 4;
/// Maximum interval between polls of a topic.
const POLL_INTERVAL: Millis = 10 * 60 * 1000;
/// Delay before a new peer is sent its first checksum.
const CHECKSUM_DELAY: Millis = 5_000;
/// The same for a peer that replaces a lost link.
const REPAIR_DELAY: Millis = 1_000;
/// Interval between checksums, each sent to one peer.
const CHECKSUM_INTERVAL: Millis = 60 * 1000;
/// Maximum missing announcements tracked. One peer's IHAVEs may account for a sixteenth.
const MAX_MISSING: usize = 1024;

/// The gossip state machine.
#[derive(Debug)]
pub struct Push<P> {
    topics: Topics<P>,
    recent: Recent,
    rng: Rng,
    /// Batched IHAVEs, sent at `gathered_until`.
    gathered: BTreeMap<P, Vec<(Topic, Short)>>,
    gathered_until: Option<Millis>,
    waits: BTreeMap<Short, Wait<P>>,
    /// Time of the next topic poll.
    ask_at: Option<Millis>,
    /// Time of the next periodic checksum.
    sum_at: Option<Millis>,
    /// When each new or newly grafted peer is due a checksum.
    first_sums: BTreeMap<P, Millis>,
    /// The last locally published announcement of each topic.
    published: BTreeMap<Topic, Short>,
}

impl<P: Copy + Ord> Push<P> {
    /// Creates a state machine with no topics.
    #[must_use]
    pub fn new(seed: u64) -> Self {
        Self {
            topics: Topics::default(),
            recent: Recent::default(),
            rng: Rng::new(seed),
            gathered: BTreeMap::new(),
            gathered_until: None,
            waits: BTreeMap::new(),
            ask_at: None,
            sum_at: None,
            first_sums: BTreeMap::new(),
            published: BTreeMap::new(),
        }
    }

    /// The next timer deadline.
    #[must_use]
    pub fn wake(&self) -> Option<Millis> {
        let waits = self.waits.values().map(|wait| wait.at).min();
        let first_sum = self.first_sums.values().min().copied();
        let all = [
            self.gathered_until,
            waits,
            self.ask_at,
            self.sum_at,
            first_sum,
        ];
        all.into_iter().flatten().min()
    }

    /// Handles an input and returns its effects in order.
    pub fn handle(&mut self, input: Input<P>, now: Millis) -> Vec<Effect<P>> {
        let mut out = Out::new();
        match input {
            Input::Join { account, known } => {
                self.topics.join(account, &known);
                let topic = Topic::of(account);
                self.ask_at.get_or_insert(now + POLL_INTERVAL);
                let first = self.rng.below(CHECKSUM_INTERVAL);
                self.sum_at.get_or_insert(now + first);
                self.grow(topic, EAGER, &mut out);
                self.ask_of(topic, now, &mut out);
            }
            Input::Leave(account) => self.topics.leave(Topic::of(account)),
            Input::Connected(peer) => self.topics.connected(peer),
            Input::Gone(peer) => {
                self.gathered.remove(&peer);
                self.first_sums.remove(&peer);
                for topic in self.topics.gone(peer) {
                    self.replace_link(topic, now, &mut out);
                }
            }
            Input::Interests { peer, joined, left } => {
                for topic in self.topics.left(peer, &left) {
                    self.replace_link(topic, now, &mut out);
                }
                let shared = self.topics.joined(peer, &joined);
                if !shared.is_empty() {
                    let at = now + CHECKSUM_DELAY + self.rng.below(CHECKSUM_DELAY);
                    self.first_sums.entry(peer).or_insert(at);
                }
                for topic in shared {
                    // It may have been published before any peer connected.
                    if let Some(short) = self.published.get(&topic).copied() {
                        self.word(peer, (topic, short), now);
                    }
                    self.grow(topic, EAGER, &mut out);
                    self.ask_peer(topic, peer, now, &mut out);
                }
            }
            Input::Publish(news) => self.publish(&news, now, &mut out),
            Input::News { peer, news } => self.on_announce(peer, &news, now, &mut out),
            Input::Learnt(news) => self.learnt(&news, now),
            Input::Have { peer, entries } => self.have(peer, &entries, now),
            Input::Graft { peer, entries } => self.graft(peer, &entries, &mut out),
            Input::Prune { peer, topics } => self.topics.pruned(peer, &topics),
            Input::Sum { peer, sum } => self.sum(peer, sum, &mut out),
            Input::Wake => self.awake(now, &mut out),
        }
        out.finish()
    }

    /// Grafts links until `number` are eager.
    fn grow(&mut self, topic: Topic, number: usize, out: &mut Out<P>) {
        for peer in self.topics.grow(topic, number, &mut self.rng) {
            out.graft(peer, topic, None);
        }
    }

    /// Replaces a lost eager link, which may have been the only upstream. A checksum then finds
    /// what was lost with it.
    fn replace_link(&mut self, topic: Topic, now: Millis, out: &mut Out<P>) {
        let number = EAGER.max(self.topics.eager(topic, None).len() + 1);
        for peer in self.topics.grow(topic, number, &mut self.rng) {
            out.graft(peer, topic, None);
            self.first_sums.entry(peer).or_insert(now + REPAIR_DELAY);
        }
    }

    fn publish(&mut self, announcement: &Arc<Announcement>, now: Millis, out: &mut Out<P>) {
        let topic = Topic::of(announcement.record().record().account);
        let fresh = self.topics.is_fresh(topic, announcement.record());
        if !fresh && !self.topics.is_known(topic, announcement.record()) {
            return;
        }
        self.recent.put(announcement);
        let short = Short::of(&announcement.record().digest());
        self.published.insert(topic, short);
        if !fresh {
            // Published offline or re-announced. Send IHAVE, because peers that already have it
            // would prune the link on receiving a duplicate.
            self.words(self.topics.members(topic), (topic, short), now);
            return;
        }
        if !self.topics.may_pass(topic, now) {
            self.last_word(self.topics.members(topic), (topic, short), now);
            return;
        }
        let (fan, rest) = self.topics.fan(topic, AUTHOR_FANOUT);
        let sent = |peer| Effect::News(peer, Arc::clone(announcement));
        out.effects.extend(fan.into_iter().map(sent));
        // The rest get an IHAVE, since they may have no other source.
        self.words(rest, (topic, short), now);
    }

    fn on_announce(
        &mut self,
        peer: P,
        announcement: &Arc<Announcement>,
        now: Millis,
        out: &mut Out<P>,
    ) {
        let topic = Topic::of(announcement.record().record().account);
        let short = Short::of(&announcement.record().digest());
        let told = match self.waits.remove(&short) {
            Some(wait) if wait.tries > 0 => LAZY_AFTER_GRAFT,
            _ => LAZY,
        };
        if !self.topics.is_followed(topic) {
            return;
        }
        if !self.topics.is_fresh(topic, announcement.record()) {
            // Prune only on duplicates: an older record may just have been in flight.
            if self.topics.is_known(topic, announcement.record()) && self.topics.prune(peer, topic)
            {
                out.prune(peer, topic);
            }
            return;
        }
        self.topics.heard(peer, topic);
        out.effects
            .push(Effect::Deliver(peer, Arc::clone(announcement)));
        self.pass_on(announcement, peer, told, now, out);
    }

    /// Advertises an announcement received outside gossip, since downstream peers may also lack it.
    fn learnt(&mut self, announcement: &Arc<Announcement>, now: Millis) {
        let topic = Topic::of(announcement.record().record().account);
        let short = Short::of(&announcement.record().digest());
        self.waits.remove(&short);
        if self.topics.is_followed(topic) && self.topics.is_fresh(topic, announcement.record()) {
            self.recent.put(announcement);
            // Eager links get an IHAVE too, since they are not known to have received it.
            let eager = self.topics.eager(topic, None);
            if !self.topics.may_pass(topic, now) {
                self.last_word(eager, (topic, short), now);
                return;
            }
            self.words(eager, (topic, short), now);
            self.tell(announcement, topic, None, LAZY, now);
        }
    }

    fn pass_on(
        &mut self,
        announcement: &Arc<Announcement>,
        from: P,
        told: usize,
        now: Millis,
        out: &mut Out<P>,
    ) {
        let topic = Topic::of(announcement.record().record().account);
        let from = Some(from);
        self.recent.put(announcement);
        let eager = self.topics.eager(topic, from);
        if !self.topics.may_pass(topic, now) {
            self.last_word(
                eager,
                (topic, Short::of(&announcement.record().digest())),
                now,
            );
            return;
        }
        for peer in eager {
            out.effects
                .push(Effect::News(peer, Arc::clone(announcement)));
        }
        self.tell(announcement, topic, from, told, now);
    }

    /// Queues an IHAVE for up to `told` random lazy links.
    fn tell(
        &mut self,
        announcement: &Announcement,
        topic: Topic,
        from: Option<P>,
        told: usize,
        now: Millis,
    ) {
        let short = Short::of(&announcement.record().digest());
        let lazy = self.topics.lazy(topic, from);
        let some = self.rng.take(lazy, told);
        self.words(some, (topic, short), now);
    }

    fn words(&mut self, peers: Vec<P>, entry: (Topic, Short), now: Millis) {
        for peer in peers {
            self.word(peer, entry, now);
        }
    }

    /// Queues an IHAVE, replacing any pending ones for the same topic.
    fn last_word(&mut self, peers: Vec<P>, entry: (Topic, Short), now: Millis) {
        for peer in peers {
            if let Some(unsaid) = self.gathered.get_mut(&peer) {
                unsaid.retain(|(topic, _)| *topic != entry.0);
            }
            self.word(peer, entry, now);
        }
    }

    /// Queues an IHAVE for the next batch.
    fn word(&mut self, peer: P, entry: (Topic, Short), now: Millis) {
        self.gathered.entry(peer).or_default().push(entry);
        self.gathered_until.get_or_insert(now + IHAVE_DELAY);
    }

    fn have(&mut self, peer: P, entries: &[(Topic, Short)], now: Millis) {
        let first = |wait: &&Wait<P>| wait.peers.first() == Some(&peer);
        let mut told = self.waits.values().filter(first).count();
        for (topic, short) in entries {
            let known = self.topics.knows(*topic, *short) || self.recent.get(*short).is_some();
            if known || !self.topics.has_link(peer, *topic) {
                continue;
            }
            if !self.waits.contains_key(short) {
                if self.waits.len() >= MAX_MISSING || told >= MAX_MISSING / 16 {
                    continue;
                }
                told += 1;
            }
            let wait = self.waits.entry(*short).or_insert_with(|| Wait {
                topic: *topic,
                peers: Vec::new(),
                at: now + GRAFT_TIMEOUT,
                tries: 0,
            });
            if wait.topic == *topic && !wait.peers.contains(&peer) && wait.peers.len() < TRIES {
                wait.peers.push(peer);
            }
        }
    }

    fn graft(&mut self, peer: P, entries: &[(Topic, Option<Short>)], out: &mut Out<P>) {
        for (topic, missing) in entries {
            if !self.topics.make_eager(peer, *topic) {
                continue;
            }
            let Some(short) = *missing else {
                continue;
            };
            match (self.recent.get(short), self.topics.account(*topic)) {
                (Some(news), _) => out.effects.push(Effect::News(peer, news)),
                (None, Some(account)) => {
                    out.effects.push(Effect::Recall(peer, account, short));
                }
                (None, None) => {}
            }
        }
    }

    fn awake(&mut self, now: Millis, out: &mut Out<P>) {
        if self.gathered_until.is_some_and(|at| at <= now) {
            self.gathered_until = None;
            for (peer, entries) in std::mem::take(&mut self.gathered) {
                out.list(peer, &entries, Message::Have);
            }
        }
        self.ask_for_missing(now, out);
        if self.sum_at.is_some_and(|at| at <= now) {
            self.sum_at = Some(now + CHECKSUM_INTERVAL / 2 + self.rng.below(CHECKSUM_INTERVAL));
            for peer in self.rng.take(self.topics.linked(), 1) {
                self.tell_sum(peer, out);
            }
        }
        let first = self.first_sums.extract_if(.., |_, at| *at <= now);
        for (peer, _) in first.collect::<Vec<_>>() {
            self.tell_sum(peer, out);
        }
        if self.ask_at.is_some_and(|at| at <= now) {
            self.ask_at = Some(now + POLL_INTERVAL / 4);
            for topic in self.topics.unasked(now.saturating_sub(POLL_INTERVAL)) {
                self.ask_of(topic, now, out);
            }
        }
    }

    fn tell_sum(&self, peer: P, out: &mut Out<P>) {
        let sum = self.topics.sum(peer);
        out.effects.push(Effect::Send(peer, Message::Sum(sum)));
    }

    /// Responds to a mismatched checksum with IHAVEs for the newest records.
    fn sum(&mut self, peer: P, sum: Short, out: &mut Out<P>) {
        if self.topics.sum(peer) == sum {
            return;
        }
        let newest = self.topics.newest(peer);
        for part in newest.chunks(limits::TOPICS_AT_ONCE) {
            out.effects
                .push(Effect::Send(peer, Message::Have(part.to_vec())));
        }
    }

    fn ask_for_missing(&mut self, now: Millis, out: &mut Out<P>) {
        let due: Vec<Short> = self
            .waits
            .iter()
            .filter(|(_, wait)| wait.at <= now)
            .map(|(short, _)| *short)
            .collect();
        for short in due {
            let Some(wait) = self.waits.get_mut(&short) else {
                continue;
            };
            if wait.tries >= TRIES || wait.peers.is_empty() {
                self.waits.remove(&short);
                continue;
            }
            let at = wait.tries % wait.peers.len();
            wait.tries += 1;
            wait.at = now + GRAFT_TIMEOUT * 3;
            let peer = wait.peers[at];
            let topic = wait.topic;
            if self.topics.make_eager(peer, topic) {
                out.graft(peer, topic, Some(short));
            }
        }
    }

    /// Polls a random member about a topic.
    fn ask_of(&mut self, topic: Topic, now: Millis, out: &mut Out<P>) {
        let members = self.topics.members(topic);
        for peer in self.rng.take(members, 1) {
            self.ask_peer(topic, peer, now, out);
        }
    }

    /// Polls `peer`, unless the topic was polled recently.
    fn ask_peer(&mut self, topic: Topic, peer: P, now: Millis, out: &mut Out<P>) {
        if let Some(account) = self.topics.ask(topic, now, POLL_INTERVAL) {
            out.asks.entry(peer).or_default().insert(account);
        }
    }
}
