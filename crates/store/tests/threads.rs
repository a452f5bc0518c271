//! Listing and ordering the replies below a post.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{About, Item, ItemId, Kind, Target},
        state::FeedState as _,
        thread::depth_first,
    },
};
use ourspace_store::{Store, StoreError};
use ourspace_testkit::signing::NOW;

fn key(n: u8) -> (Account, ItemId) {
    (Account([n; 20]), ItemId([n; 10]))
}

/// Stores a reply. Higher numbers are older.
fn reply(store: &Store, n: u8, parent: u8, root: Option<u8>) {
    let target = |n| Target::Item(key(n).0, key(n).1);
    let (account, id) = key(n);
    let mut item = Item::new(id, NOW - u64::from(n), "a reply");
    item.kind = Kind::Reply;
    item.about = Some(About {
        target: target(parent),
        thread: root.map(target),
        value: None,
    });
    let done: Result<(), StoreError> = store.write(|writer| {
        writer.feed(account)?.put_versions(id, &[item]).unwrap();
        Ok(())
    });
    done.unwrap();
}

#[test]
fn every_reply_is_listed_once_below_its_parent_despite_a_cycle() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    reply(&store, 2, 1, None);
    reply(&store, 3, 1, None);
    reply(&store, 4, 3, Some(1));
    reply(&store, 5, 4, None);
    reply(&store, 1, 5, None);
    let reader = store.read().unwrap();
    assert_eq!(reader.answers_below(key(1), 99).unwrap().len(), 6);
    assert_eq!(reader.answers_below(key(1), 4).unwrap().len(), 4);
    assert_eq!(
        reader.reply_count_and_reactions(key(1), 99).unwrap(),
        (2, Vec::new())
    );
    let ordered = |late| {
        let rows = reader.replies_below(key(1), 99).unwrap().into_iter();
        let replies = rows.map(|(parent, one)| (one.by, (parent, one.date)));
        let all = depth_first(key(1), replies.collect(), &|one| one == key(late));
        Vec::from_iter(all.into_iter().map(|(depth, (_, id))| (depth, id.0[0])))
    };
    assert_eq!(ordered(0), [(1, 3), (2, 4), (3, 5), (1, 2)]);
    assert_eq!(ordered(3), [(1, 2), (1, 3), (2, 4), (3, 5)]);
}
