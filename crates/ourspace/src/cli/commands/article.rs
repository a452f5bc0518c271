//! `ourspace article` and `ourspace drafts`.

use std::{path::PathBuf, process::ExitCode};

use clap::{Args, Subcommand};
use ourspace_node::{
    api::Intent,
    blog::articles::{ArticleDraft, ArticleError, ArticleFile, Destination},
};
use ourspace_protocol::{feed::model::ItemId, time::Millis};

use super::{Outcome, posted::Posted};
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date},
        gate::Anyway,
        parse,
    },
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Publish or update an article from a Markdown file
    Article(Arguments),
    /// Manage drafts of articles, and scheduled posts
    #[command(after_help = "Examples:\n  ourspace drafts\n  ourspace drafts publish k3qx")]
    Drafts {
        #[command(subcommand)]
        action: Option<Action>,
    },
}

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace article bench.md
  ourspace article bench.md --at 2031-05-01T09:00

Run it again to update the article. Images must be in the file's folder, or below it.
The front matter (YAML or TOML) may have: title, slug, summary, cover, cover_alt, tags, lang,
replies, date (in UTC unless it has an offset; a future one schedules it) and draft.")]
pub(crate) struct Arguments {
    /// The Markdown file
    file: PathBuf,
    /// Save it as a draft
    #[arg(long)]
    draft: bool,
    /// Publish it at this time, or when your node next runs after it
    #[arg(long, value_name = "TIME", value_parser = parse::date, conflicts_with = "draft")]
    at: Option<Millis>,
    /// Replace this article or draft
    #[arg(long, value_name = "ID")]
    update: Option<ItemId>,
    /// Make a new article, even if this file was published before
    #[arg(long, conflicts_with = "update")]
    new: bool,
}

#[derive(Debug, Args)]
pub(crate) struct Which {
    /// Draft ID, or at least its first 4 characters
    draft: String,
}

#[derive(Debug, Subcommand)]
pub(crate) enum Action {
    /// Print a draft
    #[command(after_help = "Examples:\n  ourspace drafts show k3qx")]
    Show(Which),
    /// Publish a draft now
    #[command(after_help = "Examples:\n  ourspace drafts publish k3qx")]
    Publish {
        #[command(flatten)]
        which: Which,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// Publish a draft later
    #[command(after_help = "Examples:\n  ourspace drafts schedule k3qx 2031-05-01T09:00")]
    Schedule {
        #[command(flatten)]
        which: Which,
        /// A local time, or an RFC 3339 timestamp
        #[arg(value_parser = parse::date)]
        time: Millis,
    },
    /// Cancel a schedule, and keep the draft
    #[command(after_help = "Examples:\n  ourspace drafts unschedule k3qx")]
    Unschedule(Which),
    /// Delete a draft
    #[command(after_help = "Examples:\n  ourspace drafts delete k3qx")]
    Delete(Which),
}

pub(crate) fn run(command: Command, context: &Context) -> Outcome {
    match command {
        Command::Article(arguments) => publish_file(&arguments, context)?,
        Command::Drafts {
            action: Some(action),
        } => act(&action, context)?,
        Command::Drafts { action: None } => {
            let all = context.read_only_node()?.snapshot()?.drafts()?;
            let lines: Vec<String> = all.iter().map(describe).collect();
            context.output.answer(
                &all,
                if all.is_empty() {
                    "no drafts".to_owned()
                } else {
                    lines.join("\n")
                },
            )?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn publish_file(arguments: &Arguments, context: &Context) -> Result<(), Failure> {
    let mut file = ArticleFile::read(&arguments.file)?;
    let now = context.now()?;
    if arguments.at.is_some_and(|at| at <= now) {
        return Err(ArticleError::Past.into());
    }
    if file.is_draft {
        file.warnings
            .push("the file marks it as a draft or as private, so it is only saved".to_owned());
    }
    (file.is_draft, file.publish_at) = (file.is_draft || arguments.draft, arguments.at);
    let destination = match arguments.update {
        Some(id) => Destination::Existing(id),
        None if arguments.new => Destination::New,
        None => Destination::Automatic,
    };
    let outcome = context
        .signing_node()?
        .articles()
        .publish_file(&file, destination)?;
    if outcome.is_update && outcome.draft.is_some() {
        file.warnings
            .push("the published version stays public; `ourspace delete` removes it".to_owned());
    }
    for warning in &file.warnings {
        context.output.say(format_args!("warning: {warning}"));
    }
    let Some(mut posted) = outcome.posted.map(Posted::new) else {
        return context.output.done(
            &outcome.draft,
            &outcome.draft.as_ref().map(describe).unwrap_or_default(),
        );
    };
    posted.warnings = file.warnings;
    let verb = match (posted.changed, outcome.is_update) {
        (false, _) => "no changes to",
        (true, true) => "updated",
        (true, false) => "published",
    };
    context
        .output
        .done(&posted, &format!("{verb} {}", posted.id))
}

fn act(action: &Action, context: &Context) -> Result<(), Failure> {
    let (Action::Show(which)
    | Action::Publish { which, .. }
    | Action::Schedule { which, .. }
    | Action::Unschedule(which)
    | Action::Delete(which)) = action;
    let mut found = context.read_only_node()?.snapshot()?.drafts()?;
    found.retain(|draft| {
        which.draft.len() >= 4
            && draft
                .id
                .to_string()
                .starts_with(&which.draft.to_lowercase())
    });
    let [draft] = &found[..] else {
        return Err(Failure::refused(
            "that is not the ID of one draft; `ourspace drafts` lists them",
        ));
    };
    let id = draft.id;
    let output = context.output;
    let at = match action {
        Action::Show(_) if let Some(post) = &draft.post => {
            let texts = [std::slice::from_ref(&draft.content.text), &post.thread]
                .concat()
                .join("\n\n---\n\n");
            return output.answer(
                draft,
                harmless(&format!(
                    "audience: {}\nfiles: {}\n\n{texts}",
                    post.audience,
                    post.alts.len()
                )),
            );
        }
        Action::Show(_) => {
            return output.answer(
                draft,
                harmless(&format!(
                    "# {}\n\n{}",
                    draft.content.title, draft.content.text
                )),
            );
        }
        Action::Publish { anyway, .. } => {
            let node = context.gated_node(Intent::Draft(id), *anyway)?;
            return context.report(node.articles().publish_draft(id)?, |posted| {
                output.done(&Posted::new(posted), &format!("published {id}"))
            });
        }
        Action::Delete(_) => {
            context.node()?.articles().delete_draft(id)?;
            return output.done(draft, &format!("deleted draft {id}"));
        }
        Action::Schedule { time, .. } => Some(*time),
        Action::Unschedule(_) => None,
    };
    let draft = context.node()?.articles().schedule_draft(id, at)?;
    output.done(&draft, &describe(&draft))
}

pub(super) fn describe(draft: &ArticleDraft) -> String {
    let state = match (&draft.problem, draft.publish_at.as_deref().map(local_date)) {
        (Some(problem), _) => format!("not published: {problem}"),
        (None, Some(at)) if draft.scheduled => format!("scheduled for {at}"),
        (None, Some(at)) => format!("was scheduled for {at} before a restore; schedule it again"),
        (None, None) => "draft".to_owned(),
    };
    harmless(&format!("{}  {}  ({state})", draft.id, draft.label()))
}
