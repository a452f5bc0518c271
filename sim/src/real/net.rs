//! A network of real in-process nodes on a memory transport with latency.

use std::{
    collections::HashMap,
    iter::successors,
    sync::Arc,
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_p2p::{Config, Event, Node, Status, Task};
use ourspace_protocol::{
    account::Account, announcement::Announcement, hash::sha256, heads::Heads, seams::Push as _,
    time::Millis,
};
use tokio::{sync::mpsc, task::JoinSet};
use tokio_util::sync::CancellationToken;

/// Minimum and maximum wait for the network to settle. The minimum lets nodes estimate density.
const MIN_SETTLE: Duration = Duration::from_secs(35);
const MAX_SETTLE: Duration = Duration::from_secs(90);
/// Timeout for an announcement or a connection.
pub(super) const DELIVERY_TIMEOUT: Duration = Duration::from_secs(20);
/// Number of dial time samples.
const DIALS: usize = 5;

/// Nodes that run until the net is stopped.
#[derive(Debug)]
pub struct Net {
    nodes: Vec<Running>,
    tasks: JoinSet<()>,
    stop: CancellationToken,
    transport: Transport,
}

/// How the nodes are connected.
#[derive(Clone, Copy, Debug)]
pub enum Transport {
    /// In memory, with this one-way latency.
    Memory(Duration),
    /// On loopback, with this connection limit.
    Tcp(u32),
}

#[derive(Debug)]
struct Running {
    node: Node,
    events: mpsc::Receiver<Event>,
    peer: String,
    address: String,
}

/// An announcement's arrival at a node.
#[derive(Clone, Copy, Debug)]
pub struct Came {
    /// Latency in milliseconds.
    pub after: f64,
    /// Hop count.
    pub hops: usize,
}

/// The wall-clock time.
pub(super) fn now() -> Millis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| since.as_millis() as Millis)
}

fn config(number: usize, peers: Vec<String>, transport: Transport) -> Config {
    let seed = sha256(&[b"sim/real".as_slice(), &number.to_le_bytes()].concat());
    let mut config = Config::alone(seed, Arc::new(now));
    config.peers = peers;
    match transport {
        Transport::Memory(delay) => {
            config.listen = vec!["/memory/0".to_owned()];
            config.memory_delay = delay;
        }
        Transport::Tcp(connections) => {
            config.listen = vec!["/ip4/127.0.0.1/tcp/0".to_owned()];
            config.budget.connections = connections;
            // All nodes share this process.
            config.budget.memory = usize::MAX;
        }
    }
    config
}

impl Net {
    /// Starts `number` nodes, each bootstrapping from earlier ones.
    ///
    /// # Errors
    /// If a node fails to start or stops early.
    pub async fn start(number: usize, transport: Transport) -> Result<Self> {
        let mut net = Self {
            nodes: Vec::new(),
            tasks: JoinSet::new(),
            stop: CancellationToken::new(),
            transport,
        };
        for at in 0..number {
            let known = [at / 3, at / 2, at.saturating_sub(1)];
            let known = known.iter().filter_map(|at| net.nodes.get(*at));
            let known = known.map(|node| node.address.clone()).collect();
            let (node, events, task) = Task::new(&config(at, known, transport))?;
            let peer = task.peer();
            net.tasks.spawn(task.run(net.stop.clone()));
            let address = loop {
                if let Some(address) = node.status().await?.listen.first() {
                    break address.clone();
                }
                tokio::task::yield_now().await;
            };
            net.nodes.push(Running {
                node,
                events,
                peer,
                address,
            });
        }
        Ok(net)
    }

    /// The node at index `number`, modulo the node count.
    #[must_use]
    pub fn node(&self, number: usize) -> &Node {
        &self.nodes[number % self.nodes.len()].node
    }

    /// Number of nodes.
    #[must_use]
    pub fn len(&self) -> usize {
        self.nodes.len()
    }

    /// Whether there are no nodes.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.nodes.is_empty()
    }

    /// The status of every node.
    ///
    /// # Errors
    /// If a node has stopped.
    pub async fn status(&self) -> Result<Vec<Status>> {
        let mut told = Vec::with_capacity(self.nodes.len());
        for node in &self.nodes {
            told.push(node.node.status().await?);
        }
        Ok(told)
    }

    /// Waits up to 90 seconds for connection counts to stabilize, then returns every node's status.
    ///
    /// # Errors
    /// If a node has stopped.
    pub async fn rest(&self) -> Result<Vec<Status>> {
        let begin = Instant::now();
        let mut before = 0.0;
        loop {
            tokio::time::sleep(Duration::from_secs(5)).await;
            let status = self.status().await?;
            let degree = mean(&status, |one| one.peers.len());
            let waited = begin.elapsed();
            let quiet = (degree - before).abs() < degree / 50.0;
            if waited > MIN_SETTLE && quiet || waited > MAX_SETTLE {
                return Ok(status);
            }
            before = degree;
        }
    }

    /// Median milliseconds for a new node to connect, over several dials to different nodes.
    ///
    /// # Errors
    /// If a new node fails to start or connect.
    pub async fn dial(&self) -> Result<f64> {
        let mut all = Vec::new();
        for number in 0..DIALS {
            all.push(self.dial_one(number).await?);
            // Keep the peers' reaction to the departed node out of the next sample.
            tokio::time::sleep(Duration::from_secs(1)).await;
        }
        all.sort_by(f64::total_cmp);
        all.get(DIALS / 2).copied().context("nobody dialled")
    }

    async fn dial_one(&self, number: usize) -> Result<f64> {
        let known = self.nodes.get(number * self.nodes.len() / DIALS);
        let known = known.map(|node| node.address.clone());
        let config = config(
            self.nodes.len() + number,
            known.into_iter().collect(),
            self.transport,
        );
        let begin = Instant::now();
        let (node, _events, task) = Task::new(&config)?;
        let stop = CancellationToken::new();
        let running = tokio::spawn(task.run(stop.clone()));
        while node.status().await?.peers.is_empty() {
            let waited = begin.elapsed();
            ensure!(
                waited < DELIVERY_TIMEOUT,
                "a new node is connected with nobody"
            );
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        let took = begin.elapsed().as_secs_f64() * 1000.0;
        stop.cancel();
        running.await?;
        Ok(took)
    }

    /// Has all nodes follow one account, with the first as its author. Waits for them to exchange
    /// subscriptions and look up providers.
    pub async fn follow(&self, account: Account) {
        for follower in self.nodes.iter().skip(1) {
            follower.node.join(account, Heads::new(), false).await;
        }
        // If the author joined first, the tree would be a star.
        tokio::time::sleep(Duration::from_secs(5)).await;
        self.node(0).join(account, Heads::new(), true).await;
        tokio::time::sleep(Duration::from_secs(15)).await;
    }

    /// Publishes from the first node and returns the arrivals within twenty seconds.
    ///
    /// # Errors
    /// If a node has stopped.
    pub async fn spread(&mut self, announcements: Arc<Announcement>) -> Result<Vec<Came>> {
        let digest = announcements.record().digest();
        let mut waiting = JoinSet::new();
        for (at, node) in self.nodes.iter_mut().enumerate().skip(1) {
            let (_, none) = mpsc::channel(1);
            let mut events = std::mem::replace(&mut node.events, none);
            while events.try_recv().is_ok() {}
            waiting.spawn(async move {
                let got = tokio::time::timeout(DELIVERY_TIMEOUT, came(&mut events, digest)).await;
                (at, got.ok().flatten(), events)
            });
        }
        let begin = Instant::now();
        self.node(0).publish(announcements).await;
        let mut all = HashMap::new();
        while let Some(done) = waiting.join_next().await {
            let (at, got, events) = done.context("a node has stopped")?;
            self.nodes[at].events = events;
            all.extend(got.map(|got| (self.nodes[at].peer.clone(), got)));
        }
        let came = all.values().map(|got| Came {
            after: (got.0 - begin).as_secs_f64() * 1000.0,
            hops: successors(Some(got), |(_, from)| all.get(from))
                .take(all.len())
                .count(),
        });
        Ok(came.collect())
    }

    /// Stops all nodes.
    pub async fn stop(mut self) {
        self.stop.cancel();
        while self.tasks.join_next().await.is_some() {}
    }
}

/// Waits for an announcement and returns its arrival time and sender.
async fn came(events: &mut mpsc::Receiver<Event>, digest: [u8; 32]) -> Option<(Instant, String)> {
    while let Some(event) = events.recv().await {
        if let Event::News { news, from } = event
            && news.record().digest() == digest
        {
            return Some((Instant::now(), from));
        }
    }
    None
}

/// Sums a counter over all nodes.
#[must_use]
pub fn total(all: &[Status], what: &str) -> u64 {
    let counts = all.iter().filter_map(|one| one.counts.get(what));
    counts.sum()
}

/// Averages a status value over all nodes.
#[must_use]
pub fn mean(all: &[Status], of: impl Fn(&Status) -> usize) -> f64 {
    let sum: usize = all.iter().map(of).sum();
    sum as f64 / all.len().max(1) as f64
}
