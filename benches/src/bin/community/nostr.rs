//! The same community as a group on nostr-sdk's relay.

use std::{
    env,
    path::Path,
    process::{Command, Stdio},
};

use anyhow::{Context as _, Result, ensure};
use ourspace_bench::line;

use super::Size;

pub(super) fn measure(folder: &Path, size: Size) -> Result<()> {
    let peers = env::var_os("OURSPACE_PEERS").context("run it with `cargo xtask bench`")?;
    let output = Command::new(Path::new(&peers).join("venv-nostr/bin/python"))
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("peers/community_nostr.py"))
        .arg(folder.join("nostr"))
        .args([
            size.members.to_string(),
            size.online.to_string(),
            size.posts.to_string(),
        ])
        .stderr(Stdio::inherit())
        .output()?;
    ensure!(output.status.success(), "the Nostr relay has failed");
    let figures: Vec<(String, f64, String)> = serde_json::from_slice(&output.stdout)?;
    for (what, figure, unit) in figures {
        line(&format!("Nostr: {what}"), figure, &unit, None);
    }
    Ok(())
}
