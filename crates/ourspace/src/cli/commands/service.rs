//! `ourspace service`: starts the node at login.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::home::autostart::AutostartError;

use super::{Outcome, run::Forwarded};
use crate::cli::{context::Context, launch};

#[derive(Debug, Args)]
#[command(after_help = "\
The service is a systemd user unit on Linux, a launchd agent on macOS and a startup app on Windows.

Examples:
  ourspace service install
  ourspace service install -- --no-tox
  ourspace service status")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Start the node now and at every login
    Install(Forwarded),
    /// Don't start the node at login. A running node keeps running
    Uninstall,
    /// Show whether the node runs and starts at login (default)
    Status,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let is_running = || launch::link(&context.home).is_some();
    let service = launch::service(&context.home, [])?;
    match &arguments.action {
        Some(Action::Install(options)) => {
            options.service(context)?.install()?;
            if !is_running() {
                service.start()?;
                launch::wait_for_link(&context.home)?;
            }
        }
        Some(Action::Uninstall) => service.uninstall()?,
        Some(Action::Status) | None => {}
    }
    let view = service.status(is_running());
    let answer = |yes| if yes { "yes" } else { "no" };
    let mut lines = vec![
        format!("Running: {}", answer(view.running)),
        format!("Starts at login: {}", answer(view.installed)),
    ];
    lines.extend(view.file.iter().map(|file| format!("Service file: {file}")));
    lines.extend(
        view.manager
            .is_none()
            .then(|| AutostartError::NoManager.to_string()),
    );
    context.output.answer(&view, lines.join("\n"))?;
    Ok(ExitCode::SUCCESS)
}
