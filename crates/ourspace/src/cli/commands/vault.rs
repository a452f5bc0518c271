//! `ourspace vault`: shows the vault's state, or turns it on or off.

use std::process::ExitCode;

use clap::{Args, ValueEnum};
use ourspace_node::{account::access::Channel, api::VaultState};
use ourspace_web::responses::Vault;

use super::Outcome;
use crate::cli::{context::Context, password::PasswordArgs};

#[derive(Debug, Args)]
#[command(after_help = "\
While the vault is on, your recovery phrase alone brings back your friends, friends-only posts, quiet
follows, mutes and blocks from your followers' mirrors. A thief with the phrase can read them too.
Turning it off protects what you add later. Messages are never in the vault.

Examples:
  ourspace vault
  ourspace vault off")]
pub(crate) struct Arguments {
    /// Turn it on or off
    switch: Option<Switch>,
    #[command(flatten)]
    password: PasswordArgs,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(super) enum Switch {
    On,
    Off,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if let Some(switch) = arguments.switch {
        let node = context.read_only_node()?;
        let on = switch == Switch::On;
        if !on {
            arguments.password.confirm(context)?;
        }
        let password = (on && node.access().has_password())
            .then(|| arguments.password.existing(context, "Account password: "));
        let key = password
            .transpose()?
            .map(|password| node.access().unlock(&password, Channel::Loopback));
        let key = key.transpose()?;
        context
            .signing_node()?
            .recovery()
            .set_vault(on, key.as_ref())?;
    }
    let state = context.read_only_node()?.snapshot()?.vault()?;
    let text = match state {
        VaultState::On => {
            "on: your recovery phrase brings back your friends, friends-only posts, quiet follows, mutes and blocks"
        }
        VaultState::Off => "off: only a backup or another device brings back your friends",
        _ => "not set up: run `ourspace vault on` on a device that has the account key",
    };
    context.output.answer(&Vault { state }, text)?;
    Ok(ExitCode::SUCCESS)
}
