//! A popular post keeps its replies: what holders archive, and what its author and late readers get from them.

use std::{
    ops::Range,
    sync::{Arc, Mutex},
    time::Duration,
};

use ourspace_node::{
    publishing::compose::{self, Relation},
    sync::follows::{AccountOptions, follow},
    sync::notices::{Letter, echo, notifications, outline, thread},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        error::Budget,
        model::{Item, ItemId, Kind, Target, Tombstone},
        set::Changes,
        tree::merge,
    },
    limits::{MAILBOX_STRANGERS, NOTICE_LIFE},
    thread_sync::POST_NOTICES,
};
use ourspace_testkit::signing::{NOW, TestKey, response, sign_changes};

use crate::{
    notices::{TestNode, Wires, envelope, input, post, start_node, until, waiting},
    setup::Setup,
};

type Post = (Account, ItemId);

struct Scene {
    wires: Arc<Mutex<Wires>>,
    post: Post,
    item: Item,
}

impl Scene {
    /// An author with a post, who is not running.
    fn new() -> (Self, Setup) {
        let author = Setup::of("author");
        let post = (
            author.account(),
            post(&author.home, "What do you think?", Relation::Post),
        );
        let item = author
            .home
            .store()
            .read()
            .unwrap()
            .item(post.0, post.1)
            .unwrap()
            .unwrap();
        let wires = Arc::default();
        (Self { wires, post, item }, author)
    }

    fn merge(&self, setup: &ourspace_node::Home, changes: &Changes) {
        let author = self.post.0;
        let stored = setup.store().write(|writer| {
            let paths = merge(&mut writer.feed(author)?, author, changes, Budget::OWN).unwrap();
            writer.update_tree(author, &paths).map(drop)
        });
        stored.unwrap();
    }

    /// Starts a follower that has the post.
    fn follower(&self, name: &str) -> TestNode {
        let setup = Setup::of(name);
        let items = vec![self.item.clone()];
        self.merge(
            &setup.home,
            &Changes {
                items,
                ..Changes::default()
            },
        );
        start_node(setup, name, &self.wires, Some(self.post.0))
    }

    fn go_offline(&self, name: &str) {
        self.wires
            .lock()
            .unwrap()
            .members
            .get_mut(&self.post.0)
            .unwrap()
            .retain(|one| one != name);
    }

    /// Delivers a reply from each even stranger and a like from each odd one, from 100 subnets.
    async fn flood(&self, node: &TestNode, strangers: Range<u64>) {
        for number in strangers {
            let kind = if number % 2 == 0 {
                Kind::Reply
            } else {
                Kind::Like
            };
            let name = format!("stranger {number}");
            let changes = response(&name, kind, self.post, NOW - 70_000);
            let notice = sign_changes(&TestKey::named(&name), 0, changes, NOW);
            node.inputs
                .send(envelope(notice, self.post.0, number % 100))
                .await
                .unwrap();
        }
    }

    /// The replies and likes that a node counts.
    fn counts(&self, node: &TestNode) -> [u64; 2] {
        let counts = echo(
            &node.home.store().read().unwrap(),
            Account([0; 20]),
            self.post,
        )
        .unwrap();
        [counts.replies, counts.likes]
    }

    fn texts(&self, node: &TestNode) -> Vec<String> {
        let replies = thread(&node.home, self.post.0, self.post.1)
            .unwrap()
            .replies;
        replies
            .into_iter()
            .map(|one| one.item.content.content_text)
            .collect()
    }

    async fn open(&self, node: &TestNode) {
        node.threads.sync(self.post, Duration::from_secs(120)).await;
    }

    async fn meet(&self, node: &TestNode, peer: &str) {
        let met = Letter::Met {
            peer: peer.to_owned(),
            accounts: vec![self.post.0],
        };
        node.inputs.send(met).await.unwrap();
    }

    /// Moves the clock past the life of all notices, and waits until the node has noticed.
    async fn pass_a_month(&self, node: &TestNode) {
        self.wires.lock().unwrap().ahead += NOTICE_LIFE + 3_600_000;
        node.home.changes().notify();
        until("the expiry", || waiting(node, self.post.0) == 0).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn ten_thousand_replies_and_likes_reach_an_author_who_was_off_and_a_late_reader() {
    let (scene, author) = Scene::new();
    let first = scene.follower("first");
    scene.go_offline("first");
    let second = scene.follower("second");
    scene.go_offline("second");
    tokio::join!(
        scene.flood(&first, 0..5_200),
        scene.flood(&second, 5_000..10_000)
    );
    until("the flood", || {
        scene.counts(&first) == [2_600; 2] && scene.counts(&second) == [2_500; 2]
    })
    .await;

    let author = start_node(author, "author", &scene.wires, None);
    let holders = ["first", "second", "author"].map(str::to_owned);
    scene
        .wires
        .lock()
        .unwrap()
        .members
        .insert(scene.post.0, holders.into());
    scene.meet(&first, "author").await;
    until("a crowded mailbox", || waiting(&author, scene.post.0) > 150).await;
    scene.meet(&author, "first").await;
    scene.meet(&author, "second").await;
    until("all at the author", || scene.counts(&author) == [5_000; 2]).await;
    assert!(notifications(&author.home, None, 1_000).unwrap().len() <= MAILBOX_STRANGERS);

    scene.pass_a_month(&author).await;
    scene.go_offline("first");
    scene.go_offline("second");
    let late = scene.follower("late");
    let bytes = || scene.wires.lock().unwrap().thread_bytes;
    let before = bytes();
    scene.open(&late).await;
    assert_eq!(scene.counts(&late), [5_000; 2]);
    let shown = outline(
        &late.home.store().read().unwrap(),
        scene.post.0,
        scene.post.1,
    )
    .unwrap();
    assert_eq!(shown.replies.len(), 5_000);
    let fetched = bytes();
    assert!(
        fetched - before < 10_000 * 500,
        "{} bytes",
        fetched - before
    );
    scene.wires.lock().unwrap().ahead += 61_000;
    scene.open(&late).await;
    assert!(
        (80_000..81_000).contains(&(bytes() - fetched)),
        "only the IDs come again"
    );
    assert_eq!(scene.wires.lock().unwrap().faults, []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_flood_over_the_quota_displaces_only_itself() {
    let (scene, author) = Scene::new();
    let friend = TestKey::named("a friend").address();
    follow(&author.home, NOW, friend, Default::default()).unwrap();
    let author = start_node(author, "author", &scene.wires, None);
    let quota = POST_NOTICES + MAILBOX_STRANGERS;
    for number in 0..quota + 200 {
        author
            .inputs
            .send(input(&format!("spammer {number}"), scene.post, 7))
            .await
            .unwrap();
    }
    // More than the mailbox takes of them.
    for number in 0..300 {
        author
            .inputs
            .send(input(&format!("honest {number}"), scene.post, 100 + number))
            .await
            .unwrap();
    }
    author
        .inputs
        .send(input("a friend", scene.post, 7))
        .await
        .unwrap();
    let has = |name: &str| {
        let key = (TestKey::named(name).address(), ItemId::of_import(name));
        author
            .home
            .store()
            .read()
            .unwrap()
            .notice(scene.post.0, key)
            .unwrap()
            .is_some()
    };
    until("the friend's reply", || has("a friend")).await;
    assert_eq!(scene.counts(&author), [quota as u64 + 1, 0]);
    assert!((0..300).all(|number| has(&format!("honest {number}"))));
    assert_eq!(scene.texts(&author)[0], "by a friend");
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn old_replies_stay_until_they_or_their_post_are_deleted() {
    let (scene, author) = Scene::new();
    let [stale, reader] = ["stale", "reader"].map(|name| scene.follower(name));
    let author = start_node(author, "author", &scene.wires, None);
    for name in ["Ada", "Bob"] {
        author
            .inputs
            .send(input(name, scene.post, 1))
            .await
            .unwrap();
    }
    let all = [&author, &stale, &reader];
    until("both replies", || {
        all.iter().all(|node| scene.counts(node)[0] == 2)
    })
    .await;
    scene.open(&reader).await;
    assert_eq!(
        scene.wires.lock().unwrap().thread_bytes,
        0,
        "the mailbox has a new post's thread"
    );

    scene.go_offline("stale");
    scene.go_offline("reader");
    let deletion = |id| Changes {
        tombstones: vec![Tombstone { id, date: NOW }],
        ..Changes::default()
    };
    let notice = sign_changes(
        &TestKey::named("Bob"),
        0,
        deletion(ItemId::of_import("Bob")),
        NOW,
    );
    author
        .inputs
        .send(envelope(notice, scene.post.0, 1))
        .await
        .unwrap();
    until("the deletion", || scene.counts(&author)[0] == 1).await;
    for node in all {
        scene.pass_a_month(node).await;
    }
    assert_eq!(scene.texts(&reader).len(), 2);
    scene
        .wires
        .lock()
        .unwrap()
        .members
        .get_mut(&scene.post.0)
        .unwrap()
        .push("stale".to_owned());
    for node in [&reader, &author] {
        scene.open(node).await;
        assert_eq!(scene.texts(node), ["by Ada"]);
    }

    // Nobody can push an expired notice.
    reader
        .inputs
        .send(input("Eve", scene.post, 1))
        .await
        .unwrap();
    let target = Target::Item(scene.post.0, scene.post.1);
    let now = NOW + scene.wires.lock().unwrap().ahead;
    let draft = compose::Draft {
        text: "Late".to_owned(),
        relation: Relation::Reply(target),
        ..compose::Draft::default()
    };
    compose::post(&reader.home, now, draft, None).unwrap();
    until("the late reply", || scene.counts(&author)[0] == 2).await;
    assert_eq!(scene.texts(&reader), ["by Ada", "Late"]);

    let dead = Tombstone {
        id: scene.post.1,
        date: NOW,
    };
    scene.merge(
        &reader.home,
        &Changes {
            tombstones: vec![dead],
            ..Changes::default()
        },
    );
    scene.pass_a_month(&reader).await;
    let kept = reader
        .home
        .store()
        .read()
        .unwrap()
        .post_notice_ids(scene.post, 0, 10)
        .unwrap();
    assert_eq!(kept, []);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_quiet_follower_asks_only_its_own_mirror() {
    let (scene, _author) = Scene::new();
    let [mirror, reader] = ["mirror", "reader"].map(|name| scene.follower(name));
    let quiet = AccountOptions {
        quiet: true,
        ..AccountOptions::default()
    };
    follow(&reader.home, NOW, scene.post.0, quiet).unwrap();
    scene.go_offline("reader");
    scene.flood(&mirror, 0..4).await;
    until("the replies", || scene.counts(&mirror) == [2; 2]).await;
    scene.open(&reader).await;
    assert_eq!(scene.wires.lock().unwrap().thread_bytes, 0);
    scene.wires.lock().unwrap().mirrors = vec!["mirror".to_owned()];
    scene.open(&reader).await;
    assert_eq!(scene.counts(&reader), [2; 2]);
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_popular_post_silences_no_other_post_and_a_flood_of_all_is_bounded() {
    let (scene, author) = Scene::new();
    let others = Vec::from_iter((0..8).map(|_| {
        (
            scene.post.0,
            post(&author.home, "And this?", Relation::Post),
        )
    }));
    let author = start_node(author, "author", &scene.wires, None);
    let reply = async |post: Post, count: u64| {
        for number in 0..count {
            let name = format!("{} {number}", post.1);
            author.inputs.send(input(&name, post, 7)).await.unwrap();
        }
        let counted = || echo(&author.home.store().read().unwrap(), Account([0; 20]), post);
        until("the replies", || counted().unwrap().replies == count).await;
        notifications(&author.home, None, 1_000).unwrap()
    };
    reply(scene.post, 800).await;
    let shown = serde_json::to_value(reply(others[0], 10).await).unwrap();
    let is_new = |one: &&serde_json::Value| one.to_string().contains(&others[0].1.to_string());
    assert_eq!(shown.as_array().unwrap().iter().filter(is_new).count(), 10);
    let mut count = 0;
    for post in &others[1..] {
        count = reply(*post, 50).await.len();
    }
    assert_eq!(count, 2 * MAILBOX_STRANGERS);
}
