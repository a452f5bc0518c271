//! Broadcast simulation in virtual time: coverage, duplicates and latency.

use std::{
    collections::{BTreeMap, BTreeSet, BinaryHeap},
    sync::Arc,
};

use ourspace_protocol::{
    account::Account,
    announcement::Announcement,
    machine::{
        push::{Effect, Input, Known, Push},
        rng::Rng,
    },
    message::{Message, Topic},
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

/// One-way link latency.
const DELAY: Millis = 50;

type Peer = usize;

#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct At(std::cmp::Reverse<(Millis, u64)>);

/// Simulated nodes and the messages in flight between them.
struct World {
    nodes: Vec<Push<Peer>>,
    links: BTreeSet<(Peer, Peer)>,
    queue: BinaryHeap<At>,
    events: BTreeMap<u64, (Peer, Input<Peer>)>,
    number: u64,
    now: Millis,
    /// Time at which each node first received each record.
    got: BTreeMap<(Peer, [u8; 32]), Millis>,
    received: u64,
    words: u64,
    mute: BTreeSet<Peer>,
}

impl World {
    /// Unconnected nodes that follow `account`.
    fn apart(number: usize, account: Account) -> Self {
        let mut world = Self {
            nodes: (0..number)
                .map(|seed| Push::new(seed as u64 * 77 + 5))
                .collect(),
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

    fn new(number: usize, degree: usize, account: Account) -> Self {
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

    fn connect(&mut self, a: Peer, b: Peer, account: Account) {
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

    fn input(&mut self, peer: Peer, input: Input<Peer>) {
        let effects = self.nodes[peer].handle(input, self.now);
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
    fn run(&mut self, until: Millis) {
        loop {
            let arrival = self.queue.peek().map(|At(at)| at.0.0);
            let wake = (0..self.nodes.len())
                .filter_map(|peer| Some((self.nodes[peer].wake()?, peer)))
                .min();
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

fn announcement(author: &TestKey, number: u64) -> Arc<Announcement> {
    let mut record = record(author);
    record.timestamp = NOW + number;
    let bytes = sign_record(record, None, author).to_bytes();
    let context = Context {
        now: NOW + number,
        highest_epoch: 0,
    };
    let verified = verify(&bytes, context, &mut KnownGrants::new()).unwrap();
    Arc::new(Announcement::of(verified, None).unwrap())
}

/// Publishes at node 0. Returns the number of recipients and their sorted delays.
fn publish(world: &mut World, announcement: Arc<Announcement>) -> (usize, Vec<Millis>) {
    let begin = world.now;
    let digest = announcement.record().digest();
    world.input(0, Input::Publish(announcement));
    world.run(begin + 300_000);
    let mut delays: Vec<_> = world
        .got
        .iter()
        .filter(|((_, got), _)| *got == digest)
        .map(|(_, at)| at - begin)
        .collect();
    delays.sort_unstable();
    (delays.len(), delays)
}

#[test]
fn announcement_reaches_every_node_about_once() {
    let author = TestKey::named("author");
    let mut world = World::new(200, 20, author.address());
    world.run(NOW + 5_000);
    let mut last = 0;
    for number in 0..12 {
        let before = world.received;
        let (reached, delays) = publish(&mut world, announcement(&author, number));
        assert_eq!(reached, 199);
        last = world.received - before;
        assert!(delays[197] <= 500, "{delays:?}");
        if number == 0 {
            assert!(last > 400, "the first flood makes the tree: {last}");
        }
    }
    println!("{last} for 199, {} words", world.words);
    assert!(last <= 199 * 105 / 100, "{last} copies for 199 nodes");
}

#[test]
fn announcement_reaches_all_followers_in_a_star_topology() {
    let author = TestKey::named("author");
    let mut world = World::apart(100, author.address());
    for follower in 1..100 {
        world.connect(0, follower, author.address());
    }
    world.run(NOW + 5_000);
    for number in 0..3 {
        let (reached, delays) = publish(&mut world, announcement(&author, number));
        assert_eq!(reached, 99);
        assert_eq!(delays[98], DELAY, "{delays:?}");
    }
}

#[test]
fn non_forwarding_nodes_delay_delivery_only_briefly() {
    let author = TestKey::named("author");
    let mut world = World::new(200, 20, author.address());
    world.run(NOW + 5_000);
    for number in 0..5 {
        publish(&mut world, announcement(&author, number));
    }
    world.mute = (1..200).step_by(5).collect();
    let (reached, delays) = publish(&mut world, announcement(&author, 9));
    assert_eq!(reached, 199);
    assert!(delays[195] <= 3_000, "{delays:?}");
    // The next announcement uses the repaired tree.
    let (_, delays) = publish(&mut world, announcement(&author, 10));
    println!("{delays:?}");
    assert!(delays[190] <= 1_000, "{delays:?}");
}

#[test]
fn tree_is_repaired_after_node_loss_before_the_next_announcement() {
    let author = TestKey::named("author");
    let mut world = World::new(100, 12, author.address());
    world.run(NOW + 5_000);
    for number in 0..5 {
        publish(&mut world, announcement(&author, number));
    }
    let links: Vec<_> = world.links.iter().copied().collect();
    for (a, b) in links {
        for (one, other) in [(a, b), (b, a)] {
            if other % 4 == 1 {
                world.input(one, Input::Gone(other));
            }
        }
    }
    world.mute = (1..100).step_by(4).collect();
    world.run(world.now + 1_000);
    let (_, _) = publish(&mut world, announcement(&author, 9));
    let digest = announcement(&author, 9).record().digest();
    for peer in (1..100).filter(|peer| peer % 4 != 1) {
        assert!(world.got.contains_key(&(peer, digest)), "{peer}");
    }
}

#[test]
fn stale_and_duplicate_announcements_are_not_forwarded() {
    let author = TestKey::named("author");
    let mut node: Push<Peer> = Push::new(3);
    let account = author.address();
    node.handle(
        Input::Join {
            account,
            known: Vec::new(),
        },
        NOW,
    );
    for peer in 0..4 {
        node.handle(Input::Connected(peer), NOW);
        let joined = vec![Topic::of(account)];
        node.handle(
            Input::Interests {
                peer,
                joined,
                left: Vec::new(),
            },
            NOW,
        );
    }
    let old = announcement(&author, 1);
    let new = announcement(&author, 2);
    let first = node.handle(
        Input::News {
            peer: 0,
            news: Arc::clone(&new),
        },
        NOW,
    );
    assert!(
        first
            .iter()
            .any(|effect| matches!(effect, Effect::Deliver(0, _)))
    );
    assert_eq!(node.handle(Input::News { peer: 1, news: old }, NOW), []);
    let again = node.handle(Input::News { peer: 2, news: new }, NOW);
    assert_eq!(
        again,
        [Effect::Send(2, Message::Prune(vec![Topic::of(account)]))]
    );
    // Announcements of accounts that are not followed are ignored.
    let stranger = TestKey::named("stranger");
    assert_eq!(
        node.handle(
            Input::News {
                peer: 1,
                news: announcement(&stranger, 1)
            },
            NOW
        ),
        []
    );
}

#[test]
fn newly_connected_peer_promptly_gets_the_missed_announcement() {
    let author = TestKey::named("author");
    let mut world = World::new(2, 2, author.address());
    world.run(NOW + 5_000);
    for (one, other) in [(0, 1), (1, 0)] {
        world.input(one, Input::Gone(other));
    }
    world.links.clear();
    let (reached, _) = publish(&mut world, announcement(&author, 1));
    assert_eq!(reached, 0);
    let begin = world.now;
    world.connect(0, 1, author.address());
    world.run(begin + 60_000);
    let digest = announcement(&author, 1).record().digest();
    let after = world.got[&(1, digest)] - begin;
    assert!(after <= 1_000, "{after} ms");
    // A record that was already stored at startup is announced too.
    let account = author.address();
    let missed = announcement(&author, 2);
    world.input(0, Input::Leave(account));
    let known = vec![Known {
        signer: missed.record().signer(),
        order: missed.record().order(),
    }];
    world.input(0, Input::Join { account, known });
    let (reached, delays) = publish(&mut world, missed);
    assert_eq!(reached, 1);
    assert!(delays[0] <= 1_000, "{delays:?}");
}

/// A mirror gets the record from a web host and is its peers' only source.
#[test]
fn record_learned_out_of_band_is_propagated_to_peers() {
    let author = TestKey::named("author");
    let mut world = World::new(5, 2, author.address());
    for peer in 2..4 {
        world.connect(0, peer, author.address());
    }
    world.run(NOW + 3_000);
    let begin = world.now;
    let news = announcement(&author, 1);
    world.input(0, Input::Learnt(Arc::clone(&news)));
    world.run(begin + 60_000);
    let digest = news.record().digest();
    for peer in 1..5 {
        let after = world.got[&(peer, digest)] - begin;
        assert!(after <= 1_500, "{peer}: {after} ms");
    }
}

#[test]
fn forwarding_peer_becomes_a_swarm_member() {
    let author = TestKey::named("alice");
    let account = author.address();
    let mut node: Push<Peer> = Push::new(1);
    let known = Vec::new();
    node.handle(Input::Join { account, known }, NOW);
    node.handle(Input::Connected(7), NOW);
    assert!(node.members(account).is_empty());
    let news = announcement(&author, 1);
    node.handle(Input::News { peer: 7, news }, NOW);
    assert_eq!(node.members(account), [7]);
}

#[test]
fn author_flood_is_throttled_but_the_newest_record_is_forwarded() {
    let author = TestKey::named("author");
    let flood: Vec<_> = (0..2_500)
        .map(|number| announcement(&author, number))
        .collect();
    // Floods from a peer that ignores the rate limit, and from the local user.
    let ways: [fn(_) -> _; 2] = [|news| Input::News { peer: 3, news }, Input::Publish];
    for way in ways {
        let mut world = World::apart(4, author.address());
        world.connect(0, 1, author.address());
        world.connect(1, 2, author.address());
        world.run(NOW + 20_000);
        for news in &flood {
            world.input(0, way(Arc::clone(news)));
            world.run(world.now + 1);
        }
        world.run(world.now + 2_000);
        assert!(world.received < 2 * 1_100, "{}", world.received);
        let newest = flood[2_499].record().digest();
        assert!(world.got.contains_key(&(2, newest)));
        // Latency returns to normal shortly afterwards.
        let (_, delays) = publish(&mut world, announcement(&author, 9_999));
        assert!(delays.iter().all(|after| *after <= 2 * DELAY), "{delays:?}");
    }
}

/// A full mesh of sixty nodes that connected to the author last, with a fully pruned tree.
fn grown(author: &TestKey) -> World {
    let mut world = World::apart(60, author.address());
    for one in (0..60).rev() {
        (one + 1..60).for_each(|other| world.connect(one, other, author.address()));
    }
    world.run(NOW + 5_000);
    for number in 0..3 {
        publish(&mut world, announcement(author, number));
    }
    world
}

#[test]
fn grafting_onto_the_author_does_not_delay_other_followers() {
    let author = TestKey::named("author");
    let mut world = grown(&author);
    for peer in 50..60 {
        let entries = vec![(Topic::of(author.address()), None)];
        world.input(0, Input::Graft { peer, entries });
    }
    let (_, delays) = publish(&mut world, announcement(&author, 9));
    assert!(delays[58] <= 500, "{delays:?}");
}

#[test]
fn lost_branch_is_replaced_regardless_of_branch_count() {
    let node = &mut grown(&TestKey::named("author")).nodes[0];
    let before = node.branches();
    assert!(before.len() > 10);
    node.handle(Input::Gone(*before.first().unwrap()), NOW);
    assert_eq!(node.branches().len(), before.len());
}
