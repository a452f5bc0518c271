//! How revoking a lost device affects the feed on the remaining devices and on followers.

use std::collections::BTreeSet;

use crate::{
    filled,
    filled::{id, item},
    peer,
    peer::{Line, newest, pull, root, served, tell},
    setup::Setup,
};
use futures::executor::block_on;
use ourspace_node::{
    account::{
        self, devices,
        devices::{Consent, Revocation},
    },
    identity::{Identity, orphaned_posts},
    publishing::{
        compose::{ProfileEdit, edit_profile},
        import,
        publish::{PublishError, Published, publish},
    },
    reading::read,
    sync::{
        follows::{AccountOptions, follow},
        mirror::{Merged, MirrorError, merge, wanted},
    },
};
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{Item, Tombstone},
        set::Changes,
        state::FeedState as _,
    },
    time::Millis,
};
use ourspace_testkit::signing::{NOW, TestKey, sign_grant, sign_record};
use ourspace_wallet::join::encode_answer;

fn put(setup: &Setup, now: Millis, items: Vec<Item>, dead: &[u32]) {
    try_put(setup, now, items, dead).unwrap();
}

fn try_put(
    setup: &Setup,
    now: Millis,
    items: Vec<Item>,
    dead: &[u32],
) -> Result<Published, PublishError> {
    let tombstones = dead.iter().map(|n| Tombstone {
        date: now,
        id: id(*n),
    });
    let changes = Changes {
        items,
        tombstones: tombstones.collect(),
        ..Changes::default()
    };
    publish(&setup.home, now, |_| Ok(changes))
}

fn call(setup: &Setup, now: Millis, name: &str) {
    let edit = ProfileEdit {
        display_name: Some(name.to_owned()),
        ..ProfileEdit::default()
    };
    edit_profile(&setup.home, now, edit, None).unwrap();
}

fn name(setup: &Setup) -> String {
    let reader = setup.home.store().read().unwrap();
    let feed = reader.feed(setup.account()).unwrap();
    feed.profile().unwrap().display_name.value
}

fn shown(setup: &Setup) -> BTreeSet<String> {
    let (posts, _) = read::home_timeline(&setup.home, None, 1_000).unwrap();
    posts.into_iter().map(|post| post.id.to_string()).collect()
}

fn ids(numbers: impl IntoIterator<Item = u32>) -> BTreeSet<String> {
    numbers.into_iter().map(|n| id(n).to_string()).collect()
}

fn merge_from(from: &Setup, to: &Setup, now: Millis) -> Result<Merged, MirrorError> {
    tell(&from.home, &to.home, to.account());
    let source = served(&from.home);
    let mut line = Line::new(&source);
    let mut done = Merged::Here;
    for head in wanted(&to.home, to.account()).unwrap() {
        done = block_on(merge(&to.home, &head, now, &mut line, &mut |_| {}))?;
    }
    Ok(done)
}

/// Creates a device of the owner and exchanges grants with `others`.
fn owned(others: &[&Setup]) -> Setup {
    let setup = Setup::of("owner");
    let grant = |setup: &Setup| Identity::load(&setup.home).unwrap().grant;
    for other in others {
        for (one, another) in [(&setup, *other), (*other, &setup)] {
            let known = |writer: &ourspace_store::Writer<'_>| writer.put_grant(&grant(one));
            another.home.store().write(known).unwrap();
        }
    }
    setup
}

fn devices() -> [Setup; 3] {
    let phone = owned(&[]);
    let laptop = owned(&[&phone]);
    let lost = owned(&[&phone, &laptop]);
    [phone, laptop, lost]
}

fn device(setup: &Setup) -> Account {
    Identity::load(&setup.home).unwrap().device.address()
}

/// Revokes `gone`. Returns the confirmation codes for the remaining devices.
fn revoke(from: &Setup, gone: Account, now: Millis) -> Vec<(Account, String)> {
    let plan = devices::draft_revocation(&from.home, gone, now).unwrap();
    sign(from, &plan, now)
}

fn sign(from: &Setup, plan: &Revocation, now: Millis) -> Vec<(Account, String)> {
    let wallet = TestKey::named("owner");
    let mut consent = vec![sign_record(plan.record.clone(), None, &wallet).signature];
    let signed = |grant: &_| sign_grant(Clone::clone(grant), &wallet).signature;
    consent.extend(plan.grants.iter().map(signed));
    let consent: Vec<String> = consent.iter().map(ToString::to_string).collect();
    let grants = devices::revoke(&from.home, plan, Consent::Signatures(&consent), now).unwrap();
    let answer = |grant: &ourspace_protocol::verify::Verified<_>| {
        let signed: &ourspace_protocol::grant::SignedGrant = grant.get();
        (signed.grant.device, encode_answer(signed))
    };
    grants.iter().map(answer).collect()
}

fn answer(answers: &[(Account, String)], device: Account) -> &str {
    let found = answers.iter().find(|(whose, _)| *whose == device);
    &found.unwrap().1
}

/// Two remaining devices and a stolen one.
struct Story {
    phone: Setup,
    laptop: Setup,
    lost: Setup,
}

/// The thief has deleted, edited and added posts and changed the display name. Only the laptop has
/// merged this. The laptop also has its own changes that the phone lacks.
fn story() -> Story {
    let [phone, laptop, lost] = devices();
    put(&phone, NOW, (1..40).map(item).collect(), &[]);
    call(&phone, NOW + 1, "Ada");
    for other in [&laptop, &lost] {
        merge_from(&phone, other, NOW + 2).unwrap();
    }
    let mut edited = item(5);
    edited.text = "by the thief".to_owned();
    edited.written = Some(NOW + 3);
    edited.edits = 1;
    put(&lost, NOW + 3, vec![edited, item(100)], &[7]);
    call(&lost, NOW + 4, "Mallory");
    merge_from(&lost, &laptop, NOW + 5).unwrap();
    put(&laptop, NOW + 6, vec![item(200)], &[9]);
    let edit = ProfileEdit {
        bio: Some("on a journey".to_owned()),
        ..ProfileEdit::default()
    };
    edit_profile(&laptop.home, NOW + 7, edit, None).unwrap();
    assert_eq!(name(&laptop), "Mallory");
    Story {
        phone,
        laptop,
        lost,
    }
}

#[test]
fn remaining_device_continues_from_retained_version() {
    let Story {
        phone,
        laptop,
        lost,
    } = story();
    let account = phone.account();
    let answers = revoke(&phone, device(&lost), NOW + 10);
    // The new grant arrives before the new feed, so publishing on the old feed is rejected.
    let allowed = answer(&answers, device(&laptop));
    devices::join(&laptop.home, allowed, None, NOW + 11).unwrap();
    let early = try_put(&laptop, NOW + 12, vec![item(201)], &[]);
    assert!(matches!(early, Err(PublishError::Outdated)), "{early:?}");
    assert!(wanted(&laptop.home, account).unwrap().is_empty());
    let merged = merge_from(&phone, &laptop, NOW + 13).unwrap();
    assert!(matches!(merged, Merged::Published(_)), "{merged:?}");
    // The laptop's own posts and deletions survive; the thief's changes do not.
    let kept = (1..40).filter(|n| *n != 9).chain([200]);
    assert_eq!(shown(&laptop), ids(kept));
    assert_eq!(name(&laptop), "Ada");
    let reader = laptop.home.store().read().unwrap();
    let feed = reader.feed(account).unwrap();
    assert_eq!(feed.versions(id(5)).unwrap(), [item(5)]);
    assert_eq!(feed.profile().unwrap().bio.value, "on a journey");
    drop(reader);
    put(&laptop, NOW + 14, vec![item(201)], &[]);
    assert_eq!(
        merge_from(&laptop, &phone, NOW + 15).unwrap(),
        Merged::Taken
    );
    assert_eq!(root(&phone.home, account), root(&laptop.home, account));
    // The tree is the rendering of these posts.
    let record = newest(&phone.home, account);
    assert_eq!(record.record().epoch, 1);
    assert_eq!(name(&phone), "Ada");
}

#[test]
fn remaining_device_without_local_changes_signs_nothing() {
    let [phone, laptop, lost] = devices();
    put(&phone, NOW, (1..40).map(item).collect(), &[]);
    for other in [&laptop, &lost] {
        merge_from(&phone, other, NOW + 2).unwrap();
    }
    put(&lost, NOW + 3, vec![item(100)], &[7]);
    merge_from(&lost, &laptop, NOW + 5).unwrap();
    revoke(&phone, device(&lost), NOW + 10);
    // This works even before the laptop is reauthorized.
    assert_eq!(
        merge_from(&phone, &laptop, NOW + 11).unwrap(),
        Merged::Taken
    );
    let account = phone.account();
    assert_eq!(root(&phone.home, account), root(&laptop.home, account));
    assert_eq!(shown(&laptop), ids(1..40));
}

#[test]
fn revocation_aborts_in_progress_merge_from_stolen_device() {
    let [phone, _, lost] = devices();
    put(&phone, NOW, (1..40).map(item).collect(), &[]);
    merge_from(&phone, &lost, NOW + 1).unwrap();
    put(&lost, NOW + 2, vec![item(100)], &[7]);
    let account = phone.account();
    tell(&lost.home, &phone.home, account);
    let source = served(&lost.home);
    let gone = device(&lost);
    let head = newest(&phone.home, account);
    let mut revoked = false;
    let mut watch = |_| {
        if !std::mem::replace(&mut revoked, true) {
            revoke(&phone, gone, NOW + 3);
        }
    };
    let mut line = Line::new(&source);
    let merged = block_on(merge(&phone.home, &head, NOW + 4, &mut line, &mut watch));
    assert!(
        matches!(merged, Err(MirrorError::Outdated(_))),
        "{merged:?}"
    );
    assert_eq!(shown(&phone), ids(1..40));
}

#[test]
fn revoking_without_retained_version_requires_override() {
    let Story {
        phone,
        laptop,
        lost,
    } = story();
    let answers = revoke(&phone, device(&lost), NOW + 10);
    let allowed = answer(&answers, device(&laptop));
    devices::join(&laptop.home, allowed, None, NOW + 11).unwrap();
    // The phone broke before it synced with any peer.
    let plan = devices::draft_revocation(&laptop.home, device(&phone), NOW + 12).unwrap();
    assert_eq!(plan.record.epoch, 2);
    sign(&laptop, &plan, NOW + 12);
    put(&laptop, NOW + 13, vec![item(202)], &[]);
    assert!(shown(&laptop).contains(&id(200).to_string()));
}

#[test]
fn reauthorized_device_does_not_republish_revoked_posts() {
    let Story { phone, lost, .. } = story();
    let with_sounds = Changes {
        items: vec![item(102), item(103)],
        ..Changes::default()
    };
    let sounds = [(3_000, 1), (1_100_000, 2)].map(|(length, salt)| {
        let begin = b"ID3\x03\0\0\0\0\0\0".to_vec();
        [begin, filled::sound(length, salt)].concat()
    });
    filled::publish(&lost, NOW + 8, with_sounds, &sounds);
    let gone = device(&lost);
    revoke(&phone, gone, NOW + 10);
    let wallet = TestKey::named("owner");
    let draft = devices::draft(&phone.home, gone, true, NOW + 20).unwrap();
    let consent = [sign_grant(draft.clone(), &wallet).signature.to_string()];
    let grant = devices::grant(&phone.home, draft, Consent::Signatures(&consent)).unwrap();
    devices::join(&lost.home, &encode_answer(grant.get()), None, NOW + 21).unwrap();
    assert_eq!(merge_from(&phone, &lost, NOW + 22).unwrap(), Merged::Taken);
    assert_eq!(shown(&lost), ids(1..40));
    assert_eq!(name(&lost), "Ada");
    // Its posts and files are set aside, in case the owner wrote them after all.
    let folders = orphaned_posts::left_out(&lost.home);
    let warnings = account::warnings(&lost.home, NOW + 22).unwrap();
    assert!(
        warnings[0].contains(folders[0].to_str().unwrap()),
        "{warnings:?}"
    );
    let source = import::Source::Path(&folders[0]);
    let options = import::Options::default();
    let report = import::import(&lost.home, NOW + 23, source, options, &mut |_| {}).unwrap();
    assert_eq!((report.added, report.media), (3, 2), "{report:?}");
    assert_eq!(shown(&lost), ids((1..40).chain([100, 102, 103])));
}

#[test]
fn revoked_device_keeps_its_local_posts() {
    let Story { phone, lost, .. } = story();
    revoke(&phone, device(&lost), NOW + 10);
    let before = shown(&lost);
    let refused = merge_from(&phone, &lost, NOW + 11);
    assert!(
        matches!(
            refused,
            Err(MirrorError::Publish(PublishError::InvalidRecord(_)))
        ),
        "{refused:?}"
    );
    assert_eq!(shown(&lost), before);
}

#[test]
fn followers_keep_old_feed_until_retained_version_arrives() {
    let Story {
        phone,
        laptop,
        lost,
    } = story();
    let account = phone.account();
    let [ben, cleo] = ["ben", "cleo"].map(Setup::of);
    for follower in [&ben, &cleo] {
        follow(&follower.home, NOW, account, AccountOptions::default()).unwrap();
    }
    tell(&laptop.home, &ben.home, account);
    pull(&served(&laptop.home), &ben.home, account).unwrap();
    let before = shown(&ben);
    assert!(before.contains(&id(100).to_string()));
    revoke(&phone, device(&lost), NOW + 10);
    tell(&phone.home, &ben.home, account);
    // With the phone offline, a new follower still gets the feed from this mirror.
    assert_eq!(shown(&ben), before);
    tell(&laptop.home, &cleo.home, account);
    pull(&served(&ben.home), &cleo.home, account).unwrap();
    assert_eq!(shown(&cleo), before);
    // Interrupt the fetch, then resume it.
    let source = served(&phone.home);
    let head = newest(&ben.home, account);
    let mut line = Line::new(&source);
    line.left = 2;
    assert!(peer::fetch_one(&ben.home, &head, &mut line).is_err());
    assert_eq!(shown(&ben), before);
    let mut line = Line::new(&source);
    peer::fetch_one(&ben.home, &head, &mut line).unwrap();
    assert_eq!(shown(&ben), ids(1..40));
    assert_eq!(root(&ben.home, account), root(&phone.home, account));
    assert!(wanted(&ben.home, account).unwrap().is_empty());
    // Blocks shared by both versions were not fetched again.
    let all = peer::all_blocks(&source, root(&phone.home, account).unwrap());
    assert!(line.came.len() < all.len() / 2, "{}", line.came.len());
    // The mirror serves it like any other feed.
    tell(&ben.home, &cleo.home, account);
    pull(&served(&ben.home), &cleo.home, account).unwrap();
    assert_eq!(root(&cleo.home, account), root(&phone.home, account));
}

#[test]
fn follower_with_retained_version_rolls_back_without_fetch() {
    let [phone, _, lost] = devices();
    let account = phone.account();
    put(&phone, NOW, (1..200).map(item).collect(), &[]);
    merge_from(&phone, &lost, NOW + 1).unwrap();
    // Both publish concurrently.
    put(&phone, NOW + 2, vec![item(300)], &[]);
    put(&lost, NOW + 3, vec![item(301)], &[7, 150]);
    let ben = Setup::of("ben");
    follow(&ben.home, NOW, account, AccountOptions::default()).unwrap();
    for device in [&phone, &lost] {
        tell(&device.home, &ben.home, account);
        pull(&served(&device.home), &ben.home, account).unwrap();
    }
    assert_eq!(shown(&ben).len(), 199);
    // The grant of another device would be a new item in the feed.
    let mut plan = devices::draft_revocation(&phone.home, device(&lost), NOW + 10).unwrap();
    plan.grants.truncate(1);
    sign(&phone, &plan, NOW + 10);
    tell(&phone.home, &ben.home, account);
    let nothing = std::collections::HashMap::<ourspace_protocol::dag::Cid, Vec<u8>>::new();
    let came = pull(&nothing, &ben.home, account).unwrap();
    assert!(came.is_empty());
    assert_eq!(shown(&ben), shown(&phone));
    assert_eq!(root(&ben.home, account), root(&phone.home, account));
}

#[test]
fn revocation_discards_partial_fetch_from_stolen_device() {
    let [phone, _, lost] = devices();
    let account = phone.account();
    // Many pages.
    let now = NOW + 90_000_000;
    put(&phone, now, (1..1_500).map(item).collect(), &[]);
    merge_from(&phone, &lost, now + 1).unwrap();
    let ben = Setup::of("ben");
    follow(&ben.home, now, account, AccountOptions::default()).unwrap();
    tell(&phone.home, &ben.home, account);
    pull(&served(&phone.home), &ben.home, account).unwrap();
    let before = shown(&ben);
    let dead: Vec<u32> = (1..1_500).step_by(20).collect();
    put(&lost, now + 2, vec![item(1_500)], &dead);
    tell(&lost.home, &ben.home, account);
    let source = served(&lost.home);
    let head = newest(&ben.home, account);
    for left in 2.. {
        let mut line = Line::new(&source);
        line.left = left;
        let fetched = peer::fetch_one(&ben.home, &head, &mut line);
        assert!(fetched.is_err(), "some of it is here before all is");
        if shown(&ben) != before {
            break;
        }
    }
    revoke(&phone, device(&lost), now + 10);
    tell(&phone.home, &ben.home, account);
    pull(&served(&phone.home), &ben.home, account).unwrap();
    assert_eq!(shown(&ben), before);
    assert_eq!(root(&ben.home, account), root(&phone.home, account));
}
