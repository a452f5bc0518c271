//! DHT entries cannot be changed, hidden or crowded out without the key.

use ourspace_protocol::{
    heads::Heads,
    limits,
    machine::rows::{self, Key, Put, Room, RowRefusal, Rows, Situation},
    record::SignedRecord,
    verify::{Context, KnownGrants, Refusal, verify},
};
use ourspace_testkit::signing::{NOW, TestKey, grant, record, sign_grant, sign_record};

const HERE: Situation = Situation {
    now: NOW,
    nearer: 0,
    followed: false,
};

fn signed(author: &TestKey, at: u64) -> SignedRecord {
    let mut record = record(author);
    record.timestamp = at;
    sign_record(record, None, author)
}

fn row(records: &[SignedRecord]) -> Vec<u8> {
    let mut heads = Heads::new();
    let context = Context {
        now: NOW,
        highest_epoch: 0,
    };
    for record in records {
        heads.insert(verify(&record.to_bytes(), context, &mut KnownGrants::new()).unwrap());
    }
    rows::encode(&heads)
}

fn raw(records: &[Vec<u8>]) -> Vec<u8> {
    let mut writer = ourspace_protocol::cbor::Writer::new();
    writer.array(records.len());
    for record in records {
        writer.bytes(record);
    }
    writer.finish()
}

fn put(rows: &mut Rows, key: Key, value: &[u8]) -> Result<Put, RowRefusal> {
    rows.put(key, value, HERE, &mut Vec::new())
}

#[test]
fn entry_is_updated_only_by_newer_records() {
    let author = TestKey::named("author");
    let key = rows::key_of(author.address());
    let mut holder = Rows::new([0; 32], Room::default());
    let old = row(&[signed(&author, NOW - 9)]);
    let new = row(&[signed(&author, NOW - 5)]);
    assert_eq!(put(&mut holder, key, &old), Ok(Put::New));
    assert_eq!(put(&mut holder, key, &old), Ok(Put::Known));
    assert_eq!(put(&mut holder, key, &new), Ok(Put::New));
    assert_eq!(put(&mut holder, key, &old), Err(RowRefusal::Older));
    assert_eq!(holder.get(&key), Some(new.as_slice()));
    // A second device's record is merged in, regardless of order.
    let device = TestKey::named("device");
    let granted = sign_grant(grant(&author, &device), &author);
    let second = sign_record(record(&author), Some(granted), &device);
    assert_eq!(
        put(&mut holder, key, &row(std::slice::from_ref(&second))),
        Ok(Put::New)
    );
    assert_eq!(
        holder.get(&key),
        Some(row(&[signed(&author, NOW - 5), second]).as_slice())
    );
}

#[test]
fn invalid_entries_are_not_stored() {
    let author = TestKey::named("author");
    let other = TestKey::named("other");
    let key = rows::key_of(author.address());
    let mut holder = Rows::new([0; 32], Room::default());
    let good = signed(&author, NOW - 5).to_bytes();
    let mut forged = signed(&author, NOW - 4);
    forged.record.timestamp += 1;
    let ahead = signed(&author, NOW + limits::CLOCK_SKEW + 1);
    let cases: Vec<(Vec<u8>, bool)> = vec![
        (b"nonsense".to_vec(), true),
        (raw(&[]), true),
        (raw(&[forged.to_bytes()]), true),
        (raw(&[good.clone(), forged.to_bytes()]), true),
        (raw(&[signed(&other, NOW - 5).to_bytes()]), true),
        (raw(&vec![good.clone(); 9]), true),
        (vec![0x81; limits::ROW_BYTES + 1], true),
        (raw(&[ahead.to_bytes()]), false),
    ];
    for (value, fault) in cases {
        let refusal = put(&mut holder, key, &value).unwrap_err();
        assert_eq!(refusal.is_fault(), fault, "{refusal}");
        assert!(holder.is_empty());
    }
    assert_eq!(
        put(&mut holder, key, &raw(&[ahead.to_bytes()])),
        Err(RowRefusal::Record(Refusal::FromTheFuture))
    );
    assert_eq!(put(&mut holder, key, &raw(&[good])), Ok(Put::New));
}

#[test]
fn distant_entries_are_evicted_first_and_followed_ones_are_kept() {
    let room = Room {
        bytes: 40_000,
        nearer: 3,
    };
    let mut holder = Rows::new([0; 32], room);
    let friend = TestKey::named("friend");
    let key = rows::key_of(friend.address());
    let followed = Situation {
        followed: true,
        nearer: 9,
        ..HERE
    };
    let mut gone = Vec::new();
    holder
        .put(key, &row(&[signed(&friend, NOW - 5)]), followed, &mut gone)
        .unwrap();
    let mut kept = Vec::new();
    for number in 0..200 {
        let author = TestKey::named(&format!("author {number}"));
        let key = rows::key_of(author.address());
        let value = row(&[signed(&author, NOW - 5)]);
        match holder.put(key, &value, HERE, &mut gone) {
            Ok(Put::New) => kept.push(key),
            Err(RowRefusal::Full) => {}
            other => panic!("{other:?}"),
        }
    }
    assert!(holder.get(&key).is_some(), "the friend's row stays");
    let here: Vec<Key> = holder
        .iter()
        .map(|(key, _)| *key)
        .filter(|other| *other != key)
        .collect();
    assert!(here.len() > 20 && here.len() < 60, "{}", here.len());
    assert_eq!(kept.len(), here.len() + gone.len());
    // The entries closest to the node are retained.
    let mut all: Vec<Key> = (0..200)
        .map(|number| rows::key_of(TestKey::named(&format!("author {number}")).address()))
        .collect();
    all.sort_unstable();
    assert_eq!(here, all[..here.len()]);
    let far = Situation { nearer: 4, ..HERE };
    let stranger = TestKey::named("stranger");
    assert_eq!(
        holder.put(
            rows::key_of(stranger.address()),
            &row(&[signed(&stranger, NOW)]),
            far,
            &mut gone
        ),
        Err(RowRefusal::Far)
    );
}

#[test]
fn node_far_from_a_key_returns_fewer_peers() {
    let named = |own: u8, holds| {
        let mut named: Vec<u8> = (0..40).step_by(2).collect();
        rows::thin_out(&mut named, |node| [*node; 32], &[own; 32], holds);
        named
    };
    assert_eq!(named(200, false), [0, 2, 4, 6]);
    assert_eq!(named(9, false).len(), 20);
    assert_eq!(named(9, true), [0, 2, 4, 6, 10, 18, 26, 34]);
}
