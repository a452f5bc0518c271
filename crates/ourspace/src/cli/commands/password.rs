//! `ourspace password`: changes the password of the account key.

use std::{path::PathBuf, process::ExitCode};

use clap::Args;
use ourspace_node::account::access::{AccessError, Channel};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        password::{PasswordArgs, ask_twice},
    },
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
If you have forgotten the current password, enter your recovery phrase instead. Existing backups keep
the old password. Browsers that signed in with it are signed out.

Examples:
  ourspace password
  ourspace password --password-file old.txt --new-password-file new.txt")]
pub(crate) struct Arguments {
    #[command(flatten)]
    current: PasswordArgs,
    /// Read the new password from this file's first line [default: prompt]
    #[arg(long, value_name = "FILE")]
    new_password_file: Option<PathBuf>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Answer {
    /// Always true.
    changed: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    if !node.access().has_password() && !node.encryption()?.on {
        return Err(AccessError::NoPassword.into());
    }
    let old = arguments
        .current
        .existing(context, "Current password or recovery phrase: ")?;
    let new = match &arguments.new_password_file {
        Some(path) => PasswordArgs::file(path).new_password(context, "")?,
        None if context.can_ask() => ask_twice(context, "New password: ")?,
        None => {
            return Err(Failure::usage(
                "cannot prompt for the new password: use --new-password-file FILE",
            ));
        }
    };
    node.access()
        .change_password(&old, &new, Channel::Loopback)?;
    context.output.done(
        &Answer { changed: true },
        "changed the password; existing backups keep the old one",
    )?;
    Ok(ExitCode::SUCCESS)
}
