//! The time to prepare a short post's text, and the memory that a link card takes.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    fs,
    hint::black_box,
    io::Read as _,
    path::Path,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median,
    program::{self, ALONE, Running},
};
use ourspace_node::publishing::compose;
use ourspace_protocol::limits::TEXT_BYTES;
use ourspace_testkit::{client::Client, web_page::serve_once};

/// Each text repeats one of these.
const UNITS: [(&str, &str); 8] = [
    (
        "prose",
        "We meet on 3. Juni, **not** July: a.org/b_ ^_^\n\n",
    ),
    ("asterisks", "*"),
    ("unclosed emphasis", "*a "),
    ("unclosed links", "[a]("),
    ("emphasis", "*a* "),
    ("list items", "- a\n"),
    ("domains", "a.org "),
    ("ragged tables", "a|b\n-|-\nc|d|e\n\n"),
];
const ROUNDS: usize = 9;
const PAGE_BYTES: usize = 2_000_000;

fn milliseconds(text: &str) -> f64 {
    let once = |_| {
        let start = Instant::now();
        // Escapes can take a text over the size limit, which is checked after it is prepared.
        drop(black_box(compose::preview(text.to_owned(), 1)));
        start.elapsed().as_secs_f64() * 1e3
    };
    median((0..ROUNDS).map(once).collect())
}

/// Has the node read a page, and returns whether it has made a card.
fn card(client: &Client, page: String) -> Result<bool> {
    let form = format!("url={}", serve_once(page)?);
    let mut response = String::new();
    client
        .open_as("POST /card", "application/x-www-form-urlencoded", &form)?
        .read_to_string(&mut response)?;
    Ok(response.contains(">Found<"))
}

/// How far a page raises the peak resident memory of a node that has made one small card.
fn megabytes(program: &Path, home: &Path, page: String, has_card: bool) -> Result<f64> {
    let flags = [&ALONE[..], &["--no-tox"]].concat();
    let node = Running::start(Command::new(program), home, &flags)?;
    let client = Client::sign_in(&node.app)?;
    card(&client, "<title>Found</title>".to_owned())?;
    thread::sleep(Duration::from_secs(3));
    // Resets the peak: see proc_pid_clear_refs(5).
    fs::write(format!("/proc/{}/clear_refs", node.pid()), "5")?;
    let (before, ..) = node.memory()?;
    ensure!(card(&client, page)? == has_card, "an unexpected result");
    let (.., peak) = node.memory()?;
    node.stop()?;
    Ok((peak - before) / 1e6)
}

fn main() -> Result<()> {
    println!("{TABLE}");
    for (name, unit) in UNITS {
        for bytes in [TEXT_BYTES / 10, TEXT_BYTES] {
            let time = milliseconds(&unit.repeat(bytes / unit.len()));
            let goal = Some(Goal::AtMost(50.0));
            line(&format!("{bytes} bytes of {name}"), time, "ms", goal);
        }
    }
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let home = folder.path().join("home");
    program::init(&program, &home)?;
    let fill = |unit: &str| unit.repeat(PAGE_BYTES / unit.len());
    // Only 1 MiB outside scripts is read, so the second and third page get no card.
    for (name, before, after, has_card) in [
        (
            "2 MB of script",
            format!("<script>{}</script>", fill("x;")),
            String::new(),
            true,
        ),
        (
            "2 MB of tags",
            fill("<meta name=a content=b>"),
            String::new(),
            false,
        ),
        (
            "a 2 MB attribute",
            format!("<link href={}>", fill("x")),
            String::new(),
            false,
        ),
        (
            "a 20 MB body",
            String::new(),
            fill("<p>Text").repeat(10),
            true,
        ),
    ] {
        let page = format!("{before}<title>Found</title></head>{after}");
        let memory = megabytes(&program, &home, page, has_card)?;
        line(
            &format!("card of a page with {name}"),
            memory,
            "MB",
            Some(Goal::AtMost(10.0)),
        );
    }
    Ok(())
}
