//! A community on one mirror, beside a Nostr relay: the first page, a new post among those online, and idleness.
//!
//! It measures 20 members with 1,000 posts, and 2,000 with `--posts` (100,000), of whom `--online` (50) have a running
//! node. `--private` makes both private. Traffic is that of the whole loopback interface, so nothing else may use it.
//!
//! `--fill HOME` only stores the larger history on a stopped mirror, for the link on standard input.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod fill;
mod nostr;

use std::{
    io,
    path::{Path, PathBuf},
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, loopback_bytes, median,
    program::{self, ALONE, Running},
};
use ourspace_e2ee::group::GroupId;
use ourspace_node::Home;
use ourspace_testkit::client::Client;
use serde_json::{Value, json};

const ROUNDS: u32 = 9;
/// The time from one post to the next, and that in which idle traffic is counted.
const PAUSE: Duration = Duration::from_secs(4);
const IDLE: Duration = Duration::from_mins(1);
/// The mirror keeps its ports, which are in the link.
const MIRROR: [&str; 5] = ["--local", "--feed-port", "18444", "--node-port", "18445"];

#[derive(Clone, Copy)]
struct Size {
    members: usize,
    online: u32,
    posts: usize,
}

/// A running node.
struct Member {
    node: Running,
    home: Home,
}

struct Bench {
    program: PathBuf,
    folder: tempfile::TempDir,
}

fn text(value: &Value) -> Result<&str> {
    value.as_str().context("a text is missing")
}

fn until(what: &str, pause: Duration, mut holds: impl FnMut() -> Result<bool>) -> Result<()> {
    let begin = Instant::now();
    while !holds()? {
        ensure!(
            begin.elapsed() < Duration::from_hours(1),
            "timed out waiting for {what}"
        );
        sleep(pause);
    }
    Ok(())
}

impl Member {
    fn checksum(&self, id: GroupId) -> Result<u64> {
        let row = self.home.store().read()?.private()?.community(id)?;
        Ok(row.map_or(0, |row| row.sum))
    }
}

impl Bench {
    fn run(&self, name: &str, arguments: &[&str]) -> Result<Value> {
        program::json(&self.program, &self.folder.path().join(name), arguments)
    }

    fn start(&self, name: &str, options: &[&str]) -> Result<Member> {
        let home = self.folder.path().join(name);
        let options = [options, &["--no-tox"]].concat();
        Ok(Member {
            node: Running::start(Command::new(&self.program), &home, &options)?,
            home: Home::open_reader(&home)?,
        })
    }

    fn newcomer(&self, name: &str) -> Result<Member> {
        self.run(name, &["init", "--yes"])?;
        self.start(name, &ALONE)
    }

    /// Founds a community, and leaves it with its history on a stopped mirror. Returns its link and its ID.
    fn found(&self, size: Size) -> Result<(String, GroupId)> {
        self.run("mirror", &["init", "--mirror-only"])?;
        let mirror = self.start("mirror", &MIRROR)?;
        let founder = self.newcomer("founder")?;
        let pairing = self.run("mirror", &["host", "pair"])?;
        self.run("founder", &["host", "add", text(&pairing["code"])?])?;
        let kind = match std::env::args().any(|one| one == "--private") {
            true => "--private",
            false => "--public",
        };
        self.run("founder", &["community", "create", "Choir", kind])?;
        let link = self.run("founder", &["invite", "create", "--community", "Choir"])?;
        self.run("founder", &["host", "wait"])?;
        founder.node.stop()?;
        mirror.node.stop()?;
        let id = fill::run(
            &self.folder.path().join("mirror"),
            text(&link["link"])?,
            size,
        )?;
        Ok((text(&link["url"])?.to_owned(), id))
    }

    /// Joins, and waits for the whole history. The first to join is measured.
    fn join(&self, number: u32, link: &str, mirror: &Member, id: GroupId) -> Result<Member> {
        let name = number.to_string();
        let member = self.newcomer(&name)?;
        let bytes = loopback_bytes()?;
        let begin = Instant::now();
        self.run(&name, &["invite", "accept", link, "--no-mirror"])?;
        if number == 0 {
            line(
                "first page",
                begin.elapsed().as_secs_f64(),
                "s",
                Some(Goal::AtMost(3.0)),
            );
            line(
                "its traffic",
                (loopback_bytes()? - bytes) / 1e3,
                "kB",
                Some(Goal::AtMost(1e3)),
            );
            until("the history", Duration::from_millis(50), || {
                Ok(member.checksum(id)? == mirror.checksum(id)?)
            })?;
            line("whole history", begin.elapsed().as_secs_f64(), "s", None);
            // The attempts to reach the founder become rare.
            sleep(2 * IDLE);
            let bytes = loopback_bytes()?;
            sleep(IDLE);
            line(
                "one idle member",
                (loopback_bytes()? - bytes) / 1e3,
                "kB a minute",
                None,
            );
        }
        Ok(member)
    }

    fn measure(&self, size: Size) -> Result<()> {
        let (link, id) = self.found(size)?;
        let mirror = self.start("mirror", &MIRROR)?;
        let mut online: Vec<Member> = Vec::new();
        for number in 0..size.online {
            online.push(self.join(number, &link, &mirror, id)?);
        }
        let agree = || {
            let sum = mirror.checksum(id)?;
            online
                .iter()
                .try_fold(true, |all, one| Ok(all && one.checksum(id)? == sum))
        };
        until("all histories", Duration::from_secs(1), agree)?;
        let author = online.first().context("nobody is online")?;
        let client = Client::sign_in(&author.node.app)?;
        let post = json!({ "text": "Who has the scores for Sunday?", "audience": format!("community:{}", id.peer()) });
        // A first post announces its author's node as a holder, to which all then connect.
        client.json("POST /api/v1/items", &post)?;
        sleep(5 * PAUSE);

        let readers = Vec::from_iter(online.iter().skip(1).map(|one| one.node.pid()));
        let spent = || {
            Ok::<_, anyhow::Error>([
                program::total_cpu(&readers)?,
                mirror.node.cpu()?,
                loopback_bytes()?,
            ])
        };
        let start = spent()?;
        sleep(ROUNDS * PAUSE);
        let idle = spent()?;
        let mut delays = Vec::new();
        for _ in 0..ROUNDS {
            let begin = Instant::now();
            client.json("POST /api/v1/items", &post)?;
            let sum = author.checksum(id)?;
            for one in &online {
                until("a post", Duration::from_millis(5), || {
                    Ok(one.checksum(id)? == sum)
                })?;
            }
            delays.push(begin.elapsed().as_secs_f64());
            sleep(PAUSE.saturating_sub(begin.elapsed()));
        }
        let end = spent()?;
        let each = |at: usize| {
            (end[at] - 2.0 * idle[at] + start[at]) / f64::from(ROUNDS * (size.online - 1))
        };
        line(
            "a post reaches all who are online",
            median(delays),
            "s",
            Some(Goal::AtMost(1.0)),
        );
        line("its CPU time at each", each(0) * 1e3, "ms", None);
        line("the mirror's for each", each(1) * 1e3, "ms", None);
        line("its traffic for each", each(2) / 1e3, "kB", None);
        Ok(())
    }
}

fn main() -> Result<()> {
    let large = Size {
        members: 2_000,
        online: program::option("--online").map_or(Ok(50), |one| one.parse())?,
        posts: program::option("--posts").map_or(Ok(100_000), |one| one.parse())?,
    };
    if let Some(home) = program::option("--fill") {
        return fill::run(Path::new(&home), &io::read_to_string(io::stdin())?, large).map(drop);
    }
    let small = Size {
        members: 20,
        online: 20,
        posts: 1_000,
    };
    for size in [small, large] {
        println!(
            "\n{} members, {} online, {} posts\n{TABLE}",
            size.members, size.online, size.posts
        );
        let bench = Bench {
            program: program::build()?,
            folder: tempfile::tempdir()?,
        };
        bench.measure(size)?;
        nostr::measure(bench.folder.path(), size)?;
    }
    Ok(())
}
