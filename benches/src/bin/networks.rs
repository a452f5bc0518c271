//! Benchmarks connected Bluesky, Mastodon and Nostr accounts, and the import of an X archive.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    env, fs,
    io::{BufRead as _, BufReader, Write as _},
    path::Path,
    process::{Command, Stdio},
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median,
    program::{self, ALONE, Running},
};
use ourspace_testkit::{client::Client, peers::Lines};
use serde_json::{Value, json};

const TIMEOUT: Duration = Duration::from_secs(150);
const TWEETS: u32 = 100_000;

fn main() -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let home = folder.path().join("home");
    program::json(&program, &home, &["init", "--yes"])?;
    if std::process::id() == 1 {
        return account(&program, &home, &env::args().nth(1).context("no network")?);
    }
    println!("{TABLE}");
    tweets(&program, &home)?;
    for network in ["bluesky", "mastodon", "nostr"] {
        let mut isolated = Command::new("unshare");
        isolated
            .args([
                "--map-root-user",
                "--net",
                "--pid",
                "--kill-child",
                "--mount-proc",
            ])
            .arg(env::current_exe()?)
            .arg(network);
        ensure!(
            isolated
                .env("OURSPACE_PROGRAM", &program)
                .status()?
                .success()
        );
    }
    Ok(())
}

fn tweets(program: &Path, home: &Path) -> Result<()> {
    let tweet = |id: u32| {
        let words: Vec<_> = (1..20)
            .map(|n| format!("w{}", id * n % (n * 977)))
            .collect();
        json!({"tweet": {
            "id_str": id.to_string(), "lang": "en", "full_text": words.join(" ") + " https://t.co/a",
            "created_at": ourspace_protocol::time::rfc822(1_200_000_000_000 + u64::from(id) * 4_000_000),
            "in_reply_to_status_id_str": id.is_multiple_of(4).then(|| (id - 1).to_string()),
            "entities": {"urls": [{"url": "https://t.co/a", "expanded_url": format!("https://blog.example/{id}")}]},
            "edit_info": {"initial": {"editTweetIds": [id.to_string()], "editsRemaining": "5", "isEditEligible": true}},
            "display_text_range": ["0", "140"], "favorite_count": "3", "retweet_count": (id % 2).to_string(), "source": "x".repeat(90),
        }})
    };
    let archive = tempfile::tempdir()?;
    let all: Vec<_> = (1..=TWEETS)
        .rev()
        .map(|id| format!("{:#}", tweet(id)))
        .collect();
    fs::write(
        archive.path().join("tweets.js"),
        format!("window.YTD.tweets.part0 = [{}]", all.join(",")),
    )?;
    preview(program, home, archive.path())?;
    // Reading a child's peak memory from Rust would need unsafe code.
    let peak = "import resource as r, subprocess, sys; subprocess.run(sys.argv[1:]); sys.exit(str(r.getrusage(r.RUSAGE_CHILDREN).ru_maxrss))";
    let began = Instant::now();
    let output = Command::new("python3")
        .args(["-c", peak])
        .arg(program)
        .args(["import", "--yes", "--json"])
        .arg(archive.path())
        .env("OURSPACE_HOME", home)
        .env("OURSPACE_LOCAL", "1")
        .output()?;
    line(
        "X archive",
        f64::from(TWEETS) / began.elapsed().as_secs_f64(),
        "tweets/s",
        Some(Goal::AtLeast(5_000.0)),
    );
    ensure!(serde_json::from_slice::<Value>(&output.stdout)?["added"] == TWEETS);
    let kib: f64 = String::from_utf8(output.stderr)?
        .lines()
        .last()
        .context("no peak")?
        .parse()?;
    line(
        "X archive, peak memory",
        kib * 1024.0 / 1e6,
        "MB",
        Some(Goal::AtMost(300.0)),
    );
    Ok(())
}

/// Uploads the archive in the app, and opens its preview.
fn preview(program: &Path, home: &Path, archive: &Path) -> Result<()> {
    let tar = home.with_extension("tar");
    ensure!(
        Command::new("tar")
            .current_dir(archive)
            .arg("-cf")
            .arg(&tar)
            .arg("tweets.js")
            .status()?
            .success()
    );
    let node = Running::start(Command::new(program), home, &ALONE)?;
    let app = Client::sign_in(&node.app)?;
    let mut upload = Command::new("curl");
    upload
        .args([
            "-fsS",
            "--noproxy",
            "*",
            "-F",
            &format!("file=@{}", tar.display()),
        ])
        .args(app.headers.lines().flat_map(|header| ["-H", header]))
        .arg(format!("http://{}/moving", app.host));
    ensure!(upload.output()?.status.success(), "the upload failed");
    let reading = until(Instant::now(), "/moving/confirm", || {
        Ok(app.get("/moving")?.into())
    })?;
    line(
        "X archive, from the upload to the preview",
        reading,
        "s",
        Some(Goal::AtMost(1.0)),
    );
    line(
        "X archive, a page of the preview",
        median(app.time("/moving?page=500", 9)?),
        "ms",
        Some(Goal::AtMost(1_000.0)),
    );
    node.stop()
}

fn call(server: &mut Lines, name: &str, argument: impl Into<Value>) -> Result<Value> {
    Ok(server.order(&json!([name, argument.into()]), TIMEOUT)?["value"].take())
}

/// The seconds from `began` until the result has these words.
fn until(began: Instant, words: &str, mut read: impl FnMut() -> Result<Value>) -> Result<f64> {
    while !read()?.to_string().contains(words) {
        ensure!(began.elapsed() < TIMEOUT, "{words} did not arrive");
        sleep(Duration::from_millis(20));
    }
    Ok(began.elapsed().as_secs_f64())
}

/// The requests that the node makes in this time.
fn requests(server: &mut Lines, seconds: u64) -> Result<f64> {
    call(server, "requests", ())?;
    sleep(Duration::from_secs(seconds));
    Ok(call(server, "requests", ())?.as_array().map_or(0, Vec::len) as f64)
}

fn connect(mut command: Command, server: &mut Lines, about: &Value) -> Result<()> {
    command
        .args(["connect", "--yes"])
        .args(serde_json::from_value::<Vec<String>>(
            about["connect"].clone(),
        )?);
    let mut child = command
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::piped())
        .spawn()?;
    let mut errors = BufReader::new(child.stderr.take().context("no stderr")?)
        .lines()
        .map_while(Result::ok);
    let secret = match about.get("secret") {
        Some(secret) => secret.clone(),
        None => call(
            server,
            "authorize",
            errors.find(|line| line.starts_with("http")),
        )?,
    };
    writeln!(
        child.stdin.take().context("no stdin")?,
        "{}",
        secret.as_str().context("no secret")?
    )?;
    ensure!(child.wait()?.success(), "{:?}", errors.last());
    Ok(())
}

/// Starts the servers that the tests use.
fn start(network: &str, folder: &Path) -> Result<Lines> {
    ensure!(
        Command::new("ip")
            .args(["link", "set", "lo", "up"])
            .status()?
            .success()
    );
    let peers = env::var("OURSPACE_PEERS")?;
    let root = env!("CARGO_MANIFEST_DIR");
    fs::write(folder.join("photo.png"), [])?;
    let mut command = Command::new(format!("{peers}/node22/bin/node"));
    command
        .arg(format!(
            "{root}/../crates/ourspace/tests/peers/networks/{network}.mjs"
        ))
        .arg(folder)
        .arg(peers)
        .arg(env::var("OURSPACE_SERVERS")?);
    Lines::start(command)
}

fn account(program: &Path, home: &Path, network: &str) -> Result<()> {
    let server = &mut start(network, home.parent().context("no folder")?)?;
    let about = server.next(TIMEOUT)?;
    let command = || {
        let mut command = Command::new(program);
        let hosts = about
            .as_object()
            .into_iter()
            .flatten()
            .filter(|(name, _)| name.starts_with("OURSPACE_"));
        command
            .envs(hosts.filter_map(|(name, url)| Some((name, url.as_str()?))))
            .env("OURSPACE_HOME", home)
            .env("OURSPACE_LOCAL", "1");
        command
    };
    let run = |arguments: &[&str]| program::json(program, home, arguments);
    let report = |what, figure, unit, most| {
        line(
            &format!("{network}: {what}"),
            figure,
            unit,
            Some(Goal::AtMost(most)),
        )
    };
    connect(command(), server, &about)?;
    run(&["follow", about["handle"].as_str().context("no handle")?])?;
    until(Instant::now(), "true", || call(server, "followed", ()))?;
    run(&["disconnect", network])?;
    for number in 1..=40 {
        call(server, "post", json!({"text": format!("Post {number}")}))?;
    }
    let node = Running::start(command(), home, &ALONE)?;
    report("without an account", requests(server, 15)?, "requests", 0.0);
    let before = node.memory()?.0;
    let began = Instant::now();
    connect(command(), server, &about)?;
    report(
        "connect to timeline",
        until(began, "Post 40", || run(&["timeline", "--limit", "50"]))?,
        "s",
        5.0,
    );
    let mut times = Vec::new();
    for number in 0..5 {
        let text = format!("Copy {number}");
        let began = Instant::now();
        run(&["post", &text, "--also", network])?;
        times.push(until(began, &text, || call(server, "posts", "home"))?);
    }
    report("cross-post", median(times), "s", 2.0);
    report("at rest", requests(server, 120)? / 2.0, "requests/min", 1.0);
    report(
        "added memory",
        (node.memory()?.0 - before) / 1e6,
        "MB",
        10.0,
    );
    node.stop()
}
