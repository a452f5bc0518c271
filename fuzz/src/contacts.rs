//! Address books, contact entries and starter packs.

use ourspace_e2ee::{Key, contact::Topic};
use ourspace_node::people::{
    contacts::{AddressBookFile, Identifier, MAX_CONTACTS},
    starter_pack::{MAX_MEMBERS, StarterPack},
};
use ourspace_protocol::{
    account::Account,
    contact::{ENTRY_BYTES, Entry},
    feed::model::{Item, ItemId},
};

/// A vCard or CSV file.
pub fn address_book(bytes: &[u8]) {
    let region = "DE".parse().ok().filter(|_| bytes.len().is_multiple_of(2));
    let Ok(file) = AddressBookFile::parse(bytes, region) else {
        return;
    };
    assert!(file.contacts.len() <= MAX_CONTACTS);
    for identifier in file
        .contacts
        .iter()
        .flat_map(|(_, all)| all)
        .filter(|one| one.is_email())
    {
        assert!(!identifier.uri().contains(char::is_control));
        assert!(Identifier::is_meant(&identifier.to_string()));
    }
}

/// A contact key, then an entry.
pub fn entry(bytes: &[u8]) {
    let Some((key, bytes)) = bytes.split_first_chunk() else {
        return;
    };
    let topic = Topic::Pair("mailto:ada@example.org", "tel:+12025550143");
    let key = Key(*key);
    let now = bytes
        .first_chunk()
        .map_or(0, |time| u64::from_be_bytes(*time));
    if let Ok(entry) = Entry::verify(&topic.location(&key), bytes, now) {
        assert_eq!(bytes.len(), ENTRY_BYTES);
        assert_ne!(topic.open(&key, &entry), Ok(entry.owner));
    }
}

/// The text of a post that is marked as a starter pack.
pub fn starter_pack(bytes: &[u8]) {
    let mut item = Item::new(ItemId([0; 10]), 0, String::from_utf8_lossy(bytes));
    item.more.insert("starter-pack".to_owned(), "1".to_owned());
    if let Some(pack) = StarterPack::of(Account([0; 20]), &item) {
        assert!((1..=MAX_MEMBERS).contains(&pack.members.len()));
    }
}
