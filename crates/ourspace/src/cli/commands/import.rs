//! `ourspace import PATH`: imports posts from a feed, export or archive.

use std::{fs, io, path::PathBuf, process::ExitCode};

use clap::Args;
use ourspace_node::{
    api::{Imported, ReviewedImport},
    publishing::import::{self, Choices, Excerpt, Options, Progress, Source},
};

use super::Outcome;
use crate::{
    cli::{context::Context, format, prompt},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "\
Dates, links and threads are preserved. Importing again creates no duplicates: posts edited
at the source become new versions, and posts you deleted here stay deleted.

An archive of X, Bluesky, Instagram, Facebook, Substack, Ghost or Markdown files is previewed
first. What was private is never imported, and what might have been is held back. The media of
Bluesky, Substack and Ghost is downloaded; other linked files stay links.

The accounts in an OPML file or in Mastodon's following_accounts.csv are followed quietly.

Examples:
  ourspace import blog.xml
  ourspace import twitter-2026-11-24.zip
  ourspace import --profile archive-20261124.zip
  ourspace import --dry-run --since 2020-01-01 feed.json
  ourspace import subscriptions.opml
  curl https://blog.example/feed | ourspace import -")]
pub(crate) struct Arguments {
    /// Feed, archive (packed or unpacked), blog export, folder of Markdown files, OurSpace export
    /// or subscription list (`-` for standard input)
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
    /// Import an archive without the preview
    #[arg(long, help_heading = "Archive options")]
    yes: bool,
    /// Also publish the posts that might not have been public
    #[arg(long, help_heading = "Archive options")]
    include_held_back: bool,
    /// Link to media instead of downloading it
    #[arg(long, help_heading = "Archive options")]
    no_download: bool,
    /// Address of your Ghost site, to download its images
    #[arg(long, value_name = "URL", help_heading = "Archive options")]
    site: Option<String>,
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
    let mut choices = Choices::default();
    (choices.confirmed, choices.include_held_back) = (arguments.yes, arguments.include_held_back);
    (choices.no_download, choices.site) = (arguments.no_download, arguments.site.clone());
    let mut result = import(arguments, options, &choices, context)?;
    let report = &result.imported.report;
    if !options.dry_run
        && report.added + report.updated > 0
        && result.review.as_ref().is_some_and(|review| review.pending)
    {
        if !context.json {
            context.output.say(reviewed(&result, true));
        }
        if !context.can_ask() {
            return Err(Failure::usage(
                "nothing was imported yet: add --yes to publish these posts, or --dry-run to preview them",
            ));
        }
        if !prompt::yes("Publish these posts? Everyone can read them.")? {
            return Err(Failure::refused("canceled; nothing was imported"));
        }
        choices.confirmed = true;
        result = import(arguments, options, &choices, context)?;
    }
    context
        .output
        .answer(&result, reviewed(&result, options.dry_run))?;
    Ok(ExitCode::SUCCESS)
}

fn import(
    arguments: &Arguments,
    options: Options,
    choices: &Choices,
    context: &Context,
) -> Result<ReviewedImport, Failure> {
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
        node.import_with(Source::Pipe(&mut pipe), options, choices, &mut progress)
    } else {
        let source = Source::Path(&arguments.path);
        node.import_with(source, options, choices, &mut progress)
    };
    bar.finish_and_clear();
    let report = report?;
    drop(node);
    context.notify_daemon()?;
    Ok(report)
}

fn reviewed(result: &ReviewedImport, dry_run: bool) -> String {
    let counts = text(&result.imported, dry_run);
    let Some(review) = &result.review else {
        return counts;
    };
    let mut text = format!("{}: {counts}", review.source);
    let line = |post: &Excerpt| format!("\n  {:10.10}  {}", post.date, post.text);
    for (heading, posts) in [
        ("Newest posts", &review.newest),
        ("Newest posts held back", &review.newest_held_back),
    ] {
        if review.pending && !posts.is_empty() {
            text.extend(
                [format!("\n{heading}:")]
                    .into_iter()
                    .chain(posts.iter().map(line)),
            );
        }
    }
    if review.pending && review.downloads > 0 {
        text.push_str(&format!(
            "\n{} will be downloaded (--no-download keeps links)",
            format::counted(review.downloads, "file")
        ));
    }
    if review.held_back > 0 {
        text.push_str(
            "\nif everyone may read the posts that are held back, add --include-held-back",
        );
    }
    format::harmless(&text)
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
