//! `ourspace feed`: custom feeds.

use clap::{Args, Subcommand};
use ourspace_node::{
    people::feeds::{FeedChange, Rule},
    reading::item_ref,
};

use super::{
    interact::list,
    timeline::{self, Paging},
};
use crate::{
    cli::{context::Context, format::harmless},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(
    after_help = "Examples:\n  ourspace feed\n  ourspace feed show Photos\n  ourspace feed set Garden --tag garden --per-author 3"
)]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Args)]
struct Named {
    /// The feed's name
    name: String,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List your feeds
    #[command(after_help = "Examples:\n  ourspace feed list --json")]
    List,
    /// Show a feed's posts
    #[command(after_help = "Examples:\n  ourspace feed show Photos")]
    Show {
        /// The feed's name
        name: String,
        #[command(flatten)]
        paging: Paging,
    },
    /// Create a feed, or replace its rule
    #[command(
        after_help = "Examples:\n  ourspace feed set Garden --source friends --tag garden --media photo"
    )]
    Set(Box<NewRule>),
    /// Make a feed of these posts, in this order
    #[command(after_help = "Examples:\n  ourspace feed rank Best k3qx 7fma")]
    Rank {
        /// The feed's name
        name: String,
        /// Post IDs or links
        #[arg(required = true)]
        posts: Vec<String>,
    },
    /// Pin a feed as a tab of the app
    #[command(after_help = "Examples:\n  ourspace feed pin Photos")]
    Pin(Named),
    /// Unpin a feed
    #[command(after_help = "Examples:\n  ourspace feed unpin Photos")]
    Unpin(Named),
    /// Publish a feed's name and rule in a post
    #[command(after_help = "Examples:\n  ourspace feed share Garden")]
    Share {
        /// The feed's name
        name: String,
        /// The text of the post
        text: Option<String>,
    },
    /// Add the feed that a post shares
    #[command(after_help = "Examples:\n  ourspace feed add k3qx")]
    Add {
        /// Post ID or link
        post: String,
    },
    /// Delete a feed
    #[command(after_help = "Examples:\n  ourspace feed delete Garden")]
    Delete(Named),
}

#[derive(Debug, Args)]
struct NewRule {
    /// The feed's name
    name: String,
    /// `friends`, `list:NAME` or an account (repeatable) [default: following]
    #[arg(long)]
    source: Vec<String>,
    /// Include posts with this word or phrase (repeatable)
    #[arg(long)]
    word: Vec<String>,
    /// Include posts with this hashtag (repeatable)
    #[arg(long)]
    tag: Vec<String>,
    /// Leave out posts with this word or phrase (repeatable)
    #[arg(long, value_name = "WORD")]
    without: Vec<String>,
    /// Only posts in this language (repeatable)
    #[arg(long)]
    lang: Vec<String>,
    /// Only posts with this kind of attachment
    #[arg(long, value_parser = ["any", "photo", "video", "audio", "none"])]
    media: Option<String>,
    /// Include replies
    #[arg(long)]
    replies: bool,
    /// The order of the posts
    #[arg(long, default_value = "newest", value_parser = ["newest", "popular", "quiet"])]
    order: String,
    /// Maximum number of posts by one author
    #[arg(long, value_name = "N")]
    per_author: Option<u16>,
}

impl NewRule {
    fn parse(self, context: &Context) -> Result<Rule, Failure> {
        let mut rule = Rule::default();
        for source in self.source {
            let is_group =
                matches!(&*source, "following" | "friends") || source.starts_with("list:");
            rule.sources.push(if is_group {
                source
            } else {
                context.account_of(&source.parse()?)?.to_string()
            });
        }
        (rule.words, rule.tags, rule.without, rule.languages) =
            (self.word, self.tag, self.without, self.lang);
        (rule.replies, rule.per_author) = (self.replies, self.per_author.unwrap_or(0));
        rule.media = serde_json::from_value(self.media.into())?;
        rule.order = serde_json::from_value(self.order.into())?;
        Ok(rule)
    }
}

pub(super) fn run(arguments: Arguments, context: &Context) -> Result<(), Failure> {
    let reader = context.read_only_node()?;
    let mut change = FeedChange::default();
    let name;
    match arguments.action.unwrap_or(Action::List) {
        Action::Set(rule) => (name, change.rule) = (rule.name.clone(), Some(rule.parse(context)?)),
        Action::Pin(feed) => (name, change.pinned) = (feed.name, Some(true)),
        Action::Unpin(feed) => (name, change.pinned) = (feed.name, Some(false)),
        Action::Rank { name: feed, posts } => {
            let items = posts
                .iter()
                .map(|post| item_ref::target(reader.home(), post));
            (name, change.items) = (feed, Some(items.collect::<Result<_, _>>()?));
        }
        Action::Add { post } => {
            name = context
                .node()?
                .custom_feeds()
                .add_shared(item_ref::item(reader.home(), &post)?)?
                .name
        }
        Action::Show { name, paging } => {
            let snapshot = reader.snapshot()?;
            return timeline::print(
                context,
                &reader,
                &snapshot
                    .feed_timeline(
                        &snapshot.feed(&name)?,
                        paging.cursor(&reader)?,
                        paging.limit,
                    )?
                    .hits,
            );
        }
        Action::Share { name, text } => {
            let posted = context
                .signing_node()?
                .custom_feeds()
                .share(&name, &text.unwrap_or_default())?;
            return context.output.done(
                &reader.snapshot()?.details_of(posted.account, posted.id)?,
                &format!("posted {}", posted.id),
            );
        }
        Action::Delete(feed) => {
            context.node()?.custom_feeds().delete(&feed.name)?;
            return show_all(context);
        }
        Action::List => return show_all(context),
    }
    let feed = context.node()?.custom_feeds().put(&name, change)?;
    context
        .output
        .done(&feed, &harmless(&format!("saved {}", feed.name)))
}

fn show_all(context: &Context) -> Result<(), Failure> {
    let all = context.read_only_node()?.snapshot()?.feeds()?;
    context.output.answer(
        &all,
        list(
            "feeds",
            all.iter()
                .map(|one| one.name.clone() + if one.pinned { " (pinned)" } else { "" }),
        ),
    )
}
