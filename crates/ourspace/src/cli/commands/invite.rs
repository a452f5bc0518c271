//! `ourspace invite`: shows the user's invite link and its QR code.

use std::{
    io::{self, IsTerminal as _},
    path::PathBuf,
    process::ExitCode,
};

use clap::Args;
use ourspace_media::Qr;
use ourspace_node::connectivity::Invite;

use super::Outcome;
use crate::{
    cli::{context::Context, qr},
    daemon::{control, invite_link},
};

/// What it takes.
#[derive(Debug, Args)]
#[command(after_help = "\
To follow you, a friend runs `ourspace follow LINK`, or pastes or scans it under People.

Examples:
  ourspace invite
  ourspace invite --qr invite.png")]
pub(crate) struct Arguments {
    /// Save the invite link as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
}

/// Shows the link, and whether it works outside the local network.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let account = context.open_reader()?.account()?;
    let network = control::network(&context.home)?;
    let link = invite_link::of(account, &network).to_string();
    let invite = Invite::new(link, network.connectivity.reach);
    let code = Qr::of(&invite.link)?;
    if let Some(path) = &arguments.qr {
        qr::write(&code, path)?;
    }
    let picture = match io::stdout().is_terminal() {
        true => code.terminal(),
        false => String::new(),
    };
    let scope = ourspace_web::Explain::english().invite(invite.reach);
    let text = format!("{picture}{}\n{scope}", invite.link);
    context.output.answer(&invite, text)?;
    Ok(ExitCode::SUCCESS)
}
