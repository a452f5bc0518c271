//! Kubo and cargo-deny from conda-forge, where `micromamba` is on `PATH`. Without it the lab tests
//! use Kubo 0.22 from PyPI, and cargo-deny is built from source.

use std::{
    env, fs,
    path::{Path, PathBuf},
};

use anyhow::Result;

use super::{Part, install, own_folder, pin};
use crate::run;

/// The `ipfs` program for the lab tests. Set it to nothing to test with Kubo 0.22.
pub(super) const VARIABLE: &str = "OURSPACE_KUBO";
const PIN: &str = "conda-kubo.txt";
const DENY_PIN: &str = "conda-deny.txt";

/// Installs Kubo if possible, and returns its program.
pub(super) fn kubo() -> Result<Option<PathBuf>> {
    if let Some(named) = env::var_os(VARIABLE) {
        return Ok(Some(named.into()));
    }
    if run::find("micromamba").is_none() {
        println!("  no micromamba on PATH: the lab uses Kubo 0.22");
        return Ok(None);
    }
    let parts = [Part::new(
        "conda",
        "Kubo from conda-forge",
        "110 MB on disk",
        &[PIN],
        |folder| create(folder, PIN),
    )?];
    let folder = own_folder(&parts)?;
    if let Err(error) = install(&parts, &folder) {
        println!("  {error:#}: the lab uses Kubo 0.22");
        return Ok(None);
    }
    println!("  for the lab: {}", parts[0].versions());
    Ok(Some(folder.join("conda/bin/ipfs")))
}

/// Installs cargo-deny, and returns its program.
pub(crate) fn cargo_deny() -> Result<PathBuf> {
    let parts = [Part::new(
        "conda",
        "cargo-deny",
        "30 MB on disk",
        &[DENY_PIN],
        |folder| {
            if run::find("micromamba").is_some() {
                return create(folder, DENY_PIN);
            }
            let package = fs::read_to_string(pin(DENY_PIN))?.replace("==", "@");
            let mut cargo = run::cargo();
            cargo.args(["install", "--quiet", "--locked", package.trim(), "--root"]);
            run::succeed(cargo.arg(folder.join("conda")))
        },
    )?];
    let folder = own_folder(&parts)?;
    install(&parts, &folder)?;
    Ok(folder.join("conda/bin/cargo-deny"))
}

/// Installs actionlint and the ntfy server, and returns their folder.
pub(crate) fn platform_tools() -> Result<PathBuf> {
    const PIN: &str = "conda-platforms.txt";
    let parts = [Part::new(
        "conda",
        "actionlint and ntfy, with micromamba",
        "100 MB on disk",
        &[PIN],
        |folder| create(folder, PIN),
    )?];
    let folder = own_folder(&parts)?;
    install(&parts, &folder)?;
    Ok(folder.join("conda/bin"))
}

/// Installs Binaryen, and returns the folder of its programs.
pub(crate) fn binaryen() -> Result<PathBuf> {
    const PIN: &str = "conda-binaryen.txt";
    let parts = [Part::new(
        "conda",
        "Binaryen, with micromamba",
        "60 MB on disk",
        &[PIN],
        |folder| create(folder, PIN),
    )?];
    let folder = own_folder(&parts)?;
    install(&parts, &folder)?;
    Ok(folder.join("conda/bin"))
}

pub(super) fn create(folder: &Path, packages: &str) -> Result<()> {
    let prefix = folder.join("conda");
    if prefix.exists() {
        fs::remove_dir_all(&prefix)?;
    }
    let mut create = run::command("micromamba");
    create.args([
        "create",
        "-q",
        "-y",
        "--override-channels",
        "-c",
        "conda-forge",
        "-p",
    ]);
    run::quietly(create.arg(prefix).arg("--file").arg(pin(packages)))
}
