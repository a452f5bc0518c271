//! `ourspace stop`: shuts down the running node.

use std::process::ExitCode;

use clap::Args;
use ourspace_daemon::{
    control::{Client, Request, UNRESPONSIVE},
    setup_lock::SetupLock,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{context::Context, launch},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
Your posts are delivered only while the node runs. An installed service starts it again at login.

Examples:
  ourspace stop")]
pub(crate) struct Arguments {}

#[derive(Serialize, JsonSchema)]
pub(super) struct Answer {
    /// Whether it ran before.
    stopped: bool,
}

pub(crate) fn run(context: &Context) -> Outcome {
    let home = &context.home;
    if matches!(Client::connect(home), Ok(Some(node)) if node.is_suspended()) {
        return Err(Failure::refused(UNRESPONSIVE));
    }
    let stopped = launch::link(home).is_some();
    if let Some((process, _)) = SetupLock::holder(home) {
        ourspace_platform::process::terminate(process)?;
    }
    // A node that is starting has no control socket yet, and one that stops may not answer.
    let gone = launch::poll(|| {
        if let Ok(Some(mut node)) = Client::connect(home) {
            drop(node.one(&Request::Stop));
        }
        launch::link(home).is_none().then_some(())
    });
    gone.ok_or_else(|| Failure::refused("the node did not stop; press Ctrl-C where it runs"))?;
    let text = if stopped {
        "stopped the node"
    } else {
        "the node is not running"
    };
    context.output.done(&Answer { stopped }, text)?;
    Ok(ExitCode::SUCCESS)
}
