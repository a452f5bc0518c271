//! `ourspace verify [PATH]`: verifies a feed against its signed record.

use std::{fmt::Write as _, path::PathBuf, process::ExitCode};

use anyhow::Context as _;
use clap::Args;
use ourspace_daemon::control::Remote;
use ourspace_node::{
    api::Daemon as _,
    hosting::bundle::{Bundle, app_url},
    publishing::verify::{self, Report, State},
    sync::services::Offline,
};
use ourspace_protocol::time::rfc3339;

use super::Outcome;
use crate::{cli::context::Context, failure::REFUSED};

const EXAMPLES: &str = "\
Examples:
  ourspace verify                             your data directory
  ourspace verify site                        a site from `ourspace export`, or a copy
  ourspace verify tree --record record.cbor   feed files with a separate signed record
  ourspace verify https://app.example.org     a hosted browser app, against the installed one

Only a URL needs the network. Exits with 0 if everything matches, and 1 otherwise.";

/// Maximum errors in text output; JSON has more.
const SHOWN: usize = 20;

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Directory containing a feed, or the URL of a browser app [default: your data directory]
    path: Option<PathBuf>,
    /// Signed record to verify against, if it is not in the directory
    #[arg(long, value_name = "FILE", requires = "path")]
    record: Option<PathBuf>,
    /// Browser app to compare a URL with [default: the installed one]
    #[arg(long, value_name = "DIR", requires = "path", conflicts_with = "record")]
    app_dir: Option<PathBuf>,
}

impl Arguments {
    /// Whether a given directory or URL is verified instead of the data directory.
    pub(crate) fn has_target(&self) -> bool {
        self.path.is_some()
    }
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let text = arguments.path.as_ref().and_then(|path| path.to_str());
    if let Some(url) = text.filter(|text| text.contains("://") || arguments.app_dir.is_some()) {
        return verify_app(url, arguments, context);
    }
    let bar = context.output.counter("files");
    let mut progress = || bar.inc(1);
    let report = match &arguments.path {
        None => verify::home(&context.open_reader()?, context.now()?, &mut progress)?,
        Some(path) => {
            let record = arguments.record.as_deref();
            let feed = ourspace_node::blog::website::feed_folder(path);
            if feed != *path {
                context.output.say(
                    "checking the signed feed in feed/; the website's other pages are not signed",
                );
            }
            verify::site(&feed, record, context.now()?, &mut progress)?
        }
    };
    bar.finish_and_clear();
    context.output.answer(&report, describe(&report))?;
    Ok(if report.valid {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(REFUSED)
    })
}

fn verify_app(url: &str, arguments: &Arguments, context: &Context) -> Outcome {
    let url = app_url(url).context("expected the https:// URL of a browser app")?;
    let bundle = Bundle::load(arguments.app_dir.as_deref())?;
    let daemon = Remote::new(context.home.clone(), context.program.clone());
    let services = daemon.services().ok_or(Offline)?;
    let report = services
        .runtime
        .block_on(bundle.compare(&*services.web, &url))?;
    let text = match report.valid {
        true => format!(
            "valid: {url} serves bundle {}. It could serve something else later, or to others.",
            report.hash
        ),
        false => format!(
            "NOT VALID: it is another version, or has been changed. These differ from bundle {}:\n{}",
            report.hash,
            report.different.join("\n")
        ),
    };
    context.output.answer(&report, text)?;
    Ok(if report.valid {
        ExitCode::SUCCESS
    } else {
        ExitCode::from(REFUSED)
    })
}

/// Formats the text output.
fn describe(report: &Report) -> String {
    let mut text = String::new();
    // Writing to a `String` cannot fail.
    let mut line = |name: &str, value: Option<String>| {
        if let Some(value) = value {
            writeln!(text, "{name:<10} {value}").unwrap_or(());
        }
    };
    line("account", report.account.map(|account| account.to_string()));
    line("signer", report.signer.map(|signer| signer.to_string()));
    line("signed at", report.timestamp.map(rfc3339));
    line("root", report.root.map(|root| root.to_string()));
    for note in &report.notes {
        line("note", Some(note.clone()));
    }
    for fault in report.errors.iter().take(SHOWN) {
        // Paths are untrusted, so escape terminal control characters.
        let path: String = fault.path.escape_debug().collect();
        line("error", Some(format!("{path}: {}", fault.error)));
    }
    if report.errors.len() > SHOWN {
        let more = report.errors.len() - SHOWN;
        line("error", Some(format!("and {more} more")));
    }
    text.push_str(match report.state {
        State::Complete => "valid: everything matches the signed record",
        State::Unfinished => {
            "not valid yet: an export or upload is incomplete; let it finish or run it again"
        }
        State::Damaged => "NOT VALID",
    });
    text
}
