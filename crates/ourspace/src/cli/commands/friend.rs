//! `ourspace friend`: lists, adds and removes friends.

use std::process::ExitCode;

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Among, Invitations},
    people::friends::{FriendState, FriendView},
};
use ourspace_platform::task::block_on;
use ourspace_protocol::account::Account;

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date},
        parse,
        person::Person,
    },
    failure::Failure,
};

const REMOVED: &str = "removed; they cannot read your later posts for friends";

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
Friends can read the posts that you publish with `ourspace post --audience friends`. Your friend list
is not published. With no subcommand, lists your friends and requests.

Examples:
  ourspace friend add 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266
  ourspace friend list --json")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// List friends, and requests in both directions
    #[command(after_help = "Examples:\n  ourspace friend list --json")]
    List,
    /// Send a friend request, or accept one
    #[command(after_help = "\
Your node delivers the request while it runs. You follow a friend quietly unless you already follow them.

Examples:
  ourspace friend add example.org
  ourspace friend add 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266 --history")]
    Add {
        /// Address, name or invite link
        #[arg(value_name = "ADDRESS|NAME|LINK")]
        whom: String,
        /// Let them read your earlier posts for friends too
        #[arg(long)]
        history: bool,
    },
    /// Remove a friend, cancel your request, or decline theirs
    #[command(after_help = "\
A removed friend cannot read your later posts for friends, but keeps what they already have.

Examples:
  ourspace friend remove 0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266")]
    Remove {
        /// The accounts
        #[arg(required = true, value_name = "ADDRESS|NAME", value_parser = parse::who)]
        who: Vec<Person>,
    },
    /// Confirm friends after a restore or a revocation, or the new account of one who has moved
    #[command(
        after_help = "Examples:\n  ourspace friend confirm\n  ourspace friend confirm example.org"
    )]
    Confirm {
        /// The accounts [default: all]
        #[arg(value_name = "ADDRESS|NAME", value_parser = parse::who)]
        who: Vec<Person>,
    },
    /// List your friends-only posts that this device cannot read, so that you can delete them
    #[command(
        after_help = "Examples:\n  ourspace friend unreadable\n  ourspace delete k3qxw2pl2mpa44xt"
    )]
    Unreadable,
    /// Count the encrypted data and the requests that were dropped
    #[command(after_help = "Examples:\n  ourspace friend stats --json")]
    Stats,
}

/// Runs the subcommand.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    match &arguments.action {
        None | Some(Action::List) => list(context, None)?,
        Some(Action::Add { whom, history }) => add(context, whom, *history)?,
        Some(Action::Remove { who }) => {
            let accounts = accounts(context, who)?;
            let node = context.node()?;
            let mut were_friends = false;
            for account in &accounts {
                were_friends |=
                    node.snapshot()?.friend_state(*account)? == Some(FriendState::Friends);
            }
            node.friends().remove(&accounts)?;
            drop(node);
            list(
                context,
                Some(if were_friends {
                    REMOVED
                } else {
                    "request removed"
                }),
            )?;
        }
        Some(Action::Confirm { who }) => {
            let accounts = accounts(context, who)?;
            let only = (!accounts.is_empty()).then_some(&accounts[..]);
            context.signing_node()?.friends().confirm(only)?;
            list(context, Some("confirmed"))?;
        }
        Some(Action::Unreadable) => {
            let posts = context.read_only_node()?.snapshot()?.unreadable_posts()?;
            let lines: Vec<String> = posts
                .iter()
                .map(|one| format!("{}  {}", one.id, local_date(&one.date)))
                .collect();
            let text = if lines.is_empty() {
                "this device can read all of your posts".to_owned()
            } else {
                lines.join("\n")
            };
            context.output.answer(&posts, text)?;
        }
        Some(Action::Stats) => {
            let stats = context.read_only_node()?.snapshot()?.friend_stats()?;
            let text = format!(
                "invalid encrypted items: {}\nencrypted items for other readers: {}\ndropped friend requests: {}",
                stats.invalid, stats.locked, stats.dropped_requests
            );
            context.output.answer(&stats, text)?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// The accounts that some arguments name.
pub(super) fn accounts(context: &Context, who: &[Person]) -> Result<Vec<Account>, Failure> {
    who.iter().map(|who| context.account_of(who)).collect()
}

fn add(context: &Context, whom: &str, history: bool) -> Result<(), Failure> {
    let mut whom = whom.to_owned();
    if Invitations::is_meant(&whom) {
        let node = context.read_only_node()?;
        if Invitations::is_short(&whom) {
            whom = block_on(node.invitations().preview(&whom))?;
        }
        node.invitations().show(&whom)?;
    }
    let whom = &whom;
    let target = context.target_of(whom, Among::Follows)?;
    let account = context.read_only_node()?.friends().target(&target)?;
    let node = context.signing_node()?;
    let before = node.snapshot()?.friend_state(account)?;
    node.invitations().accept_friendship(whom)?;
    node.friends().add(&[account], history)?;
    let friend = node.snapshot()?.friend(account)?;
    let text = match friend.as_ref().map(|friend| friend.state) {
        Some(FriendState::Friends) => format!("you and {account} are friends"),
        _ if before == Some(FriendState::Requested) && !Invitations::is_meant(whom) => {
            "already requested; to ask again, cancel it first with `ourspace friend remove`"
                .to_owned()
        }
        _ => format!(
            "requested; keep your node running until {account} or one of their friends or followers is online (`ourspace friend list` shows the progress)"
        ),
    };
    context.output.done(&friend, &text)
}

/// Prints the list; for people, `done` takes its place.
fn list(context: &Context, done: Option<&str>) -> Result<(), Failure> {
    let friends = context.read_only_node()?.snapshot()?.friends()?;
    match (done, &friends[..]) {
        (Some(done), _) => context.output.done(&friends, done),
        (None, []) => context.output.answer(
            &friends,
            "no friends yet; add one with `ourspace friend add ADDRESS`",
        ),
        (None, all) => context.output.answer(
            &friends,
            all.iter().map(line).collect::<Vec<_>>().join("\n"),
        ),
    }
}

fn line(friend: &FriendView) -> String {
    let state = match friend.state {
        _ if friend.moved => "moved: see `ourspace moves`",
        _ if friend.unconfirmed => "unconfirmed: restored, or added by a revoked device",
        FriendState::Incoming => "incoming request: accept it with `ourspace friend add`",
        FriendState::Requested if friend.waiting => {
            "requested: waiting for them or one of their friends or followers to be online"
        }
        FriendState::Requested => "requested: delivered, not accepted yet",
        FriendState::Friends if friend.history => "friends, can read earlier posts",
        FriendState::Friends => "friends",
    };
    let line = format!(
        "{}  {state}  {}",
        friend.account,
        harmless(&friend.display_name)
    );
    line.trim_end().to_owned()
}
