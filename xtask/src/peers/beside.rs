//! Peers needed by a single benchmark. They are installed on demand in a separate directory, so
//! that other tasks need not download them.

use std::process::Command;

use anyhow::Result;

use super::{Part, debian, install, npm, own_folder, pypi};

/// Environment variable through which a benchmark finds its peers.
const VARIABLE: &str = "OURSPACE_BENCH_PEERS";

/// The peers that a benchmark needs in addition to those of the tests.
pub(super) fn parts(bench: &str) -> Result<Vec<Part>> {
    match bench {
        "chats" => Ok(vec![pypi::matrix()?]),
        "ingest" => Ok(vec![pypi::ingest()?, npm::ingest()?]),
        "pages" | "website" => Ok(vec![npm::lighthouse()?]),
        _ => Ok(Vec::new()),
    }
}

/// Installs a benchmark's peers and passes their directory to `command`.
pub(crate) fn lend(bench: &str, command: &mut Command) -> Result<()> {
    if bench == "networks" {
        return super::servers::lend(command);
    }
    if bench == "website" {
        debian::require(&[debian::program("hugo", "0.111", "hugo")])?;
    }
    let parts = parts(bench)?;
    if parts.is_empty() {
        return Ok(());
    }
    let folder = own_folder(&parts)?;
    for part in &parts {
        println!("beside {} ({})", part.versions(), part.size);
    }
    install(&parts, &folder)?;
    command.env(VARIABLE, folder);
    Ok(())
}
