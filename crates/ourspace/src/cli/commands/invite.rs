//! `ourspace invite`: shows the user's invite link and its QR code.

use std::{path::PathBuf, process::ExitCode};

use clap::Args;
use ourspace_daemon::{control, invite_link};
use ourspace_node::sync::connectivity::Invite;
use ourspace_web::responses::Invitation;

use super::{Outcome, invitation};
use crate::cli::{context::Context, format::push, qr};

#[derive(Debug, Args)]
#[command(after_help = "\
With no subcommand, shows your public link, with which anyone can follow you or ask to be friends.

Examples:
  ourspace invite create
  ourspace invite --qr invite.png")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<invitation::Action>,
    /// Save the invite link as a QR code (.svg or .png)
    #[arg(long, value_name = "FILE")]
    qr: Option<PathBuf>,
    /// Print the public link with your name and how to get started
    #[arg(long)]
    text: bool,
}

/// Shows the link, and whether it works outside the local network.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if let Some(action) = &arguments.action {
        return invitation::run(action, context);
    }
    let node = context.read_only_node()?;
    let network = control::network(&context.home)?;
    let link = invite_link::of(node.account(), &network).to_string();
    let invite = node.names().named_invite(
        Invite::new(link, network.connectivity.reach).with_mirrors(&network.mirrors),
    )?;
    let link = &node
        .snapshot()?
        .web_links(node.account())?
        .invite(&invite.invite.link);
    let picture = qr::show(link, arguments.qr.as_deref())?;
    let mut text = format!(
        "{picture}{link}\n{}",
        ourspace_web::Explain::english().invite(&invite.invite)
    );
    if let Some(name) = &invite.name {
        push(
            &mut text,
            format_args!(
                "\nPeople can also follow you by your name: {}",
                name.display()
            ),
        );
    }
    let invitation = ourspace_web::Explain::english().invitation(&node, link)?;
    let value = Invitation {
        invite: &invite,
        url: link,
        text: &invitation,
    };
    context
        .output
        .answer(&value, if arguments.text { &invitation } else { &text })?;
    Ok(ExitCode::SUCCESS)
}
