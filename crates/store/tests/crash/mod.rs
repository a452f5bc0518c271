//! Kills a worker process at random times and at every named step, then checks that all
//! acknowledged changes survived and no garbage remains.
//!
//! The test binary re-executes itself as the worker. `OURSPACE_SOAK_KILLS` sets the number of
//! random kills (default 50).

mod check;
mod work;

use std::{
    env,
    io::{BufRead, BufReader, Read},
    os::unix::process::ExitStatusExt,
    path::Path,
    process::{Child, Command, Stdio},
    time::Duration,
};

use ourspace_store::steps::Step;
use ourspace_testkit::random::Random;

/// The worker's data directory; set only in the worker.
const HOME: &str = "OURSPACE_CRASH_HOME";
/// Where the worker kills itself, as `step index:occurrence`.
const AT: &str = "OURSPACE_CRASH_AT";
/// Number of changes for the worker to make.
const CHANGES: &str = "OURSPACE_CRASH_CHANGES";
/// Every tested occurrence of a step must be reached within this many changes.
const MOST: u64 = 400;
/// `SIGKILL`.
const KILLED: i32 = 9;

/// Runs the workload and returns true if this process is the worker.
fn is_the_worker() -> bool {
    let Some(home) = env::var_os(HOME) else {
        return false;
    };
    let at = env::var(AT).ok().map(|at| {
        let (step, time) = at.split_once(':').unwrap();
        (
            Step::ALL[step.parse::<usize>().unwrap()],
            time.parse().unwrap(),
        )
    });
    let changes = env::var(CHANGES).unwrap().parse().unwrap();
    work::work(Path::new(&home), at, changes);
    true
}

/// A temporary directory, in memory if possible: killing a process loses no writes that reached the
/// kernel, synced or not.
fn home() -> tempfile::TempDir {
    let memory = Path::new("/dev/shm");
    let in_memory = tempfile::tempdir_in(memory);
    in_memory.or_else(|_| tempfile::tempdir()).unwrap()
}

/// Starts a process that makes up to `changes` changes.
fn start(test: &str, home: &Path, at: Option<(usize, u32)>, changes: u64) -> Child {
    let mut command = Command::new(env::current_exe().unwrap());
    command
        .args([&format!("crash::{test}"), "--exact", "--nocapture"])
        .env(HOME, home)
        .env(CHANGES, changes.to_string())
        .stdout(Stdio::piped());
    if let Some((step, time)) = at {
        command.env(AT, format!("{step}:{time}"));
    }
    command.spawn().unwrap()
}

/// Kills the worker after a short random delay: one time in four during startup, otherwise while it
/// makes changes.
fn kill(mut child: Child, random: &mut Random) -> (Option<i32>, u64) {
    let mut output = BufReader::new(child.stdout.take().unwrap());
    let mut line = String::new();
    let while_opening = random.once_in(4);
    while !while_opening && !line.contains("made ") {
        assert_ne!(output.read_line(&mut line).unwrap(), 0, "it ended: {line}");
    }
    std::thread::sleep(Duration::from_micros(random.number() % 60_000));
    child.kill().unwrap();
    output.read_to_string(&mut line).unwrap();
    ended(child, &line)
}

/// Waits for the worker and returns its exit signal and last acknowledged change.
fn end(mut child: Child) -> (Option<i32>, u64) {
    let mut output = String::new();
    let mut out = child.stdout.take().unwrap();
    out.read_to_string(&mut output).unwrap();
    ended(child, &output)
}

fn ended(mut child: Child, message: &str) -> (Option<i32>, u64) {
    let status = child.wait().unwrap();
    assert!(
        status.success() || status.signal() == Some(KILLED),
        "it failed by itself: {status}"
    );
    // The last line may be truncated.
    let whole = message.rsplit_once('\n').map_or("", |(whole, _)| whole);
    let mut acknowledged = whole.lines().filter_map(|line| line.strip_prefix("made "));
    let last = acknowledged.next_back().map_or(0, |n| n.parse().unwrap());
    (status.signal(), last)
}

#[test]
fn killed_at_random() {
    if is_the_worker() {
        return;
    }
    let kills = env::var("OURSPACE_SOAK_KILLS").map_or(50, |kills| kills.parse().unwrap());
    let mut random = Random::new(u64::from(std::process::id()));
    println!("seed {}", std::process::id());
    let mut changes = 0;
    let mut in_time = 0;
    let mut left = kills;
    while left > 0 {
        // Start a fresh store periodically, to keep the checks fast.
        let home = home();
        let mut done = 0;
        for _ in 0..left.min(25) {
            let child = start("killed_at_random", home.path(), None, u64::MAX);
            let (signal, acknowledged) = kill(child, &mut random);
            assert_eq!(signal, Some(KILLED));
            in_time += u32::from(acknowledged > done);
            done = check::check(home.path(), acknowledged.max(done));
        }
        changes += done;
        left -= left.min(25);
    }
    println!("{kills} kills, {changes} changes; {in_time} processes had acknowledged some");
    assert!(
        in_time > 0,
        "the process was always killed before it did anything"
    );
}

/// The occurrences of a step to crash at: in a new store, and when there is much to remove.
fn times(step: Step) -> &'static [u32] {
    match step {
        Step::Migrated => &[1],
        // These are rare, since one pack lasts for many changes.
        Step::PackStarted | Step::Compacted => &[1, 5],
        _ => &[1, 30],
    }
}

#[test]
fn killed_while_it_recovers() {
    if is_the_worker() {
        return;
    }
    let number = |step| Step::ALL.iter().position(|s| *s == step).unwrap();
    for (first, second) in [
        (Step::WholeWritten, Step::Removing),
        (Step::PackStarted, Step::Removing),
        (Step::PackWritten, Step::Shortening),
        (Step::AfterCommit, Step::Removing),
        (Step::Compacted, Step::Removing),
    ] {
        let mut seen = false;
        for time in 1..=12 {
            let home = home();
            let test = "killed_while_it_recovers";
            let child = start(test, home.path(), Some((number(first), time)), MOST);
            let (signal, acknowledged) = end(child);
            assert_eq!(
                signal,
                Some(KILLED),
                "{first:?} was not reached {time} times"
            );
            // With no changes to make, any step reached is part of recovery.
            let child = start(test, home.path(), Some((number(second), 1)), 0);
            seen |= end(child).0 == Some(KILLED);
            check::check(home.path(), acknowledged);
            if seen {
                break;
            }
        }
        assert!(seen, "{second:?} was never reached after {first:?}");
    }
}

mod slow {
    use super::*;

    #[test]
    fn killed_at_every_step() {
        if is_the_worker() {
            return;
        }
        for (number, step) in Step::ALL.into_iter().enumerate() {
            for time in times(step) {
                let home = home();
                let child = start(
                    "slow::killed_at_every_step",
                    home.path(),
                    Some((number, *time)),
                    MOST,
                );
                let (signal, acknowledged) = end(child);
                assert_eq!(
                    signal,
                    Some(KILLED),
                    "{step:?} was not reached {time} times"
                );
                let done = check::check(home.path(), acknowledged);
                // The worker can resume from there.
                let (signal, acknowledged) = end(start(
                    "slow::killed_at_every_step",
                    home.path(),
                    None,
                    done + 3,
                ));
                assert_eq!((signal, acknowledged), (None, done + 3));
                assert_eq!(check::check(home.path(), done + 3), done + 3);
            }
        }
    }
}
