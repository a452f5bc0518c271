//! Commands for mutes and block lists.

use clap::{Args, Subcommand};
use ourspace_node::{api::Muted, reading::item_ref};
use ourspace_web::responses::Mutes;
use serde_json::json;

use super::interact::list;
use crate::{
    cli::{context::Context, parse, person::Person},
    failure::Failure,
};

#[derive(Debug, Subcommand)]
pub(crate) enum Command {
    /// Mute an account, word or thread, or list your mutes
    #[command(alias = "mutes")]
    #[command(
        after_help = "Examples:\n  ourspace mute\n  ourspace mute Ada --for 7d\n  ourspace mute --word election"
    )]
    Mute {
        #[command(flatten)]
        target: MuteTarget,
        /// End the mute after this long, such as 12h or 7d
        #[arg(long = "for", value_name = "DURATION", value_parser = parse::seconds, requires = "MuteTarget")]
        seconds: Option<u64>,
    },
    /// End a mute
    #[command(arg_required_else_help = true)]
    #[command(after_help = "Examples:\n  ourspace unmute --word election")]
    Unmute(MuteTarget),
    /// Subscribe to block lists, or edit your public one
    #[command(after_help = "Examples:\n  ourspace blocklist\n  ourspace blocklist --subscribe Ada")]
    Blocklist(Box<BlockList>),
}

#[derive(Debug, Args)]
#[group(multiple = false)]
pub(crate) struct MuteTarget {
    /// An account
    #[arg(value_parser = parse::who)]
    who: Option<Person>,
    /// A word or phrase
    #[arg(long)]
    word: Option<String>,
    /// The thread of this post
    #[arg(long, value_name = "POST")]
    thread: Option<String>,
    /// One post
    #[arg(long)]
    post: Option<String>,
}

#[derive(Debug, Args)]
pub(crate) struct BlockList {
    /// Hide what this account's block list names
    #[arg(long, value_name = "WHO", value_parser = parse::who, group = "action")]
    subscribe: Option<Person>,
    /// Show this account even if a block list names it
    #[arg(long, value_name = "WHO", value_parser = parse::who, group = "action")]
    exempt: Option<Person>,
    /// Mute this account, and add it to your public block list
    #[arg(long, value_name = "WHO", value_parser = parse::who, group = "action")]
    publish: Option<Person>,
    /// The public reason for that
    #[arg(long, requires = "publish")]
    reason: Option<String>,
    /// Undo the given action instead
    #[arg(long, requires = "action")]
    undo: bool,
}

impl MuteTarget {
    fn parse(self, context: &Context) -> Result<Option<Muted>, Failure> {
        let node = context.read_only_node()?;
        Ok(match self {
            Self { who: Some(who), .. } => Some(Muted::Account(context.account_of(&who)?)),
            Self {
                word: Some(word), ..
            } if word.trim().is_empty() => return Err(Failure::usage("the word is empty")),
            Self {
                word: Some(word), ..
            } => Some(Muted::Word(word.trim().to_owned())),
            Self {
                thread: Some(post), ..
            } => {
                let (account, id) = item_ref::item(node.home(), &post)?;
                let (account, id) = node.snapshot()?.thread_root(account, id)?;
                Some(Muted::Thread(account, id))
            }
            Self { post, .. } => post
                .map(|post| item_ref::item(node.home(), &post))
                .transpose()?
                .map(|(account, id)| Muted::Item(account, id)),
        })
    }
}

pub(super) fn run(command: Command, context: &Context) -> Result<(), Failure> {
    match command {
        Command::Blocklist(arguments) => return block_lists(*arguments, context),
        Command::Mute { target, seconds } => {
            if let Some(muted) = target.parse(context)? {
                let node = context.node()?;
                node.moderation().mute(
                    &muted,
                    seconds.map(|seconds| node.now().saturating_add(seconds.saturating_mul(1000))),
                )?;
            }
        }
        Command::Unmute(target) => {
            if let Some(muted) = target.parse(context)? {
                context.node()?.moderation().unmute(&muted)?;
            }
        }
    }
    let all = context.read_only_node()?.snapshot()?.mute_rules()?;
    let lines = all.iter().map(|one| {
        format!(
            "{:?}: {}{}",
            one.kind,
            one.what,
            one.until
                .as_ref()
                .map(|end| format!(" (until {end})"))
                .unwrap_or_default()
        )
    });
    context
        .output
        .answer(&Mutes { muted: &all }, list("mutes", lines))
}

fn block_lists(arguments: BlockList, context: &Context) -> Result<(), Failure> {
    let reader = context.read_only_node()?;
    let on = !arguments.undo;
    if let Some(account) = context.optional_account(arguments.subscribe.as_ref())? {
        if on && reader.snapshot()?.follow(account)?.is_none() {
            return Err(Failure::refused(
                "follow this account first: its block list is part of its feed",
            ));
        }
        context
            .node()?
            .moderation()
            .subscribe_to_block_list(account, on)?;
    }
    if let Some(account) = context.optional_account(arguments.exempt.as_ref())? {
        context
            .node()?
            .moderation()
            .exempt_from_block_lists(account, on)?;
    }
    match context.optional_account(arguments.publish.as_ref())? {
        Some(account) if on => context.signing_node()?.moderation().add_to_block_list(
            account,
            format!("Blocked {account}"),
            arguments.reason.unwrap_or_default(),
        )?,
        Some(account) => context
            .signing_node()?
            .moderation()
            .remove_from_block_list(account)?,
        None => {}
    }
    let snapshot = reader.snapshot()?;
    let subscribed = snapshot.subscriptions()?;
    let exempt = snapshot.exemptions()?;
    let parts = [("subscribed", &subscribed), ("exempt", &exempt)]
        .map(|(heading, all)| list(heading, all.iter().map(ToString::to_string)));
    context.output.answer(
        &json!({ "subscribed": subscribed, "exempt": exempt }),
        parts.join("\n"),
    )
}
