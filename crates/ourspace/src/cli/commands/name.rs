//! `ourspace name`: checks, claims and removes domain and ENS names.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::payments::names::{NameCheck, Outcome as StepOutcome, Source};
use ourspace_protocol::{
    account::Account,
    name::{self, Name},
};
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::cli::{
    context::Context,
    format::{harmless, push},
    parse,
};

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
A name is verified when it points to an account, and that account's profile claims it.

Examples:
  ourspace name claim example.org
  ourspace name check example.org")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Action,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Look up a name and show each step
    #[command(after_help = "\
The exit code is 0 whether or not the name is verified.

Examples:
  ourspace name check example.org
  ourspace name check example.eth --json")]
    Check(Lookup),
    /// Add a name to your profile, and show how to point it to your account
    #[command(after_help = "Examples:\n  ourspace name claim example.org")]
    Claim(Lookup),
    /// Remove a name from your profile
    #[command(after_help = "Examples:\n  ourspace name remove example.org")]
    Remove {
        /// Domain or ENS name
        name: Name,
    },
}

#[derive(Debug, Args)]
struct Lookup {
    /// Domain or ENS name
    #[arg(value_parser = Name::pasted)]
    name: Name,
    /// RPC endpoint to use for an ENS name
    #[arg(long, value_name = "URL", value_parser = parse::web_url)]
    rpc: Option<String>,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Removed {
    /// The name in lowercase; a domain is in punycode.
    name: Name,
}

/// Runs the subcommand.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let (lookup, claims) = match &arguments.action {
        Action::Check(lookup) => (lookup, false),
        Action::Claim(lookup) => (lookup, true),
        Action::Remove { name } => {
            context.signing_time()?;
            node.names().claim(name, false)?;
            let text = format!("removed {name} from your profile");
            context
                .output
                .done(&Removed { name: name.clone() }, &text)?;
            return Ok(ExitCode::SUCCESS);
        }
    };
    if claims {
        context.signing_time()?;
        node.names().claim(&lookup.name, true)?;
    }
    let check = node
        .names()
        .check_name(&lookup.name, lookup.rpc.as_deref())?;
    let mut text = describe(&check);
    if claims && check.account != Some(node.account()) {
        text.push_str(&instructions(&check.name, node.account()));
    }
    context.output.done(&check, &text)?;
    Ok(ExitCode::SUCCESS)
}

fn describe(check: &NameCheck) -> String {
    let name = check.name.display();
    let mut text = String::new();
    for step in &check.steps {
        let source = match step.source {
            Source::Dns => "DNS",
            Source::Site => "site",
            Source::Page => "home page",
            Source::Ens => "ENS",
            Source::Profile => "profile",
        };
        let outcome = match step.outcome {
            StepOutcome::Found => "found",
            StepOutcome::Absent => "not found",
            StepOutcome::Unreachable => "no answer",
            StepOutcome::Invalid => "invalid",
        };
        push(
            &mut text,
            format_args!("{source:<10} {outcome:<10} {}\n", harmless(&step.detail)),
        );
    }
    for warning in &check.warnings {
        push(&mut text, format_args!("warning: {warning}\n"));
    }
    text + &match (check.account, check.verified) {
        (Some(account), true) => format!("{name} is the verified name of {account}"),
        (Some(account), false) => format!("{name} points to {account}, but is not verified"),
        (None, _) => harmless(check.error.as_deref().unwrap_or_default()),
    }
}

fn instructions(name: &Name, account: Account) -> String {
    let how = match name.is_ens() {
        true => format!("set its ETH address to {account} in the ENS app"),
        false => format!(
            "add this DNS record:\n  {}  TXT  \"{}\"\nor put this link on https://{name}/:\n  \
             <a rel=\"me\" href=\"ethereum:{account}\">OurSpace</a>",
            name.record_host(),
            name::record(account)
        ),
    };
    format!(
        "\n\nYour profile now claims {name}. To point it to you, {how}\nThen run `ourspace name check {name}`."
    )
}
