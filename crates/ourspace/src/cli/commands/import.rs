//! `ourspace import PATH`: imports posts from a feed, export or archive.

use std::{fs, io, path::PathBuf, process::ExitCode};

use clap::Args;
use ourspace_node::{
    api::{Imported, ReviewedImport},
    publishing::import::{Action, Choices, Entry, Options, Part, Progress, Source},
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
first. What was private is skipped, and what might have been is held back. The preview lists every
post with its reason, and what it would lose. The media of Bluesky, Substack and Ghost is
downloaded; other linked files stay links.

The accounts in an OPML file or in Mastodon's following_accounts.csv are followed quietly.

Examples:
  ourspace import blog.xml
  ourspace import twitter-2026-11-24.zip
  ourspace import instagram-part-1.zip instagram-part-2.zip
  ourspace import --yes --exclude content/posts/old.md my-site
  ourspace import --profile archive-20261124.zip
  ourspace import --dry-run --since 2020-01-01 feed.json
  ourspace import subscriptions.opml
  curl https://blog.example/feed | ourspace import -")]
pub(crate) struct Arguments {
    /// Feed, archive (packed or unpacked), blog export, folder of Markdown files, OurSpace export
    /// or subscription list (`-` for standard input)
    path: PathBuf,
    /// Further parts of an X, Instagram or Facebook export
    parts: Vec<PathBuf>,
    /// Show what would be imported, without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Skip posts published before this date
    #[arg(long, value_name = "DATE", value_parser = crate::cli::parse::date)]
    since: Option<u64>,
    /// Also import the profile's name, bio, images and links
    #[arg(long)]
    profile: bool,
    /// Import an archive without the preview
    #[arg(long, help_heading = "Archive options")]
    yes: bool,
    /// Also publish the posts that might not have been public
    #[arg(long, help_heading = "Archive options")]
    include_held_back: bool,
    /// Publish this post although it is held back or skipped (repeatable)
    #[arg(long, value_name = "KEY|NAME", help_heading = "Archive options")]
    include: Vec<String>,
    /// Leave this post out (repeatable)
    #[arg(long, value_name = "KEY|NAME", help_heading = "Archive options")]
    exclude: Vec<String>,
    /// Import an export although some of its files are missing
    #[arg(long, help_heading = "Archive options")]
    allow_missing: bool,
    /// Link to media instead of downloading it
    #[arg(long, help_heading = "Archive options")]
    no_download: bool,
    /// Address of your Ghost site, to download its images
    #[arg(long, value_name = "URL", help_heading = "Archive options")]
    site: Option<String>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let options = Options {
        dry_run: arguments.dry_run,
        since: arguments.since,
        profile: arguments.profile,
    };
    let can_ask =
        context.can_ask() && !context.json && (arguments.path.is_file() || arguments.path.is_dir());
    let mut choices = arguments.choices();
    choices.interactive = can_ask;
    let mut result = import(arguments, options, &choices, context)?;
    while let Some(review) = result
        .review
        .as_ref()
        .filter(|review| review.pending && !options.dry_run)
        && review
            .posts
            .iter()
            .any(|post| post.is_published() || can_ask && (post.key.is_some() || options.profile))
    {
        if !context.json {
            context.output.say(reviewed(&result, true));
        }
        if !context.can_ask() {
            return Err(Failure::usage(
                "nothing was imported yet: add --yes to publish these posts, or --dry-run to preview them",
            ));
        }
        decide(&review.posts, &mut choices, context)?;
        result = import(arguments, options, &choices, context)?;
    }
    context
        .output
        .answer(&result, reviewed(&result, options.dry_run))?;
    Ok(ExitCode::SUCCESS)
}

impl Arguments {
    fn choices(&self) -> Choices {
        let mut choices = Choices {
            confirmed: self.yes,
            include_held_back: self.include_held_back,
            include: self.include.iter().cloned().collect(),
            exclude: self.exclude.iter().cloned().collect(),
            allow_missing: self.allow_missing,
            no_download: self.no_download,
            ..Choices::default()
        };
        choices.site.clone_from(&self.site);
        choices.parts = self.parts.iter().cloned().map(Part::Path).collect();
        choices
    }
}

/// Asks the user to confirm the preview, or to change it.
fn decide(posts: &[Entry], choices: &mut Choices, context: &Context) -> Result<(), Failure> {
    let select = |range: &str| {
        let (first, last) = range.split_once('-').unwrap_or((range, range));
        posts.get(first.parse::<usize>().ok()?.checked_sub(1)?..last.parse().ok()?)
    };
    loop {
        let answer = prompt::line("Publish these posts? Everyone can read them. To add or remove some first, enter their numbers (2 5-9). [y/N] ")?.trim().to_lowercase();
        if !answer.starts_with(|c: char| c.is_ascii_digit()) {
            choices.confirmed = ["y", "yes"].contains(&answer.as_str());
            return choices
                .confirmed
                .then_some(())
                .ok_or_else(|| Failure::refused("canceled; nothing was imported"));
        }
        if let Some(selected) = answer
            .replace(',', " ")
            .split_whitespace()
            .map(select)
            .collect::<Option<Vec<_>>>()
        {
            selected
                .into_iter()
                .flatten()
                .for_each(|post| choices.choose(post, !post.is_published()));
            return Ok(());
        }
        context
            .output
            .say(format!("the posts have the numbers 1 to {}", posts.len()));
    }
}

/// Every post by its action, with its number and key.
fn listing(posts: &[Entry]) -> String {
    let mut text = String::new();
    for (action, heading) in [
        (Action::Skip, "Skipped"),
        (Action::HoldBack, "Held back"),
        (Action::Update, "To update"),
        (Action::Publish, "To publish"),
    ] {
        let mut group = (1..)
            .zip(posts)
            .filter(|(_, post)| post.action == action)
            .peekable();
        text.extend(group.peek().map(|_| format!("{heading}:\n")));
        for (number, post) in group {
            let reason = post
                .reason
                .as_ref()
                .map(|why| format!("({why})"))
                .unwrap_or_default();
            let columns: Vec<&str> = [&*post.name, &post.text, &reason]
                .into_iter()
                .filter(|one| !one.is_empty())
                .collect();
            let key = post.key.as_deref().unwrap_or_default();
            format::push(
                &mut text,
                format_args!(
                    "{number:>5}  {key:16}  {:10.10}  {}\n",
                    post.date,
                    columns.join("  ")
                ),
            );
        }
    }
    text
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
        node.import(Source::Pipe(&mut pipe), options, choices, &mut progress)
    } else {
        let source = Source::Path(&arguments.path);
        node.import(source, options, choices, &mut progress)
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
    let mut text = if review.pending {
        listing(&review.posts)
    } else {
        String::new()
    };
    if !["Feed", "Mastodon"].contains(&review.source) {
        text.extend([review.source, ": "]);
    }
    text.push_str(&counts);
    text.extend(
        review
            .incomplete
            .iter()
            .map(|why| format!("\n{why}; give all parts, or add --allow-missing"))
            .filter(|_| review.pending),
    );
    if review.pending && review.downloads > 0 {
        text.push_str(&format!(
            "\n{} will be downloaded (--no-download keeps links)",
            format::counted(review.downloads, "file")
        ));
    }
    if review.held_back > 0 {
        text.push_str(
            "\nif everyone may read the posts that are held back, add --include-held-back, or --include KEY for one",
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
