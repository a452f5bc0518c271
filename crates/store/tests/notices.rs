//! Stored notices and follow-graph proximity.

use ourspace_protocol::{
    account::Account,
    feed::{
        model::{About, Follow as Row, Followee, Follows, Item, ItemId, Kind, Stamped, Target},
        state::FeedState as _,
    },
    limits,
    machine::mailbox::{Entry, Standing},
    message::Short,
    notice::Reason,
};
use ourspace_store::{Answer, Follow, KeptNotice, Store, StoreError};
use ourspace_testkit::signing::NOW;

fn account(n: u8) -> Account {
    Account([n; 20])
}

fn follows(store: &Store, follower: u8, followed: &[u8]) {
    let row = |n: &u8| {
        let value = Row {
            following: true,
            title: None,
        };
        let written = NOW;
        (Followee::Account(account(*n)), Stamped { value, written })
    };
    let all: Follows = followed.iter().map(row).collect();
    let done: Result<(), StoreError> = store.write(|writer| {
        let mut feed = writer.feed(account(follower))?;
        feed.put_follows(&all).unwrap();
        Ok(())
    });
    done.unwrap();
}

fn notice(sender: u8, item: u8, standing: Standing) -> KeptNotice {
    KeptNotice {
        key: (account(sender), ItemId([item; 10])),
        entry: Entry {
            mark: Short([item; 8]),
            date: NOW,
            gone: false,
            written: NOW,
            standing,
        },
        reason: Some((Reason::Reply, Some(ItemId([99; 10])))),
        came: NOW + 5,
        record: vec![1; 300],
        delta: vec![2; 300],
    }
}

#[test]
fn global_notice_quota_evicts_strangers_first() {
    let folder = tempfile::tempdir().unwrap();
    let store = Store::open(folder.path()).unwrap();
    let done: Result<usize, StoreError> = store.write(|writer| {
        for (item, standing) in [
            (1, Standing::Own),
            (2, Standing::Near),
            (3, Standing::Stranger(5)),
            (4, Standing::Near),
            (5, Standing::Stranger(6)),
        ] {
            let mut kept = notice(item, item, standing);
            kept.entry.date = NOW - u64::from(item);
            writer.put_notice(account(8), &kept, 0)?;
            writer.put_notice(account(9), &kept, 0)?;
        }
        // Three 600-byte notices for the other account fit, besides our outgoing one.
        writer.bound_notices(account(9), 1_900)
    });
    assert_eq!(done.unwrap(), 1);
    let left = |target| {
        let all = store.read().unwrap().notices(account(target), 10).unwrap();
        all.iter().map(|one| one.key.1.0[0]).collect::<Vec<_>>()
    };
    assert_eq!(left(8), [1, 2, 3, 4]);
    assert_eq!(left(9), [1, 2, 3, 4, 5]);
}

fn near(store: &Store, from: u8, to: u8) -> bool {
    let near = store.write(|writer| writer.is_near(account(from), account(to)));
    let near = near.unwrap();
    let reader = store.read().unwrap();
    let circle = reader.circle(&[account(from)]).unwrap();
    assert_eq!(reader.is_in(&circle, account(to)).unwrap(), near);
    near
}

#[test]
fn near_means_within_two_hops_before_and_after_migration() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    follows(&store, 1, &[2, 3]);
    follows(&store, 2, &[4]);
    follows(&store, 4, &[5]);
    let seen = |store: &Store| [2, 3, 4, 5, 6].map(|to| near(store, 1, to));
    assert_eq!(seen(&store), [true, true, true, false, false]);
    assert!(!near(&store, 3, 2));
    drop(store);
    // Downgrade to schema 3.
    let conn = crate::common::layout_13(home.path());
    conn.execute_batch(
        "DROP TABLE last_whole; DROP TABLE authored; DROP INDEX foreign_file_account; DROP TABLE edge; DROP TABLE notice; DROP TABLE answer; DROP TABLE stranger; PRAGMA user_version = 3;
         DROP INDEX post_moved; DROP TABLE location; DROP TABLE bookmark; DROP TABLE muted; DROP TABLE followed;
         ALTER TABLE volume DROP COLUMN purged",
    )
    .unwrap();
    drop(conn);
    let store = Store::open(home.path()).unwrap();
    assert_eq!(seen(&store), [true, true, true, false, false]);
    follows(&store, 2, &[6]);
    assert_eq!(seen(&store), [true, true, false, false, true]);
    let forget: Result<(), StoreError> = store.write(|writer| writer.forget(account(2)));
    forget.unwrap();
    assert_eq!(seen(&store), [true, true, false, false, false]);
}

#[test]
fn notices_are_stored_queried_delivered_and_removed() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    let target = account(1);
    let own = account(7);
    let mine = notice(7, 1, Standing::Own);
    let theirs = notice(8, 2, Standing::Stranger(u64::MAX));
    let put: Result<(), StoreError> = store.write(|writer| {
        writer.put_notice(target, &mine, 3)?;
        writer.put_notice(target, &theirs, 0)
    });
    put.unwrap();
    drop(store);
    let store = Store::open(home.path()).unwrap();
    let reader = store.read().unwrap();
    assert_eq!(
        reader.mailbox(target).unwrap().get(&theirs.key),
        Some(&theirs.entry)
    );
    let kept = reader.notices(target, 10).unwrap();
    assert_eq!(kept, [mine.clone(), theirs.clone()]);
    assert_eq!(
        reader.notice(target, theirs.key).unwrap(),
        Some(theirs.clone())
    );
    let about = reader.answers(target, ItemId([99; 10]), 10).unwrap();
    let by: Vec<_> = about.iter().map(|answer| answer.by).collect();
    assert_eq!(by, [mine.key, theirs.key]);
    let owed = reader.owed(NOW, 10).unwrap();
    assert_eq!((owed.len(), owed[0].owed, owed[0].key), (1, 3, mine.key));
    drop(reader);
    let change: Result<(), StoreError> = store.write(|writer| {
        assert_eq!(writer.noticed(own, mine.key.1)?, [target]);
        // The same mirror counts only once.
        writer.handed(target, mine.entry.mark, "00000000000000aa")?;
        writer.handed(target, mine.entry.mark, "00000000000000aa")?;
        writer.owed_again(&owed[0], NOW + 10)
    });
    change.unwrap();
    let reader = store.read().unwrap();
    assert!(reader.owed(NOW, 10).unwrap().is_empty());
    let later = reader.owed(NOW + 10, 10).unwrap();
    assert_eq!((later[0].owed, later[0].tries), (2, 1));
    drop(reader);
    // Our outgoing notices survive unfollowing their recipient.
    let forget: Result<(), StoreError> = store.write(|writer| {
        writer.put_follow(&Follow::new(target, NOW))?;
        writer.forget(target)
    });
    forget.unwrap();
    assert_eq!(store.read().unwrap().notices(target, 10).unwrap(), [mine]);
    let expire: Result<usize, StoreError> =
        store.write(|writer| writer.expire_notices(account(7), NOW + limits::NOTICE_LIFE));
    assert_eq!(expire.unwrap(), 1);
}

#[test]
fn own_notices_from_strangers_outlive_mailbox_expiry() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    let target = account(1);
    let theirs = notice(8, 2, Standing::Stranger(u64::MAX));
    // It may be the only local copy, so it leaves the mailbox but stays stored.
    let expire: Result<(), StoreError> = store.write(|writer| {
        writer.put_notice(target, &theirs, 0)?;
        writer.expire_notices(target, NOW + limits::NOTICE_LIFE)?;
        writer.expire_notices(target, NOW + 2 * limits::NOTICE_LIFE)?;
        assert!(writer.has_notice(target, theirs.key)?);
        Ok(())
    });
    expire.unwrap();
    let reader = store.read().unwrap();
    assert_eq!(reader.mailbox(target).unwrap().len(), 0);
    let kept = reader.notices(target, 10).unwrap();
    assert_eq!(kept, [theirs]);
}

#[test]
fn stranger_name_is_deleted_with_their_last_notice() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    let said = |store: &Store, who| store.read().unwrap().told_name(account(who)).unwrap();
    let done: Result<(), StoreError> = store.write(|writer| {
        writer.put_notice(account(1), &notice(2, 1, Standing::Near), 0)?;
        writer.tell_name(account(2), "Bo", NOW)?;
        writer.tell_name(account(2), "Bob", NOW + 1)?;
        writer.tell_name(account(2), "B", NOW)?;
        writer.tell_name(account(3), "Cy", NOW)
    });
    done.unwrap();
    assert_eq!(
        [2, 3].map(|who| said(&store, who)),
        ["Bob", "Cy"].map(|name| Some(name.to_owned()))
    );
    assert_eq!(
        store.read().unwrap().named_strangers(9).unwrap(),
        [account(2), account(3)]
    );
    let done: Result<usize, StoreError> =
        store.write(|writer| writer.bound_notices(account(9), 1_000_000));
    done.unwrap();
    assert_eq!(
        [2, 3].map(|who| said(&store, who)),
        [Some("Bob".to_owned()), None]
    );
}

#[test]
fn replies_to_an_item_are_found_before_and_after_migration() {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    let first = ItemId([1; 10]);
    let second = ItemId([2; 10]);
    let target = |id| Target::Item(account(1), id);
    let put = |store: &Store, versions: &[Item]| {
        let done: Result<(), StoreError> = store.write(|writer| {
            let mut feed = writer.feed(account(2))?;
            feed.put_versions(ItemId([9; 10]), versions).unwrap();
            Ok(())
        });
        done.unwrap();
    };
    let mut reply = Item::new(ItemId([9; 10]), NOW, "I think so, too");
    reply.kind = Kind::Reply;
    reply.about = Some(About {
        target: target(second),
        thread: Some(target(first)),
        value: None,
    });
    put(&store, std::slice::from_ref(&reply));
    let found = |store: &Store, id| store.read().unwrap().answers(account(1), id, 9).unwrap();
    let it = |reason| {
        let by = (account(2), reply.id);
        let date = reply.date;
        vec![Answer { by, reason, date }]
    };
    let [answer, deeper] = [Reason::Reply, Reason::Thread].map(it);
    assert_eq!(found(&store, first), deeper);
    assert_eq!(found(&store, second), answer);
    drop(store);
    let conn = crate::common::layout_13(home.path());
    conn.execute_batch(
        "DROP TABLE last_whole; DROP TABLE authored; DROP INDEX foreign_file_account; DROP TABLE edge; DROP TABLE notice; DROP TABLE answer; DROP TABLE stranger; PRAGMA user_version = 3;
         DROP INDEX post_moved; DROP TABLE location; DROP TABLE bookmark; DROP TABLE muted; DROP TABLE followed;
         ALTER TABLE volume DROP COLUMN purged;
         DELETE FROM setting WHERE name = 'store.answers'",
    )
    .unwrap();
    drop(conn);
    let store = Store::open(home.path()).unwrap();
    assert_eq!(found(&store, first), deeper);
    // An edit changes the references; deletion removes them.
    let mut edited = reply.clone();
    edited.about.as_mut().unwrap().thread = None;
    put(&store, &[edited, reply]);
    assert_eq!(
        (found(&store, first), found(&store, second)),
        (Vec::new(), answer)
    );
    put(&store, &[]);
    assert!(found(&store, second).is_empty());
}
