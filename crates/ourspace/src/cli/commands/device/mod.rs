//! `ourspace device`: manages the devices that may publish for the account.

pub(super) mod add;
pub(super) mod join;
mod link;
pub(super) mod revoke;

use std::{fmt::Write as _, process::ExitCode};

use clap::{Args, Subcommand};
use ourspace_node::account::devices::{self, DeviceApproval, DeviceState, DeviceView};
use ourspace_protocol::account::Account;

use super::Outcome;
use crate::{cli::context::Context, failure::Failure};

const ABOUT: &str = "\
Examples:
  ourspace device list
  ourspace device link                 shows a QR code for your phone
  ourspace device join                 on the new device: shows a link code
  ourspace device add ourspace-join:…  on your existing device: authorizes it
  ourspace device renew
  ourspace device revoke 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266

An authorized device can publish, edit and delete posts for one year. It cannot move funds,
authorize other devices or change the account. Its posts stay valid after it expires.
Revoke a lost or stolen device: even after it expires, a thief could sign backdated posts.";

#[derive(Debug, Args)]
#[command(after_help = ABOUT)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// List your devices
    #[command(after_help = "Examples:
  ourspace device list
  ourspace device list --json

The current device is marked. Devices that this node has not seen yet are not listed.")]
    List,
    /// Authorize a new device using its link code
    Add(add::AddArguments),
    /// Link a phone by showing a QR code
    Link(link::Arguments),
    /// Renew a device authorization for another year
    Renew(add::RenewArguments),
    /// Revoke a device authorization
    Revoke(revoke::Arguments),
    /// Let a device that joined by recovery phrase or backup have your messages
    #[command(
        after_help = "Examples:\n  ourspace device approve 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
    )]
    Approve {
        /// Address of the device
        device: String,
    },
    /// Object to a new device, so that it never gets your message history
    #[command(
        after_help = "Examples:\n  ourspace device deny 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"
    )]
    Deny {
        /// Address of the device
        device: String,
    },
    /// Link this computer to an existing account
    Join(join::Arguments),
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    match &arguments.command {
        Command::List => list(context),
        Command::Approve { device } | Command::Deny { device } => {
            let approved = matches!(arguments.command, Command::Approve { .. });
            context
                .node()?
                .devices()
                .approve(address(device)?, approved)?;
            list(context)
        }
        Command::Add(arguments) => add::add(arguments, context),
        Command::Link(arguments) => link::run(arguments, context),
        Command::Renew(arguments) => add::renew(arguments, context),
        Command::Revoke(arguments) => revoke::run(arguments, context),
        Command::Join(arguments) => join::run(arguments, context),
    }
}

fn list(context: &Context) -> Outcome {
    let home = context.open_reader()?;
    let devices = devices::list(&home, context.now()?)?;
    let lines: Vec<String> = devices.iter().map(describe).collect();
    context.output.answer(&devices, lines.join("\n\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn describe(view: &DeviceView) -> String {
    let state = match view.state {
        _ if view.revoking => "its revocation is waiting; see `ourspace held`".to_owned(),
        _ if view.approval == Some(DeviceApproval::Denied) => "denied, but not revoked".to_owned(),
        _ if let Some(date) = &view.approved_after => {
            format!("NEW: gets your messages on {date}, unless you deny it")
        }
        DeviceState::Valid => format!("authorized until {}", view.expires),
        DeviceState::Expired => format!("expired {}", view.expires),
        DeviceState::Revoked => "revoked".to_owned(),
    };
    let mut text = format!("{}", view.device);
    // Writing to a `String` cannot fail.
    if view.this {
        write!(text, "  (this device)").unwrap_or(());
    }
    write!(text, "\n  {}\n  {state}", view.fingerprint).unwrap_or(());
    if let Some(code) = &view.answer {
        write!(
            text,
            "\n  enter this there, with `ourspace device join --answer CODE`:\n  {code}"
        )
        .unwrap_or(());
    }
    text
}

/// Parses a user-supplied address.
fn address(text: &str) -> Result<Account, Failure> {
    text.parse()
        .map_err(|error| Failure::usage(format!("{text:?}: {error}")))
}
