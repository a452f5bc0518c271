//! The DHT entries and provider records that a node stores.

use std::{
    collections::BTreeSet,
    sync::Arc,
    time::{Duration, Instant},
};

use libp2p::{
    Multiaddr, PeerId,
    kad::{ProviderRecord, RecordKey},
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
    providers::{Concealed, Providers},
    rate_limit::Budgets,
};
use crate::config::Clock;

const PROVIDER_TTL: Duration = Duration::from_secs(48 * 60 * 60);

/// Why another node's entry was not stored.
#[derive(Debug)]
pub(super) enum Refused {
    OverBudget,
    Entry(RowRefusal),
}

/// A node's DHT entries and provider records.
pub(crate) struct RowStore {
    own: PeerId,
    rows: Rows,
    providers: Providers,
    shelf: Option<Arc<dyn DhtStore>>,
    clock: Clock,
    /// Keys of the accounts that this node follows publicly.
    followed: BTreeSet<Key>,
    /// These are not named as providers of those accounts.
    pub(crate) concealed: Concealed,
    pub(super) budgets: Budgets,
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
            followed: BTreeSet::new(),
            concealed: Concealed::default(),
            budgets: Budgets::default(),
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

    /// Sets whether the account with this key is followed publicly.
    pub(crate) fn set_followed(&mut self, key: Key, followed: bool) {
        match followed {
            true => self.followed.insert(key),
            false => self.followed.remove(&key),
        };
    }

    /// The DHT entry for a key.
    pub(crate) fn row(&self, key: &Key) -> Option<&[u8]> {
        self.rows.get(key)
    }

    /// The same for another node. An entry that is asked for does not expire.
    pub(super) fn serve(&mut self, key: &Key) -> Option<&[u8]> {
        self.load(*key);
        self.rows.renew(key, (self.clock)());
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
    pub(super) fn take(
        &mut self,
        key: Key,
        value: &[u8],
        known: &[Key],
        spacing: Option<Spacing>,
    ) -> Result<Put, RowRefusal> {
        self.load(key);
        let own = position(&self.own);
        let row = key_position(&key);
        let nearer = density::nearer(&own, &row, known, spacing);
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

    /// The same for another node's entry, within that node's rate limit.
    pub(super) fn put(
        &mut self,
        sender: PeerId,
        key: Key,
        value: &[u8],
        known: &[Key],
        spacing: Option<Spacing>,
    ) -> Result<(), Refused> {
        if !self.budgets.take(sender, (self.clock)()) {
            return Err(Refused::OverBudget);
        }
        self.take(key, value, known, spacing)
            .map(drop)
            .map_err(Refused::Entry)
    }

    pub(super) fn add_provider(&mut self, key: Key, provider: PeerId, addresses: Vec<Multiaddr>) {
        let record = ProviderRecord {
            key: RecordKey::new(&key),
            provider,
            expires: Some(Instant::now() + PROVIDER_TTL),
            addresses,
        };
        self.providers.add(record, &self.own);
    }

    /// The provider records of a key, newest first.
    pub(super) fn providers(&self, key: &Key) -> impl Iterator<Item = ProviderRecord> + use<> {
        let mut all = self.providers.of(&RecordKey::new(key));
        all.retain(|one| !(self.followed.contains(key) && self.concealed.contains(&one.provider)));
        all.into_iter().rev()
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::{cbor::Writer, machine::rows::key_of};
    use ourspace_testkit::signing::{NOW, TestKey, record, sign_record};

    use super::*;

    fn row(author: &TestKey) -> Vec<u8> {
        let mut value = Writer::new();
        value.array(1);
        value.bytes(&sign_record(record(author), None, author).to_bytes());
        value.finish()
    }

    #[test]
    fn a_saved_entry_is_loaded_before_a_put_can_replace_it() {
        let mut store = RowStore::new(PeerId::random(), Room::default(), None, Arc::new(|| NOW));
        let authors = (0..100).map(|number| TestKey::named(&number.to_string()));
        store
            .unloaded
            .extend(authors.map(|one| (key_of(one.address()), row(&one))));
        let (key, value) = store.unloaded.clone().pop_last().unwrap();
        store.load_more();
        assert!(store.is_loading());
        assert_eq!(store.take(key, &value, &[], None).unwrap(), Put::Known);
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
        let mut over_budget = 0;
        for number in 0..5_000_u32 {
            let forged = [&spam[..], &number.to_be_bytes()].concat();
            let result = store.put(flood, [0; 32], &forged, &[], None);
            over_budget += usize::from(matches!(result, Err(Refused::OverBudget)));
            if number % 50 == 0 {
                let author = TestKey::named(&format!("author {number}"));
                let key = key_of(author.address());
                taken += usize::from(store.put(honest, key, &row(&author), &[], None).is_ok());
            }
        }
        assert_eq!((taken, store.len(), over_budget), (100, 100, 4_000));
    }
}
