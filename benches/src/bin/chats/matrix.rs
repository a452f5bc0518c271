//! The same measurements of an encrypted room on Synapse.

use std::{
    env,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::line;

pub(super) fn measure(folder: &Path, members: usize) -> Result<()> {
    let peers = env::var_os("OURSPACE_BENCH_PEERS").context("run it with `cargo xtask bench`")?;
    let output = Command::new(Path::new(&peers).join("venv/bin/python"))
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("peers/chats_matrix.py"))
        .arg(folder)
        .arg(members.to_string())
        .stderr(Stdio::inherit())
        .output()?;
    ensure!(output.status.success(), "Synapse has failed");
    let figures: Vec<(String, f64, String)> = serde_json::from_slice(&output.stdout)?;
    for (what, figure, unit) in figures {
        line(&format!("Synapse: {what}"), figure, &unit, None);
    }
    Ok(())
}
