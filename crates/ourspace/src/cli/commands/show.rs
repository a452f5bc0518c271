//! `ourspace show`: prints items with all known details.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::reading::item_ref;

use super::Outcome;
use crate::cli::{context::Context, format};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace show k3qx
  ourspace show ourspace:0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266/k3qxw2plmna4tz7c --json")]
pub(crate) struct Arguments {
    /// Post IDs (at least the first 4 characters), ourspace:ADDRESS/ID links or page URLs
    #[arg(required = true, value_name = "POST")]
    items: Vec<String>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let mut items = Vec::with_capacity(arguments.items.len());
    for name in &arguments.items {
        let (account, id) = item_ref::item(node.home(), &node.complete_url(name)?)?;
        let snapshot = node.snapshot()?;
        if let Some(item) = snapshot.item(account, id)? {
            items.push(snapshot.details(account, &item)?);
        }
    }
    context
        .output
        .answer(&items, format::items(&format::readable(&items)))?;
    Ok(ExitCode::SUCCESS)
}
