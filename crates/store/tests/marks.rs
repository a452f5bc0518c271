//! Bookmarks and mutes.

use ourspace_protocol::{account::Account, feed::model::ItemId};
use ourspace_store::{Muted, Store, StoreError};

fn store() -> (tempfile::TempDir, Store) {
    let home = tempfile::tempdir().unwrap();
    let store = Store::open(home.path()).unwrap();
    (home, store)
}

#[test]
fn bookmarks_are_listed_newest_first() {
    let (_home, store) = store();
    let id = |n: u8| ItemId([n; 10]);
    let who = Account([1; 20]);
    for n in 0..5 {
        store
            .write(|w| w.bookmark(who, id(n), Some(1_000 + u64::from(n))))
            .unwrap();
    }
    // Bookmarking again keeps the original timestamp.
    store
        .write(|w| w.bookmark(who, id(0), Some(9_000)))
        .unwrap();
    store.write(|w| w.bookmark(who, id(3), None)).unwrap();
    let reader = store.read().unwrap();
    let found = |before, limit| -> Vec<ItemId> {
        let found = reader.bookmarks(before, limit).unwrap();
        found.into_iter().map(|mark| mark.id).collect()
    };
    assert_eq!(found(None, 10), [id(4), id(2), id(1), id(0)]);
    assert_eq!(found(Some(1_002), 1), [id(1)]);
    assert!(reader.is_bookmarked(who, id(4)).unwrap());
    assert!(!reader.is_bookmarked(who, id(3)).unwrap());
}

#[test]
fn timed_mutes_expire() {
    let (_home, store) = store();
    let who = Muted::Account(Account([1; 20]));
    let thread = Muted::Thread(Account([2; 20]), ItemId([3; 10]));
    store
        .write(|w| {
            w.mute(&who, None)?;
            w.mute(&Muted::Word("Spoiler".to_owned()), Some(2_000))?;
            w.mute(&thread, Some(3_000))?;
            Ok::<_, StoreError>(())
        })
        .unwrap();
    let muted = |now| store.read().unwrap().muted(now).unwrap();
    let word = Muted::Word("spoiler".to_owned());
    assert_eq!(
        muted(1_999),
        [
            (who.clone(), None),
            (word, Some(2_000)),
            (thread.clone(), Some(3_000))
        ]
    );
    assert_eq!(muted(2_000), [(who.clone(), None), (thread, Some(3_000))]);
    store.write(|w| w.unmute(&who)).unwrap();
    assert!(muted(3_000).is_empty());
}
