//! A bounded store of provider records that is fair to new providers.

use std::{
    collections::{BTreeSet, HashMap, VecDeque},
    time::Instant,
};

use libp2p::{
    PeerId,
    kad::{ProviderRecord, RecordKey},
};

/// Maximum providers per key.
const PER_KEY: usize = 20;
/// Maximum number of keys.
const KEYS: usize = 8_192;
/// Maximum size in bytes of a key (a CID's or an account's hash). Longer keys are ignored.
const KEY: usize = 128;
/// Total size limit in bytes, and the estimated overhead per item.
const BYTES: usize = 24 << 20;
const OVERHEAD: usize = 96;
/// Maximum addresses per provider, and bytes per address.
const ADDRESSES: usize = 8;
const ADDRESS: usize = 256;

/// Providers by key. A full list evicts its oldest record; otherwise the first twenty providers,
/// honest or not, would lock out the rest. A full store evicts the oldest record of the peer with
/// the most, so a flood displaces only itself.
#[derive(Debug, Default)]
pub(super) struct Providers {
    of_others: HashMap<RecordKey, VecDeque<ProviderRecord>>,
    /// Each remote provider's keys and their expiry times, oldest first.
    said: HashMap<PeerId, VecDeque<(RecordKey, Option<Instant>)>>,
    bytes: usize,
    own: HashMap<RecordKey, ProviderRecord>,
}

impl Providers {
    pub(super) fn add(&mut self, mut record: ProviderRecord, own: &PeerId) {
        record.addresses.retain(|address| address.len() <= ADDRESS);
        record.addresses.truncate(ADDRESSES);
        if record.provider == *own {
            self.own.insert(record.key.clone(), record);
            return;
        }
        if record.key.as_ref().len() > KEY {
            return;
        }
        self.forget(&record.key, &record.provider);
        let list = self.of_others.get(&record.key);
        if let Some(list) = list.filter(|list| list.len() >= PER_KEY)
            && let Some(oldest) = list.front().map(|record| record.provider)
        {
            self.forget(&record.key, &oldest);
        }
        self.bytes += size(&record);
        let said = self.said.entry(record.provider).or_default();
        said.push_back((record.key.clone(), record.expires));
        let list = self.of_others.entry(record.key.clone()).or_default();
        list.push_back(record);
        while (self.of_others.len() > KEYS || self.bytes > BYTES)
            && let Some((key, peer)) = self.surplus()
        {
            self.forget(&key, &peer);
        }
    }

    /// The record to evict: an expired one, or else the oldest of the peer with the most.
    fn surplus(&self) -> Option<(RecordKey, PeerId)> {
        let now = Instant::now();
        let oldest = self.said.iter().filter_map(|(peer, said)| {
            let (key, until) = said.front()?;
            let expired = until.is_some_and(|until| until <= now);
            Some(((expired, said.len()), key, peer))
        });
        let (_, key, peer) = oldest.max_by_key(|(rank, ..)| *rank)?;
        Some((key.clone(), *peer))
    }

    fn forget(&mut self, key: &RecordKey, peer: &PeerId) {
        let Some(list) = self.of_others.get_mut(key) else {
            return;
        };
        let Some(at) = list.iter().position(|record| record.provider == *peer) else {
            return;
        };
        self.bytes -= list.remove(at).as_ref().map_or(0, size);
        if list.is_empty() {
            self.of_others.remove(key);
        }
        if let Some(said) = self.said.get_mut(peer) {
            said.retain(|(said, _)| said != key);
            if said.is_empty() {
                self.said.remove(peer);
            }
        }
    }

    pub(super) fn of(&self, key: &RecordKey) -> Vec<ProviderRecord> {
        let now = Instant::now();
        let others = self.of_others.get(key).into_iter().flatten();
        let all = others.chain(self.own.get(key));
        all.filter(|record| !record.is_expired(now))
            .cloned()
            .collect()
    }

    pub(super) fn remove(&mut self, key: &RecordKey, peer: &PeerId) {
        self.own
            .retain(|known, record| known != key || record.provider != *peer);
        self.forget(key, peer);
    }
}

/// On a mirror, its users' devices, which it names to nobody (spec 8.14).
#[derive(Default)]
pub(crate) struct Concealed(BTreeSet<PeerId>);

impl Concealed {
    /// Four times the devices that a mirror's users can have.
    const MAX: usize = 8_000;

    pub(crate) fn insert(&mut self, device: PeerId) {
        if self.0.len() >= Self::MAX {
            self.0.pop_first();
        }
        self.0.insert(device);
    }

    pub(crate) fn contains(&self, peer: &PeerId) -> bool {
        self.0.contains(peer)
    }
}

/// Estimated size, including the key's entries in both maps.
fn size(record: &ProviderRecord) -> usize {
    let addresses = record.addresses.iter().map(|one| one.len() + OVERHEAD);
    4 * OVERHEAD + record.key.as_ref().len() + addresses.sum::<usize>()
}

#[cfg(test)]
mod tests {
    use libp2p::Multiaddr;

    use super::*;

    fn record(key: &[u8], peer: PeerId, addresses: usize) -> ProviderRecord {
        let address = |at: usize| -> Multiaddr {
            format!("/dns4/{}{at}.example/tcp/1", "x".repeat(150))
                .parse()
                .unwrap()
        };
        ProviderRecord {
            key: RecordKey::new(&key),
            provider: peer,
            expires: None,
            addresses: (0..addresses).map(address).collect(),
        }
    }

    fn peer(number: u8) -> PeerId {
        let hash = libp2p::multihash::Multihash::wrap(0, &[number; 32]).unwrap();
        PeerId::from_multihash(hash).unwrap()
    }

    #[test]
    fn expired_records_are_evicted_first() {
        let own = PeerId::random();
        let mut providers = Providers::default();
        let mut gone = record(b"gone", peer(1), 1);
        gone.expires = Some(Instant::now());
        providers.add(gone, &own);
        for key in 0..KEYS as u32 {
            providers.add(record(&key.to_be_bytes(), peer(2), 1), &own);
        }
        assert!(!providers.of_others.contains_key(&RecordKey::new(b"gone")));
        assert_eq!(providers.of_others.len(), KEYS);
    }

    mod slow {
        use super::*;

        #[test]
        fn floods_stay_within_the_memory_limit() {
            let own = PeerId::random();
            let mut providers = Providers::default();
            providers.add(record(&[7; 15_000], PeerId::random(), 1), &own);
            assert!(
                providers.of_others.is_empty(),
                "a key that no hash is so long as"
            );
            for number in 0..20 {
                for key in 0..3_000_u32 {
                    providers.add(record(&key.to_be_bytes(), peer(number), 30), &own);
                }
            }
            assert!(providers.bytes <= BYTES, "{}", providers.bytes);
            let counted = |providers: &Providers| {
                let records = providers.of_others.values().flatten();
                records.map(size).sum::<usize>()
            };
            assert_eq!(providers.bytes, counted(&providers));
            // The newest records remain, and removal updates the byte count.
            let newest = RecordKey::new(&2_999_u32.to_be_bytes());
            let all = providers.of(&newest);
            assert!(!all.is_empty());
            providers.remove(&newest, &all[0].provider);
            assert_eq!(providers.bytes, counted(&providers));
        }

        #[test]
        fn key_floods_do_not_evict_other_providers() {
            let own = PeerId::random();
            let mut providers = Providers::default();
            let honest: Vec<_> = (0..500_u32)
                .map(|key| [1, 2, 3, key as u8, (key >> 8) as u8])
                .collect();
            for key in &honest {
                providers.add(record(key, peer(1), 1), &own);
            }
            for key in 0..2 * KEYS as u32 {
                providers.add(record(&key.to_be_bytes(), peer(2), 1), &own);
            }
            assert_eq!(providers.of_others.len(), KEYS);
            let kept = |key: &&[u8; 5]| !providers.of(&RecordKey::new(*key)).is_empty();
            assert_eq!(honest.iter().filter(kept).count(), honest.len());
            // The flooder's newest record remains too, since it could be a large honest node.
            let newest = RecordKey::new(&(2 * KEYS as u32 - 1).to_be_bytes());
            assert_eq!(providers.of(&newest).len(), 1);
        }
    }
}
