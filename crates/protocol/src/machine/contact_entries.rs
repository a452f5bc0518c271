//! The contact entries that a DHT node stores for others, and their quotas (spec 14.4).
//!
//! Entries are anonymous, so quotas apply to their *source*: the network that they came from. When
//! the table is full, the source with the most entries loses one, so a flood evicts only itself.

use std::collections::{BTreeMap, BTreeSet};

use crate::{
    account::Account,
    contact::{DhtKey, ENTRIES_PER_KEY, ENTRY_BYTES, Entry, EntryError, has_expired},
    time::Millis,
};

/// The most entries of one source under one key.
const SOURCE_ENTRIES_PER_KEY: usize = 4;
/// One source may fill a quarter of the table.
const SOURCE_SHARE: usize = 4;

/// An entry's key and owner.
pub type Slot = (DhtKey, Account);

/// An entry in the table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stored {
    /// Stands for the network that it first came from.
    pub source: u64,
    /// The signed entry.
    pub bytes: Box<[u8; ENTRY_BYTES]>,
}

impl Stored {
    fn issued(&self) -> Millis {
        self.bytes
            .first_chunk()
            .map_or(0, |time| Millis::from_be_bytes(*time))
    }
}

/// The reason for not storing an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Rejection {
    #[error(transparent)]
    Invalid(#[from] EntryError),
    /// Its owner has issued a later one.
    #[error("a newer contact entry is stored")]
    Outdated,
    /// Its key, its source or the table is full.
    #[error("the quota for contact entries is used up")]
    Quota,
}

/// The effect of a successful put.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Change {
    /// The entry to persist, unless it was stored already.
    pub written: Option<(Slot, Stored)>,
    /// The entry that had to make room.
    pub evicted: Option<Slot>,
}

/// The table.
#[derive(Debug)]
pub struct ContactEntries {
    capacity: usize,
    entries: BTreeMap<Slot, Stored>,
    by_source: BTreeMap<u64, BTreeSet<Slot>>,
}

impl ContactEntries {
    /// The capacity of a node: 16 MiB of entries.
    pub const CAPACITY: usize = 32_768;

    /// An empty table for at most `capacity` entries.
    #[must_use]
    pub fn new(capacity: usize) -> Self {
        Self {
            capacity,
            entries: BTreeMap::new(),
            by_source: BTreeMap::new(),
        }
    }

    /// The number of entries.
    #[must_use]
    pub fn count(&self) -> usize {
        self.entries.len()
    }

    /// The entries under a key.
    pub fn get(&self, key: &DhtKey) -> impl Iterator<Item = &Stored> {
        let slots = (*key, Account([0; 20]))..=(*key, Account([0xff; 20]));
        self.entries.range(slots).map(|(_, stored)| stored)
    }

    /// Verifies an entry and stores it.
    ///
    /// # Errors
    /// [`Rejection`]; the table is unchanged then.
    pub fn put(
        &mut self,
        key: DhtKey,
        bytes: &[u8],
        source: u64,
        now: Millis,
    ) -> Result<Change, Rejection> {
        let entry = Entry::verify(&key, bytes, now)?;
        let bytes = Box::new(bytes.try_into().map_err(|_| EntryError::Size)?);
        let slot = (key, entry.owner);
        let (source, evicted) = match self.entries.get(&slot) {
            Some(old) if old.issued() > entry.issued => return Err(Rejection::Outdated),
            Some(old) if old.issued() == entry.issued => return Ok(Change::default()),
            // A replacement needs no quota, so a withdrawal is always accepted.
            Some(old) => (old.source, None),
            None => (source, self.evict_for(&key, source)?),
        };
        let stored = Stored { source, bytes };
        self.restore(slot, stored.clone());
        Ok(Change {
            written: Some((slot, stored)),
            evicted,
        })
    }

    /// Adds an entry that was persisted, without verifying it again: readers do.
    pub fn restore(&mut self, slot: Slot, stored: Stored) {
        self.remove(&slot);
        self.by_source
            .entry(stored.source)
            .or_default()
            .insert(slot);
        self.entries.insert(slot, stored);
    }

    /// Removes and returns the entries that have expired.
    pub fn expire(&mut self, now: Millis) -> Vec<Slot> {
        let old = self
            .entries
            .iter()
            .filter(|(_, stored)| has_expired(stored.issued(), now));
        let old: Vec<Slot> = old.map(|(slot, _)| *slot).collect();
        for slot in &old {
            self.remove(slot);
        }
        old
    }

    fn evict_for(&mut self, key: &DhtKey, source: u64) -> Result<Option<Slot>, Rejection> {
        let of_source = self.by_source.get(&source).map_or(0, BTreeSet::len);
        let under_key = self.get(key).filter(|stored| stored.source == source);
        if under_key.count() >= SOURCE_ENTRIES_PER_KEY
            || self.get(key).count() >= ENTRIES_PER_KEY
            || of_source >= self.capacity / SOURCE_SHARE
        {
            return Err(Rejection::Quota);
        }
        if self.entries.len() < self.capacity {
            return Ok(None);
        }
        let largest = self.by_source.values().max_by_key(|slots| slots.len());
        let victim = largest.filter(|slots| slots.len() > of_source + 1);
        let victim = *victim.and_then(BTreeSet::first).ok_or(Rejection::Quota)?;
        self.remove(&victim);
        Ok(Some(victim))
    }

    fn remove(&mut self, slot: &Slot) {
        let Some(Stored { source, .. }) = self.entries.remove(slot) else {
            return;
        };
        if let Some(slots) = self.by_source.get_mut(&source) {
            slots.remove(slot);
            if slots.is_empty() {
                self.by_source.remove(&source);
            }
        }
    }
}
