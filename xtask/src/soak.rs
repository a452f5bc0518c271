//! `cargo xtask soak`: tests at sizes that are too slow for CI. Kills the store, and nodes that
//! post and follow each other; exchanges large trees with stock IPFS nodes.

use std::process::ExitCode;

use anyhow::Result;

use crate::{
    nextest::Nextest,
    no_arguments,
    peers::{Peers, Tier},
    run,
};

/// Which tests, and the variable that makes it do more.
const SOAKS: [(&str, (&str, &str)); 3] = [
    ("test(/^crash::/)", ("OURSPACE_SOAK_KILLS", "1000")),
    (
        "test(/::nodes_killed_slow::/)",
        ("OURSPACE_SOAK_KILLS", "60"),
    ),
    (
        "test(/^peers_bitswap_slow::/)",
        ("OURSPACE_SOAK_TREES", "1"),
    ),
];

/// Runs the task.
pub(crate) fn run(arguments: &[String]) -> Result<ExitCode> {
    no_arguments(arguments)?;
    let peers = Peers::install(Tier::Full)?;
    for (which, (variable, value)) in SOAKS {
        let mut tests = Nextest::find_or_build()?.run("soak");
        tests
            .args(["--no-capture", "-E", which])
            .env(variable, value);
        peers.lend(&mut tests)?;
        run::succeed(&mut tests)?;
    }
    Ok(ExitCode::SUCCESS)
}
