//! Streams peer addresses from a DHT lookup.

use std::{
    net::{SocketAddr, SocketAddrV4},
    pin::Pin,
    sync::{Arc, atomic::Ordering},
    task::{Context, Poll},
    time::Duration,
};

use futures::{
    Stream, StreamExt as _,
    stream::{self, SelectAll},
};
use mainline::{Id, async_dht::AsyncDht};
use tokio::{
    sync::mpsc::{self, Receiver, Sender},
    task::JoinHandle,
    time,
};

use crate::{
    address_filter::AddressFilter,
    counts::{Counters, add},
    keys::Key,
    running::Client,
};

/// Lookup timeout.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Query rounds for a crowded key. Each node returns a different sample of its peers each time.
const ROUNDS: usize = 4;
/// Number of addresses at which a key counts as crowded.
const CROWDED_PEERS: u64 = 50;
/// Capacity of the result channel.
const CHANNEL_CAPACITY: usize = 64;

/// A stream of candidate peer addresses, yielded as they are found. Dropping it cancels the lookup.
/// The addresses are untrusted: dial only a few at a time, and request verifiable data.
#[derive(Debug)]
pub struct Peers {
    found: Receiver<SocketAddr>,
    task: JoinHandle<()>,
}

impl Stream for Peers {
    type Item = SocketAddr;

    fn poll_next(mut self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<SocketAddr>> {
        self.found.poll_recv(context)
    }
}

impl Drop for Peers {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Shared context for lookups.
#[derive(Clone)]
pub(crate) struct Lookup {
    pub(crate) client: Arc<Client>,
    pub(crate) counters: Arc<Counters>,
    pub(crate) private: bool,
}

impl Lookup {
    /// Looks up `keys` concurrently. Needs a tokio runtime.
    pub(crate) fn begin(self, keys: Vec<Key>) -> Peers {
        let (tell, found) = mpsc::channel(CHANNEL_CAPACITY);
        let task = tokio::spawn(async move {
            let _turn = self.client.turn().await;
            let mut sieve = AddressFilter::new(self.private);
            let looked = time::timeout(TIMEOUT, self.look(&keys, &mut sieve, &tell)).await;
            if looked.is_err() {
                tracing::debug!("DHT lookup timed out");
            }
            add(&self.counters.refused, sieve.refused());
        });
        Peers { found, task }
    }

    async fn look(&self, keys: &[Key], sieve: &mut AddressFilter, tell: &Sender<SocketAddr>) {
        if !self.client.is_on() {
            return;
        }
        let dht = match self.client.dht().await {
            Ok(dht) => dht,
            Err(error) => {
                tracing::warn!(%error, "could not query the DHT");
                return;
            }
        };
        add(&self.counters.lookups, 1);
        for _ in 0..ROUNDS {
            let mut named = named(&dht, keys);
            while let Some(addresses) = named.next().await {
                for address in addresses {
                    if sieve.admits(address) && self.tell(tell, address).await.is_err() {
                        return;
                    }
                }
            }
            if sieve.seen() < CROWDED_PEERS {
                break;
            }
        }
        while let Some(address) = sieve.late() {
            if self.tell(tell, address).await.is_err() {
                return;
            }
        }
    }

    async fn tell(&self, tell: &Sender<SocketAddr>, address: SocketAddrV4) -> Result<(), ()> {
        self.counters.found.fetch_add(1, Ordering::Relaxed);
        tell.send(address.into()).await.map_err(drop)
    }
}

/// Merges the `get_peers` results for `keys`.
pub(crate) fn named(
    dht: &AsyncDht,
    keys: &[Key],
) -> SelectAll<stream::BoxStream<'static, Vec<SocketAddrV4>>> {
    let requested = keys.iter().map(|key| dht.get_peers(Id::from(*key)).boxed());
    stream::select_all(requested)
}
