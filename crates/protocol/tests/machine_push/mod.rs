//! Broadcast simulation in virtual time: coverage, duplicates and latency.

mod world;

use std::{collections::BTreeSet, sync::Arc};

use ourspace_protocol::{
    announcement::Announcement,
    machine::push::{Effect, Input, Known, Push},
    message::{Message, Topic},
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

use self::world::{DELAY, Peer, World};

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

/// The author and two followers, of which node 2 hears from the author only through node 1.
fn relayed(author: &TestKey) -> World {
    let mut world = World::new(3, 2, author.address());
    // Past the first checksums, which would repair anything.
    world.run(NOW + 11_000);
    for (one, peer) in [(0, 2), (2, 0)] {
        let topics = vec![Topic::of(author.address())];
        world.input(one, Input::Prune { peer, topics });
    }
    world
}

#[test]
fn a_follower_that_pruned_the_author_does_not_depend_on_its_relay() {
    let author = TestKey::named("author");
    let mut world = relayed(&author);
    world.mute.insert(1);
    let (_, delays) = publish(&mut world, announcement(&author, 1));
    assert!(delays[1] <= 1_000, "{delays:?}");
}

#[test]
fn a_relay_that_unsubscribes_is_replaced_and_what_it_dropped_is_recovered() {
    let author = TestKey::named("author");
    let mut world = relayed(&author);
    let dropped = announcement(&author, 1);
    world.input(1, Input::Leave(author.address()));
    world.mute.insert(0);
    world.input(0, Input::Publish(Arc::clone(&dropped)));
    world.run(world.now + 500);
    world.mute.clear();
    let unsubscribed = Input::Interests {
        peer: 1,
        joined: Vec::new(),
        left: vec![Topic::of(author.address())],
    };
    world.input(2, unsubscribed);
    assert_eq!(world.nodes[2].branches(), BTreeSet::from([0]));
    world.run(world.now + 2_000);
    assert!(world.got.contains_key(&(2, dropped.record().digest())));
}
