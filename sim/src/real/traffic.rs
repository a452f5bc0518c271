//! What lookups cost real nodes over TCP. Their connections are capped, so that they do not all know each other.

use std::{fs, time::Duration};

use anyhow::{Context as _, Result};
use ourspace_testkit::lab::{Lab, Nat, Weather};

use super::{LOOKUPS, Measured, Net, look_up_all, net::Transport, put_all, total};

/// Long enough for the connections of a lookup to be pruned.
const WINDOW: Duration = Duration::from_secs(45);

/// The mean cost of a lookup.
#[derive(Clone, Copy, Debug, Default)]
pub struct Traffic {
    /// Its requests.
    pub requests: f64,
    /// Its new connections.
    pub dials: f64,
    /// Its IP bytes, in both directions.
    pub bytes: f64,
}

/// Runs `nodes` nodes on the loopback interface of a network namespace, which needs root.
///
/// # Errors
/// If there is no namespace, or a node fails to start or stops early.
pub fn measure(nodes: usize, connections: u32) -> Result<Traffic> {
    let mut lab = Lab::new(Weather::FINE)?;
    let run = || tokio::runtime::Runtime::new()?.block_on(lookups(nodes, connections));
    lab.host(Nat::Open)?.within(run)?
}

async fn lookups(nodes: usize, connections: u32) -> Result<Traffic> {
    let net = Net::start(nodes, Transport::Tcp(connections)).await?;
    // The last of the early density probes is after two and a half minutes.
    tokio::time::sleep(Duration::from_secs(160)).await;
    put_all(&net).await?;
    tokio::time::sleep(WINDOW).await;
    let start = counters(&net).await?;
    tokio::time::sleep(WINDOW).await;
    let idle = counters(&net).await?;
    let mut measured = Measured::default();
    let (result, ()) = tokio::join!(look_up_all(&net, &mut measured), tokio::time::sleep(WINDOW));
    result?;
    let end = counters(&net).await?;
    net.stop().await;
    let net_of_idle = |at: usize| (end[at] - 2.0 * idle[at] + start[at]) / LOOKUPS as f64;
    Ok(Traffic {
        requests: net_of_idle(0),
        dials: net_of_idle(1),
        bytes: net_of_idle(2),
    })
}

/// The requests, dials and bytes so far.
async fn counters(net: &Net) -> Result<[f64; 3]> {
    let status = net.status().await?;
    let devices = fs::read_to_string("/proc/thread-self/net/dev")?;
    let loopback = devices
        .lines()
        .find_map(|line| line.trim().strip_prefix("lo:"));
    let bytes = loopback.and_then(|line| line.split_whitespace().next());
    let bytes = bytes.context("there is no loopback interface")?.parse()?;
    let [requests, dials] =
        ["queries_requests", "queries_dials"].map(|what| total(&status, what) as f64);
    Ok([requests, dials, bytes])
}
