//! Real in-process nodes on a memory transport with latency, used to validate the model.

mod net;

use std::time::{Duration, Instant};

use anyhow::{Result, bail, ensure};
use ourspace_p2p::Node;
use ourspace_protocol::{
    account::Account,
    seams::{Push as _, Resolver as _},
};
use tokio::task::JoinSet;

pub use self::net::{Came, Net, mean, total};
use crate::{accounts::Accounts, figures::Values};

/// Lookups, each of another account by another node.
const LOOKUPS: usize = 10 * TOGETHER;
/// Those of them that go on at once.
const TOGETHER: usize = 6;
/// Rounds of news at most; the first calm ones make the tree, and so many after them are measured.
const ROUNDS: u64 = 120;
const SETTLING: u64 = 4;
const MEASURED: u64 = 6;

/// What was measured.
#[derive(Clone, Debug, Default)]
pub struct Measured {
    /// Connections of a node.
    pub degree: f64,
    /// Nodes in its routing table.
    pub routing: f64,
    /// Milliseconds until a new node is connected with the first one.
    pub dial: f64,
    /// Milliseconds to the first valid record.
    pub first: Values,
    /// Questions of a lookup.
    pub questions: f64,
    /// Lookups that found nothing.
    pub lost: usize,
    /// Nodes that got a piece of news, without the author: the fewest.
    pub reached: usize,
    /// Milliseconds until each had it.
    pub after: Values,
    /// Copies of it that were received.
    pub copies: u64,
    /// Links over which it came to each.
    pub hops: Values,
}

/// Runs so many nodes, and measures lookups and news.
///
/// # Errors
/// When a node does not start or stops.
pub async fn measure(nodes: usize, delay: Duration) -> Result<Measured> {
    let mut net = Net::start(nodes, delay).await?;
    let told = net.rest().await?;
    let mut measured = Measured {
        degree: mean(&told, |one| one.peers.len()),
        routing: mean(&told, |one| one.routing),
        ..Measured::default()
    };
    lookups(&net, &mut measured).await?;
    news(&mut net, &mut measured).await?;
    // Last, when nobody looks around any more: two cores do the handshakes of all.
    measured.dial = net.dial().await?;
    net.stop().await;
    Ok(measured)
}

/// Authors put rows; nodes that have nothing to do with them look for these, some at a time.
async fn lookups(net: &Net, measured: &mut Measured) -> Result<()> {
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
        while author % TOGETHER == 0
            && let Some(stored) = putting.join_next().await
        {
            ensure!(stored??.holders > 0, "a row was put nowhere");
        }
    }
    // Nothing else is under way.
    tokio::time::sleep(Duration::from_secs(8)).await;
    let before = net.status().await?;
    let mut looking = JoinSet::new();
    for author in 1..=LOOKUPS {
        let reader = net.node(author * 7 + net.len() / 2 + 1).clone();
        looking.spawn(look(reader, accounts.authors[author].account));
        // A few at a time, so that they do not wait for each other's curves.
        if author % TOGETHER == 0 {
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

/// Looks for an account until there is no more to be heard; when the first record came.
async fn look(reader: Node, account: Account) -> Option<Duration> {
    let begin = Instant::now();
    let mut lookup = reader.dht().resolve(account, &[]);
    let mut first = None;
    while let Ok(Some(_)) = tokio::time::timeout(net::DELIVERY_TIMEOUT, lookup.next()).await {
        first.get_or_insert(begin.elapsed());
    }
    first
}

/// All follow one account; its author publishes until some pieces have gone through a swarm at rest,
/// as the model's is. Lookups make new connections, and these are grafted and pruned again.
async fn news(net: &mut Net, measured: &mut Measured) -> Result<()> {
    let accounts = Accounts::new(1);
    net.follow(accounts.authors[0].account).await;
    measured.reached = net.len();
    let (mut calm, mut pieces, mut copies) = (0, 0, 0);
    let mut before = net.status().await?;
    for _ in 0..ROUNDS {
        let came = match calm {
            0 => Vec::new(),
            _ => net.spread(accounts.news(0, net::now())?).await?,
        };
        // Word of it goes on for a moment.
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
