//! `ourspace phone`: phone access, pairing, and the signed-in browsers.

use std::{
    path::{Path, PathBuf},
    process::ExitCode,
};

use clap::{Args, Subcommand};
use ourspace_node::{
    account::access::{AccessError, Channel, PhoneView},
    api::Node,
};
use ourspace_web::Explain;

use super::Outcome;
use crate::cli::{context::Context, format::local_date, qr};

#[derive(Debug, Args)]
#[command(after_help = "\
A paired browser can do everything that the app can. This computer must stay on.

Examples:
  ourspace phone on
  ourspace phone pair
  ourspace phone
  ourspace phone revoke 5f2a91c0")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Show the addresses and the signed-in browsers (default)
    #[command(alias = "list")]
    Status,
    /// Turn on phone access [default: --lan]
    On(Channels),
    /// Turn off phone access [default: both]
    Off(Channels),
    /// Show a QR code that signs in one browser, within 10 minutes
    Pair {
        /// Save the first link as a QR code (.svg or .png)
        #[arg(long, value_name = "FILE")]
        qr: Option<PathBuf>,
    },
    /// Get an alert on your phone when something new arrives
    Alerts(super::phone_alerts::Arguments),
    /// Sign out a browser
    Revoke {
        /// Login ID, as `ourspace phone` lists it
        id: String,
    },
}

#[derive(Debug, Args)]
struct Channels {
    /// Over HTTPS on the local network
    #[arg(long)]
    lan: bool,
    /// From anywhere with Tor Browser, through a private onion address
    #[arg(long)]
    tor: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let view = match arguments.action.as_ref().unwrap_or(&Action::Status) {
        Action::Status => node.access().phone()?,
        &Action::On(Channels { lan, tor }) => node
            .access()
            .set_phone((lan || !tor).then_some(true), tor.then_some(true))?,
        &Action::Off(Channels { lan, tor }) => node.access().set_phone(
            (lan || !tor).then_some(false),
            (tor || !lan).then_some(false),
        )?,
        Action::Alerts(arguments) => return super::phone_alerts::run(arguments, context),
        Action::Pair { qr } => return pair(&node, qr.as_deref(), context),
        Action::Revoke { id } => {
            node.access().revoke_login(id)?;
            node.access().phone()?
        }
    };
    context.output.answer(&view, describe(&view))?;
    Ok(ExitCode::SUCCESS)
}

fn pair(node: &Node, mut file: Option<&Path>, context: &Context) -> Outcome {
    file.map(qr::check).transpose()?;
    let pairing = node.access().create_pairing()?;
    let mut lines = Vec::new();
    for link in &pairing.links {
        lines.push(qr::show(&link.url, file.take())? + &link.url);
        lines.push(match &link.fingerprint {
            Some(fingerprint) => format!("The browser will warn about the certificate. Its SHA-256 fingerprint is:\n{fingerprint}\n"),
            None => "Open this link in Tor Browser.\n".to_owned(),
        });
    }
    lines.push("This signs in one browser as you, within 10 minutes. Keep it private.".to_owned());
    context.output.answer(&pairing, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

fn describe(view: &PhoneView) -> String {
    let mut lines = Vec::new();
    for (channel, on) in [(Channel::Lan, view.lan), (Channel::Tor, view.tor)] {
        lines.push(format!(
            "{}: {}",
            label(channel),
            if on { "on" } else { "off" }
        ));
        let endpoints = view
            .listeners
            .endpoints
            .iter()
            .filter(|one| one.channel == channel);
        lines.extend(endpoints.map(|one| format!("  {}", one.url)));
    }
    let tor = view.listeners.tor_status.iter();
    lines.extend(tor.map(|status| format!("  {}", Explain::english().tor_status(status))));
    lines.push(match &view.listeners.error {
        Some(error) => error.clone(),
        None if !view.lan && !view.tor => AccessError::Off.to_string(),
        None if !view.running => AccessError::NotRunning.to_string(),
        None if view.lacks_network() => AccessError::NoNetwork.to_string(),
        None => "To pair a phone, run `ourspace phone pair`.".to_owned(),
    });
    lines.extend(
        view.logins
            .first()
            .map(|_| "\nSigned-in browsers:".to_owned()),
    );
    for login in &view.logins {
        let channel = label(login.channel);
        let since = local_date(&login.created);
        lines.push(format!(
            "  {}  {}  {channel}  {since}",
            login.id, login.name
        ));
        if login.address_changed {
            lines.push(
                "    This computer's address has changed. Pair this browser again.".to_owned(),
            );
        }
    }
    lines.join("\n")
}

fn label(channel: Channel) -> &'static str {
    match channel {
        Channel::Loopback => "This computer",
        Channel::Lan => "Local network",
        Channel::Tor => "Tor",
    }
}
