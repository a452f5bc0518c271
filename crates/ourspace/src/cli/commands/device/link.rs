//! `ourspace device link`: shows the QR code that links a phone.

use std::{path::PathBuf, process::ExitCode, thread::sleep, time::Duration};

use clap::Args;
use ourspace_platform::task::block_on;

use super::{super::Outcome, add};
use crate::cli::{context::Context, qr};

const POLL_INTERVAL: Duration = Duration::from_secs(1);

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace device link
  ourspace device link --status --json

It needs a running node, and a mirror that offers the browser app. On a terminal, it waits for the
phone. A script gets the phone's address from --status, and passes it to `ourspace device add`.")]
pub(super) struct Arguments {
    /// Show which phone has used the last link, instead of making a new one
    #[arg(long)]
    status: bool,
    /// Save the link as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
}

pub(super) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let link = node.phone_link();
    let view = match arguments.status {
        true => block_on(link.sync())?,
        false => block_on(link.create())?,
    };
    let text = match view.device {
        Some(device) if view.linked => format!("linked {device}"),
        Some(device) => {
            format!("A phone is waiting. Authorize it with: ourspace device add {device}")
        }
        None => qr::show(&view.link, arguments.qr.as_deref())? + &view.link,
    };
    context.output.answer(&view, text)?;
    if arguments.status {
        return Ok(ExitCode::SUCCESS);
    }
    context.output.say("Open it on your phone within 10 minutes. Your mirror will learn your friends and contacts.");
    if !context.can_ask() {
        context
            .output
            .say("Then run: ourspace device link --status");
        return Ok(ExitCode::SUCCESS);
    }
    loop {
        sleep(POLL_INTERVAL);
        if let Some(device) = block_on(link.sync())?.device {
            return add::add(&add::AddArguments::of(device), context);
        }
    }
}
