//! Publishing right after a restore does not lose posts made since the backup.

use std::{collections::BTreeSet, path::Path};

use crate::{
    peer::{Line, pull, root, served, tell},
    setup::Setup,
};
use futures::executor::block_on;
use ourspace_node::{
    Home, account,
    identity::{Identity, restore_guard, restore_guard::Behind},
    publishing::{
        compose,
        compose::{Draft, delete},
        publish::PublishError,
    },
    reading::read,
    recovery::{backup, backup::Options},
    sync::{
        follows::{AccountOptions, follow},
        mirror::{Merged, merge, wanted},
    },
};
use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};
use ourspace_testkit::signing::NOW;
use ourspace_wallet::SecretKey;

const PASSWORD: &str = ourspace_wallet::TEST_PASSWORD;

fn post(home: &Home, now: Millis, words: &str) -> Result<ItemId, PublishError> {
    let draft = Draft {
        text: words.to_owned(),
        ..Draft::default()
    };
    compose::post(home, now, draft, None).map(|posted| posted.id)
}

fn shown(home: &Home) -> BTreeSet<String> {
    let (posts, _) = read::home_timeline(home, None, 1_000).unwrap();
    posts
        .into_iter()
        .map(|post| post.content.content_text.trim().to_owned())
        .collect()
}

fn words<const N: usize>(words: [&str; N]) -> BTreeSet<String> {
    words.map(str::to_owned).into()
}

fn back_up(home: &Home, file: &Path) {
    let options = Options {
        password: PASSWORD,
        media: true,
        now: NOW,
    };
    backup::backup(home, file, options, &mut |_, _| {}).unwrap();
}

fn restore(file: &Path, to: &Path) -> Home {
    backup::restore(
        to,
        file,
        (PASSWORD, NOW + 10),
        backup::OldDevice::Kept,
        &mut |_| {},
    )
    .unwrap();
    Home::open(to).unwrap()
}

/// A new follower that has synced `account` from each node in `from`.
fn follower(name: &str, account: Account, from: &[&Home]) -> Setup {
    let setup = Setup::of(name);
    follow(&setup.home, NOW, account, AccountOptions::default()).unwrap();
    for home in from {
        tell(home, &setup.home, account);
        pull(&served(home), &setup.home, account).unwrap();
    }
    setup
}

/// Merges a follower's copy of the user's feed into `to`.
fn come_back(from: &Home, to: &Home, now: Millis) -> Merged {
    let account = to.account().unwrap();
    tell(from, to, account);
    let source = served(from);
    let mut line = Line::new(&source);
    let mut done = Merged::Here;
    for head in wanted(to, account).unwrap() {
        done = block_on(merge(to, &head, now, &mut line, &mut |_| {})).unwrap();
    }
    done
}

#[test]
fn restore_with_account_key_creates_new_device() {
    let folder = tempfile::tempdir().unwrap();
    let wallet = SecretKey::generate().unwrap();
    let path = folder.path().join("lost");
    let lost = account::begin(&path).unwrap();
    let prepared = account::prepare(&lost, &wallet, None, NOW).unwrap();
    account::finish(&lost, &prepared, &wallet, PASSWORD, NOW).unwrap();
    let account = wallet.address();
    post(&lost, NOW + 1, "before").unwrap();
    let typo = post(&lost, NOW + 2, "a mistake").unwrap();
    let file = folder.path().join("backup");
    back_up(&lost, &file);
    post(&lost, NOW + 3, "after").unwrap();
    delete(&lost, NOW + 4, &[typo]).unwrap();
    let ben = follower("ben", account, &[&lost]);

    let home = restore(&file, &folder.path().join("home"));
    assert_eq!(restore_guard::behind(&home).unwrap(), Some(Behind::Others));
    let device = |home: &Home| Identity::load(home).unwrap().device.address();
    assert_ne!(device(&home), device(&lost));
    post(&home, NOW + 11, "at once").unwrap();
    // Old and new followers have all of it, and the mistake stays deleted.
    let all = words(["before", "after", "at once"]);
    tell(&home, &ben.home, account);
    pull(&served(&home), &ben.home, account).unwrap();
    assert_eq!(shown(&ben.home), all);
    let cleo = follower("cleo", account, &[&ben.home]);
    assert_eq!(shown(&cleo.home), all);
    // So does the restored device, once it syncs with one of them.
    let merged = come_back(&ben.home, &home, NOW + 12);
    assert!(matches!(merged, Merged::Published(_)), "{merged:?}");
    assert_eq!(shown(&home), all);
    tell(&home, &cleo.home, account);
    pull(&served(&home), &cleo.home, account).unwrap();
    assert_eq!(shown(&cleo.home), all);
    assert_eq!(root(&cleo.home, account), root(&home, account));
}

#[test]
fn restore_with_external_wallet_blocks_publishing_until_synced() {
    let folder = tempfile::tempdir().unwrap();
    let lost = Setup::of("owner");
    let account = lost.account();
    post(&lost.home, NOW + 1, "before").unwrap();
    let file = folder.path().join("backup");
    back_up(&lost.home, &file);
    post(&lost.home, NOW + 2, "after").unwrap();
    let ben = follower("ben", account, &[&lost.home]);
    let home = restore(&file, &folder.path().join("home"));
    assert_eq!(restore_guard::behind(&home).unwrap(), Some(Behind::Own));
    let early = post(&home, NOW + 11, "at once");
    assert!(matches!(early, Err(PublishError::Behind)), "{early:?}");
    assert_eq!(come_back(&ben.home, &home, NOW + 12), Merged::Taken);
    assert_eq!(shown(&home), words(["before", "after"]));
    restore_guard::is_up_to_date(&home).unwrap();
    post(&home, NOW + 13, "then").unwrap();
    assert_eq!(shown(&home), words(["before", "after", "then"]));
}
