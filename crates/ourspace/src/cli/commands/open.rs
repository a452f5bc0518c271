//! `ourspace open`: shows the app in the browser, and starts the node if it does not run.

use std::process::ExitCode;

use clap::Args;
use schemars::JsonSchema;
use serde::Serialize;

use super::{Outcome, run::Forwarded};
use crate::cli::{browser, context::Context, launch};

#[derive(Debug, Args)]
#[command(after_help = "\
The node keeps running in the background until `ourspace stop`. Set BROWSER to choose a browser.

Examples:
  ourspace open
  ourspace open --no-browser -- --local")]
pub(crate) struct Arguments {
    /// An ourspace: link to show
    #[arg(value_name = "LINK", value_parser = link)]
    link: Option<String>,
    /// The same for the link handler of Windows. It takes all that follows, so a link cannot add options.
    #[arg(long, hide = true, num_args = 1.., allow_hyphen_values = true, value_parser = link)]
    handle: Vec<String>,
    /// Print the sign-in link instead of opening it
    #[arg(long)]
    no_browser: bool,
    #[command(flatten)]
    run: Forwarded,
}

#[derive(Serialize, JsonSchema)]
pub(super) struct Answer {
    /// The sign-in link. It is a secret.
    app: String,
    /// Whether this command started the node.
    started: bool,
    /// Whether a browser has opened the link.
    opened: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let home = &context.home;
    let has_options = !arguments.run.options.is_empty();
    let service = arguments.run.service(context)?;
    let started = launch::link(home).is_none();
    if !started && has_options {
        context
            .output
            .say("warning: the node is already running, so the options were ignored");
    }
    let mut link = if !started {
        launch::wait_for_link(home)?
    } else if !has_options && service.status(false).installed {
        service.start()?;
        launch::wait_for_link(home)?
    } else {
        launch::spawn(home, &service)?
    };
    link.extend(
        arguments
            .link
            .as_ref()
            .or(arguments.handle.first())
            .map(|target| format!("?link={target}")),
    );
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_all()
        .build()?;
    let opened = !arguments.no_browser && runtime.block_on(browser::open(link.clone()));
    let text = match opened {
        true => "Opened OurSpace in your browser.".to_owned(),
        false => {
            format!("Open OurSpace in a browser on this computer (keep this link private):\n{link}")
        }
    };
    context.output.answer(
        &Answer {
            app: link,
            started,
            opened,
        },
        text,
    )?;
    Ok(ExitCode::SUCCESS)
}

/// The link, encoded for a query string.
fn link(text: &str) -> Result<String, &'static str> {
    let encode = |byte: u8| {
        if byte.is_ascii_alphanumeric() {
            char::from(byte).to_string()
        } else {
            format!("%{byte:02X}")
        }
    };
    match ourspace_protocol::link::unwrap_url(text)
        .to_ascii_lowercase()
        .starts_with("ourspace:")
        && text.len() <= 4096
    {
        true => Ok(text.bytes().map(encode).collect()),
        false => Err("expected a link that starts with ourspace:"),
    }
}
