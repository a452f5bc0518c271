//! `ourspace phone alerts`: notifications on a phone, through ntfy.

use std::process::ExitCode;

use clap::{Args, Subcommand};

use super::Outcome;
use crate::cli::{context::Context, secret_arg::SecretArg};

#[derive(Debug, Args)]
#[command(after_help = "\
An alert is a fixed text without names, sent at most once a minute. Subscribe to the same topic
in the ntfy app. Anyone who knows the topic can see when you get alerts; your mirrors know it.

Examples:
  ourspace phone alerts on - < topic.txt
  ourspace phone alerts test")]
pub(super) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Send alerts to a topic
    On {
        /// The topic's URL, or `-` to read it from standard input
        url: SecretArg,
    },
    /// Stop sending alerts
    Off,
    /// Send an alert now
    Test,
}

pub(super) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    match &arguments.action {
        None => {}
        Some(Action::On { url }) => node.set_phone_alerts(Some(&url.or_stdin("the topic")?))?,
        Some(Action::Off) => node.set_phone_alerts(None)?,
        Some(Action::Test) => node.send_phone_alert()?,
    }
    let view = node.phone_alerts()?;
    let text = match (&view.server, &view.problem, &arguments.action) {
        (None, ..) => "Phone alerts are off.".to_owned(),
        (Some(server), _, Some(Action::Test)) => format!("Sent an alert to {server}."),
        (Some(server), None, _) => format!("Phone alerts go to {server}."),
        (Some(server), Some(cause), _) => format!("The last alert to {server} failed: {cause}"),
    };
    context.output.answer(&view, text)?;
    Ok(ExitCode::SUCCESS)
}
