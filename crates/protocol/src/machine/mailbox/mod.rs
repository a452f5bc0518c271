//! A mailbox: the notices held for one account at one of its mirrors.
//!
//! It holds the metadata of each notice, not its bytes, and decides which to keep: one per sender
//! and item, up to a fixed total. Senders within two hops of the account's public follows share
//! seven eighths of the capacity. The heaviest of them is evicted first, except for some of this
//! node's own notices, which other nodes may not have yet. All other senders share the rest,
//! grouped by the origin of their notices. The largest group loses a notice, so a flood evicts
//! itself. A local secret picks which one, not arrival order: a rejected notice is rejected again,
//! and two full mailboxes do not swap such notices forever.
//!
//! Two mirrors reconcile their mailboxes by hash bucket ([`Mailbox::sums`]) and exchange what
//! either lacks.

mod share;

use std::{cmp::Reverse, collections::BTreeMap};

use self::share::Share;

use crate::{
    account::Account,
    feed::model::ItemId,
    hash::sha256,
    limits,
    message::{Short, Sums},
    time::Millis,
};

/// Identifies a notice by sender and item.
pub type Key = (Account, ItemId);

/// The quota that a notice counts against.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Standing {
    /// From this node. Shares the quota of senders in the account's network.
    Own,
    /// From a sender in the account's network.
    Near,
    /// From any other sender. The number identifies the subnet that delivered the notice.
    Stranger(u64),
}

/// A notice's metadata.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The notice ID, used in reconciliation.
    pub mark: Short,
    /// When it was signed.
    pub date: Millis,
    /// Whether the notice reports the item's deletion, which is final.
    pub gone: bool,
    /// When the content was written. The later notice wins.
    pub written: Millis,
    /// The quota that the notice counts against.
    pub standing: Standing,
}

impl Entry {
    /// Of two notices for an item, the one with the greater rank wins.
    #[must_use]
    pub fn rank(&self) -> (bool, Millis, Short) {
        (self.gone, self.written, self.mark)
    }
}

/// The result of offering a notice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offered {
    /// Accepted. Holds the key of the displaced notice, if any, which may be the same key.
    In(Option<Key>),
    /// Already present.
    Known,
    /// Superseded by a newer notice for the item.
    Older,
    /// It was signed too long ago.
    Expired,
    /// Rejected for lack of capacity.
    Full,
}

/// The notices of one account.
#[derive(Clone, Debug)]
pub struct Mailbox {
    secret: u64,
    entries: BTreeMap<Key, Entry>,
    /// Local and in-network notices, grouped by sender. The oldest is evicted first.
    near: Share<Account, Reverse<Millis>>,
    /// All other notices, grouped by origin. The greatest keyed hash is evicted first.
    strangers: Share<u64, Short>,
}

impl Mailbox {
    /// Restores a mailbox from stored entries. `secret` must be private and never change.
    #[must_use]
    pub fn new(secret: u64, entries: impl IntoIterator<Item = (Key, Entry)>) -> Self {
        let mut mailbox = Self {
            secret,
            entries: BTreeMap::new(),
            near: Share::new(limits::MAILBOX - limits::MAILBOX_STRANGERS),
            strangers: Share::new(limits::MAILBOX_STRANGERS),
        };
        for (key, entry) in entries {
            mailbox.insert(key, entry);
        }
        mailbox
    }

    /// Inserts a notice and returns the evicted key, which may be `key` itself.
    fn insert(&mut self, key: Key, entry: Entry) -> Option<Key> {
        self.remove(&key);
        let lot = self.lot(entry.mark);
        let out = match entry.standing {
            Standing::Stranger(group) => self.strangers.insert(group, lot, key),
            Standing::Own | Standing::Near => {
                if entry.standing == Standing::Own {
                    self.near.favour(key.0, limits::MAILBOX_OWN);
                }
                self.near.insert(key.0, Reverse(entry.date), key)
            }
        };
        self.entries.insert(key, entry);
        if let Some(out) = &out {
            self.entries.remove(out);
        }
        out
    }

    fn remove(&mut self, key: &Key) {
        let Some(entry) = self.entries.remove(key) else {
            return;
        };
        match entry.standing {
            Standing::Stranger(group) => {
                let lot = self.lot(entry.mark);
                self.strangers.remove(group, lot, *key);
            }
            Standing::Own | Standing::Near => {
                self.near.remove(key.0, Reverse(entry.date), *key);
            }
        }
    }

    fn lot(&self, mark: Short) -> Short {
        Short::of(&sha256(&[self.secret.to_be_bytes(), mark.0].concat()))
    }

    /// Number of notices.
    #[must_use]
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether the mailbox is empty.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// Returns a notice's metadata.
    #[must_use]
    pub fn get(&self, key: &Key) -> Option<&Entry> {
        self.entries.get(key)
    }

    /// The keys of the notices with these IDs.
    #[must_use]
    pub fn marked(&self, marks: &[Short]) -> Vec<Key> {
        let mut marks = marks.to_vec();
        marks.sort_unstable();
        let all = self.entries.iter();
        all.filter(|(_, entry)| marks.binary_search(&entry.mark).is_ok())
            .map(|(key, _)| *key)
            .collect()
    }

    /// Offers a notice.
    pub fn offer(&mut self, key: Key, entry: Entry, now: Millis) -> Offered {
        if is_expired(&entry, now) {
            return Offered::Expired;
        }
        if let Some(known) = self.entries.get(&key) {
            if known.mark == entry.mark {
                return Offered::Known;
            }
            if known.rank() > entry.rank() {
                return Offered::Older;
            }
            // An update keeps the better standing of the two notices.
            let standing = known.standing.min(entry.standing);
            self.insert(key, Entry { standing, ..entry });
            return Offered::In(Some(key));
        }
        match self.insert(key, entry) {
            Some(out) if out == key => Offered::Full,
            out => Offered::In(out),
        }
    }

    /// The checksum of each bucket.
    #[must_use]
    pub fn sums(&self) -> Sums {
        let mut sums = [Short([0; 8]); limits::MAILBOX_PARTS];
        for (sum, marks) in sums.iter_mut().zip(self.parts()) {
            if !marks.is_empty() {
                let all: Vec<u8> = marks.iter().flat_map(|mark| mark.0).collect();
                *sum = Short::of(&sha256(&all));
            }
        }
        sums
    }

    /// The checksum of the whole mailbox; zero if it is empty.
    #[must_use]
    pub fn sum(&self) -> Short {
        match self.is_empty() {
            true => Short([0; 8]),
            false => {
                let all: Vec<u8> = self.sums().iter().flat_map(|sum| sum.0).collect();
                Short::of(&sha256(&all))
            }
        }
    }

    /// A bitmask of the buckets whose checksums differ from `sums`.
    #[must_use]
    pub fn differs(&self, sums: &Sums) -> u64 {
        let own = self.sums();
        let pairs = own.iter().zip(sums).enumerate();
        pairs
            .filter(|(_, (own, other))| own != other)
            .fold(0, |bits, (part, _)| bits | 1 << part)
    }

    /// The notice IDs in the buckets selected by `bits`, ascending.
    #[must_use]
    pub fn marks(&self, bits: u64) -> Vec<Short> {
        let parts = self.parts().into_iter().enumerate();
        let wanted = parts.filter(|(part, _)| bits >> part & 1 == 1);
        wanted.flat_map(|(_, marks)| marks).collect()
    }

    /// Compares the buckets selected by `bits` with a peer's notice IDs. Returns the keys that the
    /// peer lacks and the IDs missing locally.
    #[must_use]
    pub fn compare(&self, bits: u64, theirs: &[Short]) -> (Vec<Key>, Vec<Short>) {
        let mut theirs = theirs.to_vec();
        theirs.sort_unstable();
        theirs.dedup();
        let own = self.marks(bits);
        let missed: Vec<Short> = own
            .iter()
            .filter(|mark| theirs.binary_search(mark).is_err())
            .copied()
            .collect();
        theirs.retain(|mark| own.binary_search(mark).is_err() && bits >> part(*mark) & 1 == 1);
        (self.marked(&missed), theirs)
    }

    /// The notice IDs in each bucket, ascending.
    fn parts(&self) -> [Vec<Short>; limits::MAILBOX_PARTS] {
        let mut parts: [Vec<Short>; limits::MAILBOX_PARTS] = Default::default();
        for entry in self.entries.values() {
            if let Some(part) = parts.get_mut(part(entry.mark)) {
                part.push(entry.mark);
            }
        }
        for marks in &mut parts {
            marks.sort_unstable();
        }
        parts
    }
}

fn part(mark: Short) -> usize {
    usize::from(mark.0[0] >> 4)
}

fn is_expired(entry: &Entry, now: Millis) -> bool {
    entry.date.saturating_add(limits::NOTICE_LIFE) < now
}
