//! `ourspace held`: reviews what waits to be sent.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::api::{HeldError, HeldItem, Intent};

use super::{Outcome, message::format::lines};
use crate::cli::{context::Context, format::harmless, gate::Anyway};

#[derive(Debug, Args)]
#[command(after_help = "\
A backup or a copy of your data directory may have messages, cross-posts, scheduled articles and
payments that you have canceled since. They wait here until you send or discard them.
Encrypted posts and bans wait here too while this device cannot check who has joined or been removed.
Those go by themselves.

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
    if let Some(Action::Send(which)) = &arguments.action {
        let mut items = context.read_only_node()?.held().list()?.items;
        items.retain(|one| which.id.as_ref().is_none_or(|id| *id == one.id));
        // Asking first sends them safely, if a source answers after all.
        for one in items.iter().filter(|one| one.waiting.is_some()) {
            let intent = one.id.parse().map(Intent::Send);
            let node = intent.map(|intent| context.gated_node(intent, Anyway::default()));
            if let Ok(node) = node {
                match node?.held().send(Some(&one.id)) {
                    Err(HeldError::NotFound) => {}
                    result => result?,
                }
            }
        }
        if items.is_empty() || items.iter().any(|one| one.waiting.is_none()) {
            context.node()?.held().send(which.id.as_deref())?;
        }
    }
    let node = context.node()?;
    match &arguments.action {
        Some(Action::Discard(which)) => node.held().discard(which.id.as_deref())?,
        Some(Action::Resume) => node.held().resume()?,
        Some(Action::Send(_)) | None => {}
    }
    let view = node.held().list()?;
    let mut text = lines(&view.items, describe, "nothing is waiting to be sent");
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
    let why = one.problem.as_deref().or(one.waiting);
    let why = why.map(|why| format!("\n  not sent yet: {}", harmless(why)));
    let text = format!("{}\n  {}", head.trim_end(), harmless(&one.text));
    text.trim_end().to_owned() + &why.unwrap_or_default()
}
