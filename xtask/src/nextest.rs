//! cargo-nextest: finding or building it, running it, counting what it ran.

use std::{
    fs,
    path::{Path, PathBuf},
    process::{Command, ExitStatus},
};

use anyhow::{Context as _, Result, bail};

use crate::{
    junit::{self, Counts},
    run,
};

/// The version to build if none is installed, for machines with only Rust and a C compiler.
const VERSION: &str = "0.9.143";

/// How many of the slowest tests are printed after a run.
const SLOWEST: usize = 20;

/// An installed nextest.
pub(crate) struct Nextest {
    /// Path of the cached binary; `None` uses the system's.
    built: Option<PathBuf>,
}

impl Nextest {
    /// Finds nextest on the system or in the cache, or else builds it into the cache.
    pub(crate) fn find_or_build() -> Result<Self> {
        if run::find("cargo-nextest").is_some() {
            return Ok(Self { built: None });
        }
        let built = Some(run::cargo_tool("cargo-nextest", VERSION)?);
        Ok(Self { built })
    }

    /// The folder of the cached binary, which is not on `PATH`.
    pub(crate) fn folder(&self) -> Option<&Path> {
        self.built.as_deref()?.parent()
    }

    fn command(&self, subcommand: &str, profile: &str) -> Command {
        // Run the cached binary directly: cargo would search `PATH`, which the caller may change.
        let mut nextest = match &self.built {
            Some(program) => run::like_cargo(program),
            None => run::cargo(),
        };
        // `--tests` leaves out examples and benchmarks, which need not be linked.
        nextest.args(["nextest", subcommand, "--workspace", "--tests"]);
        nextest.args(["--profile", profile]);
        nextest
    }

    /// Runs the tests of a profile in `.config/nextest.toml`.
    pub(crate) fn run(&self, profile: &str) -> Command {
        let mut run = self.command("run", profile);
        if std::env::var_os("NEXTEST_TEST_THREADS").is_none() {
            // Tests spend about half their time waiting for timers and other processes.
            let cores = std::thread::available_parallelism().map_or(1, usize::from);
            run.arg(format!("--test-threads={}", 2 * cores + 2));
        }
        run
    }

    /// Lists the tests of a profile, for [`listed`].
    pub(crate) fn list(&self, profile: &str) -> Command {
        let mut list = self.command("list", profile);
        list.args(["--message-format", "json"]);
        list
    }
}

/// The names of the tests that a [`Nextest::list`] command selects.
pub(crate) fn listed(list: &mut Command) -> Result<Vec<String>> {
    let listed = serde_json::from_str(&run::output(list)?)?;
    matching(&listed).context("cargo nextest list gave another form than expected")
}

fn matching(listed: &serde_json::Value) -> Option<Vec<String>> {
    let suites = listed["rust-suites"].as_object()?.values();
    let tests = suites
        .filter_map(|suite| suite["testcases"].as_object())
        .flatten();
    let matching = tests.filter(|(_, test)| test["filter-match"]["status"] == "matches");
    Some(matching.map(|(name, _)| name.clone()).collect())
}

/// Runs tests, prints the slowest ones, and counts them from the report that `.config/nextest.toml`
/// configures.
pub(crate) fn run_counted(command: &mut Command, profile: &str) -> Result<Counts> {
    // Below the workspace root, wherever cargo builds.
    let report = run::root().join(format!("target/nextest/{profile}/junit.xml"));
    if report.exists() {
        fs::remove_file(&report).with_context(|| format!("cannot remove {}", report.display()))?;
    }
    let status = command.status().context("cannot start cargo nextest")?;
    let Ok(text) = fs::read_to_string(&report) else {
        bail!("no test ran: cargo nextest ended with {status}");
    };
    println!(
        "The slowest tests:\n{}",
        junit::slowest(&text, SLOWEST).join("\n")
    );
    agree(junit::counts(&text)?, status)
}

/// Checks that the report is consistent with the exit status.
fn agree(counts: Counts, status: ExitStatus) -> Result<Counts> {
    if counts == Counts::default() {
        bail!("no test ran: none has such a name");
    }
    if status.success() != (counts.failed == 0) {
        bail!("cargo nextest ended with {status}, its report says {counts:?}");
    }
    Ok(counts)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn matching_tests_in_a_listing_are_named() {
        let listed = serde_json::json!({"rust-suites": {
            "a": {"testcases": {
                "one": {"filter-match": {"status": "matches"}},
                "two": {"filter-match": {"status": "mismatch"}},
            }},
            "b": {"status": "skipped", "testcases": {}},
            "c": {"testcases": {"three": {"filter-match": {"status": "matches"}}}},
        }});
        assert_eq!(matching(&listed).unwrap(), ["one", "three"]);
        assert_eq!(matching(&serde_json::json!({})), None);
    }
}
