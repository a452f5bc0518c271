//! `ourspace held`: reviews what a restored data directory was about to send.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::api::{HeldItem, NOT_CAUGHT_UP};

use super::{Outcome, message::format::lines};
use crate::cli::{context::Context, format::harmless};

#[derive(Debug, Args)]
#[command(after_help = "\
A backup or a copy of your data directory may have messages, cross-posts, scheduled articles and
payments that you have canceled since. They wait here until you send or discard them.
So does a friends-only post while this device cannot reach your mirror or your other devices.

Examples:
  ourspace held
  ourspace held send --all")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Send an item, or schedule an article again
    #[command(after_help = "Examples:\n  ourspace held send --all")]
    Send(Selection),
    /// Do not send an item. A message or a post is deleted, and an article stays a draft
    #[command(after_help = "Examples:\n  ourspace held discard --all")]
    Discard(Selection),
    /// Stop waiting for newer posts, if you are sure that this copy lacks none
    #[command(after_help = "Examples:\n  ourspace held resume")]
    Resume,
}

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct Selection {
    /// The item's ID
    id: Option<String>,
    /// Every item
    #[arg(long)]
    all: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if matches!(arguments.action, Some(Action::Send(_))) {
        let items = context.read_only_node()?.held().list()?.items;
        // The user sends it in any case.
        if items.iter().any(|one| one.kind == "post") && !matches!(context.catch_up(), Ok(None)) {
            context.output.say(format_args!("warning: {NOT_CAUGHT_UP}"));
        }
    }
    let node = context.node()?;
    match &arguments.action {
        Some(Action::Send(which)) => node.held().send(which.id.as_deref())?,
        Some(Action::Discard(which)) => node.held().discard(which.id.as_deref())?,
        Some(Action::Resume) => node.held().resume()?,
        None => {}
    }
    let view = node.held().list()?;
    let mut text = lines(&view.items, describe, "nothing is waiting for review");
    if view.paused {
        text += "\nsending is paused until your node has caught up; `ourspace held resume` stops waiting";
    }
    context.output.answer(&view, text)?;
    Ok(ExitCode::SUCCESS)
}

fn describe(one: &HeldItem) -> String {
    let head = format!(
        "{}  {}  {}  {}",
        one.id,
        one.date,
        one.kind,
        harmless(&one.to)
    );
    format!("{}\n  {}", head.trim_end(), harmless(&one.text))
}
