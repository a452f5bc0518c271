//! `ourspace unfollow`: unfollows an account or web feed and drops the local copy.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::api::{Among, FollowTarget};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::cli::context::Context;
use ourspace_node::home::disk::{self, Need};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace unfollow 0x52908400098527886E0F7030069857D2E4169EE7")]
pub(crate) struct Arguments {
    /// Account address, name, display name, handle, invite link or web feed URL
    #[arg(value_name = "ADDRESS|NAME|URL")]
    whom: String,
}

/// The JSON output.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer<'a> {
    /// The account (EIP-55) or web feed that is no longer followed.
    whom: &'a str,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    disk::make_room(&context.home, Need::Delete);
    let foreign = context.read_only_node().ok().and_then(|node| {
        node.snapshot()
            .ok()?
            .followed_foreign(&arguments.whom)
            .ok()?
    });
    let whom = match foreign {
        // The write lock is not held while a server is asked.
        Some(account) => context
            .read_only_node()?
            .unfollow(&FollowTarget::Account(account))?,
        None => {
            let target = context.target_of(&arguments.whom, Among::Follows)?;
            context.signing_node()?.unfollow(&target)?
        }
    }
    .to_string();
    let text = format!("unfollowed {whom} and removed your copy of their feed");
    context.output.done(&Answer { whom: &whom }, &text)?;
    Ok(ExitCode::SUCCESS)
}
