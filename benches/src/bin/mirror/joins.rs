//! What it costs a mirror when newcomers join a group by one link, while its organizer is off.

use std::{thread::sleep, time::Duration};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{Goal, TABLE, line, program};

use super::Instance;

/// How long a newcomer stays online after their first message is safe.
const STAY: Duration = Duration::from_secs(1);

pub(crate) fn run(count: usize) -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let instance = |name: &str| Instance {
        label: "joins",
        program: program.clone(),
        home: folder.path().join(name),
    };
    let mirror = instance("mirror");
    mirror.run(&["init", "--mirror-only"])?;
    let node = mirror.start(None)?;
    let organizer = instance("organizer");
    organizer.run(&["init", "--yes"])?;
    let running = organizer.start(None)?;
    let claim = mirror.run(&["host", "operator"])?;
    organizer.run(&[
        "invite",
        "accept",
        claim["url"].as_str().context("no link")?,
    ])?;
    organizer.run(&["chat", "create", "Choir"])?;
    let link = organizer.run(&["invite", "create", "--group", "Choir"])?;
    let url = link["url"].as_str().context("no link")?;
    organizer.run(&["host", "wait"])?;
    running.stop()?;

    let mut costs = Vec::new();
    for number in 0..count {
        let newcomer = instance(&number.to_string());
        newcomer.run(&["init", "--yes"])?;
        let running = newcomer.start(None)?;
        let before = node.cpu()?;
        let joined = newcomer.run(&["invite", "accept", url])?;
        ensure!(joined["state"] == "accepted", "{joined}");
        let admission = node.cpu()? - before;
        let group = joined["group"].as_str().context("no group")?;
        newcomer.run(&["message", "send", group, "Hello"])?;
        newcomer.run(&["host", "wait"])?;
        sleep(STAY);
        running.stop()?;
        costs.push([admission, node.cpu()? - before]);
    }
    println!("{TABLE}");
    for (at, what) in ["the join", "the whole first visit"]
        .into_iter()
        .enumerate()
    {
        let costs = Vec::from_iter(costs.iter().map(|one| one[at]));
        let first = *costs.first().context("no joins")?;
        let last = *costs.last().context("no joins")?;
        for (which, cost, goal) in [
            ("all", costs.iter().sum(), Some(Goal::AtMost(count as f64))),
            ("the first", first, None),
            ("the last", last, Some(Goal::AtMost(2.0 * first))),
        ] {
            line(&format!("{what}: {which}"), cost, "CPU-seconds", goal);
        }
    }
    Ok(())
}
