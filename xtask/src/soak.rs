//! `cargo xtask soak`: tests at sizes that the door has no time for. Kills of the store alone, and of
//! nodes that post and follow each other; large trees to and from stock IPFS nodes.

use std::process::ExitCode;

use anyhow::Result;

use crate::{nextest::Nextest, no_arguments, peers::Peers, run};

/// Which test binary, and the variable that makes it do more.
const SOAKS: [(&str, (&str, &str)); 3] = [
    ("binary(crash)", ("OURSPACE_SOAK_KILLS", "1000")),
    ("binary(nodes_killed)", ("OURSPACE_SOAK_KILLS", "60")),
    ("binary(peers_bitswap)", ("OURSPACE_SOAK_TREES", "1")),
];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    no_arguments(arguments)?;
    let peers = Peers::install()?;
    for (which, (variable, value)) in SOAKS {
        let mut tests = Nextest::find_or_build()?.run();
        tests
            .args(["--workspace", "--profile", "soak"])
            .args(["--no-capture", "-E", which])
            .env(variable, value);
        peers.lend(&mut tests)?;
        run::succeed(&mut tests)?;
    }
    Ok(ExitCode::SUCCESS)
}
