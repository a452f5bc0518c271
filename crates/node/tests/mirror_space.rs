//! Mirror storage: quotas, eviction and tombstones.

use crate::{
    filled::{change, filled, id, item, publish, sound},
    follower::{LARGE, SMALL, bytes, files, follower, follows},
    peer::{Line, Slow, all_blocks, pull, pull_media, root, served, tell},
    setup::Setup,
};
use futures::{FutureExt as _, executor::block_on};
use ourspace_node::{
    reading::read,
    sync::{
        follows::{AccountOptions, follow, list_all, mark_read},
        mirror::{MirrorError, Quotas, evict, limit, media, mirrors, pause},
    },
};
use ourspace_protocol::{
    dag::{Cid, Codec},
    feed::{model::Tombstone, set::Changes},
    seams::Session as _,
};
use ourspace_testkit::signing::NOW;

fn of(account: u64) -> Quotas {
    Quotas {
        account,
        ..Quotas::default()
    }
}

#[test]
fn media_are_kept_within_the_quota_newest_first() {
    let author = filled();
    let account = author.account();
    let source = served(&author.home);
    // A text-only follow downloads no media.
    let text_only = AccountOptions {
        text_only: true,
        ..AccountOptions::default()
    };
    let reader = follower(&author, text_only);
    assert_eq!(
        pull_media(&source, &reader.home, account, Quotas::default()).files,
        0
    );
    follow(&reader.home, NOW, account, AccountOptions::default()).unwrap();
    // The large file does not fit, but the small one is still downloaded.
    let done = pull_media(&source, &reader.home, account, of(100_000));
    assert_eq!((done.files, done.left_out), (1, 1));
    assert_eq!(bytes(&reader), SMALL);
    let done = pull_media(&source, &reader.home, account, of(2_000_000));
    assert_eq!((done.files, done.left_out), (1, 0));
    assert_eq!(bytes(&reader), SMALL + LARGE);
    assert_eq!(
        list_all(&reader.home).unwrap()[0].media_bytes,
        SMALL + LARGE
    );
    // A newer post's 1.2 MB evicts older media.
    change(&author);
    tell(&author.home, &reader.home, account);
    let source = served(&author.home);
    pull(&source, &reader.home, account).unwrap();
    let newer = {
        let mut post = item(331);
        post.date = NOW + 25;
        let changes = Changes {
            items: vec![item(332), post],
            ..Changes::default()
        };
        publish(&author, NOW + 30, changes, &[sound(1_200_000, 9)]);
        tell(&author.home, &reader.home, account);
        1_200_000
    };
    let source = served(&author.home);
    pull(&source, &reader.home, account).unwrap();
    let done = pull_media(&source, &reader.home, account, of(2_000_000));
    assert!(done.files >= 1, "{done:?}");
    assert!(bytes(&reader) <= 2_000_000 && bytes(&reader) >= newer);
}

#[test]
fn a_large_download_resumes_and_fetches_a_repeated_piece_once() {
    let author = Setup::new();
    let salts = [1, 1, 2, 1].into_iter().chain(3..22).chain([1]);
    let mut long: Vec<u8> = salts.flat_map(|salt| vec![salt; 1 << 20]).collect();
    long.extend(b"and its end");
    let changes = Changes {
        items: vec![item(1), item(2)],
        ..Changes::default()
    };
    publish(&author, NOW, changes, std::slice::from_ref(&long));
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    let fetch = |line: &mut Line<'_>| {
        let quotas = Quotas::default();
        block_on(media(
            &reader.home,
            author.account(),
            quotas,
            line,
            &mut |_| {},
        ))
        .unwrap()
    };
    let piece = |salt| Cid::of(Codec::Raw, &vec![salt; 1 << 20]);
    let mut line = Line::new(&source);
    line.hidden.insert(piece(5));
    assert_eq!((fetch(&mut line).missing, bytes(&reader)), (1, 0));
    assert_eq!(line.came.iter().filter(|cid| **cid == piece(1)).count(), 1);
    assert!(
        line.next().now_or_never().is_none(),
        "the rest is taken back"
    );
    let mut line = Line::new(&source);
    assert_eq!(fetch(&mut line).files, 1);
    // The pieces before the missing one were kept. Only the last copy of the first comes again.
    let count = |salt| line.came.iter().filter(|cid| **cid == piece(salt)).count();
    assert_eq!([1, 2, 4, 5].map(count), [1, 0, 0, 1]);
    assert_eq!(files(&reader), files(&author));
    all_blocks(&served(&reader.home), files(&reader)[0].0);
}

#[test]
fn lowering_global_quota_evicts_excess_without_refetch() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    let quotas = || Quotas::of(&reader.home).unwrap();
    assert_eq!(quotas(), Quotas::default());
    pull_media(&source, &reader.home, account, quotas());
    assert_eq!(bytes(&reader), SMALL + LARGE);
    limit(&reader.home, 500_000).unwrap();
    assert!(bytes(&reader) <= 500_000, "{}", bytes(&reader));
    assert_eq!(mirrors(&reader.home).unwrap().quota, 500_000);
    pull_media(&source, &reader.home, account, quotas());
    assert!(bytes(&reader) <= 500_000, "{}", bytes(&reader));
    limit(&reader.home, 10_000_000).unwrap();
    pull_media(&source, &reader.home, account, quotas());
    assert_eq!(bytes(&reader), SMALL + LARGE);
}

#[test]
fn paused_media_downloads_resume() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    let mut session = Line::new(&source);
    pause(&reader.home, true).unwrap();
    assert!(mirrors(&reader.home).unwrap().paused);
    let quotas = Quotas::default();
    let came = block_on(media(
        &reader.home,
        account,
        quotas,
        &mut session,
        &mut |_| {},
    ));
    assert!(matches!(came, Err(MirrorError::Paused)), "{came:?}");
    assert_eq!(bytes(&reader), 0);
    pause(&reader.home, false).unwrap();
    block_on(media(
        &reader.home,
        account,
        quotas,
        &mut session,
        &mut |_| {},
    ))
    .unwrap();
    assert_eq!(bytes(&reader), SMALL + LARGE);
}

#[test]
fn concurrent_feed_downloads_share_global_quota() {
    let one = filled();
    let other = Setup::of("other");
    let changes = Changes {
        items: (1..4).map(item).collect(),
        ..Changes::default()
    };
    publish(&other, NOW, changes, &[sound(1_100_000, 40)]);
    let reader = follower(&one, AccountOptions::default());
    follow(
        &reader.home,
        NOW,
        other.account(),
        AccountOptions::default(),
    )
    .unwrap();
    let sources = [served(&one.home), served(&other.home)];
    let accounts = [one.account(), other.account()];
    for (from, source) in [(&one, &sources[0]), (&other, &sources[1])] {
        tell(&from.home, &reader.home, from.account());
        pull(source, &reader.home, from.account()).unwrap();
    }
    limit(&reader.home, LARGE + SMALL).unwrap();
    let quotas = Quotas::of(&reader.home).unwrap();
    let mut lines = sources.each_ref().map(|source| Slow(Line::new(source)));
    let [first, second] = &mut lines;
    let mut watch = |_| {};
    let mut watch_too = |_| {};
    let (first, second) = block_on(futures::future::join(
        media(&reader.home, accounts[0], quotas, first, &mut watch),
        media(&reader.home, accounts[1], quotas, second, &mut watch_too),
    ));
    let files = first.unwrap().files + second.unwrap().files;
    let kept = mirrors(&reader.home).unwrap().media_bytes;
    assert!(files >= 1 && kept <= LARGE + SMALL, "{files} files, {kept}");
}

/// Pinned media is never evicted, so any excess would be permanent.
#[test]
fn pinned_account_downloads_respect_quota() {
    let pinned = AccountOptions {
        pinned: true,
        ..AccountOptions::default()
    };
    let author = |name, first: u64| {
        let author = Setup::of(name);
        let changes = Changes {
            items: (1..4).map(item).collect(),
            ..Changes::default()
        };
        let files = (first..first + 5).map(|seed| sound(500_000, u8::try_from(seed).unwrap()));
        publish(&author, NOW, changes, &files.collect::<Vec<_>>());
        author
    };
    let one = author("one", 10);
    let other = author("other", 20);
    let reader = follower(&one, pinned);
    let source = served(&one.home);
    for _ in 0..2 {
        pull_media(&source, &reader.home, one.account(), of(1_200_000));
        assert_eq!(bytes(&reader), 1_000_000);
    }
    // The limit also holds for two concurrent downloads.
    limit(&reader.home, 2_700_000).unwrap();
    follows(&reader, &other, pinned);
    let quotas = Quotas::of(&reader.home).unwrap();
    let sources = [served(&one.home), served(&other.home)];
    let mut lines = sources.each_ref().map(|source| Slow(Line::new(source)));
    let [first, second] = &mut lines;
    let mut watch = |_| {};
    let mut watch_too = |_| {};
    let (first, second) = block_on(futures::future::join(
        media(&reader.home, one.account(), quotas, first, &mut watch),
        media(
            &reader.home,
            other.account(),
            quotas,
            second,
            &mut watch_too,
        ),
    ));
    let files = first.unwrap().files + second.unwrap().files;
    let kept = mirrors(&reader.home).unwrap().media_bytes;
    assert!(files >= 1 && kept <= 2_700_000, "{files} files, {kept}");
}

#[test]
fn full_store_evicts_older_media_from_other_feeds() {
    let one = filled();
    let other = Setup::of("other");
    let reader = follower(&one, AccountOptions::default());
    pull_media(
        &served(&one.home),
        &reader.home,
        one.account(),
        Quotas::default(),
    );
    limit(&reader.home, 1_200_000).unwrap();
    let quotas = Quotas::of(&reader.home).unwrap();
    // Media older than everything stored is skipped; newer media is downloaded.
    for (first, came) in [(0, 0), (200, 1)] {
        let changes = Changes {
            items: (first..first + 3).map(item).collect(),
            ..Changes::default()
        };
        let file = sound(500_000, u8::try_from(first).unwrap());
        publish(&other, NOW + u64::from(first), changes, &[file]);
        follows(&reader, &other, AccountOptions::default());
        let done = pull_media(&served(&other.home), &reader.home, other.account(), quotas);
        assert_eq!(done.files, came, "{done:?}");
        assert!(bytes(&reader) <= 1_200_000, "{}", bytes(&reader));
    }
}

#[test]
fn unavailable_media_causes_no_eviction() {
    let one = filled();
    let other = Setup::of("other");
    let reader = follower(&one, AccountOptions::default());
    let source = served(&one.home);
    pull_media(&source, &reader.home, one.account(), Quotas::default());
    limit(&reader.home, LARGE + SMALL).unwrap();
    let changes = Changes {
        items: (200..203).map(item).collect(),
        ..Changes::default()
    };
    publish(&other, NOW, changes, &[sound(600_000, 9)]);
    follows(&reader, &other, AccountOptions::default());
    let source = served(&other.home);
    let mut line = Line::new(&source);
    line.hidden.extend(files(&other).iter().map(|file| file.0));
    let quotas = Quotas::of(&reader.home).unwrap();
    let mut watch = |_| {};
    let done = media(&reader.home, other.account(), quotas, &mut line, &mut watch);
    assert_eq!(block_on(done).unwrap().missing, 1);
    assert_eq!(bytes(&reader), LARGE + SMALL);
}

#[test]
fn shared_media_survives_when_one_feed_becomes_text_only() {
    let one = filled();
    let other = Setup::of("other");
    let reader = follower(&one, AccountOptions::default());
    pull_media(
        &served(&one.home),
        &reader.home,
        one.account(),
        Quotas::default(),
    );
    let changes = Changes {
        items: (1..4).map(item).collect(),
        ..Changes::default()
    };
    publish(&other, NOW, changes, &[sound(3_000, 1)]);
    let text_only = AccountOptions {
        text_only: true,
        ..AccountOptions::default()
    };
    for options in [AccountOptions::default(), text_only] {
        follows(&reader, &other, options);
        pull_media(
            &served(&other.home),
            &reader.home,
            other.account(),
            Quotas::default(),
        );
        assert_eq!(bytes(&reader), LARGE + SMALL);
    }
}

#[test]
fn lowering_account_quota_evicts_excess() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    pull_media(&source, &reader.home, account, Quotas::default());
    assert_eq!(bytes(&reader), SMALL + LARGE);
    let options = AccountOptions {
        quota: Some(500_000),
        ..AccountOptions::default()
    };
    follow(&reader.home, NOW, account, options).unwrap();
    pull_media(&source, &reader.home, account, Quotas::default());
    assert!(bytes(&reader) <= 500_000, "{}", bytes(&reader));
    follow(&reader.home, NOW, account, AccountOptions::default()).unwrap();
    pull_media(&source, &reader.home, account, Quotas::default());
    assert_eq!(bytes(&reader), SMALL + LARGE);
    // Pinned media is not dropped.
    let options = |pinned| AccountOptions {
        text_only: true,
        pinned,
        ..AccountOptions::default()
    };
    for (pinned, left) in [(true, SMALL + LARGE), (false, 0)] {
        follow(&reader.home, NOW, account, options(pinned)).unwrap();
        pull_media(&source, &reader.home, account, Quotas::default());
        assert_eq!(bytes(&reader), left);
    }
}

#[test]
fn tombstone_deletes_attached_media() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    pull_media(
        &served(&author.home),
        &reader.home,
        account,
        Quotas::default(),
    );
    assert_eq!(bytes(&reader), SMALL + LARGE);
    // Both are attached to the second post.
    let changes = Changes {
        tombstones: vec![Tombstone {
            date: NOW + 50,
            id: id(2),
        }],
        ..Changes::default()
    };
    publish(&author, NOW + 50, changes, &[]);
    tell(&author.home, &reader.home, account);
    pull(&served(&author.home), &reader.home, account).unwrap();
    assert_eq!(files(&reader), []);
    assert_eq!(root(&reader.home, account), root(&author.home, account));
}

#[test]
fn eviction_removes_read_media_and_skips_pinned() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author, AccountOptions::default());
    let source = served(&author.home);
    pull_media(&source, &reader.home, account, Quotas::default());
    assert_eq!(evict(&reader.home, 2_000_000, &|_| 0).unwrap(), 0);
    let pinned = AccountOptions {
        pinned: true,
        ..AccountOptions::default()
    };
    follow(&reader.home, NOW, account, pinned).unwrap();
    assert_eq!(evict(&reader.home, 0, &|_| 9).unwrap(), 0);
    follow(&reader.home, NOW, account, AccountOptions::default()).unwrap();
    let store = reader.home.store();
    store
        .write(|writer| mark_read(writer, [(&account, &(NOW + 100))]))
        .unwrap();
    assert_eq!(evict(&reader.home, SMALL, &|_| 9).unwrap(), LARGE + SMALL);
    assert_eq!(bytes(&reader), 0);
    // The posts remain, and the files can be downloaded again.
    assert_eq!(
        read::home_timeline(&reader.home, None, 500)
            .unwrap()
            .0
            .len(),
        78
    );
    assert_eq!(
        pull_media(&source, &reader.home, account, Quotas::default()).files,
        2
    );
}
