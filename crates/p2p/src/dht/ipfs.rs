//! The IPFS DHT: libp2p Kademlia with a store for provider records only.
//!
//! In the public DHT this node is only a client: it cannot hold its share of billions of keys, and
//! accepting records only to drop them would harm their publishers. In private networks it is a
//! server.

use std::{borrow::Cow, iter, num::NonZeroUsize, time::Duration};

use libp2p::{
    PeerId, StreamProtocol,
    kad::{
        self, ProviderRecord, Record, RecordKey,
        store::{Error, RecordStore, Result},
    },
};
use ourspace_protocol::{
    account::Account,
    dag::{Cid, Codec},
};

use super::providers::{Concealed, Providers};
use crate::config::Ipfs;

/// How often a DHT server refreshes its routing table. A client's is filled by its own lookups.
const REFRESH: Duration = Duration::from_secs(30 * 60);
/// Timeout of a query. An announcement whose walk times out is stored nowhere, and walks of the
/// public DHT often take 20 seconds.
const QUERY_TIMEOUT: Duration = Duration::from_secs(120);
/// Timeout of a provider lookup.
pub(crate) const LOOKUP_TIMEOUT: Duration = Duration::from_secs(30);
/// Requests of one query in flight, as in Kubo.
const PARALLELISM: NonZeroUsize = NonZeroUsize::MIN.saturating_add(9);
/// Bytes of one answer. Kubo allows 8 KiB for each peer that it names.
const PACKET_BYTES: usize = 1 << 20;

/// Kademlia over a [`Providing`].
pub(crate) type Behaviour = kad::Behaviour<Providing>;

/// Creates the DHT, or returns `None` if IPFS is off.
pub(crate) fn join(own: PeerId, which: Ipfs) -> Option<Behaviour> {
    let (name, mode) = match which {
        Ipfs::Off => return None,
        Ipfs::Public => ("/ipfs/kad/1.0.0", kad::Mode::Client),
        Ipfs::Lan => ("/ipfs/lan/kad/1.0.0", kad::Mode::Server),
    };
    let mut settings = kad::Config::new(StreamProtocol::new(name));
    // Republishing is scheduled elsewhere.
    settings
        .set_provider_publication_interval(None)
        .set_query_timeout(QUERY_TIMEOUT)
        .set_periodic_bootstrap_interval((mode == kad::Mode::Server).then_some(REFRESH));
    if mode == kad::Mode::Client {
        settings
            .set_parallelism(PARALLELISM)
            .set_max_packet_size(PACKET_BYTES);
    }
    let store = Providing {
        own,
        providers: Providers::default(),
        concealed: Concealed::default(),
    };
    let mut kademlia = kad::Behaviour::with_config(own, store, settings);
    kademlia.set_mode(Some(mode));
    Some(kademlia)
}

/// The provider key of a block: its multihash.
pub(crate) fn key(cid: &Cid) -> RecordKey {
    let [_version, _codec, multihash @ ..] = cid.to_bytes();
    RecordKey::new(&multihash)
}

/// The key under which the nodes that keep an account's feed are found (spec 8.8).
pub(crate) fn account_key(account: Account) -> RecordKey {
    let name = [b"ourspace/account/1".as_slice(), &account.0].concat();
    key(&Cid::of(Codec::Raw, &name))
}

/// The key under which reachable OurSpace nodes are found.
pub(crate) fn network_key() -> RecordKey {
    key(&Cid::of(Codec::Raw, b"ourspace/network/1"))
}

/// A bounded store of provider records. Rejects value records, since IPNS names would need
/// verification.
pub(crate) struct Providing {
    own: PeerId,
    providers: Providers,
    pub(crate) concealed: Concealed,
}

impl RecordStore for Providing {
    type RecordsIter<'a> = iter::Empty<Cow<'a, Record>>;
    type ProvidedIter<'a> = iter::Empty<Cow<'a, ProviderRecord>>;

    fn get(&self, _key: &RecordKey) -> Option<Cow<'_, Record>> {
        None
    }

    fn put(&mut self, _record: Record) -> Result<()> {
        Err(Error::MaxRecords)
    }

    fn remove(&mut self, _key: &RecordKey) {}

    fn records(&self) -> Self::RecordsIter<'_> {
        iter::empty()
    }

    fn add_provider(&mut self, record: ProviderRecord) -> Result<()> {
        self.providers.add(record, &self.own);
        Ok(())
    }

    fn providers(&self, key: &RecordKey) -> Vec<ProviderRecord> {
        let mut all = self.providers.of(key);
        all.retain(|one| !self.concealed.contains(&one.provider));
        all
    }

    /// Empty, so that Kademlia does not republish.
    fn provided(&self) -> Self::ProvidedIter<'_> {
        iter::empty()
    }

    fn remove_provider(&mut self, key: &RecordKey, peer: &PeerId) {
        self.providers.remove(key, peer);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn block_lookup_key_is_its_multihash() {
        let cid = Cid::from_digest(Codec::DagPb, [7; 32]);
        let found = key(&cid);
        let (head, digest) = found.as_ref().split_at(2);
        assert_eq!(head, [0x12, 0x20]);
        assert_eq!(digest, [7; 32]);
    }
}
