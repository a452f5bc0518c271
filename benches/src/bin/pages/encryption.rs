//! Measures the cost of encryption at rest: a data directory and its encrypted copy, in turns.

use std::{path::Path, process::Command, time::Instant};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::{
    Goal, line, median,
    program::{ALONE, Running},
};
use ourspace_testkit::keyring::Keyring;
use serde_json::Value;

const ROUNDS: usize = 5;

pub(crate) fn measure(program: &Path, home: &Path, thread: &str) -> Result<()> {
    let keyring = Keyring::start()?;
    let command = || {
        let mut command = Command::new(program);
        command.envs(keyring.env());
        command
    };
    let folder = tempfile::tempdir()?;
    let homes = ["plain", "encrypted"].map(|name| folder.path().join(name));
    // Both are converted, because that also defragments the database.
    for (copy, switches) in homes.iter().zip([&["on", "off"][..], &["on"]]) {
        ensure!(
            Command::new("cp")
                .arg("-a")
                .args([home, copy])
                .status()?
                .success()
        );
        let run = |words: [&str; 2]| {
            let done = command()
                .env("OURSPACE_HOME", copy)
                .env("OURSPACE_PASSWORD", ourspace_wallet::TEST_PASSWORD)
                .args(words)
                .output()?;
            ensure!(
                done.status.success(),
                "{}",
                String::from_utf8_lossy(&done.stderr)
            );
            Ok(())
        };
        run(["held", "resume"])?;
        for switch in switches {
            let begin = Instant::now();
            run(["encryption", switch])?;
            line(
                &format!("encryption {switch}"),
                begin.elapsed().as_secs_f64(),
                "s",
                None,
            );
        }
    }
    let mut rounds = [Vec::new(), Vec::new()];
    for _ in 0..ROUNDS {
        for (home, all) in homes.iter().zip(&mut rounds) {
            let running = Running::start(command(), home, &ALONE)?;
            let startup = running.began.elapsed();
            let mut figures = super::browse(&running, thread, true)?;
            figures["startup"] = (startup.as_secs_f64() * 1e3).into();
            all.push(figures);
            running.stop()?;
        }
    }
    for name in rounds[0][0].as_object().context("no figures")?.keys() {
        let of =
            |all: &Vec<Value>| median(all.iter().filter_map(|one| one[name].as_f64()).collect());
        let [plain, encrypted] = rounds.each_ref().map(of);
        let most = if name == "startup" {
            plain + 50.0
        } else {
            plain * 1.15
        };
        line(name, plain, "ms", None);
        line(
            "the same, encrypted",
            encrypted,
            "ms",
            Some(Goal::AtMost(most)),
        );
    }
    Ok(())
}
