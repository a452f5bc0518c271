//! `ourspace encryption`: shows whether the data directory is encrypted, or turns that on or off.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::account::{
    access::Channel,
    encryption::{self, Encryption},
};

use super::{Outcome, vault::Switch};
use crate::{
    cli::{context::Context, launch, password::PasswordArgs},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
The key is in the system's keyring. Without that, your password or recovery phrase opens the data.
Scripts under cron or SSH then need a running node, or OURSPACE_PASSWORD.

Examples:
  ourspace encryption
  ourspace encryption on")]
pub(crate) struct Arguments {
    /// Turn it on or off; stop the node first
    switch: Option<Switch>,
    #[command(flatten)]
    password: PasswordArgs,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    if let Some(switch) = arguments.switch {
        convert(switch == Switch::On, &arguments.password, context)?;
    } else if encryption::locked(&context.home).is_none() {
        context.open_reader()?;
    }
    let state = encryption::state(&context.home)?;
    context.output.answer(&state, describe(&state))?;
    Ok(ExitCode::SUCCESS)
}

fn convert(on: bool, password: &PasswordArgs, context: &Context) -> Result<(), Failure> {
    let state = context.read_only_node()?.encryption()?;
    if state.on == on && !state.pending {
        return Ok(());
    }
    if launch::link(&context.home).is_some() {
        return Err(Failure::refused(
            "the node is running: run `ourspace stop` first, or use Settings > Account in the app",
        ));
    }
    let password =
        match state.on || state.pending || context.read_only_node()?.access().has_password() {
            true => password.existing(context, "Password: ")?,
            false => password.new_password(context, "New password for this device: ")?,
        };
    let node = context.node()?;
    node.set_encryption(on, &password, Channel::Loopback)?;
    Ok(encryption::finish(node.home())?)
}

pub(super) fn describe(state: &Encryption) -> String {
    let mut text = match (state.on, state.keyring) {
        (true, _) if state.pending => "decryption is unfinished: restart the node, or run `ourspace encryption off`",
        _ if state.pending => "encryption is unfinished: restart the node, or run `ourspace encryption on`",
        (true, true) => "encrypted, with the key in the system keyring",
        (true, false) => "encrypted; no system keyring gives the key, so each start asks for your password",
        (false, true) => "not encrypted: anyone with this disk can read your messages; run `ourspace encryption on`",
        (false, false) => "not encrypted, and no system keyring is available or unlocked; with `ourspace encryption on`, each start asks for your password",
    }
    .to_owned();
    text.extend(
        state
            .unencrypted
            .iter()
            .map(|folder| format!("; the folder {folder} has unencrypted data: delete it")),
    );
    text
}
