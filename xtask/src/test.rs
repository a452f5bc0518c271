//! `cargo xtask test`: builds the tests while it installs the third-party peers, then runs the tests
//! and, with `--full`, the doctests.
//!
//! `--quick` and `--full` choose a profile in `.config/nextest.toml`. A filter selects among
//! all tests.
//!
//! Ends with a line `N passed, N failed`. Exit codes: 0 all passed, 1 some failed,
//! 3 all that ran passed, but some were left out.

use std::{
    process::{Command, ExitCode, Output, Stdio},
    thread,
};

use anyhow::{Context as _, Result, bail, ensure};

use crate::{
    host,
    junit::Counts,
    nextest::{self, Nextest},
    peers::{Peers, Tier, debian, servers},
    run, rustc_wrapper,
};

/// Tests that need third-party programs are in modules called `peers_*`.
const NEED_PEERS: &str = "test(/(^|::)peers_[a-z0-9_]+::/)";
/// Tests that make network namespaces, change their user or listen on port 443.
const NEED_ROOT: &str = "\
    (test(/(^|::)peers_(gittorrent_lab|handles|hosting|internet|lab|launch|manual|networks::tor|phone|ports|systemd|tor[a-z_]*|upnp)(_slow)?::/) \
    | test(peers_names::a_website_names_an_account))";
/// Tests that need the servers of other networks.
const NEED_SERVERS: &str = "test(/::peers_networks::(bluesky|mastodon)_slow::/)";

/// Some tests did not run, and all that ran passed.
const INCOMPLETE: u8 = 3;

#[derive(Debug, PartialEq, Eq)]
struct Call {
    peers: bool,
    /// The nextest profile.
    profile: &'static str,
    filters: Vec<String>,
    /// Whether arithmetic overflow panics in the workspace's crates, which builds those again.
    checks_overflow: bool,
}

/// The third-party programs of a run.
enum Programs {
    /// Not wanted, or not needed.
    Unused,
    /// They cannot be installed, for this reason.
    Missing(String),
    Installed(Peers),
}

/// Tests that this run leaves out.
#[derive(Debug, PartialEq, Eq)]
struct Omission {
    filterset: &'static str,
    /// Completes "Left out 3 tests that".
    reason: String,
}

fn parse(arguments: &[String]) -> Result<Call> {
    let mut call = Call {
        peers: true,
        profile: "default",
        filters: Vec::new(),
        checks_overflow: false,
    };
    for argument in arguments {
        match argument.as_str() {
            "--no-peers" => call.peers = false,
            "--quick" | "--full" if call.profile != "default" => {
                bail!("give only one of --quick and --full")
            }
            "--quick" => (call.profile, call.peers) = ("quick", false),
            "--full" => (call.profile, call.checks_overflow) = ("full", true),
            "--overflow-checks" => call.checks_overflow = true,
            option if option.starts_with('-') => {
                bail!(
                    "unknown option {option}; the options are --quick, --full, --no-peers and --overflow-checks"
                )
            }
            filter => call.filters.push(filter.to_owned()),
        }
    }
    if call.profile == "default" && !call.filters.is_empty() {
        call.profile = "full";
    }
    Ok(call)
}

impl Call {
    /// Selects the build, and unsets the user's data directory and password.
    fn configure<'c>(&self, command: &'c mut Command) -> &'c mut Command {
        if self.checks_overflow {
            command.env("CARGO_PROFILE_DEV_OVERFLOW_CHECKS", "true");
        }
        for name in ["OURSPACE_HOME", "OURSPACE_PASSWORD", "OURSPACE_PEERS"] {
            command.env_remove(name);
        }
        command
    }

    /// How many of this run's tests match a filterset.
    fn count(&self, nextest: &Nextest, filterset: &str) -> Result<usize> {
        self.count_in(self.profile, nextest, filterset)
    }

    fn count_in(&self, profile: &str, nextest: &Nextest, filterset: &str) -> Result<usize> {
        let mut list = nextest.list(profile);
        list.args(["-E", filterset]).args(&self.filters);
        Ok(nextest::listed(self.configure(&mut list))?.len())
    }

    /// Builds the tests, and provides the third-party programs that they need.
    fn prepare(&self, nextest: &Nextest) -> Result<Programs> {
        if !self.peers {
            return build(self).map(|()| Programs::Unused);
        }
        if self.filters.is_empty() {
            let tier = match self.profile {
                "full" => Tier::Full,
                _ => Tier::Default,
            };
            return thread::scope(|scope| {
                let install = scope.spawn(|| provide(tier));
                let built = build(self);
                built.and(install.join().ok().context("the installation panicked")?)
            });
        }
        // What a filter needs is known only once the tests are built.
        build(self)?;
        match self.count(nextest, NEED_PEERS)? {
            0 => Ok(Programs::Unused),
            all if all == self.count_in("default", nextest, NEED_PEERS)? => provide(Tier::Default),
            _ => provide(Tier::Full),
        }
    }
}

/// Installs a tier's programs. A failure is printed at once, because the build may go on for minutes.
fn provide(tier: Tier) -> Result<Programs> {
    if let Some(obstacle) = debian::obstacle(tier)? {
        return Ok(Programs::Missing(obstacle));
    }
    Ok(match Peers::install(tier) {
        Ok(peers) => Programs::Installed(peers),
        Err(error) => {
            let cause = host::require_space().err().unwrap_or(error);
            eprintln!("error: {cause:#}");
            Programs::Missing(format!("{cause:#}"))
        }
    })
}

/// What cannot run with these programs.
fn omission(programs: &Programs, is_root: bool) -> Option<Omission> {
    let (filterset, reason) = match programs {
        Programs::Unused => (NEED_PEERS, "need third-party programs".to_owned()),
        Programs::Missing(why) => (NEED_PEERS, format!("need third-party programs: {why}")),
        Programs::Installed(_) if is_root => return None,
        Programs::Installed(_) => (
            NEED_ROOT,
            "need root, for network namespaces or port 443".to_owned(),
        ),
    };
    Some(Omission { filterset, reason })
}

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    let call = parse(arguments)?;
    host::require_c_compiler()?;
    host::require_space()?;
    // A full disk shows as a crashed linker or a broken download.
    test(&call).or_else(|error| host::require_space().and(Err(error)))
}

fn test(call: &Call) -> Result<ExitCode> {
    let nextest = Nextest::find_or_build()?;
    let programs = call.prepare(&nextest)?;
    let omission = omission(&programs, host::is_root()?);
    let mut tests = nextest.run(call.profile);
    call.configure(&mut tests).args(&call.filters);
    // Syncs cost nothing in memory. The full run keeps a real file system under test.
    let in_memory = call.profile != "full" && std::env::var_os("TMPDIR").is_none();
    let temporary = in_memory.then(host::memory_folder).flatten();
    tests.envs(temporary.iter().map(|folder| ("TMPDIR", folder.path())));
    if let Programs::Installed(peers) = &programs {
        peers.lend(&mut tests)?;
        if call.count(&nextest, NEED_SERVERS)? > 0 {
            servers::lend(&mut tests)?;
        }
    }
    let mut left_out = 0;
    if let Some(omission) = &omission {
        tests.args(["-E", &format!("not {}", omission.filterset)]);
        left_out = call.count(&nextest, omission.filterset)?;
    }
    let counts = thread::scope(|scope| {
        // The first tests mostly wait, which leaves a core for the doctests.
        let has_doctests = call.filters.is_empty() && call.profile == "full";
        let doctests = has_doctests.then(|| scope.spawn(|| run_doctests(call)));
        let mut counts = Counts::default();
        if left_out == 0 || left_out < call.count(&nextest, "all()")? {
            counts = nextest::run_counted(&mut tests, call.profile)?;
        }
        if let Some(doctests) = doctests {
            counts = counts.add(doctests.join().ok().context("the doctests panicked")??);
        }
        anyhow::Ok(counts)
    })?;
    if counts.failed > 0
        && let Err(full) = host::require_space()
    {
        println!("{full}");
    }
    if let Some(omission) = omission.filter(|_| left_out > 0) {
        println!("Left out {left_out} tests that {}", omission.reason);
    }
    println!("{} passed, {} failed", counts.passed, counts.failed);
    Ok(ExitCode::from(exit_code(counts, left_out)))
}

/// Downloads the crates that only tests need, and builds the tests.
fn build(call: &Call) -> Result<()> {
    let mut fetch = run::cargo();
    run::quietly(fetch.args(["fetch", "--target", "host-tuple"]))
        .context("cannot download the crates")?;
    let mut cargo = run::cargo();
    cargo.args(["build", "--workspace", "--tests"]);
    rustc_wrapper::apply(&mut cargo)?;
    let status = call.configure(&mut cargo).status()?;
    ensure!(status.success(), "the tests do not build; see above");
    Ok(())
}

const fn exit_code(counts: Counts, left_out: usize) -> u8 {
    match (counts.failed, left_out) {
        (0, 0) => 0,
        (0, _) => INCOMPLETE,
        _ => 1,
    }
}

/// Runs the doctests, which nextest does not. Most crates have none, so only a failure is printed.
fn run_doctests(call: &Call) -> Result<Counts> {
    let mut cargo = run::cargo();
    cargo.args(["test", "--quiet", "--workspace", "--doc", "--no-fail-fast"]);
    let Output { status, stdout, .. } = call
        .configure(&mut cargo)
        .stderr(Stdio::inherit())
        .output()
        .context("cannot start cargo test --doc")?;
    let text = String::from_utf8_lossy(&stdout);
    let summaries = text.lines().filter_map(counted);
    let counts = summaries.fold(Counts::default(), Counts::add);
    if !status.success() {
        print!("{text}");
    }
    if status.success() != (counts.failed == 0) {
        bail!("cargo test --doc ended with {status} after {counts:?}");
    }
    Ok(counts)
}

/// Reads "test result: ok. 3 passed; 0 failed; …".
fn counted(line: &str) -> Option<Counts> {
    let (_, counts) = line.strip_prefix("test result: ")?.split_once(". ")?;
    let number = |what: &str| {
        let part = counts.split("; ").find(|part| part.ends_with(what))?;
        part.strip_suffix(what)?.trim().parse().ok()
    };
    Some(Counts {
        passed: number(" passed")?,
        failed: number(" failed")?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn words(text: &str) -> Vec<String> {
        text.split_whitespace().map(str::to_owned).collect()
    }

    #[test]
    fn options_and_filters_are_parsed() {
        let call = parse(&words("--no-peers publish feed")).unwrap();
        assert!(!call.peers);
        assert_eq!(call.filters, ["publish", "feed"]);
        assert!(parse(&words("")).unwrap().peers);
        assert!(parse(&words("--peerless")).is_err());
    }

    #[test]
    fn options_choose_the_profile() {
        let chosen = |text| parse(&words(text)).map(|call| (call.profile, call.peers));
        assert_eq!(chosen("").unwrap(), ("default", true));
        assert_eq!(chosen("--quick").unwrap(), ("quick", false));
        assert_eq!(chosen("--full").unwrap(), ("full", true));
        assert_eq!(chosen("sybils").unwrap(), ("full", true));
        assert!(chosen("--quick --full").is_err());
    }

    #[test]
    fn only_what_cannot_run_is_left_out() {
        let installed = Programs::Installed(Peers::default());
        assert_eq!(omission(&installed, true), None);
        assert_eq!(omission(&installed, false).unwrap().filterset, NEED_ROOT);
        let unused = omission(&Programs::Unused, true).unwrap();
        assert_eq!(unused.filterset, NEED_PEERS);
        let lacking = omission(&Programs::Missing("tor is missing".to_owned()), false).unwrap();
        assert_eq!(lacking.filterset, NEED_PEERS);
        assert!(lacking.reason.ends_with(": tor is missing"));
    }

    #[test]
    fn doctest_summary_line_is_parsed() {
        let line = "test result: FAILED. 3 passed; 1 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.20s";
        let expected = Counts {
            passed: 3,
            failed: 1,
        };
        assert_eq!(counted(line), Some(expected));
        assert_eq!(counted("running 3 tests"), None);
    }

    #[test]
    fn skipped_tests_give_a_nonzero_exit_code() {
        let counts = |failed| Counts { passed: 5, failed };
        assert_eq!(exit_code(counts(0), 0), 0);
        assert_eq!(exit_code(counts(0), 7), 3);
        assert_eq!(exit_code(counts(1), 7), 1);
        assert_eq!(exit_code(counts(1), 0), 1);
    }
}
