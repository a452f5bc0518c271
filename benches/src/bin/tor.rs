//! An onion service beside one of C tor, on a private Tor network.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    fs,
    io::BufRead as _,
    path::{Path, PathBuf},
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, bail, ensure};
use ourspace_bench::{
    Goal, TABLE,
    browser::Browser,
    line, median, place,
    program::{self, NAMED_PEERS_ONLY, Running},
};
use ourspace_testkit::lab::{Host, TorNetwork, Weather};
use serde_json::Value;

const STARTS: usize = 5;
const CIRCUITS: usize = 9;
const WARM_FETCHES: usize = 10;
const POSTS: usize = 30;
const BULK_BYTES: u32 = 8 << 20;
/// The one-way delay between each node and its guard, when a post is timed.
const DELAY: Duration = Duration::from_millis(50);
/// The node's own feed port, which C tor's service forwards to.
const FEED: &str = "127.0.0.1:7879";

struct Bench {
    network: TorNetwork,
    program: PathBuf,
    folder: tempfile::TempDir,
}

struct User<'b> {
    bench: &'b Bench,
    host: &'b Host,
    home: PathBuf,
    account: String,
}

impl<'b> User<'b> {
    fn new(bench: &'b Bench, host: &'b Host, name: &str) -> Result<Self> {
        let home = bench.folder.path().join(name);
        let now = SystemTime::UNIX_EPOCH.elapsed()?.as_millis().try_into()?;
        let account = place::make_as(&home, name, now)?.1.to_string();
        Ok(Self {
            bench,
            host,
            home,
            account,
        })
    }

    fn start(&self, more: &[&str]) -> Result<Running> {
        let mut command = self.host.command(&self.bench.program);
        command.env("OURSPACE_TOR_CONFIG", self.bench.network.arti_config());
        let options = [&NAMED_PEERS_ONLY[..], &["--no-tox"], more].concat();
        Running::start(command, &self.home, &options)
    }

    fn json(&self, words: &[&str]) -> Result<Value> {
        let mut command = self.host.command(&self.bench.program);
        let done = command
            .env("OURSPACE_HOME", &self.home)
            .args(words)
            .arg("--json")
            .output()?;
        ensure!(
            done.status.success(),
            "{}",
            String::from_utf8_lossy(&done.stderr)
        );
        Ok(serde_json::from_slice(&done.stdout)?)
    }

    /// Polls a command until its answer has a value, and returns that answer.
    fn wait(&self, command: &str, pointer: &str, done: fn(&Value) -> bool) -> Result<Value> {
        for _ in 0..3_000 {
            let answer = self.json(&[command])?;
            if answer.pointer(pointer).is_some_and(done) {
                return Ok(answer);
            }
            thread::sleep(Duration::from_millis(20));
        }
        bail!("timed out waiting for {pointer}")
    }

    fn onion(&self) -> Result<String> {
        let status = self.wait("tor", "/state", |state| state == "online")?;
        Ok(status["url"].as_str().context("no URL")?.to_owned())
    }
}

/// The seconds that curl takes through the stock client. Each `circuit` name has its own.
fn fetch(reader: &Host, url: &str, circuit: &str) -> Result<f64> {
    let mut curl = reader.command("curl");
    curl.args([
        "-fsS",
        "-m",
        "120",
        "-o",
        "/dev/null",
        "-w",
        "%{time_total}",
    ])
    .args(["-H", &format!("Host: {FEED}")])
    .args(["-x", &format!("socks5h://{circuit}:x@127.0.0.1:9050"), url]);
    let done = curl.output()?;
    ensure!(
        done.status.success(),
        "{}",
        String::from_utf8_lossy(&done.stderr)
    );
    Ok(String::from_utf8(done.stdout)?.parse()?)
}

/// From starting a new service to the end of the first fetch.
fn starts(bench: &Bench, host: &Host, reader: &Host) -> Result<()> {
    let mut ours = Vec::new();
    let mut stock = Vec::new();
    for at in 0..STARTS {
        let user = User::new(bench, host, &format!("start{at}"))?;
        let node = user.start(&["--tor"])?;
        fetch(reader, &user.onion()?, "start")?;
        ours.push(node.began.elapsed().as_secs_f64());
        let began = Instant::now();
        let tor = bench
            .network
            .stock_client(host, &[&format!("HiddenServicePort 80 {FEED}")])?;
        fetch(reader, &tor.onion()?, "start")?;
        stock.push(began.elapsed().as_secs_f64());
        node.stop()?;
    }
    line(
        "start to first fetch",
        median(ours),
        "s",
        Some(Goal::AtMost(3.0)),
    );
    line("the same, C tor", median(stock), "s", None);
    Ok(())
}

/// Noise as a WAV file.
fn bulk_file(path: &Path) -> Result<()> {
    let mut file = [b"RIFF", &(36 + BULK_BYTES).to_le_bytes()[..]].concat();
    file.extend(b"WAVEfmt \x10\0\0\0\x01\0\x01\0\x40\x1f\0\0\x80\x3e\0\0\x02\0\x10\0data");
    file.extend(BULK_BYTES.to_le_bytes());
    file.extend((0..BULK_BYTES).map(|at| at.wrapping_mul(2_654_435_761).to_be_bytes()[0]));
    Ok(fs::write(path, file)?)
}

/// Memory of a process in MB: resident, and without what is mapped from files.
fn memory(pid: u32) -> Result<[f64; 2]> {
    let status = fs::read_to_string(format!("/proc/{pid}/status"))?;
    let field = |name: &str| {
        let value = status
            .lines()
            .find_map(|line| line.strip_prefix(name)?.split_whitespace().next());
        value
            .and_then(|value| value.parse().ok())
            .map_or(f64::NAN, |kib: f64| kib * 1.024e-3)
    };
    Ok([field("VmRSS:"), field("RssAnon:")])
}

/// Cold, warm and bulk fetches of one site through both services, in turns.
fn fetches(bench: &Bench, host: &Host, reader: &Host) -> Result<()> {
    let user = User::new(bench, host, "site")?;
    let file = bench.folder.path().join("bulk.wav");
    bulk_file(&file)?;
    user.json(&["post", "Bulk", "--media", &file.to_string_lossy()])?;
    let timeline = user.json(&["timeline"])?;
    let media = timeline[0]["attachments"][0]["url"]
        .as_str()
        .context("no attachment")?;
    let node = user.start(&["--tor"])?;
    let tor = bench
        .network
        .stock_client(host, &[&format!("HiddenServicePort 80 {FEED}")])?;
    let urls = [user.onion()?, format!("http://{}/", tor.onion()?)];
    let mut times: [[Vec<f64>; 3]; 2] = Default::default();
    for circuit in (0..CIRCUITS).map(|at| format!("circuit{at}")) {
        for (url, [cold, warm, bulk]) in urls.iter().zip(&mut times) {
            let feed = format!("{url}feed.xml");
            cold.push(fetch(reader, &feed, &circuit)?);
            for _ in 0..WARM_FETCHES {
                warm.push(fetch(reader, &feed, &circuit)? * 1e3);
            }
            let seconds = fetch(reader, &format!("{url}{media}"), &circuit)?;
            bulk.push(f64::from(BULK_BYTES) / 1e6 / seconds);
        }
    }
    let [[cold, warm, bulk], stock] = times.map(|all| all.map(median));
    line("cold fetch", cold, "s", Some(Goal::AtMost(0.7)));
    line("the same, C tor", stock[0], "s", None);
    line("warm fetch", warm, "ms", Some(Goal::AtMost(stock[1])));
    line("8 MiB", bulk, "MB/s", Some(Goal::AtLeast(0.8 * stock[2])));
    line("the same, C tor", stock[2], "MB/s", None);
    let helper = memory(node.helper()?)?;
    let stock = memory(tor.pid())?;
    line(
        "the helper, resident",
        helper[0],
        "MB",
        Some(Goal::AtMost(40.0)),
    );
    line("the helper, without mapped files", helper[1], "MB", None);
    line("C tor, resident", stock[0], "MB", None);
    node.stop()?;
    let node = user.start(&[])?;
    ensure!(node.helper().is_err(), "a helper runs while Tor is off");
    node.stop()
}

fn posts(bench: &Bench) -> Result<()> {
    let weather = Weather {
        delay: DELAY,
        ..Weather::FINE
    };
    let near = bench.network.distant_host(weather)?;
    let far = bench.network.distant_host(weather)?;
    let ada = User::new(bench, &near.0, "ada")?;
    let bea = User::new(bench, &far.0, "bea")?;
    let author = ada.start(&["--tor"])?;
    let follower = bea.start(&["--tor"])?;
    bea.json(&["follow", &ada.account, "--at", &ada.onion()?])?;
    bea.wait("peers", "/0/ourspace", |speaks| speaks == true)?;
    // Both delayed links, both ways. The relays only add to it.
    let round_trip = 4e3 * DELAY.as_secs_f64();
    thread::sleep(Duration::from_secs(5));
    let writer = Browser::enter(ada.host, &author)?;
    let reader = Browser::enter(bea.host, &follower)?;
    let mut times = Vec::new();
    for at in 0..POSTS {
        let mut events = reader.send("GET /api/v1/events", "")?.lines();
        thread::sleep(Duration::from_secs(1));
        let body = format!(r#"{{"text":"Post {at}"}}"#);
        let began = Instant::now();
        let _response = writer.send("POST /api/v1/items", &body)?;
        while !events
            .next()
            .context("the events ended")??
            .contains(&ada.account)
        {}
        times.push(began.elapsed().as_secs_f64() * 1e3);
    }
    let time = median(times);
    let goal = Some(Goal::AtMost(1.5));
    line("a post to a follower", time, "ms", None);
    line("the circuit's round trip, at least", round_trip, "ms", None);
    line("their ratio", time / round_trip, "round trips", goal);
    Ok(())
}

fn main() -> Result<()> {
    let bench = Bench {
        program: program::build()?,
        network: TorNetwork::start()?,
        folder: tempfile::tempdir()?,
    };
    let host = bench.network.host()?;
    let reader = bench.network.host()?;
    let _client = bench.network.stock_client(&reader, &[])?;
    println!("{TABLE}");
    starts(&bench, &host, &reader)?;
    fetches(&bench, &host, &reader)?;
    posts(&bench)
}
