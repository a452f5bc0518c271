//! Announcement broadcast in a swarm: unmodified push state machines over links with latency.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    machine::{
        push::{Effect, Input, Push},
        rng::Rng,
    },
    message::{Message, Topic},
    time::Millis,
};

use crate::{
    accounts::BEGIN, figures::Values, node::Id, queue::Queue, tally::AROUND, world::Delay,
};

/// Size of a short post's delta in bytes.
pub const DELTA: u64 = 450;

/// Nodes that follow one account.
#[derive(Debug)]
pub struct Swarm {
    nodes: Vec<Push<Id>>,
    wake_at: Vec<Option<Millis>>,
    links: BTreeSet<(Id, Id)>,
    queue: Queue<(Id, Input<Id>)>,
    delay: Delay,
    account: Account,
    sent: Sent,
    /// Arrival time and hop count of the current announcement at each node.
    got: BTreeMap<Id, (Millis, u32)>,
}

/// Traffic counters.
#[derive(Clone, Copy, Debug, Default)]
pub struct Sent {
    /// Copies of announcements.
    pub copies: u64,
    /// Other messages.
    pub words: u64,
    /// Total bytes at the IP level.
    pub bytes: u64,
}

/// Propagation statistics for one announcement.
#[derive(Clone, Debug, Default)]
pub struct Spread {
    /// Nodes reached, excluding the author.
    pub reached: usize,
    /// Latency to each node in milliseconds.
    pub after: Values,
    /// Hop count to each node.
    pub hops: Values,
    /// Traffic that the announcement caused.
    pub sent: Sent,
}

/// Random links among `nodes` nodes, `degree` for each on average.
#[must_use]
pub fn random_links(nodes: usize, degree: usize) -> Vec<Vec<Id>> {
    let mut dice = Rng::new(74);
    let links = |id: Id| {
        // A ring keeps the graph connected.
        let mut peers = vec![(id + 1) % nodes as Id];
        peers.extend((1..degree / 2).map(|_| dice.below(nodes as u64) as Id));
        peers
    };
    (0..nodes as Id).map(links).collect()
}

impl Swarm {
    /// Creates a swarm in which each node has these links.
    #[must_use]
    pub fn new(links: &[Vec<Id>], delay: Delay, account: Account, seed: u64) -> Self {
        let nodes = links.len();
        let mut swarm = Self {
            nodes: (0..nodes as u64)
                .map(|at| Push::new(at * 77 + seed))
                .collect(),
            wake_at: vec![None; nodes],
            links: BTreeSet::new(),
            queue: Queue::new(BEGIN),
            delay,
            account,
            sent: Sent::default(),
            got: BTreeMap::new(),
        };
        for id in 0..nodes as Id {
            let known = Vec::new();
            swarm.input(id, Input::Join { account, known });
        }
        for (id, peers) in (0..).zip(links) {
            peers.iter().for_each(|peer| swarm.connect(id, *peer));
        }
        swarm
    }

    fn connect(&mut self, a: Id, b: Id) {
        if a == b || !self.links.insert((a.min(b), a.max(b))) {
            return;
        }
        for (one, peer) in [(a, b), (b, a)] {
            self.input(one, Input::Connected(peer));
            let joined = vec![Topic::of(self.account)];
            let left = Vec::new();
            self.later(peer, one, Input::Interests { peer, joined, left });
        }
    }

    fn later(&mut self, from: Id, to: Id, input: Input<Id>) {
        let delay = match self.delay {
            Delay::Fixed(delay) => delay,
            Delay::Between(least, most) => {
                let a = u64::from(from.min(to));
                let b = u64::from(from.max(to));
                least + Rng::new((a << 32 | b) * 2 + 1).roll() % (most - least + 1)
            }
        };
        self.queue.at(self.queue.now() + delay, (to, input));
    }

    fn input(&mut self, id: Id, input: Input<Id>) {
        let now = self.queue.now();
        for effect in self.nodes[id as usize].handle(input, now) {
            self.effect(id, effect);
        }
        let wake = self.nodes[id as usize].wake();
        let planned = &mut self.wake_at[id as usize];
        if let Some(at) = wake.filter(|at| planned.is_none_or(|planned| *at < planned)) {
            *planned = Some(at);
            self.queue.at(at, (id, Input::Wake));
        }
    }

    fn effect(&mut self, id: Id, effect: Effect<Id>) {
        match effect {
            Effect::News(to, news) => {
                self.sent.copies += 1;
                let record = news.record().get().to_bytes();
                let delta = None;
                let size = Message::News { record, delta }.to_bytes().len() as u64;
                self.sent.bytes += size + DELTA + AROUND;
                self.later(id, to, Input::News { peer: id, news });
            }
            Effect::Send(to, message) => {
                self.sent.words += 1;
                self.sent.bytes += message.to_bytes().len() as u64 + AROUND;
                let peer = id;
                let input = match message {
                    Message::Have(entries) => Input::Have { peer, entries },
                    Message::Graft(entries) => Input::Graft { peer, entries },
                    Message::Prune(topics) => Input::Prune { peer, topics },
                    Message::Sum(sum) => Input::Sum { peer, sum },
                    _ => return,
                };
                self.later(id, to, input);
            }
            Effect::Deliver(from, _) => {
                let now = self.queue.now();
                let hops = self.got.get(&from).map_or(0, |(_, hops)| *hops);
                self.got.entry(id).or_insert((now, hops + 1));
            }
            Effect::Recall(..) | Effect::Ask(..) => {}
        }
    }

    /// Advances the simulation by `time`.
    pub fn run(&mut self, time: Millis) {
        let until = self.queue.now() + time;
        while let Some((id, input)) = self.queue.next(until) {
            if matches!(input, Input::Wake) {
                let planned = &mut self.wake_at[id as usize];
                if *planned != Some(self.queue.now()) {
                    continue;
                }
                *planned = None;
            }
            self.input(id, input);
        }
    }

    /// Traffic so far.
    #[must_use]
    pub fn sent(&self) -> Sent {
        self.sent
    }

    /// Mean links per node.
    #[must_use]
    pub fn degree(&self) -> f64 {
        self.links.len() as f64 * 2.0 / self.nodes.len() as f64
    }

    /// Publishes from the first node. Subtracts `idle` bytes of background traffic for the same
    /// period.
    pub fn publish(&mut self, announcement: &Arc<Announcement>, time: Millis, idle: u64) -> Spread {
        let begin = self.queue.now();
        let before = self.sent;
        self.got.clear();
        self.got.insert(0, (begin, 0));
        self.input(0, Input::Publish(Arc::clone(announcement)));
        self.run(time);
        let mut spread = Spread {
            reached: self.got.len() - 1,
            sent: Sent {
                copies: self.sent.copies - before.copies,
                words: self.sent.words - before.words,
                bytes: (self.sent.bytes - before.bytes).saturating_sub(idle),
            },
            ..Spread::default()
        };
        for (at, hops) in self.got.values().filter(|(_, hops)| *hops > 0) {
            spread.after.push((at - begin) as f64);
            spread.hops.push(f64::from(*hops));
        }
        spread
    }
}
