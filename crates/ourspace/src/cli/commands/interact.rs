//! Small commands about posts and the timeline: responses, pins, hashtags and hidden reposts.

use std::process::ExitCode;

use clap::Subcommand;
use ourspace_node::{
    api::{Intent, Node, Reactor},
    reading::item_ref,
};
use ourspace_protocol::{account::Account, feed::model::ItemId};

use super::{
    Outcome,
    post::{self, respond},
};
use crate::{
    cli::{context::Context, format, gate::Anyway, parse, person::Person},
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Reply to a post
    Reply(Box<respond::Reply>),
    /// Like a post
    Like(respond::Like),
    /// Repost a post
    Repost(respond::Repost),
    /// Vote in a poll
    #[command(
        after_help = "Everyone who can read the poll can see your vote.\n\nExamples:\n  ourspace vote k3qx 2"
    )]
    Vote {
        /// Post ID (at least the first 4 characters) or link
        post: String,
        /// Number of the option, from 1
        #[arg(value_name = "N")]
        choice: usize,
        #[command(flatten)]
        anyway: Anyway,
    },
    /// Pin one of your posts to your profile
    #[command(after_help = "Examples:\n  ourspace pin k3qx")]
    Pin {
        /// Post ID, or at least its first 4 characters
        post: String,
    },
    /// Unpin a post
    #[command(after_help = "Examples:\n  ourspace unpin k3qx")]
    Unpin {
        /// Post ID, or at least its first 4 characters
        post: String,
    },
    /// List who liked, reposted and quoted a post
    #[command(after_help = "Examples:\n  ourspace reactions k3qx")]
    Reactions {
        /// Post ID (at least the first 4 characters) or link
        post: String,
    },
    /// List, follow or unfollow hashtags
    #[command(
        after_help = "Each is a tab of the app's timeline.\n\nExamples:\n  ourspace hashtags --follow garden\n  ourspace search '#garden'"
    )]
    Hashtags {
        /// Follow a hashtag
        #[arg(long, value_name = "TAG", value_parser = parse::tag)]
        follow: Option<String>,
        /// Unfollow a hashtag
        #[arg(long, value_name = "TAG", value_parser = parse::tag, conflicts_with = "follow")]
        unfollow: Option<String>,
    },
    /// Hide or show an account's reposts
    #[command(after_help = "Examples:\n  ourspace reposts\n  ourspace reposts --hide Ada")]
    Reposts {
        /// Hide this account's reposts from your timeline
        #[arg(long, value_name = "WHO", value_parser = parse::who)]
        hide: Option<Person>,
        /// Show them again
        #[arg(long, value_name = "WHO", value_parser = parse::who, conflicts_with = "hide")]
        show: Option<Person>,
    },
}

pub(crate) fn run(command: Command, context: &Context) -> Outcome {
    match command {
        Command::Reply(arguments) => return post::run((*arguments).into(), context),
        Command::Like(arguments) => return post::run(arguments.into(), context),
        Command::Repost(arguments) => return post::run(arguments.into(), context),
        Command::Vote {
            post,
            choice,
            anyway,
        } => {
            let (account, id) = item_ref::item(context.read_only_node()?.home(), &post)?;
            let node = context.gated_node(Intent::Item((account, id)), anyway)?;
            let sent = node.vote((account, id), choice)?;
            context.report(sent, |()| show(&node, account, id, "voted", context))?;
        }
        Command::Pin { post } => pin(&post, true, context)?,
        Command::Unpin { post } => pin(&post, false, context)?,
        Command::Reactions { post } => reactions(&post, context)?,
        Command::Hashtags { follow, unfollow } => {
            if let Some(tag) = follow.as_ref().or(unfollow.as_ref()) {
                context.node()?.follow_hashtag(tag, follow.is_some())?;
            }
            let options = context.read_only_node()?.snapshot()?.timeline_options()?;
            context.output.answer(
                &options,
                list(
                    "followed hashtags",
                    options.hashtags.iter().map(|tag| format!("#{tag}")),
                ),
            )?;
        }
        Command::Reposts { hide, show } => {
            if let Some(who) = hide.as_ref().or(show.as_ref()) {
                let account = context.account_of(who)?;
                context.node()?.hide_reposts(account, hide.is_some())?;
            }
            let options = context.read_only_node()?.snapshot()?.timeline_options()?;
            context.output.answer(
                &options,
                list(
                    "hidden reposts",
                    options.hidden_reposts.iter().map(ToString::to_string),
                ),
            )?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

pub(super) fn list(heading: &str, lines: impl ExactSizeIterator<Item = String>) -> String {
    let heading = format!("{heading}: {}", lines.len());
    lines.fold(heading, |text, line| {
        text + "\n  " + &format::harmless(&line)
    })
}

fn pin(post: &str, on: bool, context: &Context) -> Result<(), Failure> {
    let node = context.signing_node()?;
    let id = item_ref::own_item(node.home(), post)?;
    node.pin(id, on)?;
    show(
        &node,
        node.account(),
        id,
        if on { "pinned" } else { "unpinned" },
        context,
    )
}

pub(super) fn show(
    node: &Node,
    account: Account,
    id: ItemId,
    verb: &str,
    context: &Context,
) -> Result<(), Failure> {
    let snapshot = node.snapshot()?;
    let details = snapshot
        .item(account, id)?
        .map(|item| snapshot.details(account, &item))
        .transpose()?;
    let text = format::timeline(&format::readable(details.as_slice()), account, &[].into());
    context.output.done(&details, &format!("{verb}: {text}"))
}

fn reactions(post: &str, context: &Context) -> Result<(), Failure> {
    let node = context.read_only_node()?;
    let post = item_ref::item(node.home(), post)?;
    let all = node.snapshot()?.reactors(post)?;
    let line = |one: &Reactor| format!("{} {}", one.account, one.display_name);
    let parts = [
        ("likes", &all.likes),
        ("reposts", &all.reposts),
        ("quotes", &all.quotes),
    ];
    context.output.answer(
        &all,
        parts
            .map(|(heading, people)| list(heading, people.iter().map(line)))
            .join("\n"),
    )
}
