//! `ourspace tor`: shows Tor's status, or turns it on or off.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use ourspace_daemon::{control, tor::TorSwitch};
use ourspace_protocol::seams::TorState;
use ourspace_web::Explain;

use super::Outcome;
use crate::cli::context::Context;

/// Bootstrap progress is printed in steps of this many percent.
const PROGRESS_STEP: u8 = 20;

#[derive(Debug, Args)]
#[command(after_help = "\
With Tor on, your feed also has an onion address, and you can follow other onion addresses.
It does not hide your IP address: for that, create an account with `ourspace init --tor-only`.

To use bridges or a test network, save an arti configuration as tor.toml in the data directory,
or set OURSPACE_TOR_CONFIG to its path.

Examples:
  ourspace tor
  ourspace tor on
  ourspace tor off")]
pub(crate) struct Arguments {
    /// Turn Tor on or off, now and for later runs
    switch: Option<Switch>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Switch {
    On,
    Off,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    if let Some(switch) = arguments.switch {
        node.set_tor(switch == Switch::On)?;
        context.notify_daemon()?;
    }
    let view = node.tor(&control::network(&context.home)?.connectivity)?;
    let findings = Explain::english().tor(&view).into_iter();
    let lines: Vec<String> = findings.map(|finding| finding.text).collect();
    context.output.answer(&view, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}

/// Prints the progress and problems of a running node's Tor client, for ever.
pub(super) async fn show_progress(context: &Context, switch: &TorSwitch) {
    let mut changes = switch.egress.tor.subscribe();
    let mut shown = None;
    loop {
        let status = changes.borrow_and_update().status.clone();
        let step = Some((
            status.state,
            status.progress / PROGRESS_STEP,
            status.problem,
        ));
        if std::mem::replace(&mut shown, step) != step && status.state != TorState::Off {
            context.output.say(Explain::english().tor_status(&status));
        }
        if changes.changed().await.is_err() {
            return;
        }
    }
}
