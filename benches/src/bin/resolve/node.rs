//! OurSpace node processes: a whole DHT, or a single node that puts or queries.

use std::{
    collections::HashMap,
    num::NonZeroUsize,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    time::{Duration, Instant, SystemTime, UNIX_EPOCH},
};

use anyhow::{Context as _, Result, bail, ensure};
use ourspace_bench::orders;
use ourspace_p2p::{Budget, Config, Node, Status, Task};
use ourspace_protocol::{
    hash::sha256,
    heads::Heads,
    machine::rows::{Key, key_of},
    seams::{DhtStore, Push as _, Resolver as _},
    time::Millis,
    verify::{Context, KnownGrants, verify},
};
use ourspace_sim::real::{mean, total};
use ourspace_testkit::signing::{TestKey, record, sign_record};
use serde_json::{Value, json};
use tokio::runtime::Runtime;
use tokio_util::sync::CancellationToken;

/// Replication factor of a DHT entry.
const REPLICAS: usize = 8;
/// Maximum polls, 20 ms apart, while waiting for disconnects to finish.
const DISCONNECT_POLLS: usize = 10;
const LOOKUP_TIMEOUT: Duration = Duration::from_secs(20);

fn now() -> Millis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| since.as_millis() as Millis)
}

fn author(number: u64) -> TestKey {
    TestKey::named(&format!("author {number}"))
}

/// Times at which nodes stored each DHT entry, in Unix milliseconds.
#[derive(Default)]
struct Taken(Mutex<HashMap<Key, Vec<f64>>>);

impl Taken {
    fn times(&self) -> MutexGuard<'_, HashMap<Key, Vec<f64>>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The time at which a majority of `REPLICAS` had an author's entry.
    fn by_most(&self, number: u64) -> Option<f64> {
        let key = key_of(author(number).address());
        self.times().get(&key)?.get(REPLICAS / 2).copied()
    }
}

impl DhtStore for Taken {
    fn put(&self, key: &Key, _: &[u8]) {
        self.times().entry(*key).or_default().push(exactly_now());
    }

    fn remove(&self, _: &Key) {}

    fn load(&self) -> Vec<(Key, Vec<u8>)> {
        Vec::new()
    }
}

fn exactly_now() -> f64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_secs_f64() * 1e3
}

fn config(seed: &str, host: &str, connections: u32, peers: Vec<String>) -> Result<Config> {
    let replicas = NonZeroUsize::new(REPLICAS).context("no replicas")?;
    Ok(Config {
        listen: vec![
            format!("/ip4/{host}/tcp/0"),
            format!("/ip4/{host}/udp/0/quic-v1"),
        ],
        peers,
        budget: Budget {
            connections,
            replicas,
            ..Budget::default()
        },
        ..Config::alone(sha256(seed.as_bytes()), Arc::new(now))
    })
}

/// Starts a node and returns it with its dialable addresses.
async fn start(config: &Config) -> Result<(Node, Vec<String>)> {
    let (node, mut events, task) = Task::new(config)?;
    tokio::spawn(task.run(CancellationToken::new()));
    tokio::spawn(async move { while events.recv().await.is_some() {} });
    let listen = loop {
        let listen = node.status().await?.listen;
        if listen.len() >= 2 {
            break listen;
        }
        tokio::time::sleep(Duration::from_millis(2)).await;
    };
    Ok((node, listen))
}

/// `--net HOST NODES CONNECTIONS`: a DHT.
pub(crate) fn net(host: &str, nodes: usize, connections: u32) -> Result<()> {
    let runtime = Runtime::new()?;
    let mut all: Vec<(Node, Vec<String>)> = Vec::new();
    let taken = Arc::new(Taken::default());
    for at in 0..nodes {
        let known = [0, at / 2, at.saturating_sub(1)];
        let known = known.iter().filter_map(|at| all.get(*at));
        let known = known.flat_map(|(_, listen)| listen.clone()).collect();
        let mut config = config(&format!("net {at}"), host, connections, known)?;
        config.shelf = Some(taken.clone());
        all.push(runtime.block_on(start(&config))?);
    }
    let known: Vec<&Vec<String>> = all.iter().step_by(17).map(|(_, listen)| listen).collect();
    let address = &all[0].1[0];
    let id = "net";
    let known: Vec<String> = known.into_iter().flatten().cloned().collect();
    let first = json!({ "address": address, "id": id });
    orders::obey(&first, |order| {
        if order["do"] == "known" {
            return Ok(json!({ "known": known }));
        }
        if let Some(author) = order["taken"].as_u64() {
            return Ok(json!({ "at": taken.by_most(author) }));
        }
        let told = all.iter().map(|(node, _)| runtime.block_on(node.status()));
        let told = told.collect::<Result<Vec<_>, _>>()?;
        let connections = mean(&told, |one| one.peers.len());
        Ok(json!({ "connections": connections, "denied": total(&told, "connections_denied") }))
    })
}

/// `--one HOST NAME CONNECTIONS PEERS`: a node that puts or looks up DHT entries.
pub(crate) fn one(host: &str, name: &str, connections: u32, peers: &str) -> Result<()> {
    let runtime = Runtime::new()?;
    let peers: Vec<String> = serde_json::from_str(peers)?;
    let config = config(name, host, connections, peers)?;
    let (node, listen) = runtime.block_on(start(&config))?;
    let first = json!({ "address": listen[0], "id": name });
    orders::obey(&first, |order| {
        let number = order["author"].as_u64().or(order["keeps"].as_u64());
        runtime.block_on(async {
            match (order["do"].as_str(), number) {
                (Some("put"), Some(number)) => put(&node, number).await,
                (Some("resolve"), Some(number)) => resolve(&node, number).await,
                (Some("part"), Some(keeps)) => part(&node, keeps).await,
                _ => Ok(json!({ "connections": node.status().await?.peers.len() })),
            }
        })
    })
}

async fn put(node: &Node, number: u64) -> Result<Value> {
    let author = author(number);
    let mut draft = record(&author);
    draft.timestamp = now();
    let bytes = sign_record(draft, None, &author).to_bytes();
    let context = Context {
        now: now(),
        highest_epoch: 0,
    };
    let mut heads = Heads::new();
    heads.insert(verify(&bytes, context, &mut KnownGrants::new())?);
    let account = author.address();
    node.join(account, heads, true).await;
    let at = exactly_now();
    let begin = Instant::now();
    let stored = node.put(account).await?;
    let ms = begin.elapsed().as_secs_f64() * 1e3;
    node.leave(account).await;
    ensure!(stored.holders > 0, "the row was put nowhere");
    Ok(json!({ "at": at, "ms": ms, "holders": stored.holders, "asked": stored.asked }))
}

/// Disconnects all but `keeps` peers. Others may connect at once, so returns the actual count.
async fn part(node: &Node, keeps: u64) -> Result<Value> {
    let peers = node.status().await?.peers;
    for peer in peers.into_iter().skip(usize::try_from(keeps)?) {
        node.hang_up(peer.peer).await?;
    }
    for _ in 0..DISCONNECT_POLLS {
        if node.status().await?.peers.len() as u64 <= keeps {
            break;
        }
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    Ok(json!({ "connections": node.status().await?.peers.len() }))
}

async fn resolve(node: &Node, number: u64) -> Result<Value> {
    let account = author(number).address();
    let Status {
        peers: before,
        counts,
        ..
    } = node.status().await?;
    let begin = Instant::now();
    let mut lookup = node.dht().resolve(account, &[]);
    let found = tokio::time::timeout(LOOKUP_TIMEOUT, lookup.next()).await;
    let ms = begin.elapsed().as_secs_f64() * 1e3;
    drop(lookup);
    let Some(found) = found.ok().flatten() else {
        let now = node.status().await?.counts;
        let [asked, failed] =
            ["queries_requests", "queries_failures"].map(|of| now[of] - counts[of]);
        bail!("nothing was found in {ms:.0} ms: {failed} of {asked} nodes did not answer");
    };
    // The first responder may not have been connected when the query started.
    let fresh = before.iter().all(|peer| peer.peer != found.from);
    // Let the query's remaining dials finish.
    tokio::time::sleep(Duration::from_millis(500)).await;
    let after = node.status().await?.peers.len();
    Ok(json!({ "ms": ms, "before": before.len(), "after": after, "fresh": fresh }))
}
