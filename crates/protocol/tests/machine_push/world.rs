//! A network of gossip state machines in virtual time.

use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use ourspace_protocol::{
    account::Account,
    machine::{
        push::{Effect, Input, Push},
        rng::Rng,
    },
    message::{Message, Topic},
    time::Millis,
};
use ourspace_testkit::signing::NOW;

/// One-way link latency.
pub(super) const DELAY: Millis = 50;

pub(super) type Peer = usize;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct At(std::cmp::Reverse<(Millis, u64)>);

/// Simulated nodes and the messages in flight between them.
pub(super) struct World {
    pub(super) nodes: Vec<Push<Peer>>,
    /// The next deadline of each node.
    timers: BTreeSet<(Millis, Peer)>,
    pub(super) links: BTreeSet<(Peer, Peer)>,
    queue: BinaryHeap<At>,
    events: BTreeMap<u64, (Peer, Input<Peer>)>,
    number: u64,
    pub(super) now: Millis,
    /// Time at which each node first received each record.
    pub(super) got: BTreeMap<(Peer, [u8; 32]), Millis>,
    pub(super) received: u64,
    pub(super) words: u64,
    pub(super) mute: BTreeSet<Peer>,
}

impl World {
    /// Unconnected nodes that follow `account`.
    pub(super) fn apart(number: usize, account: Account) -> Self {
        let mut world = Self {
            nodes: (0..number)
                .map(|seed| Push::new(seed as u64 * 77 + 5))
                .collect(),
            timers: BTreeSet::new(),
            links: BTreeSet::new(),
            queue: BinaryHeap::new(),
            events: BTreeMap::new(),
            number: 0,
            now: NOW,
            got: BTreeMap::new(),
            received: 0,
            words: 0,
            mute: BTreeSet::new(),
        };
        for peer in 0..number {
            world.input(
                peer,
                Input::Join {
                    account,
                    known: Vec::new(),
                },
            );
        }
        world
    }

    pub(super) fn new(number: usize, degree: usize, account: Account) -> Self {
        let mut world = Self::apart(number, account);
        let mut rng = Rng::new(9);
        for peer in 0..number {
            // A ring keeps the graph connected; the other links are random.
            world.connect(peer, (peer + 1) % number, account);
            for _ in 1..degree / 2 {
                let other = usize::try_from(rng.below(number as u64)).unwrap();
                if other != peer {
                    world.connect(peer, other, account);
                }
            }
        }
        world
    }

    pub(super) fn connect(&mut self, a: Peer, b: Peer, account: Account) {
        if !self.links.insert((a.min(b), a.max(b))) {
            return;
        }
        for (one, other) in [(a, b), (b, a)] {
            self.input(one, Input::Connected(other));
            let joined = vec![Topic::of(account)];
            self.later(
                one,
                Input::Interests {
                    peer: other,
                    joined,
                    left: Vec::new(),
                },
            );
        }
    }

    fn later(&mut self, to: Peer, input: Input<Peer>) {
        self.number += 1;
        self.events.insert(self.number, (to, input));
        self.queue
            .push(At(std::cmp::Reverse((self.now + DELAY, self.number))));
    }

    pub(super) fn input(&mut self, peer: Peer, input: Input<Peer>) {
        let node = &mut self.nodes[peer];
        if let Some(at) = node.wake() {
            self.timers.remove(&(at, peer));
        }
        let effects = node.handle(input, self.now);
        self.timers.extend(node.wake().map(|at| (at, peer)));
        for effect in effects {
            match effect {
                Effect::Deliver(_, news) => {
                    self.got
                        .entry((peer, news.record().digest()))
                        .or_insert(self.now);
                }
                Effect::News(..) | Effect::Send(_, Message::Have(_))
                    if self.mute.contains(&peer) => {}
                Effect::News(to, news) => {
                    self.received += 1;
                    self.later(to, Input::News { peer, news });
                }
                Effect::Send(to, Message::Have(entries)) => {
                    self.words += 1;
                    self.later(to, Input::Have { peer, entries });
                }
                Effect::Send(to, Message::Graft(entries)) => {
                    self.later(to, Input::Graft { peer, entries })
                }
                Effect::Send(to, Message::Prune(topics)) => {
                    self.later(to, Input::Prune { peer, topics })
                }
                Effect::Send(to, Message::Sum(sum)) => self.later(to, Input::Sum { peer, sum }),
                Effect::Send(..) | Effect::Ask(..) | Effect::Recall(..) => {}
            }
        }
    }

    /// Advances the simulation to `until`.
    pub(super) fn run(&mut self, until: Millis) {
        loop {
            let arrival = self.queue.peek().map(|At(at)| at.0.0);
            let wake = self.timers.first().copied();
            let next = [arrival, wake.map(|(at, _)| at)]
                .into_iter()
                .flatten()
                .min();
            let Some(next) = next.filter(|next| *next <= until) else {
                break;
            };
            self.now = self.now.max(next);
            if arrival == Some(next) {
                let Some(At(at)) = self.queue.pop() else {
                    break;
                };
                if let Some((to, input)) = self.events.remove(&at.0.1) {
                    self.input(to, input);
                }
            } else if let Some((_, peer)) = wake {
                self.input(peer, Input::Wake);
            }
        }
        self.now = until;
    }
}
