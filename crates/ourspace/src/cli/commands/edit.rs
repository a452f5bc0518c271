//! `ourspace edit`: publishes a new version of an item.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    api::Intent,
    publishing::{compose, reply_policy::ReplyPolicy},
    reading::item_ref,
};

use super::{Outcome, posted::Posted};
use crate::{
    cli::{context::Context, gate::Anyway, parse, post_text, post_text::Words},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace edit k3qx
  ourspace edit k3qx The whole new text
  ourspace edit k3qx --title \"A better title\" --alt 1=\"A grey cat on a wall\"
  ourspace edit k3qx --tag \"\" --warning \"\"

Only the fields you specify are changed. With no text or options, this opens $VISUAL or
$EDITOR. Earlier public versions stay visible in the post's edit history.")]
pub(crate) struct Arguments {
    /// Post ID, or at least its first 4 characters
    #[arg(value_name = "POST")]
    item: String,
    /// Replacement text (`-` for standard input)
    #[arg(value_name = "TEXT")]
    text: Vec<String>,
    /// New title (empty to remove)
    #[arg(long)]
    title: Option<String>,
    /// Tags in addition to those in the text (repeatable; empty to remove)
    #[arg(long = "tag", value_parser = parse::tag_or_none, value_name = "TAG")]
    tags: Option<Vec<String>>,
    /// Language of the post (empty to remove)
    #[arg(long, value_parser = parse::language)]
    lang: Option<String>,
    /// Content warning (empty to remove)
    #[arg(long, value_name = "TEXT")]
    warning: Option<String>,
    /// Alt text for attachment number N (repeatable)
    #[arg(long = "alt", value_name = "N=TEXT", value_parser = parse::described)]
    alts: Vec<(usize, String)>,
    /// Who can reply: everyone, following, mentioned or nobody
    #[arg(long, value_name = "WHO")]
    replies: Option<ReplyPolicy>,
    #[command(flatten)]
    anyway: Anyway,
}

impl Arguments {
    fn names_something(&self) -> bool {
        self.title.is_some()
            || self.replies.is_some()
            || self.tags.is_some()
            || self.lang.is_some()
            || self.warning.is_some()
            || !self.alts.is_empty()
    }
}

pub(crate) fn run(arguments: Arguments, context: &Context) -> Outcome {
    let reader = context.read_only_node()?;
    let id = item_ref::own_item(reader.home(), &arguments.item)?;
    let words = match post_text::given(&arguments.text)? {
        Some(words) => Some(words),
        None if arguments.names_something() => None,
        None if post_text::is_piped() => Some(post_text::piped()?),
        None => {
            let old = reader.snapshot()?.item(reader.account(), id)?;
            let old = old
                .map(|item| compose::as_typed(ourspace_node::publishing::events::own_text(&item)))
                .unwrap_or_default();
            Some(post_text::written(context, &old)?)
        }
    };
    if words
        .as_ref()
        .is_some_and(|words| words.text.trim().is_empty())
        && !arguments.names_something()
    {
        let text = "the new text is empty; nothing was changed (to delete, use `ourspace delete`)";
        // Emptying the file in the editor cancels the edit.
        return Err(match words.is_some_and(|words| words.is_edited()) {
            true => Failure::refused(text),
            false => Failure::usage(text),
        });
    }
    drop(reader);
    let has_text = words.is_some();
    words.unwrap_or_else(Words::none).publish(context, |text| {
        let edit = compose::Edit {
            replies: arguments.replies,
            syntax: compose::Syntax::Typed,
            text: has_text.then_some(text),
            title: arguments.title,
            tags: arguments
                .tags
                .map(|tags| tags.into_iter().filter(|tag| !tag.is_empty()).collect()),
            language: arguments.lang,
            warning: arguments.warning,
            alts: arguments.alts,
        };
        let own = context.read_only_node()?.account();
        let node = context.gated_node(Intent::Item((own, id)), arguments.anyway)?;
        context.report(node.edit(id, edit)?, |posted| {
            let posted = Posted::new(posted);
            let text = match posted.changed {
                true => format!("edited {id}"),
                false => format!("no changes to {id}"),
            };
            context.output.done(&posted, &text)
        })?;
        Ok(ExitCode::SUCCESS)
    })
}
