//! `ourspace export DIR`: exports the user's feed as a static site.

use std::{ops::ControlFlow, path::PathBuf, process::ExitCode};

use clap::Args;
use ourspace_node::publishing::site::{self, Category, ExportReport, KeptExport, Show, Step};
use ourspace_protocol::{account::Account, dag::Cid, time::Millis};
use ourspace_web::responses::ExportFolder;
use schemars::JsonSchema;
use serde::Serialize;

use super::Outcome;
use crate::{
    cli::{context::Context, format},
    failure::Failure,
};

const EXAMPLES: &str = "\
Examples:
  ourspace export site
  ourspace export /var/www/blog --base-url https://example.org/blog/
  ourspace export /var/www/blog --keep-updated
  ourspace export --stop

This writes your whole feed, with its signed record, as a static site for any web host.
Export to the same directory again to update it: only changed files are written, in an
order that keeps the site consistent. Upload it in two steps, so that the record is
copied last:
  rsync -a --exclude 'record.*' site/ host:blog/
  rsync -a --delete-after site/ host:blog/";

#[derive(Debug, Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Output directory: new, empty, or a previous export of this feed
    #[arg(value_name = "DIR", required_unless_present_any = ["stop", "show"])]
    folder: Option<PathBuf>,
    /// Public URL of the site; adds podcast.xml, a feed with absolute URLs
    #[arg(long, value_name = "URL")]
    base_url: Option<String>,
    /// Category in podcast.xml, such as Technology [default: Society & Culture]
    #[arg(long, value_name = "NAME", requires = "base_url")]
    category: Option<Category>,
    /// Mark podcast.xml as explicit
    #[arg(long, requires = "base_url")]
    explicit: bool,
    /// Compare every file, even if the directory looks untouched
    #[arg(long, conflicts_with = "keep_updated")]
    full: bool,
    /// Have the node export again after each change, whenever it runs
    #[arg(long)]
    keep_updated: bool,
    /// Show which directory the node keeps up to date
    #[arg(long, conflicts_with_all = ["folder", "stop", "keep_updated", "base_url", "full"])]
    show: bool,
    /// Stop keeping a directory up to date
    #[arg(long, conflicts_with_all = ["folder", "keep_updated", "base_url", "full"])]
    stop: bool,
}

/// The JSON output.
#[derive(Debug, Serialize, JsonSchema)]
pub(super) struct Answer {
    /// The feed's account (EIP-55).
    account: Account,
    /// Root of the feed's tree (CIDv1, base32).
    root: Cid,
    /// When the record was signed (Unix milliseconds).
    timestamp: Millis,
    /// Number of files in the feed's tree.
    files: u64,
    /// Their total size in bytes.
    bytes: u64,
    /// Number of files written by this export, including blocks and records.
    written: u64,
    /// Number of files removed by this export.
    removed: u64,
    /// What a web host or a podcast directory may refuse. Absent if there is nothing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    warnings: Vec<String>,
}

impl From<ExportReport> for Answer {
    fn from(report: ExportReport) -> Self {
        let exported = report.exported;
        Self {
            account: exported.account,
            root: exported.root,
            timestamp: exported.timestamp,
            files: exported.files,
            bytes: exported.bytes,
            written: exported.written,
            removed: exported.removed,
            warnings: report.warnings,
        }
    }
}

/// Writes the site.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let Some(folder) = &arguments.folder else {
        return kept_folder(arguments.stop, context);
    };
    let kept = KeptExport {
        folder: std::path::absolute(folder).unwrap_or_else(|_| folder.clone()),
        base_url: arguments.base_url.clone(),
        show: Show {
            category: arguments.category.unwrap_or_default(),
            explicit: arguments.explicit,
        },
        problem: None,
    };
    let mut options = kept
        .options()
        .map_err(|error| Failure::usage(error.to_string()))?;
    options.full = arguments.full;
    let node = context.read_only_node()?;
    let bar = context.output.progress(0, "posts");
    let mut watch = |step: Step<'_>| {
        match step {
            Step::Total(total) => bar.set_length(total),
            Step::Done => bar.inc(1),
            Step::Write(_) | Step::Remove(_) => {}
        }
        ControlFlow::Continue(())
    };
    let answer = Answer::from(match arguments.keep_updated {
        true => node.keep_exported(kept, &mut watch)?,
        false => site::export_with(node.home(), folder, &options, &mut watch)?,
    });
    bar.finish_and_clear();
    let mut text = format!(
        "exported {} ({} bytes) to {}; {} written, {} removed",
        format::counted(answer.files, "file"),
        answer.bytes,
        folder.display(),
        answer.written,
        answer.removed
    );
    if arguments.keep_updated {
        text.push_str("\nthe node now updates it after each change, whenever it runs");
    }
    for warning in &answer.warnings {
        context.output.say(format_args!("warning: {warning}"));
    }
    context.output.answer(&answer, text)?;
    Ok(ExitCode::SUCCESS)
}

/// Shows the folder that is kept up to date, after ending that if `stop`.
fn kept_folder(stop: bool, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    if stop {
        node.stop_exporting()?;
    }
    let kept = node.kept_export()?;
    let text = match &kept {
        None => "no directory is kept up to date".to_owned(),
        Some(KeptExport {
            folder, problem, ..
        }) => match problem {
            None => format!("{} is kept up to date", folder.display()),
            Some(why) => format!("{} is out of date: {why}", folder.display()),
        },
    };
    context.output.answer(
        &ExportFolder {
            kept,
            warnings: None,
        },
        text,
    )?;
    Ok(ExitCode::SUCCESS)
}
