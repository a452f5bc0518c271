//! Benchmarks gossip propagation: from an author to a follower over a link with 50 ms one-way
//! latency, and in a swarm of 200 real nodes, against libp2p gossipsub with the same node count and
//! transport.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod gossip;
mod ours;
mod pair;

use std::{
    env,
    sync::Arc,
    time::{Duration, SystemTime, UNIX_EPOCH},
};

use anyhow::{Result, bail};
use ourspace_bench::{Goal, TABLE, line, median, place, share};
use ourspace_node::publishing::publish::publish;
use ourspace_protocol::{announcement::Announcement, feed::set::Changes, time::Millis};
use tokio::runtime::Runtime;

/// Swarm size.
const NODES: usize = 200;
/// One-way latency between any two nodes.
const DELAY: Duration = Duration::from_millis(50);
/// Announcements sent. The first ones build the broadcast tree; the last `MEASURED` count.
const ANNOUNCEMENTS: usize = 12;
const MEASURED: usize = 7;
/// How long IHAVE traffic follows an announcement; also the window for counting idle bytes.
const IHAVE_WINDOW: Duration = Duration::from_secs(3);
/// Timeout for an announcement to reach every node.
const DELIVERY_TIMEOUT: Duration = Duration::from_secs(20);

/// Propagation statistics for an announcement.
#[derive(Debug, Default)]
struct Spread {
    /// Each node's delivery latency in milliseconds.
    after: Vec<f64>,
    /// Copies received per node.
    copies: f64,
    /// Encrypted bytes received per node, minus idle traffic.
    bytes: f64,
    /// Bytes received per node in an idle period of equal length.
    idle: f64,
    /// Connections per node.
    links: f64,
}

impl Spread {
    /// Combines the last `MEASURED` results: all latencies, and medians of the other fields.
    fn of(pieces: &[Self]) -> Self {
        let last = &pieces[pieces.len().saturating_sub(MEASURED)..];
        let middle = |of: fn(&Self) -> f64| median(last.iter().map(of).collect());
        Self {
            after: last.iter().flat_map(|one| one.after.clone()).collect(),
            copies: middle(|one| one.copies),
            bytes: middle(|one| one.bytes),
            idle: middle(|one| one.idle),
            links: middle(|one| one.links),
        }
    }
}

fn now() -> Millis {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| since.as_millis() as Millis)
}

/// Announcements of one account's consecutive posts.
fn announcements() -> Result<Vec<Arc<Announcement>>> {
    let folder = tempfile::tempdir()?;
    let (home, _) = place::make_as(folder.path(), "author", now())?;
    let mut posts = place::Posts::new()?;
    for _ in 0..ANNOUNCEMENTS {
        let changes = Changes {
            items: vec![posts.next_post()],
            ..Changes::default()
        };
        publish(&home, now(), |_| Ok(changes))?;
    }
    let outbox = home.store().read()?.outbox(ANNOUNCEMENTS + 1)?;
    // The first is from account creation.
    let posts = outbox.into_iter().skip(1);
    let news = posts.map(|one| Ok(Arc::new(Announcement::of(one.record, one.delta)?)));
    news.collect()
}

fn say(name: &str, spread: &Spread, goal: Option<Goal>) {
    let say = |what: &str, figure: f64, unit: &str, goal| {
        line(&format!("{name}: {what}"), figure, unit, goal);
    };
    say("connections of each", spread.links, "", None);
    let reached = spread.after.len() as f64 / MEASURED as f64;
    say("reached by a piece", reached, "", None);
    say("50 % after", share(spread.after.clone(), 0.5), "ms", None);
    say("99 % after", share(spread.after.clone(), 0.99), "ms", goal);
    say("copies for each", spread.copies, "", None);
    say("bytes for each, encrypted", spread.bytes, "", None);
    say("bytes of as long a silence", spread.idle, "", None);
}

fn swarm(nodes: usize) -> Result<()> {
    let news = announcements()?;
    let size = news.iter().map(|news| news.size()).sum::<usize>() / news.len();
    println!("{nodes} nodes; record and delta have {size} bytes in the mean");
    let runtime = Runtime::new()?;
    let spread = runtime.block_on(ours::measure(nodes, &news))?;
    say("ours", &spread, Some(Goal::AtMost(500.0)));
    let spread = runtime.block_on(gossip::measure(nodes, 20, &news))?;
    say("gossipsub", &spread, None);
    Ok(())
}

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match words[..] {
        ["--place", host, name, folder] => return pair::run(host, name, folder),
        [] | ["pair"] | ["swarm", _] => println!("{TABLE}"),
        _ => bail!("either nothing, or `pair`, or `swarm NODES`"),
    }
    match words[..] {
        ["swarm", nodes] => swarm(nodes.parse()?),
        ["pair"] => pair::measure(),
        _ => {
            pair::measure()?;
            swarm(NODES)
        }
    }
}
