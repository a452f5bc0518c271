//! Everyday actions take no more work in a large account.

use std::{collections::BTreeMap, ops::Range, time::Duration};

use ourspace_node::{
    api::{Authors, IdRange},
    publishing::publish::publish,
    reading::item_ref,
    sync::follows,
};
use ourspace_protocol::{
    account::Account,
    feed::{
        error::Budget,
        model::{About, Follow, Followee, Item, ItemId, Kind, Stamped, Target},
        set::Changes,
        tree::merge,
    },
};
use ourspace_testkit::{
    client::Client,
    everyday::{ACTIONS, PAGES, act},
};

use crate::{
    nodes::{Node, until},
    support::Shell,
};

fn account(number: u32) -> Account {
    let mut bytes = [0; 20];
    bytes[3..7].copy_from_slice(&(number + 1).to_le_bytes());
    Account(bytes)
}

fn item(kind: Kind, number: u32) -> Item {
    let id = ItemId::of_import(&format!("{kind:?} {number}"));
    let mut item = Item::new(
        id,
        1_600_000_000_000 + u64::from(number) * 60_000,
        if kind == Kind::Like { "" } else { "A post" },
    );
    item.kind = kind;
    item.about = (kind != Kind::Post).then(|| About {
        target: Target::Item(account(1_000_000 + number % 50), id),
        thread: None,
        value: None,
    });
    item
}

/// Adds a post, a like and a follow for each number. Each of the followed accounts has a reply.
fn grow(user: &Node, numbers: Range<u32>) {
    let node = user.daemon().node();
    let row = Stamped {
        value: Follow {
            following: true,
            title: None,
        },
        written: node.now(),
    };
    let changes = Changes {
        items: numbers
            .clone()
            .flat_map(|number| [Kind::Post, Kind::Like].map(|kind| item(kind, number)))
            .collect(),
        follows: numbers
            .clone()
            .map(|number| (Followee::Account(account(number)), row.clone()))
            .collect(),
        ..Changes::default()
    };
    publish(node.home(), node.now(), |_| Ok(changes)).unwrap();
    follows::reconcile(node.home()).unwrap();
    node.home()
        .store()
        .write(|writer| {
            numbers.into_iter().try_for_each(|number| {
                let author = account(number);
                let changes = Changes {
                    items: vec![item(Kind::Reply, number)],
                    ..Changes::default()
                };
                let paths =
                    merge(&mut writer.feed(author)?, author, &changes, Budget::OWN).unwrap();
                writer.update_tree(author, &paths).map(drop)
            })
        })
        .unwrap();
}

/// The SQL steps of each action and page, with the statement that takes the most. Each is the least of three
/// rounds over all of them, so that a burst of background work cannot cover every sample of one.
fn costs(user: &Node, first: usize) -> BTreeMap<&'static str, (u64, String)> {
    let client = Client::sign_in(&user.app).unwrap();
    let store = user.daemon().node().home().store();
    store.take_steps().unwrap();
    until("the new follows are joined", || {
        std::thread::sleep(Duration::from_millis(500));
        store.take_steps().unwrap().is_empty()
    });
    let cost = |name: &str, number| {
        store.take_steps().unwrap();
        if name.starts_with('/') {
            client.get(name).unwrap();
        } else {
            act(&client, name, number).unwrap();
        }
        let steps = store.take_steps().unwrap();
        (
            steps.values().sum(),
            steps.into_iter().max_by_key(|(_, count)| *count).unwrap().0,
        )
    };
    let mut least = BTreeMap::new();
    // The pages go first, because an action empties caches that they use.
    for names in [&PAGES[..], &ACTIONS[..]] {
        for number in first..first + 3 {
            for &name in names {
                let sample = cost(name, number);
                if least.get(name).is_none_or(|best| sample < *best) {
                    least.insert(name, sample);
                }
            }
        }
    }
    least
}

#[test]
fn ten_times_the_account_takes_no_more_sql_steps() {
    let user = Node::in_process(Shell::new());
    grow(&user, 0..200);
    let usual = costs(&user, 0);
    grow(&user, 200..2_000);
    let mut grown = costs(&user, 10);
    grown.retain(|name, (steps, _)| *steps > usual[name].0 * 2 + 2_000);
    assert!(
        grown.is_empty(),
        "{grown:#?} {:?}",
        Vec::from_iter(grown.keys().map(|name| usual[name].0))
    );
    let client = Client::sign_in(&user.app).unwrap();
    for (page, has_more) in [(9, true), (10, false), (11, true)] {
        let html = client.get(&format!("/people?page={page}")).unwrap();
        assert_eq!(html.contains("/people?page="), has_more, "{page}");
    }
    numbers_the_newest_posts_first(&user);
    assert!(!client.get("/search?q=zebr").unwrap().contains("Zebra"));
    user.shell.run(&["profile", "--name", "Zebra"]).ok();
    assert!(client.get("/search?q=zebr").unwrap().contains("Zebra"));
    let names = user
        .daemon()
        .node()
        .snapshot()
        .unwrap()
        .known_names_where(|one| one.may_contain("zebr"))
        .unwrap();
    assert_eq!(names.len(), 1);
}

fn numbers_the_newest_posts_first(user: &Node) {
    let node = user.daemon().node();
    let numbered = || {
        let range = IdRange {
            after: 0,
            before: i64::MAX,
            is_ascending: false,
            limit: 10_000,
        };
        node.snapshot()
            .unwrap()
            .numbered_timeline(Authors::Profile(node.account()), range, |_| true)
            .unwrap()
    };
    while node.numeric_ids().number_posts().unwrap() {}
    let first = numbered();
    assert!((100..1_500).contains(&first.len()));
    assert!(
        !node
            .snapshot()
            .unwrap()
            .lacks_ids_above(first[99].0)
            .unwrap()
    );
    while node.numeric_ids().number_older_posts().unwrap() {}
    let all = numbered();
    assert_eq!((all.len(), &all[..100]), (2_012, &first[..100]));
}

#[test]
fn finding_a_post_by_its_id_and_searching_after_a_follow_take_no_more_sql_steps() {
    let user = Node::in_process(Shell::new());
    let node = user.daemon().node();
    let store = node.home().store();
    let [usual, large] = [0..200, 200..2_000].map(|numbers| {
        grow(&user, numbers.clone());
        let names = || {
            node.snapshot()
                .unwrap()
                .known_names_where(|_| true)
                .unwrap()
                .len()
        };
        let samples = (0..3).map(|round| {
            let before = names();
            follows::follow(
                node.home(),
                node.now(),
                account(numbers.end + 5_000 + round),
                Default::default(),
            )
            .unwrap();
            until("the follow is joined", || {
                std::thread::sleep(Duration::from_millis(500));
                store.take_steps().unwrap().is_empty()
            });
            assert_eq!(names(), before + 1);
            let id = item(Kind::Reply, numbers.start).id;
            let found = item_ref::item(node.home(), &id.to_string()[..8]).unwrap();
            assert_eq!(found, (account(numbers.start), id));
            store.take_steps().unwrap().values().sum::<u64>()
        });
        samples.min().unwrap()
    });
    assert!(large < usual * 3 / 2, "{usual} and {large} steps");
}

#[test]
fn a_public_follow_beyond_the_limit_is_refused() {
    let shell = Shell::new();
    let home = ourspace_node::Home::open(&shell.home()).unwrap();
    let now = std::time::UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
    let row = Stamped {
        value: Follow {
            following: true,
            title: None,
        },
        written: now,
    };
    let follows = (1..10_000)
        .map(|number| (Followee::Account(account(number)), row.clone()))
        .collect();
    publish(&home, now, |_| {
        Ok(Changes {
            follows,
            ..Changes::default()
        })
    })
    .unwrap();
    let follow = |number| follows::follow(&home, now, account(number), Default::default());
    follow(10_000).unwrap();
    follow(1).unwrap();
    assert!(
        follow(10_001)
            .unwrap_err()
            .to_string()
            .contains("at most 10000")
    );
    follows::unfollow(&home, now + 5, account(7)).unwrap();
    follows::follow(&home, now + 10, account(10_001), Default::default()).unwrap();
    let reader = home.store().read().unwrap();
    let feed = reader.feed(home.account().unwrap()).unwrap();
    assert_eq!(
        Vec::from_iter((1..=10_001).filter(|number| !feed.is_following(account(*number)).unwrap())),
        [7]
    );
}

#[test]
fn the_onion_addresses_of_a_follow_are_read_without_those_of_the_others() {
    let shell = Shell::new();
    let home = ourspace_node::Home::open(&shell.home()).unwrap();
    let [usual, large] = [0..200, 200..2_000].map(|mut numbers| {
        let urls = ["https://blog.example/".to_owned()];
        home.store()
            .write(|writer| {
                numbers.try_for_each(|number| writer.put_locations(account(number), &urls))
            })
            .unwrap();
        home.store().take_steps().unwrap();
        // Steps are sampled in tens, so ten calls count those of one exactly.
        for _ in 0..10 {
            ourspace_node::sync::tor::onions_of(&home, account(7)).unwrap();
        }
        home.store().take_steps().unwrap().values().sum::<u64>()
    });
    assert!(usual > 0 && large < 2 * usual, "{usual} {large}");
}

mod slow {
    use super::*;

    #[test]
    fn a_returning_author_is_found_through_a_common_peer_among_many_absent_ones() {
        let [mut author, mut follower] = [(); 2].map(|()| Node::in_process(Shell::new()));
        author.stop();
        // Accounts are joined in order, and the first few get quick retries.
        grow(&follower, 0..200);
        follower.shell.run(&["follow", &author.account]).ok();
        follower.stop();
        follower.start();
        let peer = Node::in_process(Shell::new());
        follower.dial(&peer);
        // By then its first search for each has failed, and the next is an hour away.
        std::thread::sleep(Duration::from_secs(30));
        author.post(&["Back again"]);
        author.start();
        author.dial(&peer);
        until("the post", || {
            follower.texts(&author.account) == ["Back again"]
        });
    }
}
