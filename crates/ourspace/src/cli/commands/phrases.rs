//! `ourspace phrases`: shows the phrases that the app's first run has put off.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::account::access::Channel;
use ourspace_web::responses::PhraseStatus;
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::cli::{context::Context, password::PasswordArgs};

#[derive(Debug, Args)]
#[command(after_help = "Examples:\n  ourspace phrases\n  ourspace phrases --written")]
pub(crate) struct Arguments {
    /// Show them one last time, and erase them from this computer
    #[arg(long)]
    written: bool,
    #[command(flatten)]
    password: PasswordArgs,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Answer<'a> {
    /// Whether they are yet to be written down. Show no receive code then.
    pending: bool,
    /// The recovery phrase.
    recovery: &'a str,
    /// The successor phrase. A backup does not have it.
    #[serde(skip_serializing_if = "Option::is_none")]
    successor: Option<&'a str>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let mut phrases = None;
    if node.phrases().are_pending()? {
        let password = arguments.password.existing(context, "Account password: ")?;
        phrases = node
            .phrases()
            .pending(&node.access().unlock(&password, Channel::Loopback)?)?;
    }
    let mut phrases = phrases.iter().flatten().map(|one| one.phrase());
    let (Some(own), successor) = (phrases.next(), phrases.next()) else {
        context.output.answer(
            &PhraseStatus { pending: false },
            "your phrases were shown before, and are not stored on this computer",
        )?;
        return Ok(ExitCode::SUCCESS);
    };
    let next = match arguments.written {
        true => "They will not be shown again.",
        false if successor.is_none() => "Write it down, then run `ourspace phrases --written`.",
        false => "Write both down, keep them apart, then run `ourspace phrases --written`.",
    };
    let value = Answer {
        pending: !arguments.written,
        recovery: &own,
        successor: successor.as_ref().map(|phrase| phrase.as_str()),
    };
    context.output.answer(
        &value,
        format!(
            "Recovery phrase:  {}\nSuccessor phrase: {}\n{next}",
            *own,
            value
                .successor
                .unwrap_or("not in the backup that this was restored from")
        ),
    )?;
    if arguments.written {
        node.phrases().confirm()?;
    }
    Ok(ExitCode::SUCCESS)
}
