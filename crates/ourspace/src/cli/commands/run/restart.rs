//! Restarts the node when the clock is set back.
//!
//! The deadlines of its services are wall-clock times, so polls, retries and reconnections would
//! stall until the clock had caught up. The process replaces itself, and keeps its ID and its link.

use std::{
    env,
    os::unix::process::CommandExt as _,
    process::{self, Command},
    time::Duration,
};

use ourspace_protocol::time::Millis;
use tokio_util::sync::CancellationToken;

use crate::{clock, failure::Failure};

/// Holds `PID:PORT`. The ID keeps child processes, which inherit it, from taking it for theirs.
const VARIABLE: &str = "OURSPACE_RESTARTED";
const CHECK_INTERVAL: Duration = Duration::from_secs(5);
/// A smaller step is waited out.
const TOLERANCE: Millis = 60_000;

/// The app's port before the restart; `None` on the first start.
pub(super) fn previous_port() -> Option<u16> {
    let value = env::var(VARIABLE).ok()?;
    value
        .strip_prefix(&format!("{}:", process::id()))?
        .parse()
        .ok()
}

/// Stops the node when the clock is set back, and returns the command that starts it again.
/// `None` if something else stops it first.
pub(super) async fn stop_when_needed(app_port: u16, stop: CancellationToken) -> Option<Command> {
    // Read first, because an upgrade unlinks the running program.
    let program = env::current_exe().ok()?;
    let mut latest = clock::now();
    while clock::now() + TOLERANCE >= latest {
        latest = latest.max(clock::now());
        stop.run_until_cancelled(tokio::time::sleep(CHECK_INTERVAL))
            .await?;
    }
    tracing::warn!("the clock was set back; restarting the node");
    stop.cancel();
    let mut command = Command::new(program);
    command
        .args(env::args_os().skip(1))
        .env(VARIABLE, format!("{}:{app_port}", process::id()));
    Some(command)
}

/// Replaces this process. It returns only if that fails.
pub(super) fn exec(mut command: Command) -> Failure {
    Failure::refused(format!("could not restart the node: {}", command.exec()))
}
