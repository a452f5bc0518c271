//! The CPU time of everyday actions in an account of the usual size, and in one ten times as large.
//!
//! `--released PROGRAM` measures that program too.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{fs, ops::Range, path::Path, process::Command, thread::sleep, time::Duration};

use anyhow::Result;
use ourspace_bench::{
    TABLE, line, median,
    program::{self, ALONE, Running},
};
use ourspace_testkit::{
    client::Client,
    everyday::{ACTIONS, PAGES, act},
};
use serde_json::json;

/// The usual number of follows, of likes and of messages. There are ten times as many posts.
const USUAL: usize = 200;
const ROUNDS: usize = 20;

fn start(program: &Path, home: &Path) -> Result<Running> {
    Running::start(
        Command::new(program),
        home,
        &[&ALONE[..], &["--no-tox"]].concat(),
    )
}

fn grow(program: &Path, home: &Path, numbers: Range<usize>) -> Result<()> {
    let posts = (numbers.start * 10..numbers.end * 10).map(|number| json!({
"id": format!("https://blog.example/{number}"),
"content_text": format!("Post {number}"),
"date_published": ourspace_protocol::time::rfc3339(1_600_000_000_000 + number as u64 * 60_000),
}));
    let file = home.with_extension("json");
    fs::write(
        &file,
        json!({"version": "https://jsonfeed.org/version/1.1", "items": Vec::from_iter(posts)})
            .to_string(),
    )?;
    program::json(program, home, &["import", &file.to_string_lossy(), "--yes"])?;
    let node = start(program, home)?;
    let client = Client::sign_in(&node.app)?;
    for action in ["like", "message", "follow"] {
        numbers
            .clone()
            .try_for_each(|number| act(&client, action, number))?;
    }
    node.stop()
}

/// Milliseconds from starting to the first page.
fn time_start(program: &Path, home: &Path) -> Result<f64> {
    let node = start(program, home)?;
    Client::sign_in(&node.app)?.get("/")?;
    let elapsed = node.began.elapsed();
    node.stop()?;
    Ok(elapsed.as_secs_f64() * 1e3)
}

fn measure(label: &str, node: &Running, size: usize) -> Result<()> {
    let report = |what: &str, seconds: f64| {
        line(
            &format!("{label}, {size}: {what}"),
            seconds * 1e3,
            "CPU ms",
            None,
        )
    };
    let client = Client::sign_in(&node.app)?;
    sleep(Duration::from_secs(5));
    report("the first five seconds", node.cpu()?);
    for page in PAGES {
        let before = node.cpu()?;
        client.time(page, ROUNDS)?;
        report(page, (node.cpu()? - before) / ROUNDS as f64);
    }
    for action in ACTIONS {
        let before = node.cpu()?;
        for round in 0..ROUNDS {
            act(&client, action, size * 100 + round)?;
            sleep(Duration::from_millis(100));
        }
        report(action, (node.cpu()? - before) / ROUNDS as f64);
    }
    Ok(())
}

fn main() -> Result<()> {
    println!("{TABLE}");
    for (label, program) in program::with_released()? {
        let folder = tempfile::tempdir()?;
        let home = folder.path().join("home");
        program::init(&program, &home)?;
        for numbers in [0..USUAL, USUAL..10 * USUAL] {
            grow(&program, &home, numbers.clone())?;
            let starts = (0..7)
                .map(|_| time_start(&program, &home))
                .collect::<Result<Vec<_>>>()?;
            line(
                &format!("{label}, {}: from starting to the first page", numbers.end),
                median(starts),
                "ms",
                None,
            );
            measure(label, &start(&program, &home)?, numbers.end)?;
        }
    }
    Ok(())
}
