//! Carriers: likes of one fixed URL that hold ciphertext in `more` (spec 11.1).
//!
//! Every node mirrors likes and no renderer shows them, so encrypted posts need no new item kind.
//! This module has the framing only. The `e2ee` crate gives the payload its meaning.

use std::collections::BTreeMap;

use data_encoding::BASE64_NOPAD;

use crate::{
    dag::{Cid, Codec},
    feed::model::{About, Item, ItemId, Kind, Target},
    limits,
    time::Millis,
};

/// The target of every carrier.
pub const URL: &str = "https://ourspace.invalid/encrypted/1";
/// The ID of the item that carries a friend request in a notice (spec 11.8).
pub const REQUEST: ItemId = ItemId(*b"friend-req");

/// The payload type of a website's CSS and chosen replies, which are not encrypted (spec 15.8).
pub const WEBSITE_TYPE: u8 = 12;
/// The payload type of a remaining device's grant after a revocation (spec 2.9).
pub const GRANT_TYPE: u8 = 13;

/// The names in `more` that hold the payload, in order.
const PARTS: [&str; 14] = [
    "p0", "p1", "p2", "p3", "p4", "p5", "p6", "p7", "p8", "p9", "pa", "pb", "pc", "pd",
];
/// The names in `more` that list detached files.
const FILE_LISTS: [&str; 2] = ["f0", "f1"];
const PART_BYTES: usize = limits::MORE_BYTES / 4 * 3;
const FILES_PER_LIST: usize = 52;

/// The largest payload.
pub const MAX_PAYLOAD: usize = PARTS.len() * PART_BYTES;
/// The most detached files.
pub const MAX_FILES: usize = FILE_LISTS.len() * FILES_PER_LIST;

/// An encrypted file that a carrier lists. It is not in the feed's tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Detached {
    /// The CID of the ciphertext.
    pub cid: Cid,
    /// The size of the ciphertext.
    pub size: u64,
}

/// The content of a carrier.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Carrier {
    /// A type byte and the ciphertext.
    pub payload: Vec<u8>,
    /// The files that mirrors should store with it.
    pub files: Vec<Detached>,
}

impl Carrier {
    /// A carrier without files.
    #[must_use]
    pub fn new(payload: Vec<u8>) -> Self {
        let files = Vec::new();
        Self { payload, files }
    }

    /// The like that holds it. `None` above [`MAX_PAYLOAD`] or [`MAX_FILES`].
    #[must_use]
    pub fn to_item(&self, id: ItemId, date: Millis, written: Millis) -> Option<Item> {
        Some(Item {
            kind: Kind::Like,
            written: (written != date).then_some(written),
            about: Some(About {
                target: Target::Url(URL.to_owned()),
                thread: None,
                value: None,
            }),
            more: self.to_more()?,
            ..Item::new(id, date, "")
        })
    }

    /// The `more` of an item that holds it. `None` above [`MAX_PAYLOAD`] or [`MAX_FILES`].
    #[must_use]
    pub fn to_more(&self) -> Option<BTreeMap<String, String>> {
        if self.payload.len() > MAX_PAYLOAD || self.files.len() > MAX_FILES {
            return None;
        }
        let parts = self.payload.chunks(PART_BYTES);
        let parts = parts.map(|part| BASE64_NOPAD.encode(part));
        let lists = self.files.chunks(FILES_PER_LIST).map(|files| {
            let entry = |file: &Detached| format!("{}:{}", file.cid, file.size);
            files.iter().map(entry).collect::<Vec<_>>().join(" ")
        });
        let parts = PARTS.into_iter().zip(parts);
        let all = parts.chain(FILE_LISTS.into_iter().zip(lists));
        Some(all.map(|(name, text)| (name.to_owned(), text)).collect())
    }

    /// Reads an item's `more`. `None` if the payload is missing or not Base64.
    #[must_use]
    pub fn read(item: &Item) -> Option<Self> {
        let mut payload = Vec::new();
        for part in PARTS.iter().map_while(|name| item.more.get(*name)) {
            payload.extend(BASE64_NOPAD.decode(part.as_bytes()).ok()?);
        }
        let files = files(item);
        (1..=MAX_PAYLOAD)
            .contains(&payload.len())
            .then_some(Self { payload, files })
    }
}

/// Whether an item is a carrier.
#[must_use]
pub fn is_carrier(item: &Item) -> bool {
    let target = item.about.as_ref().map(|about| &about.target);
    item.kind == Kind::Like && matches!(target, Some(Target::Url(url)) if url == URL)
}

/// The detached files of a carrier. Malformed entries are skipped.
#[must_use]
pub fn files(item: &Item) -> Vec<Detached> {
    if !is_carrier(item) {
        return Vec::new();
    }
    let lists = FILE_LISTS.iter().filter_map(|name| item.more.get(*name));
    let entries = lists.flat_map(|list| list.split(' ').take(FILES_PER_LIST));
    entries.filter_map(detached).collect()
}

fn detached(entry: &str) -> Option<Detached> {
    let (cid, size) = entry.split_once(':')?;
    let cid: Cid = cid.parse().ok()?;
    let size: u64 = size.parse().ok()?;
    let is_valid = (1..=limits::EXACT_NUMBER).contains(&size) && cid.codec() == codec_of(size);
    is_valid.then_some(Detached { cid, size })
}

/// The codec of the CID of a file of this size.
#[must_use]
pub fn codec_of(size: u64) -> Codec {
    match size <= limits::CHUNK_BYTES as u64 {
        true => Codec::Raw,
        false => Codec::DagPb,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::feed::check;

    #[test]
    fn the_largest_carrier_is_a_valid_like() {
        let file = Detached {
            cid: Cid::of(Codec::DagPb, b"x"),
            size: limits::EXACT_NUMBER,
        };
        let mut carrier = Carrier {
            payload: (0..MAX_PAYLOAD).map(|at| (at % 251) as u8).collect(),
            files: vec![file; MAX_FILES],
        };
        let item = carrier.to_item(REQUEST, 5, 6).unwrap();
        assert_eq!(check::item(&item), Ok(()));
        assert_eq!(Carrier::read(&item).as_ref(), Some(&carrier));
        carrier.payload.push(0);
        assert_eq!(carrier.to_item(REQUEST, 5, 6), None);
    }

    #[test]
    fn malformed_file_entries_are_skipped() {
        let cid = Cid::of(Codec::Raw, b"x");
        let mut item = Carrier::new(vec![1]).to_item(REQUEST, 5, 5).unwrap();
        let list = format!("{cid}:0 {cid}:9999999 {cid} x:1 {cid}:-1 {cid}:7");
        item.more.insert("f0".to_owned(), list);
        assert_eq!(files(&item), [Detached { cid, size: 7 }]);
    }
}
