//! The CPU time of a group's joins, removals and messages, with every member online on loopback.
//!
//! Options: `--members N` (50), `--tox`, `--history N` (30,000 messages), and `--released PROGRAM`.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    path::Path,
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, loopback_bytes, median,
    program::{self, ALONE, Running, option},
};
use ourspace_testkit::{client::Client, peers::ToxBootstrap, process::bytes_written};
use serde_json::json;

const TIMEOUT: Duration = Duration::from_mins(10);
/// Longer than any request or first response is postponed.
const AFTERMATH: Duration = Duration::from_secs(20);
/// How many members are replaced, one at a time.
const REPLACED: usize = 3;

struct Member {
    node: Running,
    client: Client,
    account: String,
    /// The node, and its Tox helper.
    pids: Vec<u32>,
}

impl Member {
    /// Fails unless a response has a text so many times.
    fn check(&self, path: &str, text: &str, times: usize) -> Result<()> {
        ensure!(
            self.client.get(path)?.matches(text).count() == times,
            "{text} has not arrived in time"
        );
        Ok(())
    }

    /// Waits until a response has a text so many times.
    fn wait(&self, path: &str, text: &str, times: usize) -> Result<()> {
        let start = Instant::now();
        while self.client.get(path)?.matches(text).count() != times {
            ensure!(start.elapsed() < TIMEOUT, "timed out waiting for {text}");
            sleep(Duration::from_millis(250));
        }
        Ok(())
    }
}

fn start(program: &Path, folder: &Path, count: usize, tox: &str) -> Result<Vec<Member>> {
    let mut all: Vec<Member> = Vec::new();
    for number in 0..count {
        let home = folder.join(number.to_string());
        let account = program::init(program, &home)?;
        let mut options = [&ALONE[..], &[tox]].concat();
        options.extend(
            all.first()
                .into_iter()
                .flat_map(|first| ["--peer", &first.node.listen[0]]),
        );
        let node = Running::start(Command::new(program), &home, &options)?;
        all.push(Member {
            client: Client::sign_in(&node.app)?,
            pids: vec![node.pid()],
            node,
            account,
        });
    }
    sleep(AFTERMATH);
    for one in &mut all {
        one.pids.extend(one.node.helper());
    }
    Ok(all)
}

/// What all nodes have used in some time.
struct Cost {
    cpu: f64,
    seconds: f64,
    bytes: u64,
    /// IP bytes, each counted once.
    traffic: f64,
}

/// The first member owns it. The last few are invited, each after another has been removed.
struct Group {
    label: &'static str,
    members: Vec<Member>,
    id: String,
}

impl Group {
    fn report(&self, what: &str, figure: f64, unit: &str, limit: Option<f64>) {
        line(
            &format!("{}: {what}", self.label),
            figure,
            unit,
            limit.map(Goal::AtMost),
        );
    }

    fn cpu(&self) -> Result<f64> {
        program::total_cpu(&Vec::from_iter(
            self.members.iter().flat_map(|one| one.pids.clone()),
        ))
    }

    fn messages(&self) -> String {
        format!("/api/v1/contacts/{}/messages", self.id)
    }

    fn send(&self, text: &str) -> Result<()> {
        self.members[0]
            .client
            .json(
                &format!("POST {}", self.messages()),
                &json!({ "text": text }),
            )
            .map(drop)
    }

    fn join(&self, those: &[Member]) -> Result<()> {
        those
            .iter()
            .try_for_each(|one| one.wait("/api/v1/chats", "\"invited\"", 1))?;
        those.iter().try_for_each(|one| {
            one.client
                .json(
                    &format!("PUT /api/v1/chats/{}/membership", self.id),
                    &json!({}),
                )
                .map(drop)
        })
    }

    fn create(&mut self) -> Result<()> {
        let start = Instant::now();
        let before = self.cpu()?;
        let all = &self.members[..self.members.len() - REPLACED];
        let accounts = Vec::from_iter(all[1..].iter().map(|one| &one.account));
        let group = all[0].client.json(
            "POST /api/v1/chats",
            &json!({ "name": "Family", "members": accounts }),
        )?;
        self.id = group["id"].as_str().context("no ID")?.to_owned();
        self.join(&all[1..])?;
        have_roster(all, all.len())?;
        self.report(
            "all join at once, until one roster",
            self.cpu()? - before,
            "CPU s",
            Some(60.0),
        );
        self.report("the same", start.elapsed().as_secs_f64(), "s", None);
        sleep(AFTERMATH * 3);
        self.report(
            "the same, with the next 60 s",
            self.cpu()? - before,
            "CPU s",
            None,
        );
        Ok(())
    }

    /// Measures a change and its aftermath.
    fn measure(&self, change: impl FnOnce() -> Result<()>) -> Result<Cost> {
        let written = || {
            self.members
                .iter()
                .filter_map(|one| bytes_written(one.node.pid()))
                .sum::<u64>()
        };
        let start = Instant::now();
        let before = self.cpu()?;
        let bytes = written();
        let traffic = loopback_bytes()?;
        change()?;
        sleep(AFTERMATH);
        Ok(Cost {
            cpu: self.cpu()? - before,
            seconds: start.elapsed().as_secs_f64(),
            bytes: written() - bytes,
            traffic: loopback_bytes()? - traffic,
        })
    }

    /// Prints the median cost for each member, less the `idle` CPU seconds and traffic of all in a second.
    fn report_costs(&self, what: &str, idle: [f64; 2], costs: &[Cost]) {
        let per_member = |total: &dyn Fn(&Cost) -> f64| {
            median(costs.iter().map(total).collect()) / (self.members.len() - REPLACED) as f64
        };
        let cpu = per_member(&|one| one.cpu - idle[0] * one.seconds);
        let traffic = per_member(&|one| one.traffic - idle[1] * one.seconds);
        let bytes = per_member(&|one| one.bytes as f64);
        self.report(what, cpu * 1e3, "CPU ms per member", None);
        self.report("the same", bytes / 1e3, "kB written per member", None);
        self.report("the same", traffic / 1e3, "kB of traffic per member", None);
    }

    fn changes(&self) -> Result<()> {
        let (first, new) = self.members.split_at(self.members.len() - REPLACED);
        let (staying, removed) = first.split_at(first.len() - REPLACED);
        let change = |method: &str, whom: &Member| {
            staying[0].client.json(
                &format!(
                    "{method} /api/v1/chats/{}/members/{}",
                    self.id, whom.account
                ),
                &json!({}),
            )
        };
        let check_roster = |size| {
            staying
                .iter()
                .try_for_each(|one| one.check("/api/v1/chats", "\"joined\":true", size))
        };
        let [
            mut pauses,
            mut messages,
            mut removals,
            mut invitations,
            mut joins,
        ] = [const { Vec::new() }; 5];
        for (removed, new) in removed.iter().zip(new) {
            pauses.push(self.measure(|| Ok(()))?);
            messages.push(self.measure(|| self.send("Hello"))?);
            staying
                .iter()
                .try_for_each(|one| one.check(&self.messages(), "\"Hello\"", messages.len()))?;
            removals.push(self.measure(|| change("DELETE", removed).map(drop))?);
            check_roster(first.len() - 1)?;
            invitations.push(self.measure(|| change("PUT", new).map(drop))?);
            joins.push(self.measure(|| self.join(std::slice::from_ref(new)))?);
            check_roster(first.len())?;
        }
        let rate =
            |of: fn(&Cost) -> f64| median(pauses.iter().map(|one| of(one) / one.seconds).collect());
        let idle = [rate(|one| one.cpu), rate(|one| one.traffic)];
        self.report_costs("20 idle seconds", [0.0; 2], &pauses);
        self.report_costs("a message", idle, &messages);
        self.report_costs("a removal", idle, &removals);
        self.report_costs("an invitation", idle, &invitations);
        self.report_costs("its join", idle, &joins);
        let hello = json!({ "text": "Hello again" });
        let first = self.measure(|| {
            staying[1]
                .client
                .json(&format!("POST {}", self.messages()), &hello)
                .map(drop)
        })?;
        self.report_costs("a member's first message", idle, &[first]);
        let burst = self.measure(|| {
            staying.iter().try_for_each(|one| {
                one.client
                    .json(
                        &format!("POST {}", self.messages()),
                        &json!({ "text": "Hi" }),
                    )
                    .map(drop)
            })?;
            staying.iter().try_for_each(|one| {
                one.wait(&(self.messages() + "?limit=100"), "\"Hi\"", staying.len())
            })
        })?;
        self.report_costs("the first message of every member, at once", idle, &[burst]);
        Ok(())
    }

    /// Sends so many messages, and then measures the sender's CPU time in the three seconds after another,
    /// less that in the three before.
    fn sender(&self, history: usize) -> Result<()> {
        (0..history).try_for_each(|number| self.send(&format!("Message {number}")))?;
        sleep(AFTERMATH);
        let pids = &self.members[0].pids;
        let mut costs = Vec::new();
        for round in 0..11 {
            let start = program::total_cpu(pids)?;
            sleep(Duration::from_secs(3));
            let before = program::total_cpu(pids)?;
            self.send(&format!(
                "{history}.{round}: see you all on Sunday at the lake"
            ))?;
            sleep(Duration::from_secs(3));
            costs.push((program::total_cpu(pids)? - before - (before - start)) * 1e3);
        }
        self.report(
            &format!(
                "the sender after {history} more, {} nodes online",
                self.members.len()
            ),
            median(costs),
            "CPU ms",
            Some(25.0),
        );
        Ok(())
    }
}

fn have_roster(those: &[Member], size: usize) -> Result<()> {
    those
        .iter()
        .try_for_each(|one| one.wait("/api/v1/chats", "\"joined\":true", size))
}

fn main() -> Result<()> {
    let size = option("--members").map_or(Ok(50), |text| text.parse::<usize>())?;
    ensure!(size > REPLACED, "too few members");
    let history = option("--history").map_or(Ok(30_000), |text| text.parse())?;
    let bootstrap = std::env::args()
        .any(|flag| flag == "--tox")
        .then(ToxBootstrap::start)
        .transpose()?;
    let tox = bootstrap.as_ref().map_or("--no-tox".to_owned(), |node| {
        format!("--tox-node={}", node.address())
    });
    println!("{TABLE}");
    for (label, program) in program::with_released()? {
        let folder = tempfile::tempdir()?;
        let mut group = Group {
            label,
            members: start(&program, folder.path(), size + REPLACED, &tox)?,
            id: String::new(),
        };
        group.create()?;
        group.changes()?;
        group.sender(300)?;
        if history > 0 {
            // The readers of so many would occupy the machine.
            group.members.truncate(1);
            group.sender(0)?;
            group.sender(history)?;
            let times = group.members[0]
                .client
                .time(&format!("/messages/{}", group.id), 41)?;
            group.report("opening that conversation", median(times), "ms", Some(10.0));
        }
    }
    Ok(())
}
