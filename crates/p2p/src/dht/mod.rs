//! The OurSpace DHT: libp2p Kademlia with a custom record store.
//!
//! [`store`] holds DHT entries and provider records. It verifies and merges in `put`, so nothing
//! invalid is acknowledged. [`Guarded`] tells the store which peer's request is being handled,
//! which Kademlia does not. [`ipfs`] and [`contacts`] are separate DHTs.

pub(crate) mod contacts;
mod guarded;
pub(crate) mod ipfs;
mod providers;
mod rate_limit;
mod store;
mod unreachable;

pub(crate) use self::{guarded::Guarded, store::RowStore};

use std::{num::NonZeroUsize, time::Duration};

use libp2p::{Multiaddr, PeerId, StreamProtocol, kad, multiaddr::Protocol};
use ourspace_protocol::limits;

/// The protocol ID of the OurSpace DHT.
pub(crate) const NAME: StreamProtocol = StreamProtocol::new("/ourspace/kad/1.0.0");

/// Timeout for a whole query.
const QUERY_TIMEOUT: Duration = Duration::from_secs(30);
/// Timeout for one request, after which the peer is skipped.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);
/// Routing table refresh interval. A refresh costs one lookup per bucket. This is enough in a
/// simulation where half the nodes leave within two hours (docs/development/SCALE.md).
const REFRESH: Duration = Duration::from_secs(60 * 60);
/// Republish interval for provider records, which expire after two days.
const REPROVIDE_INTERVAL: Duration = Duration::from_secs(36 * 60 * 60);
const PROVIDER_TTL: Duration = Duration::from_secs(48 * 60 * 60);

/// Kademlia configuration. Built-in republishing is off, since an account's followers republish its
/// entry by OurSpace's own rules.
pub(crate) fn config(name: StreamProtocol, replicas: NonZeroUsize) -> kad::Config {
    let mut config = kad::Config::new(name);
    let parallel = replicas.min(NonZeroUsize::MIN.saturating_add(7));
    config
        .set_replication_factor(replicas)
        .set_kbucket_size(replicas)
        .set_parallelism(parallel)
        .disjoint_query_paths(true)
        .set_query_timeout(QUERY_TIMEOUT)
        .set_substreams_timeout(REQUEST_TIMEOUT)
        .set_max_packet_size(limits::ROW_BYTES + 16 * 1024)
        .set_record_ttl(None)
        .set_replication_interval(None)
        .set_publication_interval(None)
        .set_provider_record_ttl(Some(PROVIDER_TTL))
        .set_provider_publication_interval(Some(REPROVIDE_INTERVAL))
        .set_periodic_bootstrap_interval(Some(REFRESH))
        .set_caching(kad::Caching::Enabled {
            max_peers: u16::try_from(replicas.get()).unwrap_or(u16::MAX),
        });
    config
}

/// Triples the timeouts, since every step of a query through Tor may need a new circuit.
pub(crate) fn allow_for_tor(config: &mut kad::Config) {
    config.set_query_timeout(QUERY_TIMEOUT * 3);
    config.set_substreams_timeout(REQUEST_TIMEOUT * 3);
}

/// Whether an address is loopback.
pub(crate) fn is_here(address: &Multiaddr) -> bool {
    address.iter().any(|part| match part {
        Protocol::Ip4(ip) => ip.is_loopback(),
        Protocol::Ip6(ip) => ip.is_loopback(),
        _ => false,
    })
}

/// A node's keyspace position: the hash of its peer ID.
pub(crate) fn position(peer: &PeerId) -> [u8; 32] {
    ourspace_protocol::hash::sha256(&peer.to_bytes())
}

/// An entry's keyspace position: Kademlia hashes its key again.
pub(crate) fn key_position(key: &[u8]) -> [u8; 32] {
    ourspace_protocol::hash::sha256(key)
}
