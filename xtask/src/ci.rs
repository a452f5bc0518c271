//! `cargo xtask ci`: the checks that a change must pass, fastest first. `--full` adds rustdoc, the
//! long tests and those of the browser app.

use std::{process::ExitCode, thread, time::Instant};

use anyhow::{Context as _, Result, bail};

use crate::{peers, run, scripts, test, tidy, webapp};

/// Runs the task, stopping at the first failed step.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    let is_full = match arguments {
        [] => false,
        [option] if option == "--full" => true,
        _ => bail!("the only option is --full"),
    };
    check_sources()?;
    if is_full {
        timed("docs", docs)?;
        timed("webapp", webapp::test)?;
        return timed("test", || test::run(arguments));
    }
    timed("test", || test::run(&["--overflow-checks".to_owned()]))
}

/// The static checks. All but Clippy use one core, and so does Clippy while it checks `protocol`
/// or `node`, which most crates wait for.
fn check_sources() -> Result<()> {
    thread::scope(|scope| {
        timed("format", format)?;
        let lints = scope.spawn(|| timed("lints", lints));
        timed("tidy", tidy::tidy)?;
        timed("deny", deny)?;
        timed("scripts", scripts::check)?;
        lints.join().ok().context("the lints panicked")?
    })
}

fn timed<T>(name: &str, step: impl FnOnce() -> Result<T>) -> Result<T> {
    println!("\n== {name}");
    let start = Instant::now();
    let result = step().with_context(|| format!("{name} failed"));
    println!("== {name}: {:.1} s", start.elapsed().as_secs_f64());
    result
}

fn format() -> Result<()> {
    run::succeed(run::cargo().args(["fmt", "--all", "--check"]))
}

/// Checks `deny.toml`. Advisories are left out, because their database is online and changes daily.
fn deny() -> Result<()> {
    let mut deny = run::like_cargo(&peers::conda::cargo_deny()?);
    run::succeed(deny.args(["--locked", "check", "licenses", "bans", "sources"]))
}

fn lints() -> Result<()> {
    let arguments = [
        "clippy",
        "--quiet",
        "--workspace",
        // `--all-targets` would check every benchmark twice.
        "--lib",
        "--bins",
        "--tests",
        "--examples",
        "--",
        "-D",
        "warnings",
    ];
    // With the tests' profile, they reuse what build scripts make here, such as SQLite.
    run::succeed(
        run::cargo()
            .args(arguments)
            .env("CARGO_PROFILE_DEV_OVERFLOW_CHECKS", "true"),
    )
}

/// Builds the docs, including private items so that their links are checked too.
fn docs() -> Result<()> {
    let arguments = [
        "doc",
        "--quiet",
        "--workspace",
        "--no-deps",
        "--document-private-items",
    ];
    run::succeed(
        run::cargo()
            .args(arguments)
            .env("RUSTDOCFLAGS", "-D warnings"),
    )
}
