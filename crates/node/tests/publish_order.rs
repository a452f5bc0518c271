//! A record is dated after all of its parents, even across devices.

use crate::setup::Setup;
use ourspace_node::publishing::publish::{PublishError, publish};
use ourspace_protocol::{
    feed::{
        model::{Item, ItemId},
        set::Changes,
    },
    time::Millis,
    verify::{Context, KnownGrants, Verified, verify},
};
use ourspace_testkit::signing::NOW;

fn post(n: u8) -> Changes {
    Changes {
        items: vec![Item::new(ItemId([n; 10]), NOW - 1_000, "words")],
        ..Changes::default()
    }
}

fn put(setup: &Setup, now: Millis, n: u8) -> Result<Millis, PublishError> {
    publish(&setup.home, now, |_| Ok(post(n))).map(|done| done.timestamp)
}

/// Copies the newest record from one device to another.
fn tell(from: &Setup, to: &Setup) -> [u8; 32] {
    let heads = from.home.store().read().unwrap();
    let heads = heads.heads(from.account()).unwrap();
    let head = heads.newest().unwrap();
    let context = Context {
        now: NOW + 10_000_000,
        highest_epoch: 0,
    };
    let record = verify(&head.get().to_bytes(), context, &mut KnownGrants::new()).unwrap();
    to.home
        .store()
        .write(|writer| writer.put_record(&record))
        .unwrap();
    head.digest()
}

#[test]
fn record_timestamp_is_later_than_its_parents() {
    let phone = Setup::new();
    let laptop = Setup::new();
    // The laptop's clock is two minutes ahead; the phone receives its record.
    put(&laptop, NOW + 120_000, 1).unwrap();
    let ahead = tell(&laptop, &phone);
    // The same post gives the phone the same tree, so its next record descends from the laptop's.
    put(&phone, NOW, 1).unwrap();
    let at = put(&phone, NOW + 1, 2).unwrap();
    assert_eq!(at, NOW + 120_001, "not after the laptop's record");
    let heads = phone.home.store().read().unwrap();
    let heads = heads.heads(phone.account()).unwrap();
    let newest = heads.newest().unwrap();
    assert_eq!(newest.record().timestamp, at);
    assert!(newest.record().parents.contains(&ahead));
    assert_eq!(heads.iter().map(Verified::digest).count(), 2);
}

#[test]
fn publish_fails_while_parent_is_far_in_the_future() {
    let phone = Setup::new();
    let laptop = Setup::new();
    put(&laptop, NOW + 3_600_000, 1).unwrap();
    tell(&laptop, &phone);
    put(&phone, NOW, 1).unwrap();
    let before = phone.state();
    let refused = put(&phone, NOW + 1, 2).unwrap_err();
    assert!(
        matches!(refused, PublishError::ClockBehind { last, .. } if last == NOW + 3_600_001),
        "{refused}"
    );
    assert_eq!(phone.state(), before);
    // Publishing works again after that hour.
    assert!(put(&phone, NOW + 3_600_001, 2).is_ok());
}
