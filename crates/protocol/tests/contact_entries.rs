//! The contact entries that a DHT node stores: replacement, expiry and quotas.

use ourspace_protocol::{
    contact::{DhtKey, ENTRIES_PER_KEY, Entry, EntryError, LIFETIME, PAYLOAD_BYTES},
    hash::sha256,
    machine::contact_entries::{ContactEntries, Rejection},
    time::Millis,
};
use ourspace_testkit::signing::{DAY, NOW, TestKey};

fn key(number: usize) -> DhtKey {
    sha256(&number.to_be_bytes())
}

fn entry(key: DhtKey, owner: usize, issued: Millis) -> Vec<u8> {
    let owner = TestKey::named(&format!("owner {owner}"));
    Entry::sign(&key, issued, &[7; PAYLOAD_BYTES], &owner).unwrap()
}

fn stored(table: &ContactEntries, key: DhtKey) -> Vec<Vec<u8>> {
    table.get(&key).map(|one| one.bytes.to_vec()).collect()
}

#[test]
fn only_a_later_entry_of_the_same_owner_replaces_one() {
    let mut table = ContactEntries::new(100);
    let key = key(0);
    let old = entry(key, 1, NOW);
    let new = entry(key, 1, NOW + 1);
    table.put(key, &old, 1, NOW).unwrap();
    table.put(key, &new, 2, NOW).unwrap();
    assert_eq!(table.put(key, &old, 1, NOW), Err(Rejection::Outdated));
    assert_eq!(stored(&table, key), std::slice::from_ref(&new));

    let mut redated = old;
    redated[..8].copy_from_slice(&(NOW + 2).to_be_bytes());
    drop(table.put(key, &redated, 3, NOW));
    assert!(stored(&table, key).contains(&new));

    for (bytes, error) in [
        (new[1..].to_vec(), EntryError::Size),
        (vec![0; 512], EntryError::Time),
        (entry(key, 2, NOW + 2 * DAY), EntryError::Time),
        ([&new[..448], &[0; 64]].concat(), EntryError::Signature),
    ] {
        assert_eq!(table.put(key, &bytes, 1, NOW), Err(error.into()));
    }
    assert!(table.expire(NOW + LIFETIME).is_empty());
    table.expire(NOW + LIFETIME + 2);
    assert_eq!(table.count(), 0);
}

#[test]
fn a_full_key_keeps_its_entries_and_still_takes_their_withdrawals() {
    let mut table = ContactEntries::new(1_000);
    let key = key(0);
    let mut put = |owner, source, issued| {
        table
            .put(key, &entry(key, owner, issued), source, NOW)
            .is_ok()
    };
    assert_eq!((0..50).filter(|owner| put(*owner, 0, NOW)).count(), 4);
    let others = (50..150)
        .filter(|owner| put(*owner, *owner as u64, NOW))
        .count();
    assert_eq!(4 + others, ENTRIES_PER_KEY);
    assert!(put(0, 0, NOW + 1));
}

#[test]
fn a_flood_evicts_only_itself() {
    let mut table = ContactEntries::new(100);
    let honest = 0..20;
    let mut put = |number, source| {
        table
            .put(key(number), &entry(key(number), 0, NOW), source, NOW)
            .is_ok()
    };
    assert!(
        honest
            .clone()
            .take(10)
            .all(|number| put(number, 100 + number as u64))
    );
    assert_eq!((1_000..1_200).filter(|number| put(*number, 1)).count(), 25);
    for number in 2_000..2_500 {
        put(number, 2 + number as u64 % 6);
    }
    assert!(
        honest
            .clone()
            .skip(10)
            .all(|number| put(number, 100 + number as u64))
    );
    assert_eq!(table.count(), 100);
    assert!(honest.map(key).all(|key| stored(&table, key).len() == 1));
}
