//! Announces this node and discovers peers on the Mainline DHT.

use std::{
    fmt,
    net::{Ipv4Addr, SocketAddrV4},
    sync::Arc,
    time::Duration,
};

use futures::StreamExt as _;
use mainline::{Id, async_dht::AsyncDht};
use ourspace_protocol::{account::Account, seams::SwarmKey, time::Millis};
use tokio::time;

use crate::{
    address_filter::AddressFilter,
    counts::{Counters, Counts, add},
    keys,
    keys::Key,
    pace,
    peers::{Lookup, Peers, named},
    random,
    running::{Client, Start},
};

/// Timeout for counting the other peers under a key, and for an announcement.
const ANNOUNCE_TIMEOUT: Duration = Duration::from_secs(20);

/// Mainline DHT settings.
#[derive(Clone, Debug, Default)]
pub struct Settings {
    /// Whether the DHT is enabled.
    pub on: bool,
    /// Bootstrap nodes as `host:port` (IPv4), resolved by the system resolver.
    pub bootstrap: Vec<String>,
    /// DHT nodes saved from the previous run ([`Rendezvous::nodes`]).
    pub known: Vec<SocketAddrV4>,
    /// Local address to bind, or `None` for any.
    pub bind: Option<Ipv4Addr>,
    /// Whether lookups yield private and loopback addresses, for use in private networks.
    pub private: bool,
}

/// Outcome of an announcement.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Announced {
    /// False if it was skipped because enough other peers had announced.
    pub made: bool,
    /// Number of other peers seen under the key.
    pub others: u64,
    /// Delay until the next announcement.
    pub again: Duration,
}

/// An announcement failed.
#[derive(Debug, thiserror::Error)]
pub enum RendezvousError {
    /// The DHT is switched off.
    #[error("rendezvous on the Mainline DHT is turned off")]
    Off,
    /// The client failed to start.
    #[error("could not query the Mainline DHT: {0}")]
    Start(#[from] std::io::Error),
    /// No DHT node accepted the announcement.
    #[error("no Mainline DHT node accepted the announcement: {0}")]
    NotTaken(String),
}

/// Rendezvous on the Mainline DHT.
#[derive(Clone)]
pub struct Rendezvous {
    lookup: Lookup,
}

impl fmt::Debug for Rendezvous {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let counts = self.counts();
        f.debug_struct("Rendezvous")
            .field("counts", &counts)
            .finish()
    }
}

impl Rendezvous {
    /// Creates a client that opens no socket until first use.
    #[must_use]
    pub fn new(settings: Settings) -> Self {
        Self::with_fallback(settings, Vec::new())
    }

    /// The same, with hosts (`host:port`) that are contacted only when no other node answers.
    #[must_use]
    pub fn with_fallback(settings: Settings, fallback: Vec<String>) -> Self {
        let start = Start {
            fallback,
            bootstrap: settings.bootstrap,
            bind: settings.bind,
        };
        Self {
            lookup: Lookup {
                client: Client::new(start, settings.known, settings.on),
                counters: Arc::new(Counters::default()),
                private: settings.private,
            },
        }
    }

    /// Whether the DHT is enabled.
    #[must_use]
    pub fn is_on(&self) -> bool {
        self.lookup.client.is_on()
    }

    /// Joins the DHT if that is due; says whether any of its nodes answers. Failed joins are retried
    /// with backoff, however often this is called.
    pub async fn connect(&self) -> bool {
        self.dht().await.is_ok() && self.joined() == Some(true)
    }

    /// Whether any node answered when the DHT was last joined; none before that was tried.
    #[must_use]
    pub fn joined(&self) -> Option<bool> {
        self.lookup.client.joined()
    }

    /// Lookup and announcement statistics.
    #[must_use]
    pub fn counts(&self) -> Counts {
        self.lookup.counters.counts()
    }

    /// Recently responsive DHT nodes, which let the next run bootstrap without well-known servers.
    pub async fn nodes(&self) -> Vec<SocketAddrV4> {
        self.lookup.client.known().await
    }

    /// Announces that the local `port` serves an account's newest record, unless enough other peers
    /// do. This reveals the machine's address, so use it only on reachable nodes, for the user's
    /// feed or for mirrors whose owner agreed.
    pub async fn announce(
        &self,
        account: Account,
        port: u16,
        now: Millis,
    ) -> Result<Announced, RendezvousError> {
        self.announce_key(keys::of_account(account, keys::week(now)), port)
            .await
    }

    /// Announces a GitTorrent seeder at `port` of this machine, unless there are enough others.
    pub async fn announce_seeder(
        &self,
        key: SwarmKey,
        port: u16,
        now: Millis,
    ) -> Result<Announced, RendezvousError> {
        let key = match key {
            SwarmKey::Account(account) => keys::of_seeders(account, keys::week(now)),
            SwarmKey::Torrent(infohash) => infohash.0,
        };
        self.announce_key(key, port).await
    }

    /// Looks for an account's GitTorrent seeders. Needs a tokio runtime.
    #[must_use]
    pub fn find_seeders(&self, account: Account, now: Millis) -> Peers {
        let weeks = keys::weeks(now).into_iter();
        let keys = weeks.map(|week| keys::of_seeders(account, week));
        self.lookup.clone().begin(keys.collect())
    }

    async fn announce_key(&self, key: Key, port: u16) -> Result<Announced, RendezvousError> {
        let dht = self.dht().await?;
        let _turn = self.lookup.client.turn().await;
        let others = self.count(&dht, key).await;
        let made = pace::holder_announces(others, random::number());
        self.put(&dht, key, port, made).await?;
        Ok(announced(made, others))
    }

    /// Looks for providers of an account's feed. Needs a tokio runtime.
    #[must_use]
    pub fn find(&self, account: Account, now: Millis) -> Peers {
        let weeks = keys::weeks(now).into_iter();
        let keys = weeks.map(|week| keys::of_account(account, week));
        self.lookup.clone().begin(keys.collect())
    }

    /// Announces an OurSpace node at the local `port`, with a probability suited to a network of
    /// about `nodes` nodes.
    pub async fn announce_here(
        &self,
        port: u16,
        nodes: u64,
        now: Millis,
    ) -> Result<Announced, RendezvousError> {
        let dht = self.dht().await?;
        let _turn = self.lookup.client.turn().await;
        let [shard, _] = random::shards();
        let key = keys::of_shard(shard, keys::hour(now));
        let made = pace::node_announces(nodes, random::number());
        self.put(&dht, key, port, made).await?;
        Ok(announced(made, 0))
    }

    /// Announces an OurSpace node at the local `port`, without assuming a network size. Uses shard
    /// 0 until it is full, so that the first search in a small network finds every node; then a
    /// random shard, with a probability that falls as it fills.
    pub async fn announce_node(
        &self,
        port: u16,
        now: Millis,
    ) -> Result<Announced, RendezvousError> {
        let dht = self.dht().await?;
        let _turn = self.lookup.client.turn().await;
        let mut key = keys::of_shard(0, keys::hour(now));
        let mut others = self.count(&dht, key).await;
        if others >= pace::HOLDERS {
            key = keys::of_shard(random::shards()[0], keys::hour(now));
            others = self.count(&dht, key).await;
        }
        let made = pace::holder_announces(others, random::number());
        self.put(&dht, key, port, made).await?;
        Ok(announced(made, others))
    }

    /// Looks for any nodes of the network, in shard 0 and two others. Needs a runtime of tokio.
    #[must_use]
    pub fn join(&self, now: Millis) -> Peers {
        let mut shards = vec![0];
        shards.extend(random::shards().into_iter().filter(|shard| *shard != 0));
        let hours = keys::hours(now);
        let each = |hour: u64| shards.iter().map(move |shard| keys::of_shard(*shard, hour));
        self.lookup
            .clone()
            .begin(hours.into_iter().flat_map(each).collect())
    }

    async fn dht(&self) -> Result<AsyncDht, RendezvousError> {
        if !self.is_on() {
            return Err(RendezvousError::Off);
        }
        Ok(self.lookup.client.dht().await?)
    }

    /// Counts the other peers under `key`, erring low: DHT nodes return only a sample, and each
    /// subnet counts once so that one attacker cannot stop all providers from announcing.
    async fn count(&self, dht: &AsyncDht, key: Key) -> u64 {
        let mut sieve = AddressFilter::new(self.lookup.private);
        let counted = async {
            let mut named = named(dht, &[key]);
            while let Some(addresses) = named.next().await {
                for address in addresses {
                    sieve.admits(address);
                }
            }
        };
        if time::timeout(ANNOUNCE_TIMEOUT, counted).await.is_err() {
            tracing::debug!("timed out counting other announcing peers");
        }
        sieve.strangers()
    }

    async fn put(
        &self,
        dht: &AsyncDht,
        key: Key,
        port: u16,
        made: bool,
    ) -> Result<(), RendezvousError> {
        let counters = &self.lookup.counters;
        if !made {
            add(&counters.held_back, 1);
            return Ok(());
        }
        let put = time::timeout(
            ANNOUNCE_TIMEOUT,
            dht.announce_peer(Id::from(key), Some(port)),
        )
        .await;
        let failed = match put {
            Ok(Ok(_)) => None,
            Ok(Err(error)) => Some(error.to_string()),
            Err(_) => Some("it timed out".to_owned()),
        };
        match failed {
            None => add(&counters.announced, 1),
            Some(why) => {
                add(&counters.failed, 1);
                self.lookup.client.expire().await;
                return Err(RendezvousError::NotTaken(why));
            }
        }
        Ok(())
    }
}

fn announced(made: bool, others: u64) -> Announced {
    Announced {
        made,
        others,
        again: pace::pause(random::number()),
    }
}
