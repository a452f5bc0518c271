//! How soon a new message is in the backup on a mirror and what that costs, and how soon a device that was off
//! can post to friends. Traffic is that of the whole loopback interface, so nothing else may use it.

use std::{
    fs,
    path::Path,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, loopback_bytes, median,
    program::{self, Running},
};
use ourspace_protocol::time::rfc3339;
use ourspace_testkit::client::Client;
use serde_json::{Value, json};

use super::Instance;

const ROUNDS: usize = 7;
/// How long the nodes get to finish what a message has started.
const AFTERMATH: Duration = Duration::from_secs(4);
const BATCH: usize = 500;

fn text(value: &Value) -> Result<&str> {
    value.as_str().context("a text is missing")
}

fn until(what: &str, mut holds: impl FnMut() -> Result<bool>) -> Result<()> {
    let begin = Instant::now();
    while !holds()? {
        ensure!(
            begin.elapsed() < Duration::from_mins(10),
            "timed out waiting for {what}"
        );
        sleep(Duration::from_millis(50).max(begin.elapsed() / 20));
    }
    Ok(())
}

fn import_posts(user: &Instance, count: usize) -> Result<()> {
    let post = |number| {
        json!({
            "id": format!("https://blog.example/{number}"),
            "content_text": format!("Post {number}"),
            "date_published": rfc3339(1_600_000_000_000 + number as u64 * 60_000),
        })
    };
    let items = Vec::from_iter((0..count).map(post));
    let feed = json!({"version": "https://jsonfeed.org/version/1.1", "items": items});
    let file = user.home.with_extension("json");
    fs::write(&file, feed.to_string())?;
    user.run(&["import", &file.to_string_lossy(), "--yes"])
        .map(drop)
}

fn last_message(user: &Instance, with: &str) -> Result<Value> {
    Ok(user.run(&["message", "list", with, "--limit=1"])?[0].take())
}

fn is_safe(user: &Instance) -> Result<bool> {
    Ok(user.run(&["host"])?["safe_to_close"] == true)
}

/// Sends messages in batches, each after the one before has been delivered.
fn write_history(from: &Instance, node: &Running, to: &str, count: usize) -> Result<()> {
    let client = Client::sign_in(&node.app)?;
    let route = format!("POST /api/v1/contacts/{to}/messages");
    for number in 1..=count {
        let message = format!("Message {number}: see you on Sunday at the lake");
        client.json(&route, &json!({ "text": message }))?;
        if number % BATCH == 0 || number == count {
            until("a receipt", || {
                Ok(last_message(from, to)?["status"] == "delivered")
            })?;
        }
    }
    Ok(())
}

/// Sends messages one at a time. Returns the seconds until each `is_done`, and the median kilobytes.
fn measure_messages(
    send: impl Fn(&str) -> Result<Value>,
    is_done: impl Fn(&str) -> Result<bool>,
) -> Result<(Vec<f64>, f64)> {
    let mut seconds = Vec::new();
    let mut kilobytes = Vec::new();
    sleep(AFTERMATH);
    for round in 0..ROUNDS {
        let message = format!("See you at the lake at {round}");
        let before = loopback_bytes()?;
        let begin = Instant::now();
        send(&message)?;
        until("the message", || is_done(&message))?;
        seconds.push(begin.elapsed().as_secs_f64());
        sleep(AFTERMATH);
        kilobytes.push((loopback_bytes()? - before) / 1e3);
    }
    Ok((seconds, median(kilobytes)))
}

fn report(case: &str, seconds: &[f64], kilobytes: f64) {
    let slowest = seconds.iter().copied().fold(0.0, f64::max);
    let what = format!("{case} is safe, at worst");
    line(&what, slowest, "s", Some(Goal::AtMost(10.0)));
    let what = format!("{case}: the mirror's traffic");
    line(&what, kilobytes, "kB", Some(Goal::AtMost(20.0)));
}

/// The other device posts for friends while this one is off. The time is from its start to a published post.
fn measure_return(returning: &Instance, other: &Instance) -> Result<()> {
    let mut seconds = Vec::new();
    for round in 0..ROUNDS {
        let node = other.start(None)?;
        other.run(&["post", "--audience", "friends", &format!("Missed {round}")])?;
        other.run(&["host", "wait"])?;
        node.stop()?;
        let node = returning.start(None)?;
        let posted = returning.run(&["post", "--audience", "friends", "Back"])?;
        seconds.push(node.began.elapsed().as_secs_f64());
        ensure!(posted["warnings"][0].is_null(), "{posted}");
        node.stop()?;
    }
    line(
        "from starting to a friends-only post",
        median(seconds),
        "s",
        Some(Goal::AtMost(2.0)),
    );
    Ok(())
}

fn link(first: &Instance, second: &Instance) -> Result<()> {
    let request = second.run(&["device", "join"])?;
    let added = first.run(&["device", "add", text(&request["code"])?, "--yes"])?;
    second
        .run(&["device", "join", "--answer", text(&added["answer"])?])
        .map(drop)
}

fn pair(user: &Instance, mirror: &Instance) -> Result<()> {
    let pairing = mirror.run(&["host", "pair"])?;
    user.run(&["host", "add", text(&pairing["code"])?])?;
    user.run(&["host", "wait"]).map(drop)
}

fn instances(folder: &Path) -> Result<[Instance; 4]> {
    let program = program::build()?;
    Ok(["mirror", "ada", "laptop", "bea"].map(|label| Instance {
        label,
        program: program.clone(),
        home: folder.join(label),
    }))
}

pub(super) fn run(count: usize) -> Result<()> {
    let folder = tempfile::tempdir()?;
    let [mirror, ada, laptop, bea] = instances(folder.path())?;
    mirror.run(&["init", "--mirror-only"])?;
    let ada_account = program::init(&ada.program, &ada.home)?;
    let bea_account = program::init(&bea.program, &bea.home)?;
    import_posts(&ada, count)?;
    let _mirror_node = mirror.start(None)?;
    let ada_node = ada.start(None)?;
    let bea_node = bea.start(Some(&ada_node))?;
    ada.run(&["friend", "add", &bea_account])?;
    bea.run(&["friend", "add", &ada_account])?;
    until("the friendship", || {
        Ok(ada.run(&["friend", "list"])?[0]["state"] == "friends")
    })?;
    write_history(&bea, &bea_node, &ada_account, count)?;
    let receive = |message: &str| bea.run(&["message", "send", &ada_account, message]);
    let send = |message: &str| ada.run(&["message", "send", &bea_account, message]);
    let has = |message: &str| Ok(last_message(&ada, &bea_account)?["text"] == message);
    let is_backed_up = |message: &str| Ok(has(message)? && is_safe(&ada)?);
    // What the friends exchange without a mirror is subtracted.
    let (_, received_directly) = measure_messages(receive, has)?;
    let (_, sent_directly) = measure_messages(send, has)?;
    pair(&ada, &mirror)?;
    println!("{TABLE}");
    let (seconds, kilobytes) = measure_messages(receive, is_backed_up)?;
    report(
        "a received message",
        &seconds,
        kilobytes - received_directly,
    );
    let (seconds, kilobytes) = measure_messages(send, is_backed_up)?;
    report("a sent message", &seconds, kilobytes - sent_directly);
    bea_node.stop()?;
    link(&ada, &laptop)?;
    let laptop_node = laptop.start(Some(&ada_node))?;
    pair(&laptop, &mirror)?;
    laptop_node.stop()?;
    ada_node.stop()?;
    measure_return(&ada, &laptop)
}
