//! `ourspace timeline`: lists posts by the user and followed accounts, newest first.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::{
    api::{AccountQuery, Cursor, Hit, Node},
    reading::{item_ref, item_ref::WhichError},
};
use ourspace_protocol::feed::model::{ItemId, ItemKey};

use super::Outcome;
use crate::{
    cli::{context::Context, format, parse, person::Person},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace timeline
  ourspace timeline --limit 5 --json
  ourspace timeline --before k3qxw2pl
  ourspace timeline --before 2026-01-01")]
pub(crate) struct Arguments {
    /// Maximum number of posts to show
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = parse::limit)]
    limit: usize,
    /// Show only posts older than this post or date
    #[arg(long, value_name = "POST|DATE")]
    before: Option<String>,
    /// Show only this account's posts [default: you and everyone you follow]
    #[arg(long, value_name = "ADDRESS|NAME", value_parser = parse::who)]
    account: Option<Person>,
    /// Show only the posts of the community with this ID or name
    #[arg(long, value_name = "ID", conflicts_with = "account")]
    community: Option<String>,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let own = node.account();
    let limit = arguments.limit;
    let before = match &arguments.before {
        Some(before) => Some(position(&node, before)?),
        None => None,
    };
    let author = context.optional_account(arguments.account.as_ref())?;
    let snapshot = node.snapshot()?;
    let page = match author {
        Some(account) => {
            let before = before.as_ref().map(|place| place.key);
            let query = AccountQuery {
                account,
                before,
                until: None,
                limit,
            };
            snapshot.account_timeline(query, |_| true)?
        }
        None if let Some(name) = &arguments.community => {
            let from = before.as_ref().map(|place| place.cursor);
            snapshot.community_timeline(snapshot.find_community(name)?, from, limit)?
        }
        None => snapshot.home_timeline(before.as_ref().map(|place| place.cursor), limit)?,
    };
    let details = snapshot.page_details(&page.hits)?;
    let items = format::readable(&details);
    let text = match items.as_slice() {
        [] if before.is_some() => "no older posts".to_owned(),
        [] if arguments.community.is_some() => "no posts in this community yet".to_owned(),
        [] if author.is_some_and(|account| account != own) => {
            let follow = author.map(|account| snapshot.follow(account));
            match follow.transpose()?.flatten() {
                Some(_) => {
                    "no posts from that account yet; they will sync when a peer that has them is \
                 online"
                }
                None => "no posts from that account; use `ourspace follow` to download them",
            }
            .to_owned()
        }
        [] => "no posts yet; write one with `ourspace post`. Posts from people you follow appear \
             here after they sync"
            .to_owned(),
        items => format::timeline(items, own, &snapshot.author_labels(items)?),
    };
    context.output.answer(&details, text)?;
    Ok(ExitCode::SUCCESS)
}

/// A position in a timeline.
struct Before {
    /// For a single account's timeline.
    key: ItemKey,
    /// For the home timeline.
    cursor: Cursor,
}

/// Resolves a date or item reference to a position.
fn position(node: &Node, before: &str) -> Result<Before, Failure> {
    if let Ok(date) = parse::date(before) {
        let id = ItemId([0; 10]);
        return Ok(Before {
            key: ItemKey { date, id },
            cursor: Cursor::before(date)?,
        });
    }
    let named = item_ref::item(node.home(), before);
    // A plain word may look like an ID prefix; report it as a usage error.
    if matches!(named, Err(WhichError::Unknown(_))) && before.parse::<ItemId>().is_err() {
        return Err(Failure::usage(format!(
            "--before {:?} is not a date or a known post",
            before.escape_debug().to_string()
        )));
    }
    let (account, id) = named?;
    let snapshot = node.snapshot()?;
    let key = snapshot.item(account, id)?.map(|item| item.key());
    let cursor = snapshot.cursor(account, id)?;
    match (key, cursor) {
        (Some(key), Some(cursor)) => Ok(Before { key, cursor }),
        // Likes and votes are not in timelines, so use the date.
        (Some(key), None) => Ok(Before {
            key,
            cursor: Cursor::before(key.date)?,
        }),
        (None, _) => Err(Failure::refused(format!("post {id} not found"))),
    }
}

/// The options of a page of a feed or a list.
#[derive(Debug, Args)]
pub(super) struct Paging {
    /// Maximum number of posts to show
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = parse::limit)]
    pub(super) limit: usize,
    /// Continue after this post
    #[arg(long, value_name = "POST")]
    before: Option<String>,
}

impl Paging {
    pub(super) fn cursor(&self, node: &Node) -> Result<Option<Cursor>, Failure> {
        self.before
            .as_ref()
            .map(|before| Ok(position(node, before)?.cursor))
            .transpose()
    }
}

pub(super) fn print(context: &Context, node: &Node, hits: &[Hit]) -> Result<(), Failure> {
    let snapshot = node.snapshot()?;
    let details = snapshot.page_details(hits)?;
    match &format::readable(&details)[..] {
        [] => context.output.answer(&details, "no posts"),
        items => context.output.answer(
            &details,
            format::timeline(items, node.account(), &snapshot.author_labels(items)?),
        ),
    }
}
