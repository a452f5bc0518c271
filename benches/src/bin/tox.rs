//! Messages, files and calls between two nodes on loopback, beside two bare toxcore instances.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, place,
    program::{self, ALONE, Running, cpu_of},
};
use ourspace_testkit::peers::{BARE_TOX, CALL_PAGES, ToxBootstrap};
use serde_json::{Value, json};

const FILE_BYTES: u32 = 200_000_000;
const CALL_SECONDS: u32 = 30;
const IDLE: Duration = Duration::from_secs(60);
const SCRIPTS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/peers");

struct User {
    node: Running,
    account: String,
    program: PathBuf,
    home: PathBuf,
}

fn output(command: &mut Command) -> Result<Value> {
    let done = command.output()?;
    ensure!(
        done.status.success(),
        "{}",
        String::from_utf8_lossy(&done.stderr)
    );
    Ok(serde_json::from_slice(&done.stdout)?)
}

fn number(value: &Value) -> f64 {
    value.as_f64().unwrap_or(f64::NAN)
}

impl User {
    fn start(program: &Path, home: PathBuf, name: &str, tox: &str) -> Result<Self> {
        let now = SystemTime::UNIX_EPOCH.elapsed()?.as_millis().try_into()?;
        let account = place::make_as(&home, name, now)?.1.to_string();
        let node = Running::start(Command::new(program), &home, &[&ALONE[..], &[tox]].concat())?;
        Ok(Self {
            node,
            account,
            program: program.to_owned(),
            home,
        })
    }

    fn run(&self, words: &[&str]) -> Result<Value> {
        output(
            Command::new(&self.program)
                .env("OURSPACE_HOME", &self.home)
                .arg("--json")
                .args(words),
        )
    }

    fn befriend(&self, other: &Self) -> Result<()> {
        for (one, other) in [(self, other), (other, self)] {
            program::subcommand(
                &one.program,
                &one.home,
                &[
                    "peers",
                    "--dial",
                    other.node.listen.first().context("no address")?,
                ],
            )?;
            program::subcommand(&one.program, &one.home, &["follow", &other.account])?;
        }
        Ok(())
    }

    /// Waits until a field of the first contact has a value, and returns that contact.
    fn wait(&self, pointer: &str, value: &Value) -> Result<Value> {
        for _ in 0..1_000 {
            let contact = self.run(&["message", "contacts"])?[0].clone();
            if contact.pointer(pointer) == Some(value) {
                return Ok(contact);
            }
            thread::sleep(Duration::from_millis(200));
        }
        anyhow::bail!("timed out waiting for {pointer}")
    }
}

/// The cost of Tox: the helper, and what its node uses beyond one that runs without.
fn idle(with: &Running, without: &Running) -> Result<()> {
    let helper = with.helper()?;
    let cpu = || anyhow::Ok(cpu_of(helper)? + with.cpu()? - without.cpu()?);
    // The helper polls faster for 30 seconds after the last packet.
    thread::sleep(Duration::from_secs(40));
    let before = cpu()?;
    thread::sleep(IDLE);
    line(
        "idle CPU",
        100.0 * (cpu()? - before) / IDLE.as_secs_f64(),
        "% of a core",
        Some(Goal::AtMost(0.5)),
    );
    let status = fs::read_to_string(format!("/proc/{helper}/status"))?;
    let resident = status
        .split("VmRSS:")
        .nth(1)
        .and_then(|rest| rest.split_whitespace().next());
    line(
        "resident memory of the helper",
        resident.context("no VmRSS")?.parse::<f64>()? * 1.024e-3,
        "MB",
        Some(Goal::AtMost(20.0)),
    );
    Ok(())
}

/// Megabytes per second, from the recipient's consent until the file is in their store.
fn file(from: &User, to: &User) -> Result<f64> {
    let path = from.home.with_file_name("file.bin");
    fs::write(&path, vec![b'x'; FILE_BYTES as usize])?;
    from.run(&["message", "send-file", &to.account, &path.to_string_lossy()])?;
    let contact = to.wait("/last/file/state", &json!("offered"))?;
    let start = Instant::now();
    to.run(&[
        "message",
        "download",
        &from.account,
        contact["last"]["id"].as_str().context("no ID")?,
    ])?;
    to.wait("/last/file/state", &json!("complete"))?;
    Ok(f64::from(FILE_BYTES) / 1e6 / start.elapsed().as_secs_f64())
}

fn pages(ada: &User, bea: &User) -> Result<()> {
    let peers = env::var_os("OURSPACE_PEERS").context("run it with `cargo xtask bench tox`")?;
    let job = json!({
        "modules": Path::new(&peers).join("node/node_modules"), "pages": CALL_PAGES, "seconds": CALL_SECONDS,
        "apps": [ada.node.app, bea.node.app], "accounts": [ada.account, bea.account],
    });
    let seen = output(
        Command::new("node")
            .arg(format!("{SCRIPTS}/tox_pages.mjs"))
            .arg(job.to_string()),
    )?;
    for (what, figure, unit, goal) in [
        (
            "a message from page to page",
            &seen["message"],
            "ms",
            Goal::AtMost(30.0),
        ),
        (
            "a sent message appears",
            &seen["sent"],
            "ms",
            Goal::AtMost(50.0),
        ),
        (
            "switching conversations",
            &seen["switched"],
            "ms",
            Goal::AtMost(100.0),
        ),
        (
            "voice call: delay",
            &seen["voice"]["delay"],
            "ms",
            Goal::AtMost(150.0),
        ),
        (
            "voice call: audio frames",
            &seen["voice"]["audio"],
            "%",
            Goal::AtLeast(99.0),
        ),
        (
            "video call: audio delay",
            &seen["video"]["delay"],
            "ms",
            Goal::AtMost(150.0),
        ),
        (
            "video call: audio frames",
            &seen["video"]["audio"],
            "%",
            Goal::AtLeast(99.0),
        ),
        (
            "video call: pictures at 640x480",
            &seen["video"]["video"],
            "%",
            Goal::AtLeast(95.0),
        ),
    ] {
        line(what, number(figure), unit, Some(goal));
    }
    Ok(())
}

fn main() -> Result<()> {
    let program = program::build()?;
    let folder = tempfile::tempdir()?;
    let network = ToxBootstrap::start()?;
    let mut python = Command::new("python3");
    python
        .env("PYTHONPATH", BARE_TOX)
        .arg(format!("{SCRIPTS}/tox_bare.py"));
    let bare = output(python.args([
        network.address(),
        FILE_BYTES.to_string(),
        CALL_SECONDS.to_string(),
    ]))?;
    println!("{TABLE}");
    for (name, unit) in [
        ("message", "ms"),
        ("audio", "%"),
        ("video", "%"),
        ("file", "MB/s"),
        ("idle", "% of a core"),
    ] {
        line(
            &format!("bare toxcore: {name}"),
            number(&bare[name]),
            unit,
            None,
        );
    }

    // The first bootstrap node still lists the bare instances, at the ports that the helpers will get.
    let network = ToxBootstrap::start()?;
    let tox = format!("--tox-node={}", network.address());
    let user = |name: &str, tox| User::start(&program, folder.path().join(name), name, tox);
    let ada = user("ada", &tox)?;
    let bea = user("bea", &tox)?;
    let cem = user("cem", "--no-tox")?;
    let dev = user("dev", "--no-tox")?;
    ada.befriend(&bea)?;
    cem.befriend(&dev)?;
    bea.wait("/online", &json!(true))?;
    idle(&bea.node, &dev.node)?;
    drop((cem, dev));
    pages(&ada, &bea)?;
    line(
        "a file",
        file(&ada, &bea)?,
        "MB/s",
        Some(Goal::AtLeast(0.8 * number(&bare["file"]))),
    );
    ada.node.stop()?;
    bea.node.stop()
}
