//! The Bluesky and Mastodon servers of `cargo xtask test --full`. Nothing is installed system-wide.

use std::{fs, path::Path, process::Command};

use anyhow::{Context as _, Result};

use super::{Part, conda, folder, install, npm, own_folder, parts, pin};
use crate::run;

const DEV_ENV: [&str; 3] = [
    "peers/bluesky/package.json",
    "peers/bluesky/package-lock.json",
    ".npmrc",
];
const DATABASES: &str = "conda-bluesky.txt";
/// It names a suite, because Debian replaces versions in place. snac 2.75 cannot delete a status.
const SNAC: &str = "debian-snac.txt";

/// Installs the servers, and passes their folder to `command` as `OURSPACE_SERVERS`.
pub(crate) fn lend(command: &mut Command) -> Result<()> {
    let parts = [
        Part::new(
            "dev-env",
            "Bluesky's dev-env",
            "500 MB on disk",
            &DEV_ENV,
            dev_env,
        )?,
        Part::new(
            "conda",
            "PostgreSQL and Redis, with micromamba",
            "200 MB on disk",
            &[DATABASES],
            |folder| conda::create(folder, DATABASES),
        )?,
        Part::new("snac", "snac from Debian", "1 MB on disk", &[SNAC], snac)?,
    ];
    let folder = own_folder(&parts)?;
    install(&parts, &folder)?;
    command.env("OURSPACE_SERVERS", folder);
    Ok(())
}

fn dev_env(into: &Path) -> Result<()> {
    npm::modules_of(&into.join("node"), &DEV_ENV)?;
    let node = folder(&parts()?)?.join("node22");
    let modules = into.join("node/node_modules");
    let mut build = run::command(node.join("bin/node"));
    build
        .arg(modules.join("node-gyp/bin/node-gyp.js"))
        .args(["rebuild", "--release", "--silent", "--nodedir"])
        .arg(node);
    run::quietly(
        build
            .envs([("CFLAGS", "-O0"), ("CXXFLAGS", "-O0")])
            .current_dir(modules.join("better-sqlite3")),
    )
}

/// Downloads the package from the system's Debian mirror, with package lists of its own.
fn snac(into: &Path) -> Result<()> {
    let pinned = fs::read_to_string(pin(SNAC))?;
    let work = into.join("apt");
    let (package, suite) = pinned
        .trim()
        .split_once("==")
        .context("expected PACKAGE==SUITE")?;
    let sources = run::output(run::command("apt-get").args([
        "indextargets",
        "--no-release-info",
        "--format",
        "$(REPO_URI)",
    ]))?;
    let mirror = sources
        .lines()
        .find(|url| url.ends_with("/debian/"))
        .context("no Debian mirror is configured")?;
    fs::create_dir_all(work.join("lists/partial"))?;
    fs::write(
        work.join("sources.list"),
        format!("deb {mirror} {suite} main\n"),
    )?;
    for action in [&["update"][..], &["download", package]] {
        let mut apt = run::command("apt-get");
        for (option, name) in [
            ("Etc::SourceList", "sources.list"),
            ("Etc::SourceParts", "lists/partial"),
            ("State::Lists", "lists"),
            ("Cache", ""),
        ] {
            apt.arg("-o")
                .arg(format!("Dir::{option}={}", work.join(name).display()));
        }
        run::quietly(apt.arg("-qq").args(action).current_dir(&work))?;
    }
    run::quietly(
        run::command("sh")
            .args(["-c", "dpkg -x ./*.deb ../snac"])
            .current_dir(&work),
    )?;
    Ok(fs::remove_dir_all(work)?)
}
