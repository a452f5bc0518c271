//! Benchmarks the web app's pages with a million posts from 500 follows. The binary runs normally
//! and receives browser-like requests. A real browser then scrolls through 10,000 posts.
//!
//! `pages --home FOLDER` stores the data directory there for reuse, since it takes minutes to
//! build. `--clients` measures only the Mastodon API and custom feeds, and `--requests` only the time
//! to serve each page. `--small` fills the data directory with a tenth of the follows.
//! `--encryption` compares the requests and the startup with and without encryption at rest.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod clients;
mod encryption;

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
    time::SystemTime,
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Cost, Goal, TABLE, line, median,
    place::{Posts, make_at},
    program::{self, Running},
};
use ourspace_node::{
    Home,
    sync::follows::{AccountOptions, follow},
};
use ourspace_protocol::{
    account::Account,
    feed::{
        model::{About, Follow, Followee, Item, Kind, Profile, Stamped, Target},
        set::Changes,
        tree::gather,
    },
    time::Millis,
};
use ourspace_store::StoreError;
use ourspace_testkit::random::Random;
use serde_json::{Value, json};

const FOLLOWS: usize = 500;
const POSTS_EACH: usize = 2_000;
/// Size of the pool that the follows publicly follow, and how many each of them follows.
const ACCOUNTS: usize = 25_000;
const FOLLOWEES: usize = 300;
/// Accounts per social circle. 70% of follows stay within the circle and favor popular accounts.
const CIRCLE: usize = 250;
/// Follows held out to test whether they are suggested.
const HIDDEN: usize = 20;

fn main() -> Result<()> {
    let program = program::build()?;
    let temporary = tempfile::tempdir()?;
    let arguments: Vec<String> = env::args().collect();
    let has = |flag: &str| arguments.iter().any(|argument| argument == flag);
    let folder = match &arguments[..] {
        [_, flag, folder, ..] if flag == "--home" => Path::new(folder),
        _ => temporary.path(),
    };
    let home = folder.join("home");
    let follows = if has("--small") {
        FOLLOWS / 10
    } else {
        FOLLOWS
    };
    let thread = thread(folder, &home, follows)?;
    println!("{TABLE}");
    if has("--encryption") {
        return encryption::measure(&program, &home, &thread);
    }
    if has("--clients") {
        return clients::measure(&program, &home);
    }
    if !has("--requests") {
        clients::measure(&program, &home)?;
        suggestions(&home)?;
    }
    let command = Command::new(program);
    let running = Running::start(command, &home, &["--local", "--feed-port", "0"])?;
    pages(&running, &thread, has("--requests"))?;
    running.stop()
}

/// Creates the data directory if missing. Returns a thread with replies, as `ACCOUNT/ID`.
fn thread(folder: &Path, home: &Path, follows: usize) -> Result<String> {
    let name = folder.join("thread");
    if name.exists() {
        return Ok(fs::read_to_string(name)?);
    }
    let since = SystemTime::now().duration_since(SystemTime::UNIX_EPOCH)?;
    let now = Millis::try_from(since.as_millis())?;
    fs::create_dir_all(folder)?;
    let (thread, cost) = fill(home, follows, now)?;
    println!(
        "{} posts by {follows} accounts, taken in: {cost}",
        follows * POSTS_EACH
    );
    fs::write(name, &thread)?;
    Ok(thread)
}

/// One of the 25,000 accounts.
fn somebody(number: usize) -> Account {
    let mut bytes = [7; 20];
    bytes[..8].copy_from_slice(&number.to_be_bytes());
    Account(bytes)
}

/// A random index below `among`, skewed so that the first is three times as likely as average.
fn known(random: &mut Random, among: usize) -> usize {
    (0..3).map(|_| random.below(among)).min().unwrap_or(0)
}

/// The follows of a user in five circles. The last twenty are held out.
fn friends() -> Vec<usize> {
    let mut random = Random::new(5);
    let mut friends = Vec::new();
    while friends.len() < FOLLOWS + HIDDEN {
        let one = friends.len() % 5 * CIRCLE + known(&mut random, CIRCLE);
        if !friends.contains(&one) {
            friends.push(one);
        }
    }
    friends
}

/// Generates the follow list of account `who`.
fn followees(random: &mut Random, who: usize, written: Millis) -> Vec<(Followee, Stamped<Follow>)> {
    let one = |_| {
        let whom = match random.below(10) {
            0..7 => who / CIRCLE * CIRCLE + known(random, CIRCLE),
            _ => known(random, ACCOUNTS),
        };
        let value = Follow {
            following: true,
            title: None,
        };
        (
            Followee::Account(somebody(whom)),
            Stamped { value, written },
        )
    };
    (0..FOLLOWEES).map(one).collect()
}

/// Creates the data directory. Returns a thread with replies, as `ACCOUNT/ID`.
fn fill(home: &Path, follows: usize, now: Millis) -> Result<(String, Cost)> {
    let (home, _) = make_at(home, now - 1_000)?;
    let mut posts = Posts::new()?;
    let mut random = Random::new(7);
    let mut first: Option<(Account, Item)> = None;
    let quiet = AccountOptions {
        quiet: true,
        ..AccountOptions::default()
    };
    let ((), cost) = Cost::of(|| {
        for who in friends().into_iter().take(follows) {
            let account = somebody(who);
            follow(&home, now, account, quiet)?;
            let mut items: Vec<Item> = (0..POSTS_EACH).map(|_| posts.next_post()).collect();
            let (whose, thread) = first.get_or_insert_with(|| (account, items[0].clone()));
            if let (true, Some(item)) = (*whose != account, items.last_mut()) {
                answer(item, Target::Item(*whose, thread.id));
            }
            let changes = Changes {
                items,
                profile: Some(profile(who, now - 1_000)),
                follows: followees(&mut random, who, now - 1_000)
                    .into_iter()
                    .collect(),
                ..Changes::default()
            };
            home.store().write(|writer| {
                let mut state = writer.feed(account)?;
                gather(&mut state, account, &changes).map_err(anyhow::Error::from)?;
                Ok::<_, Failed>(())
            })?;
        }
        Ok::<_, anyhow::Error>(())
    })?;
    let (account, item) = first.context("nobody")?;
    Ok((format!("{account}/{}", item.id), cost))
}

fn profile(who: usize, written: Millis) -> Profile {
    let stamped = |value| Stamped { value, written };
    Profile {
        display_name: stamped(format!("Person {who}")),
        bio: stamped("Writes about many things. ".repeat(5)),
        ..Profile::default()
    }
}

fn answer(item: &mut Item, target: Target) {
    item.kind = Kind::Reply;
    item.about = Some(About {
        target,
        thread: None,
        value: None,
    });
}

/// An error while populating the data directory.
#[derive(Debug)]
struct Failed(anyhow::Error);

impl From<StoreError> for Failed {
    fn from(error: StoreError) -> Self {
        Self(error.into())
    }
}

impl From<anyhow::Error> for Failed {
    fn from(error: anyhow::Error) -> Self {
        Self(error)
    }
}

impl From<Failed> for anyhow::Error {
    fn from(failed: Failed) -> Self {
        failed.0
    }
}

/// Times follow suggestions and counts the held-out follows among them.
fn suggestions(home: &Path) -> Result<()> {
    let home = Home::open_reader(home)?;
    let own = home.account()?;
    let mut took = Vec::new();
    let mut found = Vec::new();
    for _ in 0..20 {
        let (all, cost) = Cost::of(|| home.store().read()?.suggestions(own, 20))?;
        took.push(cost.wall.as_secs_f64() * 1e3);
        found = all;
    }
    let goal = Some(Goal::AtMost(50.0));
    let name = "suggestions out of 150,000 follows";
    line(name, median(took), "ms", goal);
    let hidden: Vec<Account> = friends()[FOLLOWS..].iter().copied().map(somebody).collect();
    let hits = found.iter().filter(|one| hidden.contains(&one.account));
    let name = "of 20 hidden follows, among the first 20";
    line(name, hits.count() as f64, "", None);
    Ok(())
}

/// Requests pages like a browser, then scrolls through 10,000 posts in Chromium.
fn browse(running: &Running, thread: &str, only_requests: bool) -> Result<Value> {
    let modules = |variable| -> Result<PathBuf> {
        let peers = env::var_os(variable).context("run it by `cargo xtask bench pages`")?;
        Ok(PathBuf::from(peers).join("node/node_modules"))
    };
    let job = json!({
        "modules": modules("OURSPACE_PEERS")?,
        "lighthouse": modules("OURSPACE_BENCH_PEERS")?,
        "app": running.app,
        "thread": thread,
        "posts": 10_000,
        "onlyRequests": only_requests,
    });
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("peers/pages.mjs");
    let done = Command::new("node")
        .arg(script)
        .arg(job.to_string())
        .output()?;
    let complaint = String::from_utf8_lossy(&done.stderr);
    ensure!(done.status.success(), "{complaint}");
    Ok(serde_json::from_slice(&done.stdout)?)
}

fn pages(running: &Running, thread: &str, only_requests: bool) -> Result<()> {
    let output = browse(running, thread, only_requests)?;
    let figure = |name: &str| {
        let figure = output[name].as_f64();
        figure.with_context(|| format!("no {name} in {output}"))
    };
    for (name, most) in [
        ("timeline, 95 %", 10.0),
        ("older posts, 95 %", 10.0),
        ("profile, 95 %", 10.0),
        ("thread, 95 %", 10.0),
        ("search, 95 %", 25.0),
    ] {
        line(name, figure(name)?, "ms", Some(Goal::AtMost(most)));
    }
    if only_requests {
        return Ok(());
    }
    for (name, unit, most) in [
        ("first paint", "ms", 500.0),
        ("scripts, packed", "kB", 25.0),
        ("styles, packed", "kB", 12.0),
        ("elements after 10,000 posts", "", 6_000.0),
        ("heap after 10,000 posts", "MB", 40.0),
        ("frame while scrolling, 95 %", "ms", 50.0),
        ("a post until it stands in the own timeline", "ms", 100.0),
        ("a post until it stands in another open page", "ms", 200.0),
        ("the same with a photo of 12 megapixels", "ms", 1_500.0),
    ] {
        line(name, figure(name)?, unit, Some(Goal::AtMost(most)));
    }
    for (name, least) in [
        ("Lighthouse, performance", 95.0),
        ("Lighthouse, accessibility", 100.0),
        ("Lighthouse, best-practices", 100.0),
    ] {
        line(name, figure(name)?, "", Some(Goal::AtLeast(least)));
    }
    Ok(())
}
