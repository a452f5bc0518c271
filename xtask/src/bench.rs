//! `cargo xtask bench`: runs all benchmarks, or the named ones. They measure the release build, or
//! with `--dev` the one that `cargo run` makes. They receive the arguments after `--`.
//!
//! A benchmark is a binary of `ourspace-bench` or `ourspace-sim`, or a script that drives a browser. It prints
//! its results next to a limit or a third-party baseline.

use std::{path::PathBuf, process::ExitCode};

use anyhow::{Result, ensure};
use cargo_metadata::{Metadata, MetadataCommand};

use crate::{
    peers::{Peers, Tier, beside, debian},
    run, webapp,
};

/// Packages whose binaries are benchmarks.
const PACKAGES: [&str; 2] = ["ourspace-bench", "ourspace-sim"];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    let metadata = MetadataCommand::new()
        .current_dir(run::root())
        .no_deps()
        .exec()?;
    let mut parts = arguments.splitn(2, |argument| argument == "--");
    let own = parts.next().unwrap_or_default();
    let passed_on = parts.next().unwrap_or_default();
    let (is_dev, names) = match own {
        [option, names @ ..] if option == "--dev" => (true, names),
        names => (false, names),
    };
    let benches = chosen(&benches(&metadata), names)?;
    debian::require(debian::BENCHMARKS)?;
    let peers = Peers::install(Tier::Full)?;
    for (package, name) in &benches {
        println!("\n== {name}");
        if package.ends_with(".mjs") {
            webapp::bench(package, is_dev)?;
            continue;
        }
        // It runs Cargo, which would rebuild dependencies because of our package variables.
        let mut bench = run::like_cargo(build(package, name, is_dev)?);
        bench.args(passed_on).env_remove("MALLOC_CONF");
        peers.lend(&mut bench)?;
        beside::lend(name, &mut bench)?;
        run::succeed(&mut bench)?;
    }
    Ok(ExitCode::SUCCESS)
}

/// Builds a benchmark, and returns its path.
fn build(package: &str, name: &str, is_dev: bool) -> Result<PathBuf> {
    let mut cargo = run::cargo();
    cargo.args(["build", "--quiet", "--bin", name]);
    let folder = if is_dev {
        // One package alone has fewer features than the program, and would share none of its build.
        cargo.arg("--workspace");
        "debug"
    } else {
        cargo.args(["--release", "-p", package, "--features", "jemalloc"]);
        "release"
    };
    run::succeed(&mut cargo)?;
    Ok(run::target_dir()?.join(folder).join(name))
}

/// The package or script of each benchmark, and its name.
fn benches(metadata: &Metadata) -> Vec<(String, String)> {
    let packages = metadata.workspace_packages();
    let packages = packages.iter().filter(|package| {
        let name = package.name.as_str();
        PACKAGES.contains(&name)
    });
    packages
        .flat_map(|package| {
            let programs = package.targets.iter().filter(|target| target.is_bin());
            programs.map(|target| (package.name.to_string(), target.name.clone()))
        })
        .chain(webapp::BENCHMARKS.map(|(name, script)| (script.to_owned(), name.to_owned())))
        .collect()
}

fn chosen(benches: &[(String, String)], names: &[String]) -> Result<Vec<(String, String)>> {
    let all: Vec<&str> = benches.iter().map(|(_, name)| name.as_str()).collect();
    for name in names {
        let there = all.contains(&name.as_str());
        ensure!(there, "there is no bench {name}: {}", all.join(", "));
    }
    let wanted = |bench: &&(String, String)| names.is_empty() || names.contains(&bench.1);
    Ok(benches.iter().filter(wanted).cloned().collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn benches_are_chosen_by_name() {
        let all = [("a", "import"), ("a", "verify"), ("b", "simulate")];
        let all = all.map(|(package, name)| (package.to_owned(), name.to_owned()));
        assert_eq!(chosen(&all, &[]).unwrap(), all);
        let one = chosen(&all, &["simulate".to_owned()]).unwrap();
        assert_eq!(one, all[2..]);
        let error = chosen(&all, &["nothing".to_owned()]).unwrap_err();
        assert_eq!(
            error.to_string(),
            "there is no bench nothing: import, verify, simulate"
        );
    }
}
