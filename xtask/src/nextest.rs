//! cargo-nextest: finding or building it, running it, counting what it ran.

use std::{
    fs,
    path::PathBuf,
    process::{Command, ExitStatus},
};

use anyhow::{Context as _, Result, bail};

use crate::run;

/// The version to build if none is installed, for machines with only Rust and a C compiler.
const VERSION: &str = "0.9.143";

/// Tests that need third-party programs are in modules called `peers_*`.
pub(crate) const WITHOUT_PEERS: &str = "not test(/^peers_/)";
const ONLY_PEERS: &str = "test(/^peers_/)";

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
        let tools = run::cache()?.join(format!("nextest-{VERSION}"));
        let program = tools.join("bin/cargo-nextest");
        if !program.exists() {
            println!(
                "building cargo-nextest {VERSION} into {} (once, some minutes)",
                tools.display()
            );
            let mut install = run::cargo();
            install
                .args(["install", "--quiet", "--locked", "--root"])
                .arg(&tools)
                .arg(format!("cargo-nextest@{VERSION}"));
            run::succeed(&mut install)?;
        }
        Ok(Self {
            built: Some(program),
        })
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
            // One more than the cores, because many tests wait for timers and other processes.
            let cores = std::thread::available_parallelism().map_or(1, usize::from);
            run.arg(format!("--test-threads={}", cores + 1));
        }
        run
    }

    /// How many tests there are in a profile that need third-party programs.
    pub(crate) fn count_peers(&self, profile: &str) -> Result<u64> {
        let mut list = self.command("list", profile);
        list.args(["--message-format", "json", "-E", ONLY_PEERS]);
        let listed: serde_json::Value = serde_json::from_str(&run::output(&mut list)?)?;
        count_matching(&listed).context("cargo nextest list gave another form than expected")
    }
}

fn count_matching(listed: &serde_json::Value) -> Option<u64> {
    let mut count = 0;
    for suite in listed["rust-suites"].as_object()?.values() {
        let Some(tests) = suite["testcases"].as_object() else {
            continue;
        };
        let matching = tests
            .values()
            .filter(|test| test["filter-match"]["status"] == "matches");
        count += u64::try_from(matching.count()).ok()?;
    }
    Some(count)
}

/// How many tests passed and failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Counts {
    pub(crate) passed: u64,
    pub(crate) failed: u64,
}

impl Counts {
    pub(crate) const fn add(self, other: Self) -> Self {
        Self {
            passed: self.passed + other.passed,
            failed: self.failed + other.failed,
        }
    }
}

/// Runs tests and reads the JUnit report configured in `.config/nextest.toml`.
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
    agree(counts(&text)?, status)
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

/// Reads the counts off the report's root element.
fn counts(report: &str) -> Result<Counts> {
    let start = report
        .find("<testsuites ")
        .context("no <testsuites> in the report")?;
    let root = report[start..].split('>').next().unwrap_or_default();
    let number = |name: &str| -> Result<u64> {
        let (_, rest) = root
            .split_once(&format!(" {name}=\""))
            .with_context(|| format!("no {name} in {root}"))?;
        let digits = rest.split('"').next().unwrap_or_default();
        digits.parse().with_context(|| format!("{name} in {root}"))
    };
    let failed = number("failures")? + number("errors")?;
    let passed = number("tests")?
        .checked_sub(failed)
        .with_context(|| format!("more failures than tests in {root}"))?;
    Ok(Counts { passed, failed })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_parsed_from_the_junit_report() {
        let report = r#"<?xml version="1.0" encoding="UTF-8"?>
            <testsuites name="nextest-run" tests="21" failures="2" errors="1" uuid="x">
            <testsuite name="a" tests="20" disabled="0" errors="0" failures="0">"#;
        let expected = Counts {
            passed: 18,
            failed: 3,
        };
        assert_eq!(counts(report).unwrap(), expected);
        assert!(counts("<testsuites tests=\"1\">").is_err());
        assert!(counts("").is_err());
    }

    #[test]
    fn matching_tests_in_a_listing_are_counted() {
        let listed = serde_json::json!({"rust-suites": {
            "a": {"testcases": {
                "one": {"filter-match": {"status": "matches"}},
                "two": {"filter-match": {"status": "mismatch"}},
            }},
            "b": {"status": "skipped", "testcases": {}},
            "c": {"testcases": {"three": {"filter-match": {"status": "matches"}}}},
        }});
        assert_eq!(count_matching(&listed), Some(2));
        assert_eq!(count_matching(&serde_json::json!({})), None);
    }
}
