//! `ourspace notifications`: lists other users' activity that involves this account.

use std::process::ExitCode;

use clap::Args;
use ourspace_node::api::Notification;
use ourspace_node::sync::notices::EventDetail;

use ourspace_protocol::feed::model::Target;

use super::Outcome;
use crate::cli::{
    context::Context,
    format,
    format::{harmless, local_date, push},
    parse,
};

#[derive(Debug, Args)]
#[command(after_help = "Examples:
  ourspace notifications
  ourspace notifications --unread --mark-read
  ourspace notifications --limit 5 --json")]
pub(crate) struct Arguments {
    /// Maximum number of notifications to show
    #[arg(long, value_name = "N", default_value_t = 20, value_parser = parse::limit)]
    limit: usize,
    /// Show only unread notifications, in the order they arrived
    #[arg(long)]
    unread: bool,
    /// Mark all notifications as read (with --unread, only those shown)
    #[arg(long)]
    mark_read: bool,
}

pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let node = match arguments.mark_read {
        true => context.node()?,
        false => context.read_only_node()?,
    };
    let (all, until) = match arguments.unread {
        true => {
            let (all, until) = node.snapshot()?.unread_notifications(arguments.limit)?;
            (all, Some(until))
        }
        false => (node.snapshot()?.notifications(None, arguments.limit)?, None),
    };
    if arguments.mark_read {
        node.mark_notifications_read(until)?;
    }
    let text = match all.as_slice() {
        [] if arguments.unread => "no unread notifications".to_owned(),
        [] => "no notifications yet; replies, likes, mentions and new followers appear here"
            .to_owned(),
        all => {
            let snapshot = node.snapshot()?;
            let mut lines = Vec::new();
            for one in all {
                let person = snapshot.foreign_person(one.view.account)?;
                let name = &one.view.display_name;
                let address = person.map_or_else(
                    || one.view.account.to_string(),
                    |person| format!("{} on {}", person.handle, person.network),
                );
                let sender = match name.as_str() {
                    "" => address,
                    name if snapshot.is_known_by_name(one.view.account, name)? => harmless(name),
                    name => format!("{address} ({})", harmless(name)),
                };
                lines.push(text(one, &sender).replace(&format!("@{}", node.account()), "@you"));
            }
            lines.join("\n\n")
        }
    };
    context
        .output
        .answer(&node.snapshot()?.notification_details(all)?, text)?;
    Ok(ExitCode::SUCCESS)
}

fn text(
    Notification {
        view: one,
        item,
        tip,
    }: &Notification,
    sender: &str,
) -> String {
    let tipped = tip.as_ref().map(super::payments::tipped);
    let did = match one.reason {
        _ if let Some(tipped) = &tipped => tipped,
        "reply" => "replied to you",
        "quote" => "quoted your post",
        "repost" => "reposted your post",
        "like" => "liked your post",
        "vote" => "voted in your poll",
        "thread" => "replied in your thread",
        "follow" => "followed you",
        "friend_request" => "sent you a friend request (see `ourspace friend list`)",
        "friend_accept" => "is now your friend",
        "contact" => "claims to be one of your contacts (see `ourspace contacts matches`)",
        "moved" => {
            "has moved to a new account, which you now follow (confirm or undo it with `ourspace moves`)"
        }
        "move_conflict" => {
            "has lost its key, and its new address cannot be verified (see `ourspace moves`)"
        }
        "recovered" => "was recovered with its successor phrase (see `ourspace moves`)",
        "new_device" => "has a new device (see `ourspace device list`)",
        "friends_restored" => {
            "was restored with its friends; check for anyone you had removed (`ourspace friend list`)"
        }
        "community_post" => "posted in a community",
        "event_going" => "is going to your event",
        "event_maybe" => "may go to your event",
        "event_declined" => "can't go to your event",
        "event_changed" => match one.changed[..] {
            [EventDetail::Restored, ..] => "restored an event that you have answered",
            [EventDetail::Time, EventDetail::Place, ..] => {
                "changed the time and place of an event that you have answered"
            }
            [EventDetail::Time, ..] => "changed the time of an event that you have answered",
            [EventDetail::Place, ..] => "changed the place of an event that you have answered",
            [EventDetail::Title, ..] => "renamed an event that you have answered",
            [] => "changed an event that you have answered",
        },
        "event_removed" => {
            "organized an event that you have answered, and a moderator has removed it"
        }
        "event_canceled" => "canceled an event that you have answered",
        "friend_device" => "added a device",
        "vault_on" => {
            "had its vault turned on from another device (if that was you, run `ourspace vault on` here too)"
        }
        "guardian" => "made you their guardian (see `ourspace guardians`)",
        "guardian_release" => {
            "is releasing their share of your successor phrase; contact them unless you asked for it"
        }
        _ => "mentioned you",
    };
    let new = if one.unread { "* " } else { "" };
    let mut out = format!("{new}{sender}");
    push(&mut out, format_args!(" {did}, {}", local_date(&one.date)));
    if let Some(about) = &one.about {
        match about {
            Target::Item(_, id) => push(&mut out, format_args!("\nabout {id}")),
            url => push(&mut out, format_args!("\nabout {url}")),
        }
    }
    if let Some(item) = item.as_ref().filter(|_| tip.is_none()) {
        push(&mut out, format_args!("\n{}", format::item(item)));
    }
    out
}
