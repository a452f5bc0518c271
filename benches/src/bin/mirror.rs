//! Measures the memory and CPU time of an always-on mirror with 16 users and 2,000 feeds, at rest.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    path::Path,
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
use ourspace_protocol::feed::{
    model::{Item, ItemId},
    set::Changes,
};
use ourspace_wallet::SecretKey;

const USERS: usize = 16;
const FEEDS: usize = 2_000;
const POSTS: u8 = 20;
const SETTLE: Duration = Duration::from_mins(3);
const MEASURE: Duration = Duration::from_mins(3);

fn author(path: &Path, now: u64) -> Result<Home> {
    let home = account::begin(path)?;
    let account = account::disposable(&home, &SecretKey::generate()?, now)?.account;
    let post = |n| {
        Item::new(
            ItemId([n; 10]),
            now - u64::from(n),
            format!("Post {n} of {account}"),
        )
    };
    let items = (1..=POSTS).map(post).collect();
    publish(&home, now, |_| {
        Ok(Changes {
            items,
            ..Changes::default()
        })
    })?;
    Ok(home)
}

/// Creates a user who has their share of the feeds.
fn user(path: &Path) -> Result<()> {
    let now = UNIX_EPOCH.elapsed()?.as_secs() * 1_000;
    let home = author(path, now)?;
    for _ in 1..FEEDS / USERS {
        let folder = tempfile::tempdir()?;
        let author = author(folder.path(), now)?;
        follows::follow(&home, now, author.account()?, Default::default())?;
        for version in author.store().read()?.outbox(2)? {
            mirror::apply(&home, &version.record, &version.delta.unwrap_or_default())?;
        }
    }
    Ok(())
}

fn measure(mirror: &Running, case: &str) -> Result<()> {
    sleep(SETTLE);
    let before = mirror.cpu()?;
    sleep(MEASURE);
    let share = (mirror.cpu()? - before) / MEASURE.as_secs_f64() * 100.0;
    line(&format!("{case}: CPU"), share, "%", Some(Goal::AtMost(1.0)));
    line(
        &format!("{case}: resident memory"),
        mirror.memory()?.0 / 1e6,
        "MB",
        Some(Goal::AtMost(150.0)),
    );
    Ok(())
}

fn main() -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let run = |home: &Path, arguments: &[&str]| program::json(&program, home, arguments);
    let start = |home: &Path| {
        Running::start(
            Command::new(&program),
            home,
            &[&ALONE[..], &["--no-tox"]].concat(),
        )
    };
    let home = folder.path().join("mirror");
    let mut users = Vec::new();
    run(&home, &["init", "--mirror-only"])?;
    let mirror = start(&home)?;
    for number in 0..USERS {
        let path = folder.path().join(number.to_string());
        user(&path)?;
        users.push(start(&path)?);
        let pairing = run(&home, &["host", "pair"])?;
        run(
            &path,
            &["host", "add", pairing["code"].as_str().context("no code")?],
        )?;
    }
    let reader = Home::open_reader(&home)?;
    let begin = Instant::now();
    loop {
        let all = mirror::mirrors(&reader)?.accounts;
        let complete = all
            .iter()
            .filter(|one| one.mirrored && one.posts == u64::from(POSTS))
            .count();
        if complete == FEEDS {
            break;
        }
        ensure!(
            begin.elapsed() < Duration::from_mins(15),
            "only {complete} feeds have arrived"
        );
        sleep(Duration::from_secs(2));
    }
    println!("{TABLE}");
    measure(&mirror, "users online")?;
    // One stays, so that the mirror has a DHT in which to search for the others' feeds.
    users.truncate(1);
    measure(&mirror, "one user online")
}
