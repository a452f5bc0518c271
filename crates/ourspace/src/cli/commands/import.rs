//! `ourspace import PATH`: imports posts from a feed, export or archive.

use std::{fs, io, path::PathBuf, process::ExitCode};

use clap::Args;
use ourspace_node::{
    api::Imported,
    import::{self, Options, Progress, Source},
};

use super::Outcome;
use crate::{
    cli::{context::Context, format},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
Dates, links and threads are preserved. Importing again creates no duplicates: posts edited
at the source become new versions, and posts you deleted here stay deleted. Nothing is
downloaded, so linked files stay links. From WordPress and Blogger exports, only public posts
and pages are imported.

The feeds of an OPML file are followed quietly; `ourspace follow URL --public` publishes a follow.

Examples:
  ourspace import blog.xml
  ourspace import --profile archive-20261124.zip
  ourspace import --dry-run --since 2020-01-01 feed.json
  ourspace import subscriptions.opml
  curl https://blog.example/feed | ourspace import -")]
pub(crate) struct Arguments {
    /// RSS, Atom or JSON feed, WordPress or Blogger export, Mastodon archive (packed or unpacked),
    /// OurSpace export or OPML subscription list (`-` for standard input)
    path: PathBuf,
    /// Show what would be imported, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Skip posts published before this date
    #[arg(long, value_name = "DATE")]
    since: Option<String>,
    /// Also import the profile's name, bio, images and links
    #[arg(long)]
    profile: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let since = match &arguments.since {
        Some(text) => Some(import::parse_date(text).ok_or_else(|| {
            Failure::usage(format!(
                "--since {text:?} is not a date: expected 2020-01-31 or 2020-01-31T12:00:00Z"
            ))
        })?),
        None => None,
    };
    let options = Options {
        dry_run: arguments.dry_run,
        since,
        profile: arguments.profile,
    };
    let node = match arguments.dry_run {
        true => context.read_only_node()?,
        false => context.signing_node()?,
    };
    let size = fs::metadata(&arguments.path).map_or(0, |file| file.len());
    let bar = context.output.progress(size, "reading");
    let mut progress = |progress: Progress| match progress {
        Progress::Read(bytes) => bar.set_position(bytes),
        Progress::Write(posts) => {
            bar.set_length(posts);
            bar.set_position(0);
            bar.set_message("writing");
        }
    };
    let report = if arguments.path.as_os_str() == "-" {
        let mut pipe = io::stdin().lock();
        node.import(Source::Pipe(&mut pipe), options, &mut progress)
    } else {
        let source = Source::Path(&arguments.path);
        node.import(source, options, &mut progress)
    };
    bar.finish_and_clear();
    let report = report?;
    drop(node);
    context.notify_daemon()?;
    context
        .output
        .answer(&report, text(&report, arguments.dry_run))?;
    Ok(ExitCode::SUCCESS)
}

fn text(imported: &Imported, dry_run: bool) -> String {
    let report = &imported.report;
    let would = if dry_run { "would be " } else { "" };
    let mut text = match imported.subscriptions {
        true => format!(
            "{} found: {} {would}followed quietly, {} skipped",
            format::counted(report.found, "subscription"),
            report.added,
            report.skipped
        ),
        false => format!(
            "{} found: {} {would}added, {} {would}updated, {} skipped",
            format::counted(report.found, "post"),
            report.added,
            report.updated,
            report.skipped
        ),
    };
    if report.media > 0 {
        let files = format::counted(report.media, "file");
        text.push_str(&format!("; {files} {would}imported"));
    }
    for warning in &report.warnings {
        text.push_str("\n  ");
        text.push_str(warning);
    }
    text
}
