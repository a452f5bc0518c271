//! DHT lookups: termination and read repair.

use ourspace_protocol::{
    heads::Heads,
    machine::{lookup::Lookup, rows},
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

fn heads(author: &TestKey, at: u64) -> Heads {
    let mut record = record(author);
    record.timestamp = at;
    let bytes = sign_record(record, None, author).to_bytes();
    let context = Context {
        now: NOW,
        highest_epoch: 0,
    };
    let mut heads = Heads::new();
    heads.insert(verify(&bytes, context, &mut KnownGrants::new()).unwrap());
    heads
}

#[test]
fn cold_lookup_does_not_settle_early_on_matching_responses() {
    let author = TestKey::named("author");
    let old = heads(&author, NOW - 9);
    let new = heads(&author, NOW - 5);
    let old = rows::encode(&old);
    let new = rows::encode(&new);
    let mut lookup = Lookup::new(author.address());
    let known = &mut KnownGrants::new();
    for peer in 0..19 {
        let heard = lookup.found(Some(peer), &old, NOW, known).unwrap();
        // The first response is reported immediately; the rest are duplicates.
        assert_eq!(heard.len(), usize::from(peer == 0));
        assert!(!lookup.is_settled(NOW + 1_000));
    }
    assert_eq!(
        lookup
            .found(Some(19), &new, NOW + 300, known)
            .unwrap()
            .len(),
        1
    );
    assert!(!lookup.is_settled(NOW + 2_000));
    assert!(lookup.is_settled(NOW + 2_300));
    assert_eq!(lookup.holders(), 1);
    let (row, stale) = lookup.repair(vec![77]).unwrap();
    assert_eq!(row, new);
    assert_eq!(stale, (0..19).chain([77]).collect::<Vec<_>>());
}

#[test]
fn lookup_waits_for_slow_responses_until_a_deadline() {
    let author = TestKey::named("author");
    let old = rows::encode(&heads(&author, NOW - 9));
    let known = &mut KnownGrants::new();
    let mut lookup = Lookup::new(author.address());
    for peer in 0..30_u32 {
        let now = NOW + Millis::from(peer) * 1_000;
        lookup.found(Some(peer), &old, now, known).unwrap();
        assert_eq!(lookup.is_settled(now + 1_000), peer >= 11, "{peer}");
    }
}

#[test]
fn lookup_settles_when_half_the_peers_have_the_known_record() {
    let author = TestKey::named("author");
    let old = heads(&author, NOW - 9);
    let new = heads(&author, NOW - 5);
    let known = &mut KnownGrants::new();
    let mut lookup = Lookup::knowing(author.address(), new.clone(), 20);
    for peer in 0..20 {
        let heard = lookup.found(Some(peer), &rows::encode(&old), NOW, known);
        assert_eq!(heard.unwrap(), []);
    }
    // Peers have only the old record, so none counts as a holder.
    assert!(!lookup.is_settled(NOW + 60_000));
    assert_eq!(lookup.holders(), 0);
    for peer in 20..30 {
        assert!(!lookup.is_settled(NOW));
        let heard = lookup.found(Some(peer), &rows::encode(&new), NOW, known);
        assert_eq!(heard.unwrap(), []);
    }
    assert!(lookup.is_settled(NOW));
    assert_eq!(lookup.holders(), 10);
}

#[test]
fn valid_record_is_accepted_from_an_entry_containing_junk() {
    let author = TestKey::named("author");
    let row = rows::encode(&heads(&author, NOW - 5));
    // The same record, followed by an invalid one.
    let with_junk = [&[0x82], &row[1..], &[0x41, 0]].concat();
    let known = &mut KnownGrants::new();
    let mut lookup = Lookup::new(author.address());
    let heard = lookup.found(Some(1), &with_junk, NOW, known);
    assert_eq!(heard.unwrap().len(), 1);
    assert!(lookup.found(Some(1), &with_junk, NOW, known).is_err());
    assert_eq!(lookup.found(Some(2), &row, NOW, known), Ok(Vec::new()));
    assert_eq!(lookup.holders(), 1);
}
