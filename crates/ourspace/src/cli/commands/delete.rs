//! `ourspace delete`: deletes items from the user's feed.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::reading::item_ref;
use ourspace_protocol::{account::Account, dag::Cid, feed::model::ItemId, time::Millis};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{context::Context, format, prompt},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace delete k3qx
  ourspace delete k3qxw2pl 2mpa44xt --yes

Deleting is permanent. Your followers' nodes remove the post when they next sync, but
copies that people have saved may remain.")]
pub(crate) struct Arguments {
    /// Post IDs, or at least their first 4 characters
    #[arg(required = true, value_name = "POST")]
    items: Vec<String>,
    /// Don't ask for confirmation
    #[arg(long)]
    yes: bool,
}

#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Deleted {
    /// The account whose feed they were in (EIP-55).
    account: Account,
    /// The deleted items.
    ids: Vec<ItemId>,
    /// The feed's root after the deletion.
    root: Cid,
    /// When that version of the feed was signed, in Unix milliseconds.
    timestamp: Millis,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let reader = context.read_only_node()?;
    let account = reader.account();
    let mut ids: Vec<ItemId> = Vec::with_capacity(arguments.items.len());
    for name in &arguments.items {
        let id = item_ref::own_item(reader.home(), name)?;
        if !ids.contains(&id) {
            ids.push(id);
        }
    }
    if !arguments.yes {
        if !context.can_ask() {
            return Err(Failure::usage(
                "cannot ask for confirmation in non-interactive mode: add --yes",
            ));
        }
        for id in &ids {
            let snapshot = reader.snapshot()?;
            if let Some(item) = snapshot.view(snapshot.author_of(*id)?, *id)? {
                context.output.say(format::item(&item));
            }
        }
        let question = match ids.len() {
            1 => "Permanently delete this post? Copies that others made may remain.".to_owned(),
            n => format!("Permanently delete these {n} posts? Copies that others made may remain."),
        };
        if !prompt::yes(&question)? {
            return Err(Failure::refused("canceled; nothing was deleted"));
        }
    }
    drop(reader);
    let published = context.signing_node()?.delete(&ids)?;
    let names: Vec<String> = ids.iter().map(ToString::to_string).collect();
    let text = format!(
        "deleted {}; copies that others made may remain",
        names.join(", ")
    );
    let answer = Deleted {
        account,
        ids,
        root: published.root,
        timestamp: published.timestamp,
    };
    context.output.done(&answer, &text)?;
    Ok(ExitCode::SUCCESS)
}
