//! Measures the memory and CPU time of an always-on mirror with 16 users and 2,000 feeds, at rest, and
//! of a node that follows those accounts while they are offline.
//!
//! `--released PROGRAM` measures that program too, at the same time. `--club USERS` measures a mirror with HTTPS instead.
//! With that, `--keep FOLDER` keeps the data directories, and a later run reuses them. `--safety COUNT` measures
//! backups and catching up, in an account with so many posts and messages. `--joins COUNT` measures joining by a link.
//! `--gate` counts the round trips to the mirror before an encrypted post, and needs root.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod club;
mod gate;
mod joins;
mod safety;

use std::{
    collections::HashMap,
    path::{Path, PathBuf},
    process::Command,
    thread::sleep,
    time::{Duration, Instant, UNIX_EPOCH},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line,
    program::{self, ALONE, Running},
};
use ourspace_node::{
    Home, account,
    publishing::publish::publish,
    sync::{follows, mirror},
};
use ourspace_protocol::{
    account::Account,
    dag::update_tree,
    delta::Delta,
    feed::{
        error::Budget,
        model::{Item, ItemId},
        set::Changes,
        state::MemoryState,
        tree::merge,
    },
    hash::sha256,
    record::Record,
    verify::{Context, KnownGrants, verify},
};
use ourspace_testkit::{
    client::Client,
    process::Wakeups,
    signing::{self, TestKey},
};
use ourspace_wallet::SecretKey;
use serde_json::{Value, json};

const USERS: usize = 16;
const FEEDS: usize = 2_000;
const POSTS: u8 = 20;
const SETTLE: Duration = Duration::from_mins(4);
const MEASURE: Duration = Duration::from_mins(3);

fn posts(account: Account, now: u64) -> Changes {
    let post = |n| {
        Item::new(
            ItemId([n; 10]),
            now - u64::from(n),
            format!("Post {n} of {account}"),
        )
    };
    Changes {
        items: (1..=POSTS).map(post).collect(),
        ..Changes::default()
    }
}

/// Follows a new account and stores its feed, which is signed in memory.
fn add_feed(home: &Home, name: &str, now: u64) -> Result<Account> {
    let wallet = TestKey::named(name);
    let device = TestKey::named(&format!("{name} device"));
    let account = wallet.address();
    let changes = posts(account, now);
    let paths = merge(&mut MemoryState::new(), account, &changes, Budget::OWN)?;
    let paths = Vec::from_iter(paths.iter().map(|(path, link)| (path.as_str(), *link)));
    let root = update_tree(&HashMap::new(), None, &paths, &mut |_| {})?.cid;
    let delta = Delta {
        base: None,
        changes,
    }
    .to_bytes()?;
    let grant = signing::sign_grant(
        account::draft_grant(account, device.address(), [0; 32], 0, now),
        &wallet,
    );
    let record = Record {
        timestamp: now,
        root,
        delta: sha256(&delta),
        ..signing::record(&wallet)
    };
    let record = verify(
        &signing::sign_record(record, Some(grant), &device).to_bytes(),
        Context {
            now,
            highest_epoch: 0,
        },
        &mut KnownGrants::new(),
    )?;
    follows::follow(home, now, account, Default::default())?;
    ensure!(mirror::apply(home, &record, &delta)? == mirror::Applied::Whole { root });
    Ok(account)
}

/// Creates a user who has their share of the feeds, and returns their accounts.
fn user(path: &Path, feeds: usize) -> Result<Vec<Account>> {
    let now = UNIX_EPOCH.elapsed()?.as_secs() * 1_000;
    let home = account::begin(path)?;
    let own = account::disposable(&home, &SecretKey::generate()?, now)?.account;
    publish(&home, now, |_| Ok(posts(own, now)))?;
    [Ok(own)]
        .into_iter()
        .chain((1..feeds).map(|number| add_feed(&home, &format!("{own} {number}"), now)))
        .collect()
}

/// A data directory and the program that runs it.
struct Instance {
    label: &'static str,
    program: PathBuf,
    home: PathBuf,
}

impl Instance {
    fn run(&self, arguments: &[&str]) -> Result<Value> {
        program::json(&self.program, &self.home, arguments)
    }

    fn start(&self, peer: Option<&Running>) -> Result<Running> {
        let mut options = [&ALONE[..], &["--no-tox"]].concat();
        options.extend(
            peer.into_iter()
                .flat_map(|peer| ["--peer", &peer.listen[0]]),
        );
        Running::start(Command::new(&self.program), &self.home, &options)
    }

    fn wait_for_feeds(&self, count: usize) -> Result<()> {
        let begin = Instant::now();
        loop {
            let view = self.run(&["mirror"])?;
            let all = view["accounts"].as_array().context("no accounts")?;
            let complete = all
                .iter()
                .filter(|one| {
                    one["mirrored"] == true && one["posts"].as_u64() >= Some(POSTS.into())
                })
                .count();
            if complete == count {
                return Ok(());
            }
            ensure!(
                begin.elapsed() < Duration::from_mins(15),
                "only {complete} feeds have arrived"
            );
            sleep(Duration::from_secs(5));
        }
    }

    /// Fetches the feeds from a mirror, and stops.
    fn follow(&self, accounts: &[Account], mirror: &Running) -> Result<()> {
        program::init(&self.program, &self.home)?;
        let node = self.start(None)?;
        let client = Client::sign_in(&node.app)?;
        for account in accounts {
            client.json(&format!("PUT /api/v1/follows/{account}"), &json!({}))?;
        }
        self.run(&["peers", "--dial", &mirror.listen[0]])?;
        self.wait_for_feeds(FEEDS)?;
        node.stop()
    }
}

/// `limit` is in CPU milliseconds per minute.
fn measure(case: &str, node: &Running, limit: f64, megabytes: f64) -> Result<()> {
    let mut wakeups = Wakeups::of(node.pid());
    let woken = wakeups.total();
    let before = node.cpu()?;
    for _ in 0..MEASURE.as_secs() {
        sleep(Duration::from_secs(1));
        wakeups.total();
    }
    let seconds = MEASURE.as_secs_f64();
    line(
        &format!("{case}: CPU"),
        (node.cpu()? - before) / seconds * 60e3,
        "ms per minute",
        Some(Goal::AtMost(limit)),
    );
    line(
        &format!("{case}: wake-ups"),
        (wakeups.total() - woken) as f64 / seconds,
        "per second",
        None,
    );
    line(
        &format!("{case}: resident memory"),
        node.memory()?.0 / 1e6,
        "MB",
        Some(Goal::AtMost(megabytes)),
    );
    Ok(())
}

fn main() -> Result<()> {
    if std::env::args().any(|one| one == "--gate") {
        return gate::run();
    }
    if let Some(users) = program::option("--club") {
        return club::run(users.parse()?);
    }
    if let Some(count) = program::option("--joins") {
        return joins::run(count.parse()?);
    }
    if let Some(count) = program::option("--safety") {
        return safety::run(count.parse()?);
    }
    let programs = program::with_released()?;
    let folder = tempfile::tempdir()?;
    let instances = |name: &str| {
        Vec::from_iter(programs.iter().map(|(label, program)| Instance {
            label,
            program: program.clone(),
            home: folder.path().join(format!("{label}-{name}")),
        }))
    };
    let mirrors = instances("mirror");
    let mut running = Vec::new();
    for one in &mirrors {
        one.run(&["init", "--mirror-only"])?;
        running.push(one.start(None)?);
    }
    let mut accounts = Vec::new();
    let mut users = Vec::new();
    for number in 0..USERS {
        let one = instances(&number.to_string()).remove(0);
        accounts.extend(user(&one.home, FEEDS / USERS)?);
        users.push(one.start(None)?);
        for mirror in &mirrors {
            one.run(&[
                "host",
                "add",
                mirror.run(&["host", "pair"])?["code"]
                    .as_str()
                    .context("no code")?,
            ])?;
        }
    }
    mirrors
        .iter()
        .try_for_each(|one| one.wait_for_feeds(FEEDS))?;
    let followers = instances("follower");
    followers
        .iter()
        .try_for_each(|one| one.follow(&accounts, &running[0]))?;
    // They all start again on other ports, so that each finds only the peer that it is given.
    running
        .into_iter()
        .chain(users)
        .try_for_each(Running::stop)?;
    let mut peers = Vec::new();
    let mut cases = Vec::new();
    for (at, (mirror, follower)) in mirrors.iter().zip(&followers).enumerate() {
        let node = mirror.start(None)?;
        peers.push(instances(&at.to_string())[0].start(Some(&node))?);
        cases.push((
            format!("{} mirror, one user online", mirror.label),
            node,
            600.0,
        ));
        let stranger = instances("stranger").remove(at);
        program::init(&stranger.program, &stranger.home)?;
        peers.push(stranger.start(None)?);
        cases.push((
            format!("{} follower, one peer", follower.label),
            follower.start(peers.last())?,
            150.0,
        ));
    }
    println!("{TABLE}");
    sleep(SETTLE);
    std::thread::scope(|scope| {
        let threads = Vec::from_iter(
            cases
                .iter()
                .map(|(case, node, limit)| scope.spawn(|| measure(case, node, *limit, 150.0))),
        );
        threads
            .into_iter()
            .try_for_each(|thread| thread.join().ok().context("it panicked")?)
    })
}
