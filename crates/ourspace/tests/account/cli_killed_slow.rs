//! Crash safety of `init` and `restore`: a retry works, and no account exists whose phrase was
//! never shown.

use std::{
    process::{Command, Stdio},
    thread,
    time::{Duration, Instant},
};

use crate::support::{Done, Shell};
use serde_json::Value;

/// Number of kill points per scenario.
const KILLS: u32 = 9;

/// Runs a command and kills it after `time`. Returns its output.
fn killed_after(mut command: Command, time: Duration) -> Done {
    let mut child = command
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .unwrap();
    thread::sleep(time);
    // Killing an exited process is a no-op.
    child.kill().unwrap();
    Done::of(&child.wait_with_output().unwrap())
}

/// Measures an uninterrupted run.
fn time_of(journey: impl FnOnce()) -> Duration {
    let begin = Instant::now();
    journey();
    begin.elapsed()
}

/// The account in the output of `init`, if its phrase was printed.
fn shown(answer: &str) -> Option<String> {
    let answer: Value = serde_json::from_str(answer).ok()?;
    let words = answer["words"].as_array()?;
    assert_eq!(words.len(), 12);
    Some(answer["account"].as_str()?.to_owned())
}

#[test]
fn init_recovers_from_kill_at_any_point() {
    let init = ["init", "--yes", "--json"];
    let whole = time_of(|| drop(Shell::new()));
    let mut finished = 0;
    for kill in 0..KILLS {
        let shell = Shell::empty();
        // The last kill points fall after it has finished.
        let first = killed_after(shell.command(&init), whole * kill / (KILLS - 3));
        let second = shell.run(&init);
        let account = shell.json(&["whoami"])["account"]
            .as_str()
            .unwrap()
            .to_owned();
        let seen = [shown(&first.out), shown(&second.out)];
        assert!(
            seen.contains(&Some(account.clone())),
            "kill {kill}: {first:?} {second:?}"
        );
        if first.code == 0 {
            finished += 1;
            assert_eq!(shown(&first.out), Some(account), "kill {kill}");
            second.refused(1);
        }
        shell.run(&["post", "it works"]).ok();
        assert_eq!(shell.json(&["verify"])["valid"], true);
    }
    assert!(finished < KILLS, "none was killed");
}

#[test]
fn restore_recovers_from_kill_at_any_point() {
    let shell = Shell::new();
    shell.run(&["post", "kept for ever"]).ok();
    shell.run(&["backup", "home.backup"]).ok();
    let sealed = shell.folder().join("home.backup");
    let restore = ["restore", sealed.to_str().unwrap()];
    let whole = time_of(|| {
        Shell::empty().run(&restore).ok();
    });
    for kill in 0..KILLS {
        let other = Shell::empty();
        if kill % 2 == 1 {
            // A partly initialized data directory must be replaced.
            drop(ourspace_node::account::begin(&other.home()).unwrap());
        }
        let first = killed_after(other.command(&restore), whole * kill / (KILLS - 3));
        let second = other.run(&restore);
        if first.code == 0 {
            assert!(second.refused(1).contains("not empty"), "{}", second.err);
        }
        // Everything matches except the new device key.
        let [here, there] = [&other, &shell].map(|at| at.json(&["whoami"]));
        for what in ["account", "root", "timestamp", "wallet"] {
            assert_eq!(here[what], there[what], "kill {kill}: {what}");
        }
        assert_eq!(other.json(&["timeline"]), shell.json(&["timeline"]));
        other.run(&["post", "and on"]).ok();
        if second.code == 0 {
            assert_eq!(
                other.names(),
                ["home"],
                "kill {kill}: nothing is left behind"
            );
        }
    }
}
