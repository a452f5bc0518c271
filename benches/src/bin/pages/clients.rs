//! The Mastodon API and custom feeds, beside our own API's timeline.

use std::{
    io::{BufRead as _, BufReader},
    path::Path,
    process::Command,
    thread,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, line,
    program::{self, ALONE, Running},
    share,
};
use ourspace_testkit::client::Client;
use serde_json::{Value, json};

const ROUNDS: usize = 200;

fn report(name: &str, times: Vec<f64>, goal: Option<f64>) {
    line(
        &format!("{name}, 95 %"),
        share(times, 0.95),
        "ms",
        goal.map(Goal::AtMost),
    );
}

pub(crate) fn measure(program: &Path, home: &Path) -> Result<()> {
    let run = |command: &str| program::json(program, home, &Vec::from_iter(command.split(' ')));
    run("feed set Words --word love --word time --per-author 2")?;
    let node = Running::start(
        Command::new(program),
        home,
        &[&ALONE[..], &["--no-tox"]].concat(),
    )?;
    let app = Client::sign_in(&node.app)?;
    let token = run("token create bench --write --friends")?;
    let start = Instant::now();
    let api = Client {
        host: run("apps on")?["url"]
            .as_str()
            .context("no URL")?
            .replace("http://", ""),
        headers: format!(
            "Authorization: Bearer {}\r\n",
            token["token"].as_str().context("no token")?
        ),
    };
    api.get("/api/v1/timelines/home")?;
    line(
        "Mastodon API: from the switch to the first page",
        start.elapsed().as_secs_f64(),
        "s",
        None,
    );
    report(
        "our API: timeline",
        app.time("/api/v1/timeline", ROUNDS)?,
        None,
    );
    report(
        "Mastodon API: newest page",
        api.time("/api/v1/timelines/home", ROUNDS)?,
        Some(10.0),
    );
    report("Mastodon API: paging back", page_back(&api)?, Some(10.0));
    for feed in ["Popular with friends", "Quiet posters", "Photos", "Words"] {
        report(
            feed,
            app.time(
                &format!("/api/v1/feeds/{}", feed.replace(' ', "%20")),
                ROUNDS,
            )?,
            Some(25.0),
        );
    }
    report(
        "from posting to the stream",
        stream(&app, &api)?,
        Some(50.0),
    );
    run("apps off")?;
    node.stop()
}

fn page_back(api: &Client) -> Result<Vec<f64>> {
    let mut last = String::new();
    let mut times = Vec::new();
    for _ in 0..ROUNDS {
        let start = Instant::now();
        let page = api.get(&format!("/api/v1/timelines/home?max_id={last}"))?;
        times.push(start.elapsed().as_secs_f64() * 1e3);
        serde_json::from_str::<Value>(&page)?[19]["id"]
            .as_str()
            .context("a short page")?
            .clone_into(&mut last);
    }
    Ok(times)
}

/// The times include publishing the post.
fn stream(app: &Client, api: &Client) -> Result<Vec<f64>> {
    let mut lines = BufReader::new(api.open("GET /api/v1/streaming/user", "")?)
        .lines()
        .map_while(Result::ok);
    let mut times = Vec::new();
    lines.next();
    for round in 0..40 {
        thread::sleep(Duration::from_millis(250));
        let text = format!("Streamed {round}");
        let start = Instant::now();
        app.json("POST /api/v1/items", &json!({ "text": text }))?;
        ensure!(
            lines.any(|line| line.contains(&text)),
            "the stream has ended"
        );
        times.push(start.elapsed().as_secs_f64() * 1e3);
    }
    Ok(times)
}
