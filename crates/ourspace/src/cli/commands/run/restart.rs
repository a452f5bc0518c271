//! Restarts the node when the clock is set back.
//!
//! The deadlines of its services are wall-clock times, so polls, retries and reconnections would
//! stall until the clock had caught up. The process replaces itself, and keeps its link.

use std::{
    env,
    hash::{DefaultHasher, Hash as _, Hasher as _},
    path::Path,
    process::Command,
};

use ourspace_platform::process::replace;

use crate::failure::Failure;

/// Holds `HASH:PORT`. The hash of the arguments keeps child processes, which inherit it, from taking it for theirs.
const VARIABLE: &str = "OURSPACE_RESTARTED";

/// The app's port before the restart; `None` on the first start.
pub(super) fn previous_port() -> Option<u16> {
    let value = env::var(VARIABLE).ok()?;
    value
        .strip_prefix(&format!("{}:", arguments_hash()))?
        .parse()
        .ok()
}

/// Replaces this process. It returns only if that fails.
pub(super) fn exec(program: &Path, app_port: u16) -> Failure {
    tracing::warn!("the clock was set back; restarting the node");
    let error = replace(
        Command::new(program)
            .args(env::args_os().skip(1))
            .env(VARIABLE, format!("{}:{app_port}", arguments_hash())),
    );
    Failure::refused(format!("could not restart the node: {error}"))
}

fn arguments_hash() -> u64 {
    let mut hasher = DefaultHasher::new();
    env::args_os()
        .skip(1)
        .for_each(|argument| argument.hash(&mut hasher));
    hasher.finish()
}
