//! `cargo xtask compat [PROGRAM...]`: compatibility with the released versions.
//!
//! For each release, runs a released node and a current one that follow each other, then checks
//! that the release's own programs (CLI, benchmarks, simulator, fuzz targets) compile unchanged
//! against today's libraries. The binaries are given oldest first; those that are not are built
//! from git history.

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

/// The version and the commit of each release.
const RELEASES: [(&str, &str); 4] = [
    ("0.1.0", "1cd73cb"),
    ("0.2.0", "5c7ebe7"),
    ("0.3.0", "ddb4fe2"),
    ("0.4.0", "d8b7809"),
];

/// Where the tests find the released binary.
const VARIABLE: &str = "OURSPACE_RELEASED";

/// Where the browser tests find the bundle of the last release.
pub(crate) const WEBAPP_VARIABLE: &str = "OURSPACE_RELEASED_WEBAPP";

/// The release's programs, which only use the libraries' public items.
const PROGRAMS: [&str; 4] = ["crates/ourspace", "benches", "sim", "fuzz"];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    if arguments.len() > RELEASES.len() {
        bail!(
            "usage: cargo xtask compat [PROGRAM_0.1.0 [PROGRAM_0.2.0 [PROGRAM_0.3.0 [PROGRAM_0.4.0]]]]"
        );
    }
    for (at, (version, commit)) in RELEASES.into_iter().enumerate() {
        let cache = run::cache()?.join(format!("release-{commit}"));
        let program = match arguments.get(at) {
            Some(path) => fs::canonicalize(path).with_context(|| format!("cannot find {path}"))?,
            None => build_release(commit, &cache)?,
        };
        let profile = format!("compat-{}", version.replace('.', "-"));
        let mut tests = Nextest::find_or_build()?.run(&profile);
        let counts = nextest::run_counted(tests.env(VARIABLE, program), &profile)?;
        if counts.failed > 0 {
            bail!(
                "{} compatibility tests failed with {version}",
                counts.failed
            );
        }
        check_public_api(commit, &cache)?;
        println!("compatible with {version}: {} tests passed", counts.passed);
    }
    Ok(ExitCode::SUCCESS)
}

/// Builds the released binary, once.
fn build_release(commit: &str, cache: &Path) -> Result<PathBuf> {
    let program = cache.join("ourspace");
    if program.exists() {
        return Ok(program);
    }
    let source = cache.join("source");
    extract(commit, &source, &[])?;
    println!("building {commit} into {} (once)", cache.display());
    let mut cargo = run::cargo();
    cargo.args(["build", "--quiet", "--locked", "--package", "ourspace"]);
    run::succeed(cargo.args(["--target-dir", "target"]).current_dir(&source))?;
    fs::rename(source.join("target/debug/ourspace"), &program)?;
    fs::remove_dir_all(source)?;
    Ok(program)
}

/// The browser app of the last release: the folder in the environment, or else one that is built once.
pub(crate) fn released_webapp() -> Result<PathBuf> {
    if let Some(folder) = std::env::var_os(WEBAPP_VARIABLE) {
        return fs::canonicalize(folder).with_context(|| format!("cannot find {WEBAPP_VARIABLE}"));
    }
    let [.., (_, commit)] = RELEASES;
    let cache = run::cache()?.join(format!("release-{commit}"));
    let bundle = cache.join("webapp");
    if !bundle.exists() {
        let source = cache.join("source");
        extract(commit, &source, &[])?;
        println!("building {commit} into {} (once)", bundle.display());
        let mut cargo = run::cargo();
        cargo.args(["xtask", "webapp"]).current_dir(&source);
        run::succeed(cargo.env("CARGO_TARGET_DIR", source.join("target")))?;
        fs::rename(source.join("target/webapp"), &bundle)?;
        fs::remove_dir_all(source)?;
    }
    Ok(bundle)
}

/// Type-checks the release's programs in a workspace whose libraries are today's.
fn check_public_api(commit: &str, cache: &Path) -> Result<()> {
    let root = run::root();
    let workspace = cache.join("workspace");
    extract(commit, &workspace, &PROGRAMS)?;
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
    println!("compiling the programs of {commit} against today's libraries");
    let mut cargo = run::cargo();
    cargo.args(["check", "--quiet", "--workspace", "--exclude", "xtask"]);
    cargo
        .arg("--target-dir")
        .arg(run::cache()?.join("compat-target"));
    run::succeed(cargo.current_dir(workspace))
}

/// Replaces `folder` with these paths of the release, or with all of it.
fn extract(commit: &str, folder: &Path, paths: &[&str]) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    fs::create_dir_all(folder)?;
    let archive = folder.with_extension("tar");
    let mut git = run::command("git");
    git.args(["archive", "--output"]).arg(&archive);
    run::succeed(git.arg(commit).args(paths))
        .context("the release is not in this clone: run `git fetch --unshallow`")?;
    run::succeed(
        run::command("tar")
            // With the commit's dates, Cargo would take another release's build for up to date.
            .arg("-xmf")
            .arg(&archive)
            .current_dir(folder),
    )?;
    Ok(fs::remove_file(archive)?)
}
