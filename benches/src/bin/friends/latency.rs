//! The time from the start of `ourspace post` until a friend's timeline has the post, on loopback.

use std::{
    path::Path,
    process::Command,
    sync::Arc,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, line, median, place,
    program::{self, ALONE, Running},
};
use ourspace_node::{
    Home,
    api::{Daemon as _, Node},
    people::friends::FriendState,
};
use ourspace_store::Store;

use crate::{Clock, millis};

const ROUNDS: usize = 40;

fn wait(mut is_done: impl FnMut() -> Result<bool>) -> Result<()> {
    let start = Instant::now();
    while !is_done()? {
        ensure!(start.elapsed() < Duration::from_secs(60), "timed out");
        thread::sleep(Duration::from_micros(500));
    }
    Ok(())
}

pub(crate) fn measure(folder: &Path) -> Result<()> {
    let program = program::build()?;
    let start = |name: &str| {
        let path = folder.join(name);
        let account = place::make_as(&path, name, Clock.now())?.1;
        anyhow::Ok((
            Running::start(Command::new(&program), &path, &ALONE)?,
            account,
        ))
    };
    let (author, ada) = start("ada")?;
    let (friend, bea) = start("bea")?;
    let run = |name: &str, words: &[&str]| program::subcommand(&program, &folder.join(name), words);
    run(
        "bea",
        &[
            "peers",
            "--dial",
            author.listen.first().context("no address")?,
        ],
    )?;
    run("bea", &["friend", "add", &ada.to_string()])?;
    run("ada", &["friend", "add", &bea.to_string()])?;
    let home = Home::of_store(Store::open_reader(&folder.join("bea"))?);
    let reader = Node::new(Arc::new(home), Arc::new(Clock))?;
    wait(|| Ok(reader.snapshot()?.friend_state(ada)? == Some(FriendState::Friends)))?;

    let mut times = [Vec::new(), Vec::new()];
    for round in 0..ROUNDS {
        for (audience, times) in ["public", "friends"].into_iter().zip(&mut times) {
            // Announcements are rate limited.
            thread::sleep(Duration::from_secs(1));
            let text = format!("{audience} {round}");
            let start = Instant::now();
            run("ada", &["post", "--audience", audience, &text])?;
            wait(|| {
                let newest = reader.snapshot()?.home_timeline(None, 1)?.hits.pop();
                Ok(newest.is_some_and(|hit| hit.item.text == text))
            })?;
            times.push(millis(start.elapsed()));
        }
    }
    let [public, encrypted] = times.map(median);
    line("a public post reaches a friend", public, "ms", None);
    line("an encrypted post", encrypted, "ms", None);
    line(
        "difference",
        encrypted - public,
        "ms",
        Some(Goal::AtMost(20.0)),
    );
    author.stop()?;
    friend.stop()
}
