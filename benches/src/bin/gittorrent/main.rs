//! GitTorrent beside libtorrent and `git clone file://`, on the loopback of a network namespace.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    env, fs,
    io::BufRead as _,
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, bail, ensure};
use ourspace_bench::{
    Goal, TABLE,
    browser::Browser,
    line, median,
    place::{self, Posts},
    program::{self, Running},
};
use ourspace_node::Home;
use ourspace_testkit::{
    lab::{Host, Lab, Nat, Weather},
    mainline::MainlineNet,
    random::Random,
};
use serde_json::{Value, json};

const FILE_MIB: u32 = 256;
const TRANSFERS: usize = 3;
const CLONES: usize = 5;
const MEASURED_POSTS: usize = 101;

struct Bench {
    host: Host,
    dht: MainlineNet,
    program: PathBuf,
    folder: tempfile::TempDir,
}

struct User<'b> {
    bench: &'b Bench,
    home: PathBuf,
    account: String,
    browser: Browser<'b>,
    node: Running,
}

fn output(command: &mut Command) -> Result<String> {
    let done = command.output()?;
    ensure!(
        done.status.success(),
        "{}",
        String::from_utf8_lossy(&done.stderr)
    );
    Ok(String::from_utf8(done.stdout)?)
}

fn wait(what: &str, mut holds: impl FnMut() -> Result<bool>) -> Result<()> {
    let started = Instant::now();
    while !holds()? {
        if started.elapsed() > Duration::from_secs(120) {
            bail!("timed out waiting for {what}");
        }
        thread::sleep(Duration::from_millis(5));
    }
    Ok(())
}

impl<'b> User<'b> {
    /// A node that only GitTorrent reaches: its libp2p port is behind the firewall.
    fn new(bench: &'b Bench, name: &str, more: &[&str]) -> Result<Self> {
        let home = bench.folder.path().join(name);
        let now = SystemTime::UNIX_EPOCH.elapsed()?.as_millis().try_into()?;
        let account = place::make_as(&home, name, now)?.1.to_string();
        let options = ["--local", "--no-tox", "--dht-node", bench.dht.address()];
        let node = Running::start(
            bench.host.command(&bench.program),
            &home,
            &[&options, more].concat(),
        )?;
        let user = Self {
            bench,
            home,
            account,
            browser: Browser::enter(&bench.host, &node)?,
            node,
        };
        for address in &user.node.listen {
            let port = address.split('/').nth(4).context("no port")?;
            let protocol = address.split('/').nth(3).context("no protocol")?;
            let rule = format!("add rule inet bench output {protocol} dport {port} drop");
            output(bench.host.command("nft").arg(rule))?;
        }
        Ok(user)
    }

    fn json(&self, words: &[&str]) -> Result<Value> {
        let mut command = self.bench.host.command(&self.bench.program);
        command
            .env("OURSPACE_HOME", &self.home)
            .args(words)
            .arg("--json");
        Ok(serde_json::from_str(&output(&mut command)?)?)
    }

    /// Posts through the API, and returns the milliseconds until the response.
    fn post(&self, text: &str) -> Result<f64> {
        let body = json!({ "text": text }).to_string();
        let mut response = String::new();
        let started = Instant::now();
        (self.browser.send("POST /api/v1/items", &body)?).read_line(&mut response)?;
        ensure!(response.starts_with("HTTP/1.1 201"), "{response}");
        Ok(started.elapsed().as_secs_f64() * 1e3)
    }

    /// The hex manifest of a kept history, which changes with each commit.
    fn manifest(&self, account: &str) -> Value {
        let state = fs::read(
            self.home
                .join("gittorrent")
                .join(account)
                .join("state.json"),
        );
        let state: Value = serde_json::from_slice(&state.unwrap_or_default()).unwrap_or_default();
        state["manifest"].clone()
    }

    /// Posts, and waits for the commit.
    fn commit(&self, posts: &mut Posts) -> Result<f64> {
        let before = self.manifest(&self.account);
        let time = self.post(&posts.next_post().text)?;
        wait("the commit", || Ok(self.manifest(&self.account) != before))?;
        Ok(time)
    }

    fn history(&self) -> Result<Value> {
        Ok(self.json(&["gittorrent"])?["histories"][0].clone())
    }

    /// The seconds that a clone takes, into a new folder.
    fn time_clone(&self, url: &str, name: &str) -> Result<f64> {
        let bench = self.bench;
        let mut git = self.bench.host.command("git");
        let helpers = bench.program.parent().context("no folder")?.display();
        git.env("PATH", format!("{helpers}:{}", env::var("PATH")?));
        git.env("OURSPACE_HOME", &self.home).args(["clone", url]);
        let started = Instant::now();
        output(git.arg(bench.folder.path().join(name)))?;
        Ok(started.elapsed().as_secs_f64())
    }
}

fn recording(path: &Path) -> Result<()> {
    let bytes = (FILE_MIB << 20) - 44;
    let mut random = Random::new(1);
    let mut file = [b"RIFF", &(36 + bytes).to_le_bytes()[..]].concat();
    file.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x80\x3e\0\0\x02\0\x10\0data");
    file.extend(bytes.to_le_bytes());
    file.extend((0..bytes / 4).flat_map(|_| (random.number() as u32).to_le_bytes()));
    Ok(fs::write(path, file)?)
}

/// The bytes of the IP packets to and from the author's GitTorrent port.
fn wire_bytes(bench: &Bench) -> Result<f64> {
    let listed = output(
        bench
            .host
            .command("nft")
            .arg("list counter inet bench wire"),
    )?;
    let mut words = listed
        .split_whitespace()
        .skip_while(|word| *word != "bytes");
    Ok(words.nth(1).context("no count")?.parse()?)
}

fn transfers(bench: &Bench) -> Result<()> {
    let author = User::new(bench, "author", &["--gittorrent"])?;
    let file = bench.folder.path().join("large.wav");
    recording(&file)?;
    author.json(&[
        "post",
        "Large",
        "--media",
        file.to_str().context("no path")?,
    ])?;
    let mut ours = Vec::new();
    let mut stock = Vec::new();
    let mut memory = 0.0_f64;
    // The first round, in which the seeder hashes the file, is not counted.
    for round in 0..=TRANSFERS {
        let reader = User::new(bench, &format!("reader{round}"), &[])?;
        let home = Home::open_reader(&reader.home)?;
        let before = wire_bytes(bench)?;
        reader.json(&["follow", &author.account])?;
        wait("the first piece", || Ok(wire_bytes(bench)? > before + 1e6))?;
        let started = Instant::now();
        wait("the file", || Ok(home.store().read()?.kept()?.files > 0))?;
        ours.extend((round > 0).then(|| f64::from(FILE_MIB) / started.elapsed().as_secs_f64()));
        memory = memory.max(reader.node.memory()?.2 / 1e6);
        drop(reader);
        let mut python = bench
            .host
            .command(Path::new(&env::var("OURSPACE_PEERS")?).join("venv/bin/python"));
        python.args(["-W", "ignore", "-c", include_str!("libtorrent_pair.py")]);
        stock.push(f64::from(FILE_MIB) / output(python.arg(&file))?.trim().parse::<f64>()?);
    }
    let stock = median(stock);
    let limit = Some(Goal::AtMost(100.0));
    line("256 MiB between libtorrent sessions", stock, "MiB/s", None);
    line(
        "256 MiB between nodes",
        median(ours),
        "MiB/s",
        Some(Goal::AtLeast(stock)),
    );
    line("peak memory of the downloader", memory, "MB", limit);
    line(
        "peak memory of the seeder",
        author.node.memory()?.2 / 1e6,
        "MB",
        limit,
    );
    Ok(())
}

fn clones(author: &User<'_>) -> Result<()> {
    let url = format!("gittorrent://{}", author.account);
    let local = format!("file://{}/ours0", author.bench.folder.path().display());
    let mut ours = Vec::new();
    let mut stock = Vec::new();
    for round in 0..CLONES {
        ours.push(author.time_clone(&url, &format!("ours{round}"))?);
        stock.push(author.time_clone(&local, &format!("stock{round}"))?);
    }
    let ours = median(ours);
    let stock = median(stock);
    line("clone of 1,000 posts", ours, "s", None);
    line("`git clone file://` of the same", stock, "s", None);
    line("their ratio", ours / stock, "", Some(Goal::AtMost(1.5)));
    Ok(())
}

fn new_posts(author: &User<'_>, posts: &mut Posts) -> Result<()> {
    let follower = User::new(author.bench, "follower", &[])?;
    let account = &author.account;
    let caught_up = || {
        wait("the follower", || {
            Ok(follower.manifest(account) == author.manifest(account))
        })
    };
    follower.json(&["follow", account])?;
    caught_up()?;
    let mut bytes = Vec::new();
    let mut times = Vec::new();
    for _ in 0..MEASURED_POSTS {
        let before = wire_bytes(author.bench)?;
        times.push(author.commit(posts)?);
        caught_up()?;
        thread::sleep(Duration::from_millis(150));
        bytes.push((wire_bytes(author.bench)? - before) / 1e3);
    }
    let mean = bytes.iter().sum::<f64>() / bytes.len() as f64;
    line(
        "a text post on the wire, median",
        median(bytes),
        "KB",
        Some(Goal::AtMost(8.0)),
    );
    line("a text post on the wire, mean", mean, "KB", None);
    line(
        "publishing through the API",
        median(times),
        "ms",
        Some(Goal::AtMost(10.0)),
    );
    Ok(())
}

fn history(bench: &Bench) -> Result<()> {
    let author = User::new(bench, "writer", &["--gittorrent"])?;
    let mut posts = Posts::new()?;
    wait("the first commit", || {
        Ok(!author.manifest(&author.account).is_null())
    })?;
    (0..1_000).try_for_each(|_| author.commit(&mut posts).map(drop))?;
    clones(&author)?;
    new_posts(&author, &mut posts)?;
    (1_000 + MEASURED_POSTS..10_000).try_for_each(|_| author.commit(&mut posts).map(drop))?;
    let history = author.history()?;
    let packs = history["packs"].as_array().context("no packs")?.len();
    line(
        "packs of 10,000 posts",
        packs as f64,
        "",
        Some(Goal::AtMost(50.0)),
    );
    line(
        "their size",
        history["bytes"].as_f64().context("no size")? / 1e6,
        "MB",
        None,
    );
    let time = author.time_clone(&format!("gittorrent://{}", author.account), "large")?;
    line("clone of 10,000 posts", time, "s", None);
    Ok(())
}

fn main() -> Result<()> {
    let mut lab = Lab::new(Weather::FINE)?;
    let host = lab.host(Nat::Open)?;
    output(host.command("nft").arg(
        "table inet bench { counter wire { }; chain output { type filter hook output priority 0; \
         tcp dport 4012 counter name wire; tcp sport 4012 counter name wire; }; }",
    ))?;
    let bench = Bench {
        dht: host.within(|| MainlineNet::new(8))??,
        host,
        program: program::build()?,
        folder: tempfile::tempdir()?,
    };
    println!("{TABLE}");
    transfers(&bench)?;
    history(&bench)
}
