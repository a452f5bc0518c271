//! The Kademlia record store for DHT entries and provider records.

use std::{borrow::Cow, collections::BTreeSet, iter, sync::Arc};

use libp2p::{
    PeerId,
    kad::{
        ProviderRecord, Record, RecordKey,
        store::{Error, RecordStore, Result},
    },
};
use ourspace_protocol::{
    machine::{
        density::{self, Spacing},
        rows::{Key, Put, Room, RowRefusal, Rows, Situation},
    },
    seams::DhtStore,
};

use super::{
    key_position, position,
    providers::Providers,
    rate_limit::{Budgeted, Budgets},
};
use crate::config::Clock;

/// Maximum queued rejections.
const REFUSALS: usize = 256;

/// A rejected DHT entry.
#[derive(Debug)]
pub(crate) struct Refused {
    /// The sender, or `None` for a local entry.
    pub(crate) peer: Option<PeerId>,
    pub(crate) why: RowRefusal,
}

/// A node's DHT entries and provider records.
pub(crate) struct RowStore {
    own: PeerId,
    rows: Rows,
    providers: Providers,
    shelf: Option<Arc<dyn DhtStore>>,
    clock: Clock,
    /// Keyspace positions of known nodes.
    known: Vec<Key>,
    /// Estimated keyspace distance between nodes.
    spacing: Option<Spacing>,
    /// Keys of the accounts that this node follows publicly.
    followed: BTreeSet<Key>,
    budgets: Budgets,
    refused: Vec<Refused>,
    /// The saved entries that have yet to be verified.
    unloaded: std::collections::BTreeMap<Key, Vec<u8>>,
}

impl RowStore {
    /// Creates the store and loads the entries persisted in `shelf`.
    pub(crate) fn new(
        own: PeerId,
        room: Room,
        shelf: Option<Arc<dyn DhtStore>>,
        clock: Clock,
    ) -> Self {
        let mut store = Self {
            own,
            rows: Rows::new(position(&own), room),
            providers: Providers::default(),
            unloaded: shelf.iter().flat_map(|shelf| shelf.load()).collect(),
            shelf,
            clock,
            known: Vec::new(),
            spacing: None,
            followed: BTreeSet::new(),
            budgets: Budgets::default(),
            refused: Vec::new(),
        };
        store.load_more();
        store
    }

    pub(crate) fn is_loading(&self) -> bool {
        !self.unloaded.is_empty()
    }

    /// Loads a few saved entries, so that thousands do not delay the start.
    pub(crate) fn load_more(&mut self) {
        const BATCH: usize = 64;
        for key in Vec::from_iter(self.unloaded.keys().copied().take(BATCH)) {
            self.load(key);
        }
    }

    /// Entries from disk are verified like those from untrusted peers.
    fn load(&mut self, key: Key) {
        let Some(value) = self.unloaded.remove(&key) else {
            return;
        };
        let situation = Situation {
            now: (self.clock)(),
            nearer: 0,
            followed: self.followed.contains(&key),
        };
        if let Err(why) = self.rows.put(key, &value, situation, &mut Vec::new()) {
            tracing::debug!(%why, "skipping a saved DHT entry");
        }
    }

    /// Updates the known nodes and the estimated distance between nodes.
    pub(crate) fn set_known(&mut self, known: Vec<Key>, spacing: Option<Spacing>) {
        self.known = known;
        self.spacing = spacing;
    }

    /// Sets whether the account with this key is followed publicly.
    pub(crate) fn set_followed(&mut self, key: Key, followed: bool) {
        match followed {
            true => self.followed.insert(key),
            false => self.followed.remove(&key),
        };
    }

    /// Drains the queued rejections.
    pub(crate) fn take_refused(&mut self) -> Vec<Refused> {
        std::mem::take(&mut self.refused)
    }

    /// Returns and resets the number of entries dropped by rate limiting.
    pub(crate) fn take_over_budget(&mut self) -> u64 {
        std::mem::take(&mut self.budgets.refused)
    }

    /// The DHT entry for a key.
    pub(crate) fn row(&self, key: &Key) -> Option<&[u8]> {
        self.rows.get(key)
    }

    /// The number of DHT entries.
    pub(crate) fn len(&self) -> usize {
        self.rows.len()
    }

    /// Removes the entries that have not been republished since `before`.
    pub(crate) fn expire(&mut self, before: ourspace_protocol::time::Millis) {
        for key in self.rows.untouched(before) {
            self.forget(&key);
        }
    }

    fn forget(&mut self, key: &Key) {
        self.rows.remove(key);
        if let Some(shelf) = &self.shelf {
            shelf.remove(key);
        }
    }

    /// Accepts an entry, persisting it before it is acknowledged.
    pub(crate) fn take(&mut self, key: Key, value: &[u8]) -> std::result::Result<Put, RowRefusal> {
        self.load(key);
        let own = position(&self.own);
        let row = key_position(&key);
        let nearer = density::nearer(&own, &row, &self.known, self.spacing);
        let situation = Situation {
            now: (self.clock)(),
            nearer,
            followed: self.followed.contains(&key),
        };
        let mut gone = Vec::new();
        let put = self.rows.put(key, value, situation, &mut gone)?;
        if let Some(shelf) = &self.shelf {
            for key in &gone {
                shelf.remove(key);
            }
            if let (Put::New, Some(row)) = (put, self.rows.get(&key)) {
                shelf.put(&key, row);
            }
        }
        Ok(put)
    }
}

impl Budgeted for RowStore {
    fn budgets(&mut self) -> &mut Budgets {
        &mut self.budgets
    }
}

/// Returns `None` for a key that cannot belong to a DHT entry.
fn key(key: &RecordKey) -> Option<Key> {
    key.as_ref().try_into().ok()
}

impl RecordStore for RowStore {
    type RecordsIter<'a> = iter::Empty<Cow<'a, Record>>;
    type ProvidedIter<'a> = Box<dyn Iterator<Item = Cow<'a, ProviderRecord>> + 'a>;

    fn get(&self, k: &RecordKey) -> Option<Cow<'_, Record>> {
        let row = self.rows.get(&key(k)?)?;
        Some(Cow::Owned(Record {
            key: k.clone(),
            value: row.to_vec(),
            publisher: None,
            expires: None,
        }))
    }

    fn put(&mut self, record: Record) -> Result<()> {
        let key = key(&record.key).ok_or(Error::ValueTooLarge)?;
        if !self.budgets.take_one((self.clock)()) {
            return Err(Error::MaxRecords);
        }
        match self.take(key, &record.value) {
            Ok(_) => Ok(()),
            Err(why) => {
                if self.refused.len() < REFUSALS {
                    let peer = self.budgets.sender;
                    self.refused.push(Refused { peer, why });
                }
                // The variant is irrelevant: any error suppresses the acknowledgment.
                Err(Error::MaxRecords)
            }
        }
    }

    fn remove(&mut self, k: &RecordKey) {
        if let Some(key) = key(k) {
            self.forget(&key);
        }
    }

    /// Empty, so that Kademlia does not replicate entries; OurSpace has its own rules for that.
    fn records(&self) -> Self::RecordsIter<'_> {
        iter::empty()
    }

    fn add_provider(&mut self, record: ProviderRecord) -> Result<()> {
        self.providers.add(record, &self.own);
        Ok(())
    }

    fn providers(&self, key: &RecordKey) -> Vec<ProviderRecord> {
        self.providers.of(key)
    }

    fn provided(&self) -> Self::ProvidedIter<'_> {
        Box::new(self.providers.own())
    }

    fn remove_provider(&mut self, key: &RecordKey, peer: &PeerId) {
        self.providers.remove(key, peer);
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::{cbor::Writer, machine::rows::key_of};
    use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

    use super::*;

    fn row(author: &TestKey) -> Record {
        let mut value = Writer::new();
        value.array(1);
        value.bytes(&sign_record(record(author), None, author).to_bytes());
        Record::new(key_of(author.address()).to_vec(), value.finish())
    }

    #[test]
    fn a_saved_entry_is_loaded_before_a_put_can_replace_it() {
        let mut store = RowStore::new(PeerId::random(), Room::default(), None, Arc::new(|| NOW));
        let authors = (0..100).map(|number| TestKey::named(&number.to_string()));
        store
            .unloaded
            .extend(authors.map(|one| (key_of(one.address()), row(&one).value)));
        let (key, value) = store.unloaded.clone().pop_last().unwrap();
        store.load_more();
        assert!(store.is_loading());
        assert_eq!(store.take(key, &value).unwrap(), Put::Known);
        store.load_more();
        assert_eq!(store.len(), 100);
    }

    /// Only a limited number of a flooder's entries are verified, and all other peers' entries are
    /// accepted. Checks counts rather than timing.
    #[test]
    fn honest_entries_are_accepted_during_a_flood() {
        let clock: Clock = Arc::new(|| NOW);
        let mut store = RowStore::new(PeerId::random(), Room::default(), None, clock);
        let flood = PeerId::random();
        let honest = PeerId::random();
        let spam = row(&TestKey::named("spam"));
        let mut taken = 0;
        for number in 0..5_000_u32 {
            store.budgets.sender = Some(flood);
            let mut forged = spam.clone();
            forged.value.extend(number.to_be_bytes());
            drop(store.put(forged));
            if number % 50 == 0 {
                store.budgets.sender = Some(honest);
                let author = TestKey::named(&format!("author {number}"));
                taken += usize::from(store.put(row(&author)).is_ok());
            }
        }
        assert_eq!((taken, store.len()), (100, 100));
        assert_eq!(store.take_over_budget(), 4_000);
        assert_eq!(store.take_over_budget(), 0);
    }
}
