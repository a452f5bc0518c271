//! Measures an idle node with one connected friend and Tox off: its wake-ups, CPU time and disk
//! writes, also with 2,000 queued messages, and how soon it catches up after ten minutes of SIGSTOP.
//!
//! `idle RELEASED_PROGRAM` measures that program too, at the same time.
#![expect(clippy::print_stdout, reason = "its output is its purpose")]

use std::{
    env,
    path::{Path, PathBuf},
    process::Command,
    thread::sleep,
    time::{Duration, Instant},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, TABLE, line,
    program::{self, ALONE, Running},
};
use ourspace_testkit::process::{Wakeups, bytes_written};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;
use tempfile::TempDir;

const QUEUED: usize = 2_000;
const SETTLE: Duration = Duration::from_mins(2);
/// Long enough for every service to reach its longest sleep once.
const MINUTES: u32 = 10;

struct User {
    node: Running,
    program: PathBuf,
    home: TempDir,
    account: String,
}

impl User {
    fn new(program: &Path) -> Result<Self> {
        let home = tempfile::tempdir()?;
        let created = program::json(program, home.path(), &["init", "--yes"])?;
        let options = [&ALONE[..], &["--no-tox"]].concat();
        Ok(Self {
            node: Running::start(Command::new(program), home.path(), &options)?,
            program: program.to_owned(),
            account: created["account"]
                .as_str()
                .context("no account")?
                .to_owned(),
            home,
        })
    }

    fn run(&self, arguments: &[&str]) -> Result<Value> {
        program::json(&self.program, self.home.path(), arguments)
    }

    /// Waits until a command prints `text`, and returns the seconds that took.
    fn wait(&self, arguments: &[&str], text: &str) -> Result<f64> {
        let start = Instant::now();
        while !self.run(arguments)?.to_string().contains(text) {
            ensure!(
                start.elapsed() < Duration::from_mins(6),
                "timed out waiting for {text}"
            );
            sleep(Duration::from_millis(100));
        }
        Ok(start.elapsed().as_secs_f64())
    }

    fn new_friend(&self) -> Result<Self> {
        let friend = Self::new(&self.program)?;
        let identity = self.run(&["whoami"])?;
        friend.run(&[
            "friend",
            "add",
            identity["link"].as_str().context("no link")?,
        ])?;
        self.wait(&["friend", "list"], "\"incoming\"")?;
        self.run(&["friend", "add", &friend.account])?;
        friend.wait(&["friend", "list"], "\"friends\"")?;
        Ok(friend)
    }

    /// A user with messages for a friend who is offline, and another friend.
    fn pair(program: &Path, queued: usize) -> Result<[Self; 2]> {
        let user = Self::new(program)?;
        if queued > 0 {
            let offline = user.new_friend()?.account;
            for number in 0..queued {
                user.run(&["message", "send", &offline, &format!("Message {number}")])?;
            }
        }
        let friend = user.new_friend()?;
        Ok([user, friend])
    }

    fn signal(&self, signal: Signal) -> Result<()> {
        let pid = Pid::from_raw(self.node.pid().try_into()?).context("no process")?;
        Ok(kill_process(pid, signal)?)
    }
}

/// Wake-ups per second, CPU milliseconds per minute, kB written per minute, and minutes without a write.
fn measure(node: &Running) -> Result<[f64; 4]> {
    let written = || bytes_written(node.pid()).context("no I/O counters");
    let mut wakeups = Wakeups::of(node.pid());
    let start = Instant::now();
    let before = (wakeups.total(), node.cpu()?, written()?);
    let mut quiet = 0;
    for _ in 0..MINUTES {
        let bytes = written()?;
        for _ in 0..60 {
            sleep(Duration::from_secs(1));
            wakeups.total();
        }
        quiet += u32::from(written()? == bytes);
    }
    let seconds = start.elapsed().as_secs_f64();
    Ok([
        (wakeups.total() - before.0) as f64 / seconds,
        (node.cpu()? - before.1) / seconds * 60_000.0,
        (written()? - before.2) as f64 / 1e3 / f64::from(MINUTES),
        quiet.into(),
    ])
}

fn main() -> Result<()> {
    let released = env::args_os().nth(1).map(|path| ("released", path.into()));
    let mut idle = Vec::new();
    let mut stopped = Vec::new();
    for (name, program) in released.into_iter().chain([("current", program::build()?)]) {
        for queued in [QUEUED, 1, 0] {
            idle.push((
                format!("{name}, {queued} queued"),
                User::pair(&program, queued)?,
            ));
        }
        stopped.push((name, User::pair(&program, 0)?));
    }
    sleep(SETTLE);
    stopped
        .iter()
        .try_for_each(|(_, [user, _])| user.signal(Signal::STOP))?;
    println!("{TABLE}");
    std::thread::scope(|scope| {
        let threads = idle
            .iter()
            .map(|(name, [user, _])| (name, scope.spawn(|| measure(&user.node))));
        for (name, thread) in threads.collect::<Vec<_>>() {
            let [wakeups, cpu, written, quiet] = thread.join().ok().context("it panicked")??;
            line(
                &format!("{name}: wake-ups"),
                wakeups,
                "per second",
                Some(Goal::AtMost(3.0)),
            );
            line(&format!("{name}: CPU"), cpu, "ms per minute", None);
            line(
                &format!("{name}: disk writes"),
                written,
                "kB per minute",
                None,
            );
            line(&format!("{name}: minutes without a write"), quiet, "", None);
        }
        anyhow::Ok(())
    })?;
    for (name, [user, friend]) in &stopped {
        friend.run(&["post", "While you slept"])?;
        user.signal(Signal::CONT)?;
        let seconds = user.wait(&["timeline"], "While you slept")?;
        line(
            &format!("{name}: from SIGCONT to a missed post"),
            seconds,
            "s",
            Some(Goal::AtMost(5.0)),
        );
    }
    Ok(())
}
