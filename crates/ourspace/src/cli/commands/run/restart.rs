//! Restarts the node when the clock is set back.
//!
//! The deadlines of its services are wall-clock times, so polls, retries and reconnections would
//! stall until the clock had caught up. The process replaces itself, and keeps its ID and its link.

use std::{
    env,
    os::unix::process::CommandExt as _,
    path::Path,
    process::{self, Command},
};

use crate::failure::Failure;

/// Holds `PID:PORT`. The ID keeps child processes, which inherit it, from taking it for theirs.
const VARIABLE: &str = "OURSPACE_RESTARTED";

/// The app's port before the restart; `None` on the first start.
pub(super) fn previous_port() -> Option<u16> {
    let value = env::var(VARIABLE).ok()?;
    value
        .strip_prefix(&format!("{}:", process::id()))?
        .parse()
        .ok()
}

/// Replaces this process. It returns only if that fails.
pub(super) fn exec(program: &Path, app_port: u16) -> Failure {
    tracing::warn!("the clock was set back; restarting the node");
    let error = Command::new(program)
        .args(env::args_os().skip(1))
        .env(VARIABLE, format!("{}:{app_port}", process::id()))
        .exec();
    Failure::refused(format!("could not restart the node: {error}"))
}
