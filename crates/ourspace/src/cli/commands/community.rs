//! `ourspace community`: founds, shows, moderates and leaves communities.

mod moderate;

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Intent, Node},
    communities::{
        ChatEntry, CommunityChange, CommunityMember, CommunityOptions, CommunityView, MemberState,
        NotificationLevel, PostingMode,
    },
    reading::item_ref,
};
use ourspace_protocol::tox::Peer;
use ourspace_web::responses::Reported;
use serde::de::DeserializeOwned;

use super::{Outcome, message::format::lines, timeline};
use crate::{
    cli::{context::Context, format::harmless, gate::Anyway},
    failure::Failure,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace community create \"Town choir\" --rules \"Be kind.\"
  ourspace invite create --community \"Town choir\"
  ourspace post --community \"Town choir\" \"Who has the scores?\"
  ourspace timeline --community \"Town choir\"

ID is a community's ID (at least the first 4 characters) or name. Anyone who has its ID can read a public community.
A private one is end-to-end encrypted; its mirrors see who its members are and when they post.
With no command, lists yours.")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    command: Option<Command>,
}

#[derive(Debug, Subcommand)]
enum Command {
    /// Found a community
    Create {
        /// Its name
        name: String,
        /// Encrypt it end to end, so that only members and those with a link can read it (the default)
        #[arg(long)]
        private: bool,
        /// Let anyone who has its ID read it
        #[arg(long, conflicts_with = "private")]
        public: bool,
        #[command(flatten)]
        fields: Fields,
    },
    /// List your communities
    List,
    /// Show a community's rules, moderators, pinned posts and chats
    Show(Id),
    /// List the members; in a public community, those who have posted or chosen to show
    Members(Id),
    /// Search a community's posts and replies
    Search {
        #[command(flatten)]
        id: Id,
        /// The words that they must contain
        #[arg(required = true)]
        words: Vec<String>,
    },
    /// Change your own choices for a community
    Set {
        #[command(flatten)]
        id: Id,
        /// Show its posts in your home timeline
        #[arg(long, value_name = "true|false")]
        in_home: Option<bool>,
        /// Be notified of all new posts, only of replies and mentions, or of nothing
        #[arg(long, value_name = "all|replies|off", value_parser = choice::<NotificationLevel>)]
        notifications: Option<NotificationLevel>,
        /// Be in its list of members before you have posted
        #[arg(long, value_name = "true|false")]
        shown: Option<bool>,
    },
    /// Report a post to its community's moderators, in a direct message
    Report {
        /// Post ID (at least the first 4 characters) or link
        post: String,
        /// What is wrong with it
        reason: Vec<String>,
    },
    /// Leave a community; your posts stay in it
    Leave {
        #[command(flatten)]
        id: Id,
        #[command(flatten)]
        anyway: Anyway,
    },
    #[command(flatten)]
    Moderate(moderate::Command),
}

#[derive(Debug, Args)]
struct Id {
    /// The community's ID or name
    #[arg(value_name = "ID")]
    community: String,
}

#[derive(Debug, Args)]
struct Fields {
    /// Its description and rules
    #[arg(long, value_name = "TEXT")]
    rules: Option<String>,
    /// Posting mode: all members, members whom a moderator has approved once, or only moderators
    #[arg(long, value_name = "members|approved|moderators", value_parser = choice::<PostingMode>)]
    posting: Option<PostingMode>,
}

impl Fields {
    fn into_change(self, name: Option<String>) -> CommunityChange {
        CommunityChange {
            name,
            rules: self.rules,
            posting: self.posting,
            ..CommunityChange::default()
        }
    }
}

/// Parses one of an enum's names in JSON.
pub(super) fn choice<T: DeserializeOwned>(text: &str) -> Result<T, String> {
    serde_json::from_value(text.to_lowercase().into()).map_err(|error| error.to_string())
}

/// The user's community that a text names.
pub(super) fn find(node: &Node, text: &str) -> Result<Peer, Failure> {
    Ok(node.snapshot()?.find_community(text)?)
}

pub(crate) fn run(arguments: Arguments, context: &Context) -> Outcome {
    let node = context.read_only_node()?;
    let communities = node.communities();
    let find = |id: &Id| find(&node, &id.community);
    match arguments.command.unwrap_or(Command::List) {
        Command::Create {
            name,
            private,
            public,
            fields,
        } => {
            context.signing_time()?;
            let change = CommunityChange {
                private: (private || public).then_some(private),
                ..fields.into_change(None)
            };
            let view = communities.create(&name, change)?;
            let readers = match view.private {
                true => "only its members and anyone who has a link to it can read it",
                false => "anyone who has its ID can read it",
            };
            let text = format!(
                "created {}\n{readers}; invite people with `ourspace invite create --community ID`",
                summary(&view)
            );
            context.output.done(&view, &text)?;
        }
        Command::List => {
            let all = node.snapshot()?.communities()?;
            let text = lines(
                &all,
                summary,
                "no communities; see `ourspace community create`",
            );
            context.output.answer(&all, text)?;
        }
        Command::Show(id) => {
            let id = find(&id)?;
            let view = node.snapshot()?.community(id)?;
            context.output.answer(&view, describe(&view))?;
        }
        Command::Members(id) => {
            let id = find(&id)?;
            let all = node.snapshot()?.community_members(id)?;
            context
                .output
                .answer(&all, lines(&all, member, "no members are known yet"))?;
        }
        Command::Search { id, words } => {
            let id = find(&id)?;
            let hits = node
                .snapshot()?
                .search_community(id, &words.join(" "), 50)?;
            timeline::print(context, &node, &hits)?;
        }
        Command::Set {
            id,
            in_home,
            notifications,
            shown,
        } => {
            let options = CommunityOptions {
                in_home,
                notifications,
                shown,
            };
            changed(&communities.set_options(find(&id)?, options)?, context)?;
        }
        Command::Report { post, reason } => {
            let post = item_ref::item(node.home(), &post)?;
            let moderators = communities.report(post, &reason.join(" "))?;
            let text = format!("moderators who get your report: {moderators}");
            context.output.done(&Reported { moderators }, &text)?;
        }
        Command::Leave { id, anyway } => {
            let id = find(&id)?;
            drop(node);
            let node = context.gated_node(Intent::Leave(id), anyway)?;
            context.report(node.communities().leave(id)?, |()| {
                let left = node.snapshot()?.communities()?;
                context.output.done(&left, "you have left")
            })?;
        }
        Command::Moderate(command) => {
            drop(node);
            moderate::run(command, context)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

fn changed(view: &CommunityView, context: &Context) -> Result<(), Failure> {
    context
        .output
        .done(view, &format!("changed {}", summary(view)))
}

fn summary(view: &CommunityView) -> String {
    let state = match view.state {
        _ if view.awaits_approval => "waiting for a moderator's approval",
        MemberState::Joining => "waiting for a node that keeps it; keep yours running",
        MemberState::Refused => &view.refusal.map(|one| one.to_string()).unwrap_or_default(),
        _ if view.awaits_key => {
            "you can post; some earlier posts come when another member is online"
        }
        MemberState::NotAdmitted if view.private => {
            "your link is no longer valid; ask for a new one"
        }
        MemberState::Banned if view.private => "you are banned, and get no new posts",
        MemberState::Member => "you are a member",
        MemberState::Moderator => "you are a moderator",
        MemberState::NotAdmitted => "your link is no longer valid; ask for a new one to post",
        MemberState::Banned => "you are banned, and can only read",
    };
    let kind = if view.private { "  (private)" } else { "" };
    format!("{}  {}{kind}\n  {state}", view.id, harmless(&view.name))
}

fn describe(view: &CommunityView) -> String {
    let mut lines = vec![summary(view)];
    lines.extend(
        view.rules
            .lines()
            .map(|line| format!("  | {}", harmless(line))),
    );
    lines.extend(match view.posting {
        PostingMode::Members => None,
        PostingMode::Approved => Some("a newcomer's posts wait for approval".to_owned()),
        PostingMode::Moderators => Some("only moderators can post".to_owned()),
    });
    lines.extend(
        view.moderators
            .iter()
            .map(|one| format!("moderator: {one}")),
    );
    lines.extend(view.banned.iter().map(|one| format!("banned: {one}")));
    lines.extend(view.pins.iter().map(|one| format!("pinned: {one}")));
    lines.extend(
        view.page
            .iter()
            .map(|url| format!("web page: {}", harmless(url))),
    );
    let chat = |one: &ChatEntry| format!("chat: {} {}", harmless(&one.name), harmless(&one.link));
    lines.extend(view.chats.iter().map(chat));
    lines.extend(view.child_chats.iter().map(|chat| {
        let hint = if chat.joined {
            ""
        } else {
            "; join with `ourspace chat join`"
        };
        format!("chat: {} {}{hint}", harmless(&chat.name), chat.id)
    }));
    lines.push(format!(
        "other nodes and mirrors within reach: {}",
        view.holders
    ));
    lines.extend((!view.has_history).then(|| "older posts have yet to arrive".to_owned()));
    lines.extend((view.held > 0).then(|| format!("waiting for approval: {}", view.held)));
    lines.extend(
        (view.unsent > 0).then(|| format!("changes that no other node has yet: {}", view.unsent)),
    );
    lines.extend(
        view.rejection
            .map(|why| format!("warning: something of yours is not delivered: {why}")),
    );
    lines.join("\n")
}

fn member(one: &CommunityMember) -> String {
    let role = if one.moderator { "  (moderator)" } else { "" };
    format!("{} {}{role}", one.account, harmless(&one.display_name))
}
