//! Mirroring a followed feed: initial download, delta updates and serving.

use crate::{
    filled::{change, filled, id},
    peer::{Line, all_blocks, announce, fetch_one, newest, pull, pull_media, root, served, tell},
    setup::Setup,
};
use ourspace_node::{
    publishing::compose::{self, Draft},
    reading::read,
    sync::{
        follows::{AccountOptions, follow},
        mirror::{Applied, Fetched, Quotas, fetch, index_pages, media, merge, take, wanted},
    },
};
use ourspace_protocol::{
    dag::BlockSource as _,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::NOW;

/// A node that follows `of`.
fn follower(of: &Setup, quiet: bool) -> Setup {
    let setup = Setup::of("follower");
    let options = AccountOptions {
        quiet,
        ..AccountOptions::default()
    };
    follow(&setup.home, NOW, of.account(), options).unwrap();
    setup
}

fn post(setup: &Setup, now: u64, words: &str) {
    let draft = Draft {
        text: words.to_owned(),
        ..Draft::default()
    };
    compose::post(&setup.home, now, draft, None).unwrap();
}

#[test]
fn mirror_fetches_and_serves_feed() {
    let author = filled();
    let reader = follower(&author, false);
    let account = author.account();
    assert!(tell(&author.home, &reader.home, account)[0].is_new());
    assert_eq!(wanted(&reader.home, account).unwrap().len(), 1);
    let source = served(&author.home);
    let came = pull(&source, &reader.home, account).unwrap();
    let signed = root(&author.home, account).unwrap();
    assert_eq!(root(&reader.home, account), Some(signed));
    assert!(wanted(&reader.home, account).unwrap().is_empty());
    // No post pages, RSS or HTML were fetched.
    assert!(came.len() < 30, "{} blocks", came.len());
    let (posts, _) = read::home_timeline(&reader.home, None, 500).unwrap();
    assert_eq!(posts.len(), 78);
    let done = pull_media(&source, &reader.home, account, Quotas::default());
    assert_eq!((done.files, done.missing, done.left_out), (2, 0, 0));
    // The mirror alone serves the whole tree, byte for byte.
    let here = all_blocks(&served(&reader.home), signed);
    assert_eq!(here, all_blocks(&source, signed));
    // Nothing is fetched twice.
    let mut line = Line::new(&source);
    let again = fetch_one(&reader.home, &newest(&author.home, account), &mut line).unwrap();
    assert_eq!((again, line.came.len()), (Fetched::Here, 0));
}

/// Records signed during a grant stay valid after it expires.
#[test]
fn mirror_serves_feed_after_author_grant_expires() {
    const YEARS: u64 = 3 * 365 * 24 * 60 * 60 * 1000;
    let author = filled();
    let mirror = follower(&author, false);
    let account = author.account();
    tell(&author.home, &mirror.home, account);
    pull(&served(&author.home), &mirror.home, account).unwrap();
    let late = Setup::of("late");
    follow(&late.home, NOW, account, AccountOptions::default()).unwrap();
    let bytes = newest(&mirror.home, account).get().to_bytes();
    let context = Context {
        now: NOW + YEARS,
        highest_epoch: 0,
    };
    let record = verify(&bytes, context, &mut KnownGrants::new()).unwrap();
    take(&late.home, std::slice::from_ref(&record)).unwrap();
    pull(&served(&mirror.home), &late.home, account).unwrap();
    assert_eq!(root(&late.home, account), root(&author.home, account));
}

/// An old root that a peer started downloading stays available until the author deletes something.
/// Roots that were never requested do not.
#[test]
fn in_progress_fetch_survives_new_publishes() {
    let author = filled();
    let account = author.account();
    let source = served(&author.home);
    let before = root(&author.home, account).unwrap();
    let whole = all_blocks(&served(&author.home), before);
    assert!(source.get(&before).unwrap().is_some());
    for n in 1..4 {
        post(&author, NOW + 100 + n, "meanwhile");
    }
    let now = root(&author.home, account).unwrap();
    assert_ne!(now, before);
    assert_eq!(all_blocks(&source, before), whole);
    assert!(served(&author.home).get(&before).unwrap().is_none());
    source.tidy();
    assert_eq!(
        all_blocks(&source, now).len(),
        all_blocks(&served(&author.home), now).len()
    );
    // After a deletion, older roots are no longer served.
    compose::delete(&author.home, NOW + 200, &[id(7)]).unwrap();
    assert!(source.get(&before).unwrap().is_none());
}

/// Fetch futures must be `Send`.
#[test]
fn mirror_futures_are_send() {
    fn moved<T: Send>(_: T) {}
    let author = filled();
    let reader = follower(&author, false);
    let account = author.account();
    tell(&author.home, &reader.home, account);
    let source = served(&author.home);
    let record = newest(&author.home, account);
    let mut line = Line::new(&source);
    moved(fetch(&reader.home, &record, &mut line, &mut |_| {}));
    moved(merge(&reader.home, &record, NOW, &mut line, &mut |_| {}));
    let quotas = Quotas::default();
    moved(media(&reader.home, account, quotas, &mut line, &mut |_| {}));
    moved(source);
}

#[test]
fn delta_updates_tree_without_fetch() {
    let author = filled();
    let reader = follower(&author, false);
    let account = author.account();
    tell(&author.home, &reader.home, account);
    pull(&served(&author.home), &reader.home, account).unwrap();
    change(&author);
    post(&author, NOW + 30, "One more");
    // The last announcement follows a gap: its post is shown, but the tree must be fetched.
    let applied = announce(&author.home, &reader.home).unwrap();
    let Applied::Fetch { early } = applied else {
        panic!("{applied:?}");
    };
    assert_eq!(early.len(), 1);
    let shown = || {
        let (posts, _) = read::home_timeline(&reader.home, None, 1).unwrap();
        posts[0].content.content_text.clone()
    };
    assert_eq!(shown(), "One more");
    let source = served(&author.home);
    let came = pull(&source, &reader.home, account).unwrap();
    assert_eq!(root(&reader.home, account), root(&author.home, account));
    assert_eq!(shown(), "One more");
    // Blocks of the previous tree were not requested again.
    assert!(came.len() < 20, "{} blocks", came.len());
    for n in 0..5 {
        post(&author, NOW + 40 + n, &format!("Delta {n}"));
        let applied = announce(&author.home, &reader.home).unwrap();
        let signed = root(&author.home, account).unwrap();
        assert_eq!(applied, Applied::Whole { root: signed });
        assert_eq!(root(&reader.home, account), Some(signed));
    }
    assert!(matches!(
        announce(&author.home, &reader.home).unwrap(),
        Applied::Nothing(_)
    ));
    pull_media(&source, &reader.home, account, Quotas::default());
    let signed = root(&author.home, account).unwrap();
    let all = all_blocks(&served(&author.home), signed);
    assert_eq!(all_blocks(&served(&reader.home), signed), all);
}

#[test]
fn quietly_followed_feed_is_not_served() {
    let author = filled();
    let reader = follower(&author, true);
    let account = author.account();
    assert_eq!(
        root(&reader.home, reader.account()),
        None,
        "nothing is told"
    );
    tell(&author.home, &reader.home, account);
    let source = served(&author.home);
    pull(&source, &reader.home, account).unwrap();
    pull_media(&source, &reader.home, account, Quotas::default());
    let all = all_blocks(&source, root(&author.home, account).unwrap());
    let given = |setup: &Setup| {
        let served = served(&setup.home);
        all.keys()
            .filter(|cid| served.get(cid).unwrap().is_some())
            .count()
    };
    // The stylesheet and script are the same in every feed.
    assert_eq!(given(&reader), 3);
    let (posts, _) = read::home_timeline(&reader.home, None, 500).unwrap();
    assert_eq!(posts.len(), 78);
    // A public follow serves everything; making it quiet again stops that.
    while index_pages(&reader.home, 50).unwrap() {}
    follow(&reader.home, NOW, account, AccountOptions::default()).unwrap();
    assert_eq!(given(&reader), all.len());
    let listed = read::profile(&reader.home).unwrap().follows;
    assert_eq!(listed.len(), 1);
    let quiet = AccountOptions {
        quiet: true,
        ..AccountOptions::default()
    };
    follow(&reader.home, NOW + 1, account, quiet).unwrap();
    assert_eq!(given(&reader), 3);
    assert!(read::profile(&reader.home).unwrap().follows.is_empty());
}
