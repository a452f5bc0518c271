//! `ourspace repair`: checks the data directory, and salvages or fetches again what is damaged.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    account::access::Channel,
    recovery::repair::{self, Database, Repaired},
};

use super::Outcome;
use crate::{
    cli::{context::Context, format::counted, password::PasswordArgs},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
Damaged files are dropped, and your node fetches them again from mirrors. A damaged database is rebuilt
from what can be read; stop the node first. Nothing is deleted: damaged data moves to a folder.

Examples:
  ourspace repair
  ourspace repair --clock")]
pub(crate) struct Arguments {
    /// Also correct what was signed while the clock was ahead; the clock must be right now
    #[arg(long)]
    clock: bool,
    /// If the settings are lost: this account is Tor-only
    #[arg(long, conflicts_with = "not_tor_only")]
    tor_only: bool,
    /// If the settings are lost: this account is not Tor-only
    #[arg(long)]
    not_tor_only: bool,
    #[command(flatten)]
    password: PasswordArgs,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let mut report = Repaired::default();
    if repair::is_damaged(&context.home)? {
        let has_key = context.home.join("keys/account.json").exists();
        let question = "The database is damaged. Account password, to rebuild it: ";
        let password = has_key
            .then(|| arguments.password.existing(context, question))
            .transpose()?;
        let tor_only = (arguments.tor_only || arguments.not_tor_only).then_some(arguments.tor_only);
        report = repair::rebuild(
            &context.home,
            password.as_deref().map(String::as_str),
            tor_only,
            context.signing_time()?,
        )?;
    }
    report = context.read_only_node()?.recovery().repair_files(report)?;
    report.redated = arguments.clock && repair_clock(arguments, context)?;
    context.output.done(&report, &describe(&report))?;
    Ok(ExitCode::SUCCESS)
}

fn repair_clock(arguments: &Arguments, context: &Context) -> Result<bool, Failure> {
    let node = context.read_only_node()?;
    let key = if node.devices().clock_repair_needs_password()? {
        let password = arguments.password.existing(context, "Account password: ")?;
        Some(node.access().unlock(&password, Channel::Loopback)?)
    } else {
        None
    };
    Ok(context
        .signing_node()?
        .devices()
        .repair_clock(key.as_ref())?)
}

fn describe(report: &Repaired) -> String {
    let mut lines = vec![match report.database {
        Database::Intact => "the database is intact".to_owned(),
        Database::Copied => "the database was damaged, and all of it was salvaged".to_owned(),
        _ => format!(
            "the database was rebuilt; start your node (`ourspace`) to fetch the rest from mirrors. Messages that \
             could not be read are only in a backup (damaged tables: {})",
            report.damaged_tables.join(", ")
        ),
    }];
    let checked = counted(report.files, "stored file");
    lines.push(match report.damaged_files.len() {
        0 => format!("checked {checked}: none is damaged"),
        count => format!(
            "checked {checked}: {count} damaged; your running node fetches them again from mirrors"
        ),
    });
    lines.extend(
        report
            .redated
            .then(|| "corrected the dates that were in the future".to_owned()),
    );
    lines.extend(report.saved.iter().map(|folder| {
        format!(
            "the damaged data is in {}; delete it once all is well",
            folder.display()
        )
    }));
    lines.join("\n")
}
