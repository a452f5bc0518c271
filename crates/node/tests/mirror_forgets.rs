//! Removing mirrored data: deny-lists and unfollowing.

use crate::{
    filled::{filled, item, publish, sound},
    follower::{LARGE, SMALL, bytes, files, follower},
    peer,
    peer::{Line, all_blocks, pull_media, root, served, tell},
    setup::Setup,
};
use ourspace_node::{
    reading::read,
    sync::{
        follows::{AccountOptions, FollowError, follow, unfollow},
        mirror::{MirrorError, Purge, Quotas, Taken, index_pages, purge, unpurge, wanted},
    },
};
use ourspace_protocol::{account::Account, dag::BlockSource as _, feed::set::Changes};
use ourspace_testkit::signing::NOW;

#[test]
fn purged_content_is_never_refetched_or_served() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    pull_media(&source, &reader.home, account, Quotas::default());
    let (small, _) = *files(&reader).iter().find(|file| file.1 == SMALL).unwrap();
    purge(&reader.home, Purge::Cid(small)).unwrap();
    assert_eq!(bytes(&reader), LARGE);
    assert_eq!(served(&reader.home).get(&small).unwrap(), None);
    let done = pull_media(&source, &reader.home, account, Quotas::default());
    assert_eq!((done.files, done.left_out), (0, 1));
    // A purged page is no longer served.
    while index_pages(&reader.home, 50).unwrap() {}
    let signed = root(&author.home, account).unwrap();
    let all = all_blocks(&source, signed);
    let page = all
        .iter()
        .find(|(_, bytes)| bytes.starts_with(b"<!DOCTYPE"))
        .unwrap();
    assert!(served(&reader.home).get(page.0).unwrap().is_some());
    purge(&reader.home, Purge::Cid(*page.0)).unwrap();
    assert!(served(&reader.home).get(page.0).unwrap().is_none());
    unpurge(&reader.home, Purge::Cid(*page.0)).unwrap();
    assert!(served(&reader.home).get(page.0).unwrap().is_some());
    let own = purge(&reader.home, Purge::Account(reader.account()));
    assert!(matches!(own, Err(MirrorError::Own)), "{own:?}");
    // Purge the whole account.
    purge(&reader.home, Purge::Account(account)).unwrap();
    nothing_left(&reader, account);
    assert_eq!(tell(&author.home, &reader.home, account), [Taken::Denied]);
    let again = follow(&reader.home, NOW, account, AccountOptions::default());
    assert!(matches!(again, Err(FollowError::Denied(_))), "{again:?}");
    let served = served(&reader.home);
    let left = all.keys().filter(|cid| served.get(cid).unwrap().is_some());
    assert_eq!(left.count(), 3, "style and script");
    unpurge(&reader.home, Purge::Account(account)).unwrap();
    follow(&reader.home, NOW, account, AccountOptions::default()).unwrap();
}

#[test]
fn purge_erases_previously_dropped_files_from_packs() {
    let author = filled();
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    pull_media(&source, &reader.home, author.account(), Quotas::default());
    let (small, _) = *files(&reader).iter().find(|file| file.1 == SMALL).unwrap();
    let bytes = source.get(&small).unwrap().unwrap();
    let packs = || {
        let folder = std::fs::read_dir(reader.home.path().join("files")).unwrap();
        folder.map(|file| std::fs::read(file.unwrap().path()).unwrap())
    };
    let held = || packs().any(|pack| pack.windows(bytes.len()).any(|part| part == bytes));
    // Add enough live data that dropping the file does not trigger a pack rewrite.
    let changes = Changes {
        items: vec![item(101), item(102)],
        ..Changes::default()
    };
    publish(&reader, NOW + 1, changes, &[sound(200_000, 3)]);
    unfollow(&reader.home, NOW + 2, author.account()).unwrap();
    assert!(held());
    purge(&reader.home, Purge::Cid(small)).unwrap();
    while reader.home.store().free_space().unwrap() {}
    assert!(!held());
}

#[test]
fn unfollow_removes_all_account_data() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    pull_media(
        &served(&author.home),
        &reader.home,
        account,
        Quotas::default(),
    );
    let own = root(&reader.home, reader.account());
    unfollow(&reader.home, NOW + 1, account).unwrap();
    nothing_left(&reader, account);
    assert_ne!(root(&reader.home, reader.account()), own, "said in public");
    assert_eq!(
        tell(&author.home, &reader.home, account),
        [Taken::NotFollowed]
    );
    assert!(wanted(&reader.home, account).unwrap().is_empty());
    let error = unfollow(&reader.home, NOW + 2, account);
    assert!(matches!(error, Err(FollowError::Unknown(_))));
    let record = peer::newest(&author.home, account);
    let source = served(&author.home);
    let refused = peer::fetch_one(&reader.home, &record, &mut Line::new(&source));
    assert!(matches!(refused, Err(MirrorError::NotFollowed(_))));
}

/// Asserts that no rows or files of `account` remain.
fn nothing_left(setup: &Setup, account: Account) {
    assert_eq!(files(setup), []);
    let reader = setup.home.store().read().unwrap();
    assert!(!reader.holds_feed(account).unwrap());
    assert_eq!(reader.integrity().unwrap(), [""; 0]);
    drop(reader);
    let (posts, _) = read::home_timeline(&setup.home, None, 500).unwrap();
    assert!(posts.is_empty());
    assert!(setup.search("number").is_empty());
    let conn = rusqlite::Connection::open(setup.home.path().join("store.db")).unwrap();
    let gone: bool = conn
        .query_row(
            "SELECT NOT EXISTS (SELECT 1 FROM account WHERE address = ?)",
            [account.0],
            |row| row.get(0),
        )
        .unwrap();
    assert!(gone);
    let broken: i64 = conn
        .query_row("SELECT count(*) FROM pragma_foreign_key_check", [], |row| {
            row.get(0)
        })
        .unwrap();
    assert_eq!(broken, 0);
}
