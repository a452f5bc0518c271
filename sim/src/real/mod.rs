//! Real in-process nodes on a memory transport with latency, used to validate the model.

mod net;
pub mod traffic;

use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use ourspace_p2p::Node;
use ourspace_protocol::{
    account::Account,
    seams::{Push as _, Resolver as _},
};
use tokio::task::JoinSet;

pub use self::net::{Came, Net, Transport, mean, total};
use crate::{accounts::Accounts, figures::Values};

/// Number of lookups, each for a different account by a different node.
const LOOKUPS: usize = 10 * CONCURRENCY;
/// Concurrent lookups.
const CONCURRENCY: usize = 6;
/// Nodes that start with the network underestimate its size until their last early density probe.
const WARM_UP: Duration = Duration::from_secs(160);
/// Maximum announcement rounds. The first `SETTLING` quiet rounds build the broadcast tree, and the
/// next `MEASURED` are measured.
const ROUNDS: u64 = 120;
const SETTLING: u64 = 4;
const MEASURED: u64 = 6;

/// Measurements from the real nodes.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    /// Mean connections per node.
    pub degree: f64,
    /// Mean routing table size.
    pub routing: f64,
    /// Milliseconds to a new node's first connection.
    pub dial: f64,
    /// Milliseconds to the first valid record.
    pub first: Values,
    /// Mean requests per lookup.
    pub questions: f64,
    /// Lookups that found nothing.
    pub lost: usize,
    /// Fewest nodes reached by any announcement, excluding the author.
    pub reached: usize,
    /// Announcement latency to each node in milliseconds.
    pub after: Values,
    /// Copies received per announcement.
    pub copies: u64,
    /// Hop count to each node.
    pub hops: Values,
}

/// Runs `nodes` nodes and measures lookups and announcements.
///
/// # Errors
/// If a node fails to start or stops early.
pub async fn measure(nodes: usize, delay: Duration) -> Result<Measured> {
    let mut net = Net::start(nodes, Transport::Memory(delay)).await?;
    let (response, ()) = tokio::join!(net.rest(), tokio::time::sleep(WARM_UP));
    let response = response?;
    let mut measured = Measured {
        degree: mean(&response, |one| one.peers.len()),
        routing: mean(&response, |one| one.routing),
        ..Measured::default()
    };
    put_all(&net).await?;
    // Let other activity finish.
    tokio::time::sleep(Duration::from_secs(8)).await;
    look_up_all(&net, &mut measured).await?;
    measure_broadcast(&mut net, &mut measured).await?;
    // Measure this last, once discovery is idle: all handshakes share two cores.
    measured.dial = net.dial().await?;
    net.stop().await;
    Ok(measured)
}

/// Stores the authors' DHT entries.
async fn put_all(net: &Net) -> Result<()> {
    let accounts = Accounts::new(LOOKUPS + 1);
    let signed = net::now();
    let mut putting = JoinSet::new();
    for author in 1..=LOOKUPS {
        let node = net.node(author * 7).clone();
        let account = accounts.authors[author].account;
        node.join(account, accounts.heads(author, signed)?, true)
            .await;
        putting.spawn(async move {
            let stored = node.put(account).await;
            node.leave(account).await;
            stored
        });
        while author % CONCURRENCY == 0
            && let Some(stored) = putting.join_next().await
        {
            ensure!(stored??.holders > 0, "a row was put nowhere");
        }
    }
    Ok(())
}

/// Looks them up in batches from unrelated nodes.
async fn look_up_all(net: &Net, measured: &mut Measured) -> Result<()> {
    let accounts = Accounts::new(LOOKUPS + 1);
    let before = net.status().await?;
    let mut looking = JoinSet::new();
    for author in 1..=LOOKUPS {
        let reader = net.node(author * 7 + net.len() / 2 + 1).clone();
        looking.spawn(look(reader, accounts.authors[author].account));
        // Use small batches, so that lookups do not wait for each other's elliptic-curve work.
        if author % CONCURRENCY == 0 {
            while let Some(first) = looking.join_next().await {
                match first? {
                    Some(first) => measured.first.push(first.as_secs_f64() * 1000.0),
                    None => measured.lost += 1,
                }
            }
        }
    }
    let after = net.status().await?;
    let [lookups, questions] =
        ["queries", "queries_requests"].map(|what| total(&after, what) - total(&before, what));
    measured.questions = questions as f64 / lookups.max(1) as f64;
    Ok(())
}

/// Runs a lookup to completion and returns the time to the first record.
async fn look(reader: Node, account: Account) -> Option<Duration> {
    let begin = Instant::now();
    let mut lookup = reader.dht().resolve(account, &[]);
    let mut first = None;
    while let Ok(Some(_)) = tokio::time::timeout(net::DELIVERY_TIMEOUT, lookup.next()).await {
        first.get_or_insert(begin.elapsed());
    }
    first
}

/// Has all nodes follow one account, which publishes until enough announcements have crossed a
/// swarm that is idle, like the model's. Lookups disturb it with new connections that are grafted
/// and pruned.
async fn measure_broadcast(net: &mut Net, measured: &mut Measured) -> Result<()> {
    let accounts = Accounts::new(1);
    net.follow(accounts.authors[0].account).await;
    measured.reached = net.len();
    let mut calm = 0;
    let mut pieces = 0;
    let mut copies = 0;
    let mut before = net.status().await?;
    for _ in 0..ROUNDS {
        let came = match calm {
            0 => Vec::new(),
            _ => net.spread(accounts.news(0, net::now())?).await?,
        };
        // IHAVE messages continue briefly.
        tokio::time::sleep(Duration::from_secs(1)).await;
        let after = net.status().await?;
        let grown = |what| total(&after, what) - total(&before, what);
        let lookups = grown("queries") + total(&after, "puts_open");
        calm = if lookups == 0 { calm + 1 } else { 0 };
        if calm > SETTLING {
            measured.reached = measured.reached.min(came.len());
            for one in came {
                measured.after.push(one.after);
                measured.hops.push(one.hops as f64);
            }
            (pieces, copies) = (pieces + 1, copies + grown("news_received"));
        }
        if pieces == MEASURED {
            measured.copies = copies / MEASURED;
            return Ok(());
        }
        before = after;
    }
    bail!("the swarm comes to no rest")
}
