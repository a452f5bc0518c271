//! Benchmarks DHT get and put latency for an account's newest record (k = 8, 50 nodes), over
//! loopback and over a link with 50 ms one-way latency.
//!
//! Over the link, the DHT runs on one host and the publishing or querying node on another. The
//! publisher exits before the lookups start. Our querying node is measured twice there: warm (a DHT
//! this small knows it after 30 seconds), and for other records after it has disconnected from
//! nearly all peers, so that it must dial during the lookup, as in a large DHT.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod node;

use std::{
    env,
    net::Ipv4Addr,
    ops::Range,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, bail};
use ourspace_bench::{Goal, TABLE, line, median, place, share};
use ourspace_node::publishing::publish::publish;
use ourspace_protocol::feed::set::Changes;
use ourspace_testkit::{
    lab::{Host, Lab, Nat, Weather},
    peers::IpfsNode,
};
use serde_json::{Value, json};

/// Size of the OurSpace DHT.
const NODES: usize = 50;
/// Records to put and look up.
const RECORDS: u64 = 40;
/// Warm-up time before a node's first query.
const WARM_UP: Duration = Duration::from_secs(31);
/// Timeout for our nodes to become idle. They explore the network in their first minutes.
const IDLE_TIMEOUT: Duration = Duration::from_secs(300);
/// Connection limits: the usual one, and one that forces queries to dial.
const HIGH_LIMIT: u32 = 150;
const LOW_LIMIT: u32 = 12;
/// Connections left open before a query that must dial.
const LEFT_OPEN: u32 = 3;
const DELAY: Duration = Duration::from_millis(50);
const POSTS: usize = 60;

/// Placement of the DHT and its clients.
enum Layout {
    Loopback,
    Link(Box<Link>),
}

/// Two hosts and the link between them.
struct Link {
    lab: Lab,
    far: Host,
    near: Host,
}

impl Layout {
    fn link() -> Result<Self> {
        let mut lab = Lab::new(Weather {
            delay: DELAY,
            ..Weather::FINE
        })?;
        let far = lab.host(Nat::Open)?;
        let near = lab.host(Nat::Open)?;
        Ok(Self::Link(Box::new(Link { lab, far, near })))
    }

    fn name(&self) -> &'static str {
        match self {
            Self::Loopback => "loopback",
            Self::Link(_) => "50 ms one way",
        }
    }

    /// Query scenarios: how many connections the querying node keeps before each query.
    fn asks(&self) -> &'static [Option<u32>] {
        match self {
            Self::Loopback => &[None],
            Self::Link(_) => &[None, Some(LEFT_OPEN)],
        }
    }

    /// Connection limit per node.
    fn keeps(&self) -> u32 {
        match self {
            Self::Loopback => HIGH_LIMIT,
            Self::Link(_) => LOW_LIMIT,
        }
    }

    fn far(&self) -> Option<&Host> {
        match self {
            Self::Loopback => None,
            Self::Link(link) => Some(&link.far),
        }
    }

    fn near(&self) -> Option<&Host> {
        match self {
            Self::Loopback => None,
            Self::Link(link) => Some(&link.near),
        }
    }
}

/// Spawns this binary on a lab host, or locally.
fn ours(host: Option<&Host>, flag: &str, rest: &[&str]) -> Result<IpfsNode> {
    let own = env::current_exe()?;
    let address = host.map_or(Ipv4Addr::LOCALHOST, Host::address);
    let mut command = host.map_or_else(|| Command::new(&own), |host| host.command(&own));
    command.arg(flag).arg(address.to_string()).args(rest);
    IpfsNode::other(command)
}

/// OurSpace DHT put latencies in milliseconds.
#[derive(Debug, Default)]
struct Put {
    /// Until five close nodes stored the entry, plus the acknowledgment's return trip.
    most: Vec<f64>,
    /// Until the eight closest nodes were found and had acknowledged it.
    all: Vec<f64>,
}

/// Lookup results.
#[derive(Debug, Default)]
struct LookupStats {
    found: Vec<f64>,
    lost: usize,
    /// Responses from a node that was dialed for the query.
    fresh: usize,
    /// Connection count before each query.
    connections: Vec<f64>,
}

fn number(response: &Value, name: &str) -> f64 {
    response[name].as_f64().unwrap_or(f64::NAN)
}

fn connections(node: &mut IpfsNode) -> Result<f64> {
    Ok(number(
        &node.order(&json!({ "do": "connections" }))?,
        "connections",
    ))
}

/// Starts an OurSpace DHT, waits until it is idle, and returns it with its bootstrap peers.
fn net(layout: &Layout) -> Result<(IpfsNode, Value)> {
    let nodes = NODES.to_string();
    let keeps = layout.keeps().to_string();
    let mut net = ours(layout.far(), "--net", &[&nodes, &keeps])?;
    let begin = Instant::now();
    let mut before = 0.0;
    loop {
        thread::sleep(Duration::from_secs(5));
        let now = connections(&mut net)?;
        // Each node has estimated network density and closed the connections used for that.
        let few = now <= f64::from(layout.keeps()) * 1.25;
        if few && now <= before * 1.02 && begin.elapsed() > WARM_UP {
            break;
        }
        before = now;
        if begin.elapsed() > IDLE_TIMEOUT {
            println!("the nodes come to no rest: {now:.0} connections each");
            break;
        }
    }
    let known = net.order(&json!({ "do": "known" }))?["known"].clone();
    Ok((net, known))
}

/// Measures puts, then lookups in each scenario.
fn measure_ours(layout: &Layout) -> Result<(Put, Vec<LookupStats>)> {
    let ways = layout.asks();
    let (mut net, known) = net(layout)?;
    let known = known.to_string();
    let mut author = ours(layout.near(), "--one", &["author", "150", &known])?;
    thread::sleep(WARM_UP);
    let mut put = Put::default();
    let back = layout.far().map_or(0.0, |_| DELAY.as_secs_f64() * 1e3);
    for author_number in 0..RECORDS * ways.len() as u64 {
        let response = author.order(&json!({ "do": "put", "author": author_number }))?;
        put.all.push(number(&response, "ms"));
        let taken = net.order(&json!({ "taken": author_number }))?;
        let taken = taken["at"].as_f64().unwrap_or(f64::INFINITY);
        put.most.push(taken - number(&response, "at") + back);
    }
    drop(author);
    let keeps = layout.keeps().to_string();
    let mut asker = ours(layout.near(), "--one", &["asker", &keeps, &known])?;
    thread::sleep(WARM_UP);
    let mut all = Vec::new();
    for (left, first) in ways.iter().zip((0..).step_by(RECORDS as usize)) {
        all.push(ask(&mut asker, first..first + RECORDS, *left)?);
    }
    println!(
        "{}: {NODES} nodes of ours with {:.0} connections each; {} were turned away",
        layout.name(),
        connections(&mut net)?,
        net.order(&json!({ "do": "connections" }))?["denied"]
    );
    Ok((put, all))
}

fn ask(asker: &mut IpfsNode, records: Range<u64>, left: Option<u32>) -> Result<LookupStats> {
    let mut stats = LookupStats::default();
    for author in records {
        if let Some(left) = left {
            asker.order(&json!({ "do": "part", "keeps": left }))?;
        }
        match asker.order(&json!({ "do": "resolve", "author": author })) {
            Ok(told) => {
                stats.found.push(number(&told, "ms"));
                stats.connections.push(number(&told, "before"));
                stats.fresh += usize::from(told["fresh"] == true);
            }
            Err(error) => {
                println!("lost: {error:#}");
                stats.lost += 1;
            }
        }
    }
    Ok(stats)
}

fn middle(values: &[f64]) -> f64 {
    median(values.to_vec())
}

fn p95(values: &[f64]) -> f64 {
    share(values.to_vec(), 0.95)
}

/// Prints one lookup scenario's results.
fn answers(layout: &Layout, left: Option<u32>, ours: &LookupStats) {
    let name = match left {
        None => layout.name().to_owned(),
        Some(left) => format!("{}, {left} connections left", layout.name()),
    };
    let say = |what: &str, figure: f64, unit: &str, goal| {
        line(&format!("{name}: {what}"), figure, unit, goal);
    };
    let (goal, late) = match layout {
        Layout::Loopback => (Goal::AtMost(5.0), None),
        Layout::Link(_) => (Goal::AtMost(250.0), Some(Goal::AtMost(600.0))),
    };
    let first = middle(&ours.found);
    say("first valid record, median", first, "ms", Some(goal));
    say("first valid record, 95 %", p95(&ours.found), "ms", late);
    let none = Some(Goal::AtMost(0.0));
    say("lookups without an answer", ours.lost as f64, "", none);
    let fresh = ours.fresh as f64 / ours.found.len() as f64 * 100.0;
    let what = "answers of nodes dialled for the question";
    say(what, fresh, "%", None);
    say("connections before it", middle(&ours.connections), "", None);
}

fn report(layout: &Layout, ours: &(Put, Vec<LookupStats>)) {
    let (put, asked) = ours;
    let name = layout.name();
    let say = |what: &str, figure: f64, unit: &str, goal| {
        line(&format!("{name}: {what}"), figure, unit, goal);
    };
    for (left, ours) in layout.asks().iter().zip(asked) {
        answers(layout, *left, ours);
    }
    // Only this fast when most nodes are connected.
    say("at five nodes, median", middle(&put.most), "ms", None);
    say("in the DHT, median", middle(&put.all), "ms", None);
}

/// How long `publish` takes until the post is durable.
fn publishing() -> Result<f64> {
    let folder = tempfile::tempdir()?;
    let (home, _) = place::make(folder.path())?;
    let mut posts = place::Posts::new()?;
    let mut times = Vec::new();
    for _ in 0..POSTS {
        let changes = Changes {
            items: vec![posts.next_post()],
            ..Changes::default()
        };
        let begin = Instant::now();
        publish(&home, place::NOW, |_| Ok(changes))?;
        times.push(begin.elapsed().as_secs_f64() * 1e3);
    }
    Ok(median(times))
}

fn scenario(layout: &Layout) -> Result<()> {
    if let Layout::Link(link) = layout {
        let pinged = link.near.ping(&link.far, 20)?;
        println!(
            "the link, by ping: {:.1} ms there and back at least, {:.1} in the mean",
            pinged.least, pinged.mean
        );
    }
    let ours = measure_ours(layout).context("ours")?;
    report(layout, &ours);
    if let Layout::Link(link) = layout {
        let lost = link.lab.traffic().lost;
        println!("{lost} packets were lost");
    }
    Ok(())
}

fn main() -> Result<()> {
    let arguments: Vec<String> = env::args().skip(1).collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match words[..] {
        ["--net", host, nodes, connections, ..] => {
            node::net(host, nodes.parse()?, connections.parse()?)
        }
        ["--one", host, name, connections, peers, ..] => {
            node::one(host, name, connections.parse()?, peers)
        }
        ["loopback"] => scenario(&Layout::Loopback),
        ["link"] => scenario(&Layout::link()?),
        [] => {
            println!("{TABLE}");
            let returns = publishing()?;
            line(
                "publish returns, durable, median",
                returns,
                "ms",
                Some(Goal::AtMost(10.0)),
            );
            scenario(&Layout::Loopback)?;
            scenario(&Layout::link()?)
        }
        _ => bail!("either nothing, or `loopback`, or `link`"),
    }
}
