//! `ourspace phone alerts`: notifications on a phone, through ntfy or Web Push.

use std::process::ExitCode;

use clap::{Args, Subcommand};

use super::Outcome;
use crate::cli::{context::Context, secret_arg::SecretArg};

#[derive(Debug, Args)]
#[command(after_help = "\
An alert is a fixed text without names, sent at most once a minute. Subscribe to the same topic
in the ntfy app. Anyone who knows the topic can see when you get alerts; your mirrors know it.
They also learn your mutes and blocks, and who sends you a message and when.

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
    /// Send alerts to a browser by Web Push; `--json` shows the key to subscribe with
    Push {
        /// The JSON of its push subscription, or `-` to read it from standard input
        subscription: SecretArg,
    },
    /// Stop sending alerts
    Off {
        /// Only to the browser with this ID
        browser: Option<String>,
    },
    /// Send an alert now
    Test,
}

pub(super) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    match &arguments.action {
        None => {}
        Some(Action::On { url }) => node.alerts().set(Some(&url.or_stdin("the topic")?))?,
        Some(Action::Push { subscription }) => node
            .alerts()
            .add_push_subscription(&subscription.or_stdin("the subscription")?)?,
        Some(Action::Off { browser: Some(id) }) => node.alerts().remove_push_subscription(id)?,
        Some(Action::Off { browser: None }) => node.alerts().set(None)?,
        Some(Action::Test) => node.alerts().send_test()?,
    }
    let view = node.alerts().status()?;
    let browsers = view
        .browsers
        .iter()
        .map(|one| format!("browser {} ({})", one.id, one.server));
    let all = Vec::from_iter(view.server.iter().cloned().chain(browsers)).join(", ");
    let mut lines = vec![match arguments.action {
        _ if !view.enabled => "Phone alerts are off.".to_owned(),
        Some(Action::Test) => format!("Sent an alert to {all}."),
        _ => format!("Phone alerts go to {all}."),
    }];
    lines.extend(
        view.problem
            .iter()
            .map(|cause| format!("The last alert failed: {cause}")),
    );
    lines.extend(
        view.mirror_problem
            .iter()
            .map(|cause| format!("Your mirror's last alert failed: {cause}")),
    );
    context.output.answer(&view, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}
