//! What lookups cost real nodes over TCP. Their connections are capped, so that they do not all know each other.

use std::{env, fs, path::Path, time::Duration};

use anyhow::{Context as _, Result, bail};
use ourspace_testkit::lab::{Lab, Nat, Weather};

use super::{LOOKUPS, Measured, Net, WARM_UP, look_up_all, net::Transport, put_all, total};

/// The connection limit of the nodes.
pub const FEW_CONNECTIONS: u32 = 30;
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
pub fn measure(nodes: usize) -> Result<Traffic> {
    let mut lab = Lab::new(Weather::FINE)?;
    let run = || tokio::runtime::Runtime::new()?.block_on(lookups(nodes));
    lab.host(Nat::Open)?.within(run)?
}

/// The same for `kubo` or `libtorrent`.
///
/// # Errors
/// If the peers are not installed, or a lookup fails.
pub fn of_peer(name: &str, nodes: usize) -> Result<Traffic> {
    let peers = env::var_os("OURSPACE_PEERS").context("run this with `cargo xtask bench`")?;
    let mut lab = Lab::new(Weather::FINE)?;
    let host = lab.host(Nat::Open)?;
    let mut python = host.command(Path::new(&peers).join("venv/bin/python"));
    python.args(["-c", include_str!("../../peers/lookups.py"), name]);
    let output = python
        .args([nodes.to_string(), FEW_CONNECTIONS.to_string()])
        .output()?;
    let text = String::from_utf8_lossy(&output.stdout);
    match Vec::from_iter(text.split_whitespace().flat_map(str::parse))[..] {
        [requests, dials, bytes] => Ok(Traffic {
            requests,
            dials,
            bytes,
        }),
        _ => bail!("{name}: {}", String::from_utf8_lossy(&output.stderr)),
    }
}

async fn lookups(nodes: usize) -> Result<Traffic> {
    let net = Net::start(nodes, Transport::Tcp(FEW_CONNECTIONS)).await?;
    tokio::time::sleep(WARM_UP).await;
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
