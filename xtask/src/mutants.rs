//! `cargo xtask mutants`: puts one bug at a time into `e2ee` and into `protocol`'s verification, and
//! reports those that no test notices. `.cargo/mutants.toml` chooses the code.

use std::{env, process::ExitCode};

use anyhow::Result;

use crate::{nextest::Nextest, run};

const VERSION: &str = "27.1.0";

/// Runs the task. The arguments go to cargo-mutants.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    let mut mutants = run::like_cargo(run::cargo_tool("cargo-mutants", VERSION)?);
    mutants
        .arg("mutants")
        .args(["--package=ourspace-e2ee", "--package=ourspace-protocol"])
        .arg("--output")
        .arg(run::target_dir()?)
        .args(arguments)
        // Each job builds in its own copy of the workspace.
        .env_remove("CARGO_TARGET_DIR")
        .env_remove("CARGO_INCREMENTAL");
    if let Some(folder) = Nextest::find_or_build()?.folder() {
        let path = env::var_os("PATH").unwrap_or_default();
        let folders = env::split_paths(&path).chain([folder.to_owned()]);
        mutants.env("PATH", env::join_paths(folders)?);
    }
    run::succeed(&mut mutants)?;
    Ok(ExitCode::SUCCESS)
}
