//! Concurrent publishing by an account's devices: followers show the union, and the devices merge.

use std::collections::BTreeSet;

use crate::{
    filled::{id, item},
    peer,
    peer::{Line, all_blocks, newest, pull, root, served, tell},
    setup::Setup,
};
use futures::executor::block_on;
use ourspace_node::{
    publishing::{compose::lies_at, publish::publish},
    reading::read,
    sync::{
        follows::{AccountOptions, follow},
        mirror::{Applied, Merged, merge, rebuild, take, wanted},
    },
};
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, ItemId, Tombstone},
        set::Changes,
    },
    time::Millis,
};
use ourspace_testkit::signing::{NOW, TestKey};

fn put(setup: &Setup, now: Millis, items: Vec<Item>, dead: &[u32]) {
    let tombstones = dead.iter().map(|n| Tombstone {
        date: now,
        id: id(*n),
    });
    let changes = Changes {
        items,
        tombstones: tombstones.collect(),
        ..Changes::default()
    };
    publish(&setup.home, now, |_| Ok(changes)).unwrap();
}

fn shown(setup: &Setup) -> BTreeSet<String> {
    let (posts, _) = read::home_timeline(&setup.home, None, 1_000).unwrap();
    posts.into_iter().map(|post| post.id.to_string()).collect()
}

/// Merges the heads of `from` into `to`.
fn merge_from(from: &Setup, to: &Setup, now: Millis) -> Merged {
    tell(&from.home, &to.home, to.account());
    let source = served(&from.home);
    let mut line = Line::new(&source);
    let mut done = Merged::Here;
    for head in wanted(&to.home, to.account()).unwrap() {
        done = block_on(merge(&to.home, &head, now, &mut line, &mut |_| {})).unwrap();
    }
    done
}

#[test]
fn new_device_adopts_feed_and_both_devices_publish() {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    let account = phone.account();
    put(&phone, NOW, (1..80).map(item).collect(), &[]);
    // The new device is empty, so it adopts the tree without signing.
    assert_eq!(merge_from(&phone, &laptop, NOW + 1), Merged::Taken);
    assert_eq!(root(&laptop.home, account), root(&phone.home, account));
    assert_eq!(laptop.state().2, 0);
    put(&laptop, NOW + 2, vec![item(100)], &[3]);
    // The laptop's record descends from the phone's, so the phone adopts it.
    assert_eq!(merge_from(&laptop, &phone, NOW + 3), Merged::Taken);
    assert_eq!(root(&laptop.home, account), root(&phone.home, account));
    assert_eq!(phone.state().2, 1, "no record was needed");
    // Both publish concurrently.
    put(&phone, NOW + 10, vec![item(101)], &[]);
    put(&laptop, NOW + 11, vec![item(102)], &[5]);
    let Merged::Published(merged) = merge_from(&laptop, &phone, NOW + 12) else {
        panic!("the phone knows what the laptop does not");
    };
    assert_eq!(shown(&phone).len(), 79 + 3 - 2);
    let record = newest(&phone.home, account);
    assert_eq!(record.record().root, merged);
    assert_eq!(record.record().parents.len(), 2);
    // The laptop adopts the merge, and no more records are signed.
    assert_eq!(merge_from(&phone, &laptop, NOW + 13), Merged::Taken);
    assert_eq!(merge_from(&laptop, &phone, NOW + 14), Merged::Here);
    assert_eq!(root(&laptop.home, account), Some(merged));
    let heads = laptop.home.store().read().unwrap().heads(account).unwrap();
    assert_eq!(heads.frontier().len(), 1);
}

#[test]
fn posts_published_during_merge_are_in_signed_feed() {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    // Many pages, with all posts dated in the past.
    let now = NOW + 80_000_000;
    put(&phone, now, (1..1_500).map(item).collect(), &[]);
    tell(&phone.home, &laptop.home, phone.account());
    let source = served(&phone.home);
    let head = newest(&phone.home, phone.account());
    let fetch = |left: usize, now: Millis, mut write: Option<Item>| {
        let mut line = Line::new(&source);
        line.left = left;
        let mut watch = |_| {
            if let Some(item) = write.take() {
                put(&laptop, now, vec![item], &[7]);
            }
        };
        block_on(merge(&laptop.home, &head, now, &mut line, &mut watch))
    };
    // Publish after an interrupted fetch, and again during the retry.
    assert!(fetch(3, now + 1, None).is_err());
    put(&laptop, now + 2, vec![item(1_500)], &[]);
    let merged = fetch(usize::MAX, now + 3, Some(item(1_501))).unwrap();
    assert!(matches!(merged, Merged::Published(_)), "{merged:?}");
    // The same posts produce the same tree, however they arrived.
    let other = Setup::of("owner");
    let all = (1..1_502).map(item).collect();
    put(&other, now + 3, all, &[]);
    put(&other, now + 3, vec![], &[7]);
    let account = phone.account();
    assert_eq!(shown(&laptop), shown(&other));
    assert_eq!(root(&laptop.home, account), root(&other.home, account));
    assert_eq!(merge_from(&laptop, &phone, now + 4), Merged::Taken);
    assert_eq!(shown(&phone), shown(&other));
}

#[test]
fn feed_locations_propagate_to_all_devices() {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    put(&phone, NOW, vec![item(1)], &[]);
    merge_from(&phone, &laptop, NOW + 1);
    let setup = "https://ada.example/".to_owned();
    let twice = [setup.clone(), setup.clone()];
    assert!(lies_at(&phone.home, NOW + 2, &twice).is_err());
    lies_at(&phone.home, NOW + 2, &twice[..1]).unwrap();
    assert_eq!(merge_from(&phone, &laptop, NOW + 3), Merged::Here);
    put(&laptop, NOW + 4, vec![item(2)], &[]);
    merge_from(&laptop, &phone, NOW + 5);
    for home in [&phone.home, &laptop.home] {
        let record = newest(home, phone.account());
        assert_eq!(record.record().timestamp, NOW + 4);
        assert_eq!(record.record().locations, twice[..1]);
    }
}

#[test]
fn followers_show_union_of_unmerged_heads() {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    let reader = Setup::of("follower");
    let account = phone.account();
    follow(&reader.home, NOW, account, AccountOptions::default()).unwrap();
    put(&phone, NOW, (1..80).map(item).collect(), &[]);
    merge_from(&phone, &laptop, NOW + 1);
    put(&phone, NOW + 10, vec![item(101), item(103)], &[]);
    put(&laptop, NOW + 11, vec![item(102)], &[101, 5]);
    for from in [&phone, &laptop] {
        tell(&from.home, &reader.home, account);
    }
    let of_phone = served(&phone.home);
    let of_laptop = served(&laptop.home);
    for record in wanted(&reader.home, account).unwrap() {
        let from = match record.record().timestamp == NOW + 10 {
            true => &of_phone,
            false => &of_laptop,
        };
        peer::fetch_one(&reader.home, &record, &mut Line::new(from)).unwrap();
    }
    assert!(wanted(&reader.home, account).unwrap().is_empty());
    // The laptop's tombstone overrides the phone's post, though the phone never received it.
    let all = shown(&reader);
    assert_eq!(all.len(), 79 - 1 + 2);
    assert!(all.contains(&id(102).to_string()) && !all.contains(&id(101).to_string()));
    // Each head's directories are stored and served.
    let mirror = served(&reader.home);
    for setup in [&phone, &laptop] {
        let cid = root(&setup.home, account).unwrap();
        let block = ourspace_protocol::dag::load(&mirror, cid);
        assert!(block.is_ok(), "{block:?}");
    }
    // After the merge there is one tree, and the mirror serves all of it.
    merge_from(&laptop, &phone, NOW + 12);
    tell(&phone.home, &reader.home, account);
    let of_phone = served(&phone.home);
    pull(&of_phone, &reader.home, account).unwrap();
    let merged = root(&phone.home, account).unwrap();
    assert_eq!(root(&reader.home, account), Some(merged));
    assert_eq!(
        all_blocks(&served(&reader.home), merged),
        all_blocks(&of_phone, merged)
    );
    let trees = reader.home.store().read().unwrap().trees(account).unwrap();
    assert_eq!(trees.len(), 1);
}

/// The recipient and item of each pending notice.
fn owed(setup: &Setup) -> BTreeSet<(Account, ItemId)> {
    let reader = setup.home.store().read().unwrap();
    let all = reader.owed(NOW + 1_000, 100).unwrap().into_iter();
    all.map(|owed| (owed.target, owed.key.1)).collect()
}

#[test]
fn deletion_notifies_accounts_mentioned_from_another_device() {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    let [friend, other] = ["friend", "other"].map(|name| TestKey::named(name).address());
    let about = |n: u32, mentions: &[Account]| {
        let mut item = item(n);
        item.labels.mentions = mentions.to_vec();
        item
    };
    let all = vec![about(1, &[friend]), about(2, &[friend, other]), item(3)];
    put(&phone, NOW, all, &[]);
    assert_eq!(owed(&phone).len(), 3);
    assert_eq!(merge_from(&phone, &laptop, NOW + 1), Merged::Taken);
    assert!(owed(&laptop).is_empty());
    put(&laptop, NOW + 2, vec![], &[1, 3]);
    assert_eq!(owed(&laptop), BTreeSet::from([(friend, id(1))]));
    // An edit that removes a mention notifies that account.
    let mut edit = about(2, &[friend]);
    edit.written = Some(NOW + 3);
    put(&laptop, NOW + 3, vec![edit], &[]);
    let told = [(friend, id(1)), (friend, id(2)), (other, id(2))];
    assert_eq!(owed(&laptop), BTreeSet::from(told));
}

#[test]
fn merge_leaves_no_redundant_head() {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    let account = phone.account();
    put(&phone, NOW, (1..20).map(item).collect(), &[]);
    merge_from(&phone, &laptop, NOW + 1);
    put(&phone, NOW + 10, vec![item(101)], &[]);
    put(&laptop, NOW + 11, vec![item(102)], &[]);
    // Each merges the other's post, and the phone posts again before it sees the laptop's merge.
    let first = newest(&phone.home, account);
    let of_phone = all_blocks(&served(&phone.home), first.record().root);
    merge_from(&laptop, &phone, NOW + 12);
    take(&laptop.home, std::slice::from_ref(&first)).unwrap();
    let mut line = Line::new(&of_phone);
    let merged = block_on(merge(
        &laptop.home,
        &first,
        NOW + 13,
        &mut line,
        &mut |_| {},
    ));
    assert!(matches!(merged, Ok(Merged::Published(_))));
    put(&phone, NOW + 14, vec![item(103)], &[]);
    // Once the laptop merges this, no node has the tree of its earlier merge.
    let merged = merge_from(&phone, &laptop, NOW + 15);
    assert_eq!(root(&phone.home, account), root(&laptop.home, account));
    assert_eq!(
        merged,
        Merged::Published(root(&phone.home, account).unwrap())
    );
    assert_eq!(merge_from(&laptop, &phone, NOW + 16), Merged::Here);
    for setup in [&phone, &laptop] {
        let heads = setup.home.store().read().unwrap().heads(account).unwrap();
        assert_eq!(heads.frontier().len(), 1);
    }
}

/// Two devices and a follower. Only the second device lacks the newest post.
fn parted() -> (Setup, Setup, Setup) {
    let phone = Setup::of("owner");
    let laptop = Setup::of("owner");
    let ben = Setup::of("ben");
    let account = phone.account();
    follow(&ben.home, NOW, account, AccountOptions::default()).unwrap();
    put(&phone, NOW, (1..40).map(item).collect(), &[]);
    merge_from(&phone, &laptop, NOW + 1);
    put(&phone, NOW + 2, vec![item(100)], &[]);
    tell(&phone.home, &ben.home, account);
    pull(&served(&phone.home), &ben.home, account).unwrap();
    (phone, laptop, ben)
}

#[test]
fn follower_serves_heads_of_both_devices() {
    let (phone, laptop, ben) = parted();
    let account = phone.account();
    // The laptop diverges. Its announcement has a delta, so the post is shown immediately.
    put(&laptop, NOW + 3, vec![item(101)], &[2]);
    let applied = peer::announce(&laptop.home, &ben.home).unwrap();
    assert!(matches!(applied, Applied::Fetch { .. }), "{applied:?}");
    assert!(shown(&ben).contains(&id(101).to_string()));
    pull(&served(&laptop.home), &ben.home, account).unwrap();
    // With both devices offline, a new follower gets everything, as does the laptop on its return.
    let cleo = Setup::of("cleo");
    follow(&cleo.home, NOW, account, AccountOptions::default()).unwrap();
    tell(&ben.home, &cleo.home, account);
    pull(&served(&ben.home), &cleo.home, account).unwrap();
    assert_eq!(shown(&cleo), shown(&ben));
    assert_eq!(shown(&ben).len(), 40);
    let merged = merge_from(&ben, &laptop, NOW + 4);
    assert!(matches!(merged, Merged::Published(_)), "{merged:?}");
    assert_eq!(shown(&laptop), shown(&ben));
}

#[test]
fn follower_rebuilds_merged_tree_from_local_data() {
    let (phone, laptop, ben) = parted();
    let account = phone.account();
    // The laptop merges and goes offline, having sent only announcements.
    put(&laptop, NOW + 3, vec![item(101)], &[]);
    peer::announce(&laptop.home, &ben.home).unwrap();
    merge_from(&ben, &laptop, NOW + 4);
    peer::announce(&laptop.home, &ben.home).unwrap();
    let merged = newest(&ben.home, account);
    assert_eq!(merged.record().parents.len(), 2);
    assert!(rebuild(&ben.home, &merged, 500).unwrap());
    assert_eq!(root(&ben.home, account), root(&laptop.home, account));
    let cleo = Setup::of("cleo");
    follow(&cleo.home, NOW, account, AccountOptions::default()).unwrap();
    tell(&ben.home, &cleo.home, account);
    pull(&served(&ben.home), &cleo.home, account).unwrap();
    assert_eq!(shown(&cleo).len(), 41);
    // Repeat with an edit and deletions, with both versions fully mirrored.
    let mut edited = item(5);
    edited.text = "better".to_owned();
    edited.written = Some(NOW + 6);
    edited.edits = 1;
    put(&phone, NOW + 6, vec![edited], &[7]);
    put(&laptop, NOW + 7, vec![item(102)], &[8]);
    for device in [&phone, &laptop] {
        tell(&device.home, &ben.home, account);
        pull(&served(&device.home), &ben.home, account).unwrap();
    }
    merge_from(&phone, &laptop, NOW + 8);
    tell(&laptop.home, &ben.home, account);
    assert!(rebuild(&ben.home, &newest(&ben.home, account), 500).unwrap());
    assert_eq!(root(&ben.home, account), root(&laptop.home, account));
    assert_eq!(shown(&ben), shown(&laptop));
}

#[test]
fn posts_from_deltas_stay_visible_until_tree_arrives() {
    let [phone, laptop, tablet] = ["owner"; 3].map(Setup::of);
    let ben = Setup::of("ben");
    let account = phone.account();
    follow(&ben.home, NOW, account, AccountOptions::default()).unwrap();
    put(&phone, NOW, (1..40).map(item).collect(), &[]);
    for other in [&laptop, &tablet] {
        merge_from(&phone, other, NOW + 1);
    }
    tell(&phone.home, &ben.home, account);
    pull(&served(&phone.home), &ben.home, account).unwrap();
    put(&laptop, NOW + 2, vec![item(100)], &[]);
    peer::announce(&laptop.home, &ben.home).unwrap();
    put(&tablet, NOW + 3, vec![item(101)], &[]);
    tell(&tablet.home, &ben.home, account);
    // The laptop is offline; the newest head is the tablet's.
    let head = newest(&ben.home, account);
    let source = served(&tablet.home);
    peer::fetch_one(&ben.home, &head, &mut Line::new(&source)).unwrap();
    for n in [100, 101] {
        assert!(shown(&ben).contains(&id(n).to_string()), "{n}");
    }
}

/// Keeps, edits or deletes each of the first 27 posts, according to one base-3 digit of its number.
fn rework(setup: &Setup, now: Millis, digit: u32) {
    let with = |what| (1..=27).filter(move |n| n / 3_u32.pow(digit) % 3 == what);
    let edit = |n| Item {
        text: format!("as of {now}"),
        written: Some(now),
        edits: 1 + u32::from(digit > 0 && n % 3 == 1),
        ..item(n)
    };
    let items = with(1).map(edit).chain([item(200 + digit)]);
    put(setup, now, items.collect(), &with(2).collect::<Vec<_>>());
}

#[test]
fn diverged_heads_with_edits_and_deletions_replicate_across_mirrors() {
    for (first, second) in [(NOW + 10, NOW + 11), (NOW + 11, NOW + 10)] {
        let (phone, laptop, mut mirror) = parted();
        let account = phone.account();
        rework(&phone, NOW + 3, 0);
        merge_from(&phone, &laptop, NOW + 4);
        for (device, now, digit) in [(&phone, first, 1), (&laptop, second, 2)] {
            rework(device, now, digit);
            tell(&device.home, &mirror.home, account);
            pull(&served(&device.home), &mirror.home, account).unwrap();
        }
        for name in ["cleo", "dora"] {
            let next = Setup::of(name);
            follow(&next.home, NOW, account, AccountOptions::default()).unwrap();
            tell(&mirror.home, &next.home, account);
            pull(&served(&mirror.home), &next.home, account).unwrap();
            assert_eq!(shown(&next), shown(&mirror));
            mirror = next;
        }
        for device in [&phone, &laptop] {
            merge_from(&mirror, device, NOW + 20);
            assert_eq!(shown(device), shown(&mirror));
        }
    }
}
