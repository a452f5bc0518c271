//! `ourspace publish`: announces the latest version of the feed again.

use std::process::ExitCode;

use clap::Args;
use ourspace_daemon::control::Request;
use ourspace_node::identity::restore_guard;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Outcome, peers::node};
use crate::cli::context::Context;

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace publish
  ourspace publish --as-here   (after a restore, if the backup is up to date)")]
pub(crate) struct Arguments {
    /// After a restore, continue from the backup and stop waiting for newer posts
    #[arg(long)]
    as_here: bool,
}

/// The JSON output.
#[derive(Debug, Serialize, Deserialize, JsonSchema)]
pub(super) struct Answer {
    /// Number of peers that stored the record.
    holders: usize,
    /// Number of nodes that were asked to store it.
    asked: usize,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if arguments.as_here {
        restore_guard::resume(&context.open()?)?;
    }
    let mut node = node(context)?;
    node.one(&Request::Changed)?;
    let answer: Answer = serde_json::from_value(node.one(&Request::Publish)?)?;
    let text = match answer.asked {
        0 => "no peers available to store your signed record yet".to_owned(),
        asked => format!(
            "{} of {asked} peers that answered stored your latest signed record",
            answer.holders
        ),
    };
    context.output.done(&answer, &text)?;
    Ok(ExitCode::SUCCESS)
}
