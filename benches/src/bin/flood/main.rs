//! Benchmarks the service an honest peer gets while attackers flood the node that serves it.
//!
//! The node and the honest peer share one core. The flood is generated on the other, so it costs
//! them only the work that the node spends on it. All flood traffic comes from one separate
//! address; a distributed flood is not tested. The peer repeatedly fetches a feed and requests its
//! newest record. Rounds with and without the flood alternate. Everything runs on a dedicated lab
//! host and needs root. `flood KIND…` runs only the given kinds.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod hostile;

use std::{
    env,
    path::Path,
    process::{Child, Command, Stdio},
    sync::Arc,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median,
    place::{Posts, make_as},
    program::{self, Running},
};
use ourspace_node::{Home, publishing::publish::publish, sync::mirror::Served};
use ourspace_p2p::{Budget, Config, Ipfs, Node, Switches, Task};
use ourspace_protocol::{
    account::Account,
    dag::{Cid, walk},
    feed::set::Changes,
    heads::Heads,
    seams::{Arrival, Push as _, Resolver as _, Transport as _, Want},
    time::Millis,
};
use ourspace_testkit::lab::{Lab, Nat, Weather};
use rustix::thread::{CpuSet, sched_setaffinity};
use tokio_util::sync::CancellationToken;

/// CPU cores: one for the node and the honest peer, one for the flood.
const HONEST: usize = 0;
const HOSTILE: usize = 1;
/// Posts in the feed.
const POSTS: usize = 5_000;
/// Duration of one round.
const ROUND: Duration = Duration::from_secs(2);
/// Ramp-up time for a flood.
const RAMP_UP: Duration = Duration::from_secs(1);
const ROUNDS: usize = 7;
/// Timeout for any step.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Maximum outstanding wants.
const MAX_WANTS: usize = 64;

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().collect();
    if let [_, flag, kind, address, account, kept @ ..] = &arguments[..]
        && flag == "--flood"
    {
        stay_on(HOSTILE)?;
        let kept: Result<Vec<Cid>, _> = kept.iter().map(|cid| cid.parse()).collect();
        return hostile::flood(kind, address, account.parse()?, &kept?);
    }
    let program = program::build()?;
    let (outside, kinds) = match &arguments[1..] {
        [flag, outside, kinds @ ..] if flag == "--inside" => (outside, kinds),
        [] => return inside(&program, &hostile::KINDS.map(str::to_owned)),
        kinds => return inside(&program, kinds),
    };
    stay_on(HONEST)?;
    let folder = tempfile::tempdir()?;
    let path = folder.path().join("home");
    let account = make_home(&path, "bench")?;
    let alone = program::NAMED_PEERS_ONLY;
    let running = Running::start(Command::new(&program), &path, &alone)?;
    let followed = follow_hostile(&program, &path)?;
    let id = running
        .listen
        .first()
        .and_then(|one| one.rsplit('/').next());
    let id = id.context("it listens nowhere")?;
    let at = |host: &str| format!("/ip4/{host}/tcp/4011/p2p/{id}");
    let address = at("127.0.0.1");
    let flooded = at(outside);
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let peer = Peer::new(&path, account, followed, &address)?;
    runtime.block_on(measure(&running, &peer, &flooded, kinds))?;
    running.stop()
}

/// Runs the benchmark on a dedicated host where the node has two addresses. A connection's source
/// address is the one it dialed.
fn inside(program: &Path, kinds: &[String]) -> Result<()> {
    let known = |kind: &String| hostile::KINDS.contains(&kind.as_str());
    ensure!(
        kinds.iter().all(known),
        "the floods are {:?}",
        hostile::KINDS
    );
    let mut lab = Lab::new(Weather::FINE)?;
    let host = lab.host(Nat::Open)?;
    let mut own = host.command(env::current_exe()?);
    own.arg("--inside")
        .arg(host.address().to_string())
        .args(kinds);
    let ended = own.env("OURSPACE_PROGRAM", program).status()?;
    ensure!(ended.success(), "it ended with {ended}");
    Ok(())
}

/// Pins future threads and child processes to one core.
fn stay_on(core: usize) -> Result<()> {
    let mut cores = CpuSet::new();
    cores.set(core);
    Ok(sched_setaffinity(None, &cores)?)
}

fn now() -> Millis {
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH);
    let millis = since.map_or(0, |since| since.as_millis());
    Millis::try_from(millis).unwrap_or(Millis::MAX)
}

fn make_home(path: &Path, name: &str) -> Result<Account> {
    let (home, account) = make_as(path, name, now() - 10_000)?;
    let mut posts = Posts::new()?;
    let items = (0..POSTS).map(|_| posts.next_post()).collect();
    let changes = Changes {
        items,
        ..Changes::default()
    };
    publish(&home, now() - 5_000, |_| Ok(changes))?;
    Ok(account)
}

/// Makes the node follow the hostile author, stops the author, and returns its feed's root.
fn follow_hostile(program: &Path, home: &Path) -> Result<Cid> {
    let theirs = home.with_file_name(hostile::AUTHOR);
    let account = make_home(&theirs, hostile::AUTHOR)?;
    let author = Running::start(Command::new(program), &theirs, &program::ALONE)?;
    let address = author.listen.first().context("it listens nowhere")?;
    program::subcommand(
        program,
        home,
        &["follow", &account.to_string(), "--peer", address],
    )?;
    program::subcommand(program, home, &["mirror", "--wait"])?;
    author.stop()?;
    let root = Home::open_reader(home)?.store().read()?.root(account)?;
    Ok(root.context("the feed has not come")?.cid)
}

/// The honest peer and the blocks it requests.
struct Peer {
    account: Account,
    /// The root of the hostile author's feed.
    followed: Cid,
    wants: Vec<Cid>,
    address: String,
}

impl Peer {
    fn new(home: &Path, account: Account, followed: Cid, address: &str) -> Result<Self> {
        let home = Arc::new(Home::open_reader(home)?);
        let root = home.store().read()?.root(account)?.context("no feed")?;
        let mut wants = Vec::new();
        let served = Served::new(home)?;
        walk::walk(&served, root, walk::WalkLimits::default(), &mut |visit| {
            match visit {
                // Skip pages: they are rendered on demand, which would mask the flood's cost.
                walk::Visit::File { path, link, .. } if path.ends_with(".json") => {
                    wants.push(link.cid);
                }
                walk::Visit::Node(block) => wants.push(block.cid()),
                _ => {}
            }
            std::ops::ControlFlow::Continue(())
        })?;
        Ok(Self {
            account,
            followed,
            wants,
            address: address.to_owned(),
        })
    }

    async fn start(&self) -> Result<Node> {
        let config = Config {
            seed: [9; 32],
            listen: vec!["/ip4/127.0.0.1/tcp/0".to_owned()],
            peers: vec![self.address.clone()],
            clock: Arc::new(now),
            blocks: Arc::new(std::collections::HashMap::<Cid, Vec<u8>>::new()),
            shelf: None,
            switches: Switches {
                ipfs: Ipfs::Off,
                ..Switches::OFF
            },
            budget: Budget::default(),
            memory_delay: Duration::ZERO,
        };
        let (node, mut events, task) = Task::new(&config)?;
        tokio::spawn(task.run(CancellationToken::new()));
        tokio::spawn(async move { while events.recv().await.is_some() {} });
        node.join(self.account, Heads::new(), false).await;
        let begin = Instant::now();
        while self.ask(&node).await?.is_none() {
            ensure!(begin.elapsed() < TIMEOUT, "the peer finds no record");
            tokio::time::sleep(Duration::from_millis(50)).await;
        }
        Ok(node)
    }

    /// Requests the newest record and returns the latency.
    async fn ask(&self, node: &Node) -> Result<Option<Duration>> {
        let begin = Instant::now();
        let mut lookup = node.swarm().resolve(self.account, &[]);
        let found = tokio::time::timeout(TIMEOUT, lookup.next()).await?;
        Ok(found.map(|_| begin.elapsed()))
    }

    /// Fetches the feed once and returns its size in bytes.
    async fn fetch(&self, node: &Node) -> Result<usize> {
        let mut session = node.open(Some(self.account), &[]);
        let mut open = 0;
        let mut bytes = 0;
        let mut waiting = self.wants.iter().copied().map(Want::block);
        loop {
            if open < MAX_WANTS / 2 {
                let next: Vec<Want> = waiting.by_ref().take(MAX_WANTS - open).collect();
                open += next.len();
                session.want(next);
            }
            if open == 0 {
                return Ok(bytes);
            }
            match tokio::time::timeout(TIMEOUT, session.next()).await? {
                Arrival::Block(block) => bytes += block.bytes().len(),
                Arrival::Missing(cid) => anyhow::bail!("{cid} is missing"),
            }
            open -= 1;
        }
    }

    /// Returns the throughput in MB/s and the record lookup latency in ms.
    async fn round(&self, node: &Node) -> Result<(f64, f64)> {
        let begin = Instant::now();
        let mut bytes = 0;
        let mut asked = Vec::new();
        while begin.elapsed() < ROUND {
            bytes += self.fetch(node).await?;
            let took = self.ask(node).await?.context("no record")?;
            asked.push(took.as_secs_f64() * 1e3);
        }
        Ok((
            bytes as f64 / 1e6 / begin.elapsed().as_secs_f64(),
            median(asked),
        ))
    }
}

async fn measure(running: &Running, peer: &Peer, address: &str, kinds: &[String]) -> Result<()> {
    let node = peer.start().await?;
    peer.round(&node).await?;
    println!("{TABLE}");
    for kind in kinds {
        let mut kept = Vec::new();
        let mut waits = Vec::new();
        let mut costs = Vec::new();
        for _ in 0..ROUNDS {
            let nothing = Flood::start(hostile::NOTHING, address, peer)?;
            let (alone, _) = peer.round(&node).await?;
            drop(nothing);
            let flood = Flood::start(kind, address, peer)?;
            tokio::time::sleep(RAMP_UP).await;
            let begin = Instant::now();
            let before = running.cpu()?;
            tokio::time::sleep(ROUND).await;
            let cpu = running.cpu()? - before;
            costs.push(cpu / begin.elapsed().as_secs_f64() * 100.0);
            let (beside, waited) = peer.round(&node).await?;
            drop(flood);
            kept.push(beside / alone * 100.0);
            waits.push(waited);
        }
        let held = running.network()?["counts"]["news_held"].is_u64();
        ensure!(held || kind != "deltas", "the deltas have not arrived");
        report(kind, kept, waits, costs);
    }
    counted(running)
}

fn report(kind: &str, kept: Vec<f64>, waits: Vec<f64>, costs: Vec<f64>) {
    let say = |what: &str, figure: f64, unit: &str, goal| {
        line(&format!("{kind}: {what}"), figure, unit, goal);
    };
    println!("{kind}, each round: {kept:.0?} % kept; {costs:.0?} % of a core");
    let least = Some(Goal::AtLeast(90.0));
    say("speed that honest work keeps", median(kept), "%", least);
    say("the newest record", median(waits), "ms", None);
    // The same cost, without the noise from two cores sharing a cache and other resources.
    let most = Some(Goal::AtMost(10.0));
    say("of a core, for the flood alone", median(costs), "%", most);
}

/// Prints the node's counters.
fn counted(running: &Running) -> Result<()> {
    let network = running.network()?;
    for (name, count) in network["counts"].as_object().into_iter().flatten() {
        println!("{name}: {count}");
    }
    Ok(())
}

/// A flood process, killed on drop.
struct Flood(Child);

impl Flood {
    fn start(kind: &str, address: &str, peer: &Peer) -> Result<Self> {
        let mut own = Command::new(env::current_exe()?);
        own.args(["--flood", kind, address, &peer.account.to_string()])
            .arg(peer.followed.to_string())
            .args(peer.wants.iter().take(2_000).map(Cid::to_string))
            .stdin(Stdio::null());
        Ok(Self(own.spawn()?))
    }
}

impl Drop for Flood {
    fn drop(&mut self) {
        if self.0.kill().is_ok() {
            drop(self.0.wait());
        }
    }
}
