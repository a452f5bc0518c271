//! On-demand DHT client that stops when idle.
//!
//! It costs a thread that wakes twenty times a second, and after 15 minutes it would start serving
//! queries in a way that is incompatible with much of the DHT (four-byte transaction IDs only).
//! Rendezvous is infrequent, so it stops in between and restarts from its known nodes.

use std::{
    io,
    net::{Ipv4Addr, SocketAddrV4},
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use mainline::{Dht, async_dht::AsyncDht};
use ourspace_protocol::backoff::Backoff;
use tokio::{
    sync::{Mutex as AsyncMutex, Semaphore, SemaphorePermit},
    time::{self, Instant},
};

/// Idle timeout.
const IDLE: Duration = Duration::from_secs(60);
/// Maximum lifetime, which ends before the client would start serving queries.
const MAX_LIFETIME: Duration = Duration::from_secs(10 * 60);
/// Timeout for a request to a DHT node.
const REQUEST_TIMEOUT: Duration = Duration::from_millis(1000);
/// Timeout for joining the DHT through one set of bootstrap nodes.
const JOIN_TIMEOUT: Duration = Duration::from_secs(10);
/// First and longest pause before joining is tried again.
const RETRY: Backoff = Backoff::new(Duration::from_secs(5), Duration::from_secs(5 * 60));
/// Number of nodes saved for the next start.
const SAVED_NODES: usize = 64;

/// Maximum concurrent queries. With sixteen, `mainline` loses responses, because it reads only one
/// datagram per pass over its pending queries.
const MAX_QUERIES: usize = 4;

/// Client startup settings.
#[derive(Clone, Debug, Default)]
pub(crate) struct Start {
    /// Bootstrap nodes, as `host:port`.
    pub(crate) bootstrap: Vec<String>,
    /// Nodes that are contacted only when none of the others answers.
    pub(crate) fallback: Vec<String>,
    /// Local address to bind.
    pub(crate) bind: Option<Ipv4Addr>,
}

struct Running {
    dht: AsyncDht,
    since: Instant,
    /// When it is replaced: soon, if no node answered.
    until: Instant,
    used: Instant,
}

/// A DHT client that starts on demand.
pub(crate) struct Client {
    start: Start,
    on: bool,
    known: Mutex<Vec<SocketAddrV4>>,
    turns: Semaphore,
    running: AsyncMutex<Option<Running>>,
    /// Failed joins in a row; none before the first try.
    failures: Mutex<Option<u32>>,
}

impl Client {
    pub(crate) fn new(start: Start, known: Vec<SocketAddrV4>, on: bool) -> Arc<Self> {
        Arc::new(Self {
            start,
            on,
            known: Mutex::new(known),
            turns: Semaphore::new(MAX_QUERIES),
            running: AsyncMutex::new(None),
            failures: Mutex::new(None),
        })
    }

    fn failures(&self) -> std::sync::MutexGuard<'_, Option<u32>> {
        self.failures.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Whether any node answered when the client last joined; none before it has tried.
    pub(crate) fn joined(&self) -> Option<bool> {
        self.failures().map(|failures| failures == 0)
    }

    /// Makes the next use join again: the network may have changed.
    pub(crate) async fn expire(&self) {
        if let Some(running) = self.running.lock().await.as_mut() {
            running.until = running.until.min(Instant::now() + RETRY.first);
        }
    }

    /// Starts a client; says whether any node answers it.
    async fn join(&self, with_fallback: bool) -> io::Result<(AsyncDht, bool)> {
        let mut start = self.start.clone();
        let known = self.lock().clone();
        if with_fallback {
            start.bootstrap.append(&mut start.fallback);
        }
        let began = tokio::task::spawn_blocking(move || begin(&start, &known));
        let dht = began.await.map_err(io::Error::other)??;
        let found = time::timeout(JOIN_TIMEOUT, dht.bootstrapped()).await;
        let answered = found.unwrap_or(false) || !dht.to_bootstrap().await.is_empty();
        Ok((dht, answered))
    }

    /// Joins the DHT; returns the client and how long it is good for.
    async fn connect(&self) -> io::Result<(AsyncDht, Duration)> {
        let only_fallback = self.start.bootstrap.is_empty() && self.lock().is_empty();
        let (mut dht, mut answered) = self.join(only_fallback).await?;
        if !answered && !only_fallback && !self.start.fallback.is_empty() {
            drop(dht);
            (dht, answered) = self.join(true).await?;
        }
        let mut failures = self.failures();
        let before = failures.unwrap_or(0);
        *failures = Some(if answered { 0 } else { before + 1 });
        let retry = RETRY.delay(before);
        Ok((dht, if answered { MAX_LIFETIME } else { retry }))
    }

    pub(crate) fn is_on(&self) -> bool {
        self.on
    }

    /// Acquires a query permit. Always `Some`, since the semaphore is never closed.
    pub(crate) async fn turn(&self) -> Option<SemaphorePermit<'_>> {
        self.turns.acquire().await.ok()
    }

    /// Recently responsive DHT nodes.
    pub(crate) async fn known(&self) -> Vec<SocketAddrV4> {
        let running = self.running.lock().await;
        if let Some(running) = running.as_ref() {
            self.remember(&running.dht).await;
        }
        self.lock().clone()
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Vec<SocketAddrV4>> {
        self.known.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn remember(&self, dht: &AsyncDht) {
        let nodes = dht.to_bootstrap().await;
        let nodes = nodes.iter().filter_map(|node| node.parse().ok());
        let nodes: Vec<_> = nodes.take(SAVED_NODES).collect();
        if !nodes.is_empty() {
            *self.lock() = nodes;
        }
    }

    /// Returns the client, starting it if needed.
    pub(crate) async fn dht(self: &Arc<Self>) -> io::Result<AsyncDht> {
        let mut running = self.running.lock().await;
        let now = Instant::now();
        if let Some(running) = running.as_mut()
            && now < running.until
        {
            running.used = now;
            return Ok(running.dht.clone());
        }
        if let Some(old) = running.take() {
            self.remember(&old.dht).await;
        }
        let (dht, lifetime) = self.connect().await?;
        *running = Some(Running {
            dht: dht.clone(),
            since: now,
            until: Instant::now() + lifetime,
            used: now,
        });
        drop(running);
        let client = Arc::downgrade(self);
        tokio::spawn(async move {
            loop {
                time::sleep(IDLE / 4).await;
                let Some(client) = client.upgrade() else {
                    return;
                };
                if client.end_if_idle(now).await {
                    return;
                }
            }
        });
        Ok(dht)
    }

    /// Stops the client started at `since` if it is idle or too old. Returns whether it is stopped.
    async fn end_if_idle(&self, since: Instant) -> bool {
        let mut running = self.running.lock().await;
        let Some(it) = running.as_ref().filter(|it| it.since == since) else {
            return true;
        };
        let now = Instant::now();
        if now < it.used + IDLE && now < it.since + MAX_LIFETIME {
            return false;
        }
        self.remember(&it.dht).await;
        *running = None;
        true
    }
}

/// Resolves host names and opens the socket, both of which may block.
fn begin(start: &Start, known: &[SocketAddrV4]) -> io::Result<AsyncDht> {
    let mut builder = Dht::builder();
    // The library's default port, 6881, would be taken from the user's BitTorrent client.
    builder
        .port(0)
        .request_timeout(REQUEST_TIMEOUT)
        .no_bootstrap();
    builder
        .extra_bootstrap(known)
        .extra_bootstrap(&start.bootstrap);
    if let Some(bind) = start.bind {
        builder.bind_address(bind);
    }
    Ok(builder.build()?.as_async())
}
