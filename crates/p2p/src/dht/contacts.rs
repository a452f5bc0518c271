//! The contact DHT (spec 14.4): an instance of libp2p's Kademlia, with its own routing table, record
//! store and quotas. Nodes that do not announce its protocol are never asked.

use std::{
    borrow::Cow,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    iter,
    num::NonZeroUsize,
    sync::Arc,
    time::Duration,
};

use libp2p::{
    PeerId, StreamProtocol,
    kad::{
        self, ProviderRecord, Record, RecordKey,
        store::{Error, RecordStore, Result},
    },
};
use ourspace_protocol::{
    account::Account,
    contact::{DhtKey, ENTRIES_PER_KEY, ENTRY_BYTES},
    hash::sha256,
    machine::contact_entries::{ContactEntries, Slot, Stored},
    seams::DhtStore,
    time::Millis,
};

use super::{
    Guarded, REQUEST_TIMEOUT, TOR_SLOWNESS,
    rate_limit::{Budgeted, Budgets},
};
use crate::config::Clock;

pub(crate) const NAME: StreamProtocol = StreamProtocol::new("/ourspace/contacts/kad/1.0.0");
/// The number of nodes that store an entry.
pub(crate) const REPLICAS: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9);
const PARALLELISM: NonZeroUsize = NonZeroUsize::MIN.saturating_add(7);
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);
/// The largest value: all entries of a key, one after the other.
pub(crate) const VALUE_BYTES: usize = ENTRIES_PER_KEY * ENTRY_BYTES;
/// How often expired entries are removed.
const EXPIRY_INTERVAL: Millis = 3_600_000;

/// The protocol in a swarm.
pub(crate) type Behaviour = Guarded<EntryStore>;

pub(crate) fn behaviour(own: PeerId, clock: Clock, tor_only: bool) -> Behaviour {
    let slowness = if tor_only { TOR_SLOWNESS } else { 1 };
    let mut config = kad::Config::new(NAME);
    // The main DHT's refreshes meet peers all over the key space, and Identify adds them here.
    config
        .set_replication_factor(REPLICAS)
        .set_parallelism(PARALLELISM)
        .set_query_timeout(QUERY_TIMEOUT * slowness)
        .set_substreams_timeout(REQUEST_TIMEOUT * slowness)
        .set_record_ttl(None)
        .set_replication_interval(None)
        .set_publication_interval(None)
        .set_provider_publication_interval(None)
        .set_kbucket_inserts(kad::BucketInserts::Manual)
        .set_periodic_bootstrap_interval(None)
        .set_max_packet_size(VALUE_BYTES + 16 * 1024)
        .set_caching(kad::Caching::Disabled);
    let mut kademlia = kad::Behaviour::with_config(own, EntryStore::new(own, clock), config);
    kademlia.set_mode(Some(kad::Mode::Server));
    Guarded::new(kademlia, &own)
}

/// The entries that this node stores for others.
pub(crate) struct EntryStore {
    own: PeerId,
    entries: ContactEntries,
    disk: Option<Arc<dyn DhtStore>>,
    clock: Clock,
    budgets: Budgets,
    next_expiry: Millis,
    /// The number of entries that were dropped as invalid, over a quota or over the rate limit.
    pub(crate) dropped: u64,
}

impl EntryStore {
    fn new(own: PeerId, clock: Clock) -> Self {
        Self {
            own,
            entries: ContactEntries::new(ContactEntries::CAPACITY),
            disk: None,
            clock,
            budgets: Budgets::default(),
            next_expiry: 0,
            dropped: 0,
        }
    }

    /// Loads the entries of the last run, and persists entries from now on.
    pub(crate) fn persist_in(&mut self, disk: Arc<dyn DhtStore>) {
        for (id, value) in disk.load() {
            match decode(&value).filter(|_| self.count() < ContactEntries::CAPACITY) {
                Some((slot, stored)) => self.entries.restore(slot, stored),
                None => disk.remove(&id),
            }
        }
        self.disk = Some(disk);
    }

    pub(crate) fn count(&self) -> usize {
        self.entries.count()
    }

    pub(crate) fn expire(&mut self, now: Millis) {
        if now >= self.next_expiry {
            self.next_expiry = now + EXPIRY_INTERVAL;
            let expired = self.entries.expire(now);
            expired.iter().for_each(|slot| self.delete(slot));
        }
    }

    fn delete(&self, slot: &Slot) {
        if let Some(disk) = &self.disk {
            disk.remove(&id(slot));
        }
    }

    /// Stores an entry from a peer, on disk too, before it is acknowledged.
    fn accept(&mut self, sender: PeerId, record: &Record) -> Option<()> {
        let key = record.key.as_ref().try_into().ok()?;
        let now = (self.clock)();
        self.budgets.take_one(now).then_some(())?;
        let mut source = DefaultHasher::new();
        (self.own, self.budgets.network(&sender).ok_or(sender)).hash(&mut source);
        let change = self
            .entries
            .put(key, &record.value, source.finish(), now)
            .ok()?;
        change.evicted.iter().for_each(|slot| self.delete(slot));
        if let (Some(disk), Some((slot, stored))) = (&self.disk, &change.written) {
            disk.put(&id(slot), &encode(slot, stored));
        }
        Some(())
    }
}

fn id((key, owner): &Slot) -> [u8; 32] {
    sha256(&[&key[..], &owner.0].concat())
}

fn encode((key, owner): &Slot, stored: &Stored) -> Vec<u8> {
    [
        &key[..],
        &owner.0,
        &stored.source.to_be_bytes(),
        &stored.bytes[..],
    ]
    .concat()
}

fn decode(value: &[u8]) -> Option<(Slot, Stored)> {
    let (key, rest) = value.split_first_chunk()?;
    let (owner, rest) = rest.split_first_chunk()?;
    let (source, bytes) = rest.split_first_chunk()?;
    let stored = Stored {
        source: u64::from_be_bytes(*source),
        bytes: Box::new(bytes.try_into().ok()?),
    };
    Some(((*key, Account(*owner)), stored))
}

impl Budgeted for EntryStore {
    fn budgets(&mut self) -> &mut Budgets {
        &mut self.budgets
    }
}

impl RecordStore for EntryStore {
    type RecordsIter<'a> = iter::Empty<Cow<'a, Record>>;
    type ProvidedIter<'a> = iter::Empty<Cow<'a, ProviderRecord>>;

    fn get(&self, key: &RecordKey) -> Option<Cow<'_, Record>> {
        let position: DhtKey = key.as_ref().try_into().ok()?;
        let value: Vec<u8> = self
            .entries
            .get(&position)
            .flat_map(|stored| *stored.bytes)
            .collect();
        (!value.is_empty()).then(|| Cow::Owned(Record::new(key.clone(), value)))
    }

    /// Kademlia also passes this node's own entries, which are for other nodes to store.
    fn put(&mut self, record: Record) -> Result<()> {
        let Some(sender) = self.budgets.sender else {
            return Ok(());
        };
        self.accept(sender, &record).ok_or_else(|| {
            self.dropped += 1;
            Error::MaxRecords
        })
    }

    fn remove(&mut self, _: &RecordKey) {}

    fn records(&self) -> Self::RecordsIter<'_> {
        iter::empty()
    }

    fn add_provider(&mut self, _: ProviderRecord) -> Result<()> {
        Err(Error::MaxProvidedKeys)
    }

    fn providers(&self, _: &RecordKey) -> Vec<ProviderRecord> {
        Vec::new()
    }

    fn provided(&self) -> Self::ProvidedIter<'_> {
        iter::empty()
    }

    fn remove_provider(&mut self, _: &RecordKey, _: &PeerId) {}
}
