//! `cargo xtask compat [PROGRAM]`: compatibility with the released version.
//!
//! Runs a released node and a current one that follow each other, then checks that the
//! release's own programs (CLI, benchmarks, simulator, fuzz targets) compile unchanged against
//! today's libraries. Without `PROGRAM`, the released binary is built from git history.

use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
    process::ExitCode,
};

use anyhow::{Context as _, Result, bail};

use crate::{
    nextest::{self, Nextest},
    run,
};

/// The commit of release 0.1.0.
const RELEASE: &str = "1cd73cb";

/// Where the tests find the released binary.
const VARIABLE: &str = "OURSPACE_RELEASED";

/// The release's programs, which only use the libraries' public items.
const PROGRAMS: [&str; 4] = ["crates/ourspace", "benches", "sim", "fuzz"];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    let cache = run::cache()?.join(format!("release-{RELEASE}"));
    let program = match arguments {
        [] => build_release(&cache)?,
        [program] => fs::canonicalize(program).with_context(|| format!("cannot find {program}"))?,
        _ => bail!("usage: cargo xtask compat [PROGRAM]"),
    };
    let mut tests = Nextest::find_or_build()?.run("compat");
    let counts = nextest::run_counted(tests.env(VARIABLE, program), "compat")?;
    if counts.failed > 0 {
        bail!("{} compatibility tests failed", counts.failed);
    }
    check_public_api(&cache)?;
    println!("compatible with {RELEASE}: {} tests passed", counts.passed);
    Ok(ExitCode::SUCCESS)
}

/// Builds the released binary, once.
fn build_release(cache: &Path) -> Result<PathBuf> {
    let program = cache.join("ourspace");
    if program.exists() {
        return Ok(program);
    }
    let source = cache.join("source");
    extract(&source, &[])?;
    println!("building {RELEASE} into {} (once)", cache.display());
    let mut cargo = run::cargo();
    cargo.args(["build", "--quiet", "--locked", "--package", "ourspace"]);
    run::succeed(cargo.args(["--target-dir", "target"]).current_dir(&source))?;
    fs::rename(source.join("target/debug/ourspace"), &program)?;
    fs::remove_dir_all(source)?;
    Ok(program)
}

/// Type-checks the release's programs in a workspace whose libraries are today's.
fn check_public_api(cache: &Path) -> Result<()> {
    let (root, workspace) = (run::root(), cache.join("workspace"));
    extract(&workspace, &PROGRAMS)?;
    for name in ["Cargo.toml", "Cargo.lock"] {
        fs::copy(root.join(name), workspace.join(name))?;
    }
    for folder in ["", "crates"] {
        for entry in fs::read_dir(root.join(folder))? {
            let path = Path::new(folder).join(entry?.file_name());
            let skipped = path == Path::new("target") || path == Path::new(".git");
            if !skipped && !workspace.join(&path).exists() {
                symlink(root.join(&path), workspace.join(&path))?;
            }
        }
    }
    println!("compiling the programs of {RELEASE} against today's libraries");
    let mut cargo = run::cargo();
    cargo.args(["check", "--quiet", "--workspace", "--exclude", "xtask"]);
    cargo.arg("--target-dir").arg(cache.join("target"));
    run::succeed(cargo.current_dir(workspace))
}

/// Replaces `folder` with these paths of the release, or with all of it.
fn extract(folder: &Path, paths: &[&str]) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)?;
    let archive = folder.with_extension("tar");
    let mut git = run::command("git");
    git.args(["archive", "--output"]).arg(&archive);
    run::succeed(git.arg(RELEASE).args(paths))
        .context("the release is not in this clone: run `git fetch --unshallow`")?;
    run::succeed(
        run::command("tar")
            .arg("-xf")
            .arg(&archive)
            .current_dir(folder),
    )?;
    Ok(fs::remove_file(archive)?)
}
