//! `ourspace thread`: shows an item and its locally known replies.

use std::{collections::BTreeMap, process::ExitCode, sync::Arc, time::Duration};

use clap::Args;
use ourspace_node::{
    api::{PostView, Thread},
    reading::item_ref,
};
use ourspace_protocol::{account::Account, feed::model::Target};

use super::Outcome;
use crate::{
    cli::{context::Context, format, format::push},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace thread k3qx
  ourspace thread ourspace:0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266/k3qxw2plmna4tz7c --json")]
pub(crate) struct Arguments {
    /// Any post in the thread: its ID (at least the first 4 characters) or ourspace:ADDRESS/ID link
    #[arg(value_name = "POST")]
    item: String,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = Arc::new(context.read_only_node()?);
    let home = node.home();
    let Target::Item(account, id) = item_ref::target(home, &node.complete_url(&arguments.item)?)?
    else {
        return Err(Failure::usage(
            "web pages don't have threads: specify a post ID or link",
        ));
    };
    node.connections()
        .fetch_replies(account, id, Duration::from_secs(10));
    let thread = node.snapshot()?.thread(account, id);
    if thread.is_err()
        && let Err(deleted @ item_ref::WhichError::Deleted { .. }) =
            item_ref::item(home, &arguments.item)
    {
        return Err(deleted.into());
    }
    let thread = thread?;
    let replies = thread.replies.iter().map(|reply| &reply.item);
    let items: Vec<PostView> = thread.item.iter().chain(replies).cloned().collect();
    let snapshot = node.snapshot()?;
    let (author, root) = snapshot.thread_root(account, id)?;
    let absence = match snapshot.is_deleted(author, root)? {
        true => "was deleted",
        false => "is not available on this node",
    };
    let names = snapshot.author_labels(&items)?;
    let mut text = text(&thread, home.account()?, &names, absence);
    if snapshot.is_thread_truncated(&thread.root)? {
        text.push_str("\n\nthis thread has more replies; see them with `ourspace open`");
    } else if snapshot.may_lack_replies(author)? {
        text.push_str("\n\nreplies may be missing, because you don't follow the author publicly");
    }
    context
        .output
        .answer(&snapshot.thread_details(&thread)?, text)?;
    Ok(ExitCode::SUCCESS)
}

/// `absence` says why the first post is missing, if it is.
fn text(thread: &Thread, own: Account, names: &BTreeMap<Account, String>, absence: &str) -> String {
    let who = |account: Account| match names.get(&account) {
        _ if account == own => "you".to_owned(),
        Some(name) => format::harmless(name),
        None => account.to_string(),
    };
    let mut out = match &thread.item {
        Some(item) => format!("{}\n{}", who(item.account), format::item(item)),
        None => format!("{} {absence}", thread.root),
    };
    for reply in &thread.replies {
        let indent = "  ".repeat(reply.depth.min(8));
        let name = who(reply.item.account);
        push(&mut out, format_args!("\n\n{indent}{name}"));
        if !reply.near && reply.item.account != own {
            push(&mut out, format_args!(" (outside the author's network)"));
        }
        for line in format::item(&reply.item).lines() {
            push(&mut out, format_args!("\n{indent}{line}"));
        }
    }
    if thread.replies.is_empty() {
        push(&mut out, format_args!("\n\nno replies found"));
    }
    out
}
