//! Transfers a 204 MB file over TCP between two nodes, and between two of the Kubo that
//! `OURSPACE_KUBO` names, in alternating rounds. Then measures the traffic of an interrupted download.
//!
//! It runs in its own network namespace. `transfer --no-sha` has both programs ignore the
//! processor's SHA instructions.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

mod kubo;

use std::{
    env, fs,
    path::{Path, PathBuf},
    process::Command,
    thread,
    time::{Duration, Instant, SystemTime},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line, median,
    place::make_as,
    program::{self, ALONE, Running, subcommand},
};
use ourspace_node::Home;
use ourspace_protocol::account::Account;
use ourspace_store::PartialFile;
use ourspace_testkit::random::Random;
use tempfile::TempDir;

use self::kubo::Kubo;

const BYTES: u32 = 204_000_000;
const ROUNDS: usize = 5;
const TIMEOUT: Duration = Duration::from_secs(120);
/// Set inside the namespace.
const INSIDE: &str = "OURSPACE_BENCH_INSIDE";

/// Seconds of wall time, of the sender's and the receiver's CPU time, and the larger peak in bytes.
type Figures = [f64; 4];

struct Sender {
    program: PathBuf,
    folder: TempDir,
    account: Account,
}

fn main() -> Result<()> {
    let program = program::build()?;
    if env::var_os(INSIDE).is_none() {
        return enter_namespace(&program);
    }
    let folder = tempfile::tempdir()?;
    let file = folder.path().join("a.wav");
    let home = folder.path().join("home");
    fs::write(&file, noise())?;
    let account = make(&home, "sender")?;
    subcommand(
        &program,
        &home,
        &["post", "x", "--media", &file.to_string_lossy()],
    )?;
    let sender = Sender {
        program,
        folder,
        account,
    };
    let kubo = Kubo::start()?;
    let mut rounds = Vec::new();
    let cid = kubo.ask(&["add", "-Q", &file.to_string_lossy()])?;
    for _ in 0..ROUNDS {
        rounds.push([sender.transfer()?, kubo.transfer(&cid)?]);
    }
    println!("Kubo {}\n\n{TABLE}", kubo.ask(&["version", "--number"])?);
    report(&rounds);
    let traffic = sender.interrupted()? / f64::from(BYTES);
    line(
        "traffic with kill -9 at three quarters",
        traffic * 100.0,
        "% of the file",
        Some(Goal::AtMost(105.0)),
    );
    Ok(())
}

fn enter_namespace(program: &Path) -> Result<()> {
    let mut command = Command::new("unshare");
    command.args([
        "--net",
        "--map-root-user",
        "sh",
        "-c",
        "ip link set lo up && exec \"$0\"",
    ]);
    command
        .arg(env::current_exe()?)
        .env(INSIDE, "1")
        .env("OURSPACE_PROGRAM", program);
    if env::args().any(|word| word == "--no-sha") {
        command
            .env("OPENSSL_ia32cap", "~0x0:~0x20000000")
            .env("GODEBUG", "cpu.sha=off");
    }
    ensure!(command.status()?.success(), "the benchmark failed");
    Ok(())
}

fn report(rounds: &[[Figures; 2]]) {
    let [ours, kubo] = [0, 1].map(|who| {
        [0, 1, 2, 3].map(|at| median(rounds.iter().map(|round| round[who][at]).collect()))
    });
    for (name, [wall, sender, receiver, peak]) in [("OurSpace", ours), ("Kubo", kubo)] {
        line(&format!("{name}: wall time"), wall, "s", None);
        line(&format!("{name}: sender"), sender, "s CPU", None);
        line(&format!("{name}: receiver"), receiver, "s CPU", None);
        let goal = (name != "Kubo").then_some(Goal::AtMost(100.0));
        line(&format!("{name}: peak memory"), peak / 1e6, "MB", goal);
    }
    let goal = Some(Goal::AtMost(0.6));
    line(
        "wall time",
        ours[0] / kubo[0],
        "× Kubo",
        Some(Goal::AtMost(0.7)),
    );
    line(
        "CPU time",
        (ours[1] + ours[2]) / (kubo[1] + kubo[2]),
        "× Kubo",
        goal,
    );
}

/// A WAV file of random samples.
fn noise() -> Vec<u8> {
    let format = b"WAVEfmt \x10\0\0\0\x01\0\x02\0\x44\xac\0\0\x10\xb1\x02\0\x04\0\x10\0data";
    let sizes = [36 + BYTES, BYTES].map(u32::to_le_bytes);
    let mut random = Random::new(1);
    let samples: Vec<u8> = (0..BYTES / 8)
        .flat_map(|_| random.number().to_le_bytes())
        .collect();
    [&b"RIFF"[..], &sizes[0], format, &sizes[1], &samples].concat()
}

fn make(home: &Path, name: &str) -> Result<Account> {
    let now = u64::try_from(SystemTime::UNIX_EPOCH.elapsed()?.as_millis())?;
    Ok(make_as(home, name, now - 1_000)?.1)
}

fn wait(mut is_done: impl FnMut() -> Result<bool>) -> Result<()> {
    let start = Instant::now();
    while !is_done()? {
        ensure!(start.elapsed() < TIMEOUT, "the file does not arrive");
        thread::sleep(Duration::from_millis(5));
    }
    Ok(())
}

fn has_media(home: &Home) -> Result<bool> {
    Ok(home.store().read()?.kept()?.files > 0)
}

fn loopback_bytes() -> Result<f64> {
    let table = fs::read_to_string("/proc/self/net/dev")?;
    let row = table.lines().find_map(|row| row.trim().strip_prefix("lo:"));
    let bytes = row.and_then(|row| row.split_whitespace().next());
    Ok(bytes.context("no loopback counter")?.parse()?)
}

impl Sender {
    fn run(&self, home: &Path) -> Result<Running> {
        let options = [&ALONE[..], &["--no-tox"]].concat();
        Running::start(Command::new(&self.program), home, &options)
    }

    /// A new sender, so that it has served nothing yet, and a new receiver.
    fn pair(&self) -> Result<(Running, Running, TempDir)> {
        let home = tempfile::tempdir()?;
        make(home.path(), "receiver")?;
        Ok((
            self.run(&self.folder.path().join("home"))?,
            self.run(home.path())?,
            home,
        ))
    }

    fn follow(&self, sender: &Running, home: &Path) -> Result<()> {
        let address = sender.listen.iter().find(|one| one.contains("/tcp/"));
        let account = self.account.to_string();
        let address = address.context("no TCP address")?;
        subcommand(
            &self.program,
            home,
            &["follow", &account, "--peer", address],
        )
    }

    fn transfer(&self) -> Result<Figures> {
        let (sender, receiver, folder) = self.pair()?;
        let home = Home::open_reader(folder.path())?;
        let before = (sender.cpu()?, receiver.cpu()?);
        let start = Instant::now();
        self.follow(&sender, folder.path())?;
        wait(|| has_media(&home))?;
        let wall = start.elapsed().as_secs_f64();
        let peak = sender.memory()?.2.max(receiver.memory()?.2);
        Ok([
            wall,
            sender.cpu()? - before.0,
            receiver.cpu()? - before.1,
            peak,
        ])
    }

    /// The bytes that cross the loopback interface.
    fn interrupted(&self) -> Result<f64> {
        let (sender, receiver, folder) = self.pair()?;
        let home = Home::open_reader(folder.path())?;
        let before = loopback_bytes()?;
        self.follow(&sender, folder.path())?;
        let is_late = |one: &PartialFile| one.size > u64::from(BYTES / 4 * 3);
        wait(|| Ok(PartialFile::all(folder.path()).iter().any(is_late)))?;
        drop(receiver);
        ensure!(!has_media(&home)?, "the download was not interrupted");
        let _receiver = self.run(folder.path())?;
        wait(|| has_media(&home))?;
        Ok(loopback_bytes()? - before)
    }
}
