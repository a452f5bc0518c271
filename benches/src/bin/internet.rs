//! Finding an account through stock IPFS nodes, and what being on IPFS costs at rest.
//!
//! Every home is behind a port-restricted NAT in a lab with 50 ms one-way links, and knows only a
//! `/dnsaddr` bootstrap name. Traffic is counted at the router, with IP headers. Needs root.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median,
    place::make_as,
    program::{self, NAMED_PEERS_ONLY, Running, subcommand},
    share,
};
use ourspace_protocol::time::Millis;
use ourspace_testkit::{
    internet::Internet,
    lab::{Host, Nat},
    peers::PublicKubo,
};
use tempfile::TempDir;

/// More than the 20 servers that hold a provider record.
const KUBOS: usize = 24;
const ROUNDS: usize = 5;
/// How long nodes run before they count as running, and before and while rest is measured.
const WARM: Duration = Duration::from_secs(30);
const SETTLING: Duration = Duration::from_secs(120);
const REST: Duration = Duration::from_secs(600);
const TIMEOUT: Duration = Duration::from_secs(300);
const POST: &str = "the first post";
const ON_IPFS: [&str; 2] = ["--ipfs-peer", Internet::BOOTSTRAP];

/// A node with one post.
struct Home {
    running: Running,
    account: String,
    folder: TempDir,
    host: Host,
}

struct Bench {
    program: PathBuf,
    net: Internet,
}

fn main() -> Result<()> {
    let mut bench = Bench {
        program: program::build()?,
        net: Internet::start(KUBOS, &[])?,
    };
    println!("{KUBOS} nodes of Kubo {}\n{TABLE}", PublicKubo::version()?);
    for (what, wait, goal) in [("fresh", Duration::ZERO, 60.0), ("running", WARM, 15.0)] {
        let times = (0..ROUNDS).map(|_| bench.first_post(wait));
        let times: Vec<f64> = times.collect::<Result<_>>()?;
        let what = format!("first post after `follow`, both nodes {what}");
        line(&format!("{what}: median"), median(times.clone()), "s", None);
        let goal = Some(Goal::AtMost(goal));
        line(&format!("{what}: slowest"), share(times, 1.0), "s", goal);
    }
    bench.at_rest()
}

impl Bench {
    fn home(&mut self, options: &[&str]) -> Result<Home> {
        let host = self.net.host(Nat::PortRestricted)?;
        let folder = tempfile::tempdir()?;
        let now = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
        let now = Millis::try_from(now.as_millis())? - 1_000;
        let (_, account) = make_as(folder.path(), &host.address().to_string(), now)?;
        subcommand(&self.program, folder.path(), &["post", POST])?;
        let options = [&NAMED_PEERS_ONLY, options].concat();
        Ok(Home {
            running: Running::start(host.command(&self.program), folder.path(), &options)?,
            account: account.to_string(),
            folder,
            host,
        })
    }

    /// Seconds from `follow` to the post, with two new nodes that have run for `wait`.
    fn first_post(&mut self, wait: Duration) -> Result<f64> {
        let author = self.home(&ON_IPFS)?;
        let follower = self.home(&ON_IPFS)?;
        thread::sleep(wait);
        let home = follower.folder.path();
        let start = Instant::now();
        subcommand(&self.program, home, &["follow", &author.account])?;
        while !self.has_post(home, &author.account)? {
            ensure!(start.elapsed() < TIMEOUT, "the post did not arrive");
            thread::sleep(Duration::from_millis(100));
        }
        Ok(start.elapsed().as_secs_f64())
    }

    fn has_post(&self, home: &Path, account: &str) -> Result<bool> {
        let mut timeline = Command::new(&self.program);
        timeline.args(["timeline", "--account", account]);
        let output = timeline.env("OURSPACE_HOME", home).output()?;
        Ok(String::from_utf8_lossy(&output.stdout).contains(POST))
    }

    /// A node on IPFS beside one with `--no-ipfs`.
    fn at_rest(&mut self) -> Result<()> {
        let on = self.home(&ON_IPFS)?;
        let off = self.home(&["--no-ipfs"])?;
        thread::sleep(SETTLING);
        let bytes =
            |home: &Home| Ok::<_, anyhow::Error>(f64::from(u32::try_from(home.host.bytes()?)?));
        let joining = bytes(&on)? - bytes(&off)?;
        thread::sleep(REST);
        let state = &on.running.network()?["connectivity"];
        let on_ipfs = state["reach"] == "relayed" && state["ipfs"]["announced"].is_u64();
        ensure!(on_ipfs, "the node is not on IPFS: {state}");
        let rate = (bytes(&on)? - bytes(&off)? - joining) / REST.as_secs_f64();
        let with = on.running.memory()?.0;
        let without = off.running.memory()?.0;
        line(
            "traffic of the first two minutes",
            joining / 1e3,
            "kB",
            None,
        );
        let goal = Some(Goal::AtMost(2.0));
        line("traffic that IPFS adds at rest", rate / 1e3, "kB/s", goal);
        line(
            "resident memory with `--no-ipfs`",
            without / 1e6,
            "MB",
            None,
        );
        let goal = Some(Goal::AtMost(20.0));
        line("memory that IPFS adds", (with - without) / 1e6, "MB", goal);
        Ok(())
    }
}
