//! User actions are not undone by a concurrent download or upload of a feed.

use crate::{
    filled::{filled, id, publish},
    peer::{Line, all_blocks, pull, root, served, tell},
    setup::Setup,
};
use futures::executor::block_on;
use ourspace_node::{
    reading::read,
    sync::{
        follows::{AccountOptions, follow, unfollow},
        mirror::{Fetcher, Purge, Quotas, commit, media, purge, wanted},
    },
};
use ourspace_protocol::{
    dag::{BlockSource as _, Cid},
    feed::{model::Tombstone, set::Changes},
    seams::{Arrival, BoxFuture, Session, Want},
};
use ourspace_store::StoreError;
use ourspace_testkit::signing::NOW;

fn follower(author: &Setup) -> Setup {
    let setup = Setup::of("follower");
    follow(
        &setup.home,
        NOW,
        author.account(),
        AccountOptions::default(),
    )
    .unwrap();
    tell(&author.home, &setup.home, author.account());
    setup
}

fn files(setup: &Setup) -> Vec<(Cid, u64)> {
    let mut files = Vec::new();
    let reader = setup.home.store().read().unwrap();
    let note = |cid, size| {
        files.push((cid, size));
        Ok::<_, StoreError>(())
    };
    reader.files(note).unwrap();
    files.sort_unstable_by_key(|file| file.1);
    files
}

#[test]
fn file_purged_during_download_is_not_stored() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author);
    let source = served(&author.home);
    pull(&source, &reader.home, account).unwrap();
    let small = files(&author)[0].0;
    let large = files(&author)[1];
    let mut session = Meddler {
        line: Line::new(&source),
        home: &reader.home,
        small,
    };
    let quotas = Quotas::default();
    let mut watch = |_| {};
    let done = media(&reader.home, account, quotas, &mut session, &mut watch);
    assert_eq!(block_on(done).unwrap().files, 2);
    assert_eq!(files(&reader), [large]);
}

/// A session that purges a file on the next request after its download.
struct Meddler<'s> {
    line: Line<'s>,
    home: &'s ourspace_node::Home,
    small: Cid,
}

impl Session for Meddler<'_> {
    fn want(&mut self, wants: Vec<Want>) {
        if self.line.came.contains(&self.small) {
            purge(self.home, Purge::Cid(self.small)).unwrap();
        }
        self.line.want(wants);
    }

    fn hurry(&mut self, wants: Vec<Want>) {
        self.line.hurry(wants);
    }

    fn cancel(&mut self, cids: &[Cid]) {
        self.line.cancel(cids);
    }

    fn next(&mut self) -> BoxFuture<'_, Arrival> {
        self.line.next()
    }
}

#[test]
fn batch_fetched_before_unfollow_is_discarded() {
    let author = filled();
    let account = author.account();
    let reader = follower(&author);
    let source = served(&author.home);
    let head = wanted(&reader.home, account).unwrap().remove(0);
    let mut fetcher = Fetcher::begin(&reader.home, &head).unwrap().unwrap();
    let batch = block_on(fetcher.next(&mut Line::new(&source)));
    unfollow(&reader.home, NOW, account).unwrap();
    follow(&reader.home, NOW + 1, account, AccountOptions::default()).unwrap();
    commit(&reader.home, batch.unwrap().into_iter().collect()).unwrap();
    let shown = || {
        read::home_timeline(&reader.home, None, 500)
            .unwrap()
            .0
            .len()
    };
    assert_eq!(shown(), 0);
    tell(&author.home, &reader.home, account);
    pull(&source, &reader.home, account).unwrap();
    assert_eq!(shown(), 78);
}

#[test]
fn deletion_invalidates_cached_pages() {
    let author = filled();
    let source = served(&author.home);
    let before = root(&author.home, author.account()).unwrap();
    let told = |bytes: &[u8]| String::from_utf8_lossy(bytes).contains("number* 70");
    let all = all_blocks(&source, before).into_iter();
    let pages: Vec<Cid> = all
        .filter(|(_, bytes)| told(bytes))
        .map(|(cid, _)| cid)
        .collect();
    assert!(!pages.is_empty());
    let changes = Changes {
        tombstones: vec![Tombstone {
            date: NOW + 50,
            id: id(70),
        }],
        ..Changes::default()
    };
    publish(&author, NOW + 50, changes, &[]);
    for page in pages {
        assert_eq!(source.get(&page).unwrap(), None);
    }
}
