//! `ourspace message`: direct messages and contacts.

use std::{env, process::ExitCode};

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Addressee, settings::TOX_EXPLAINED},
    messages::{
        ContactState, ContactView, Delivery, MessageId, MessageView, ToxState, ToxStatus, parse_id,
    },
};

use super::Outcome;
use crate::{
    cli::{
        context::Context,
        format::{harmless, local_date},
    },
    failure::Failure,
};

const EXPLANATION: &str = "note: Tox connects you to your contacts directly, so you learn each other's \
                           IP address; `ourspace run --no-tox` turns it off";

/// The arguments.
#[derive(Debug, Args)]
#[command(after_help = "\
Messages are end-to-end encrypted. They go over Tox when your contact is online, and otherwise
travel in your feed. WHO is an address, a name, an invite link or a Tox ID. With no subcommand,
lists your contacts.

Examples:
  ourspace message send example.org \"Are you coming tonight?\"
  ourspace message list example.org")]
pub(crate) struct Arguments {
    #[command(subcommand)]
    action: Option<Action>,
}

#[derive(Debug, Subcommand)]
enum Action {
    /// Send a message; a new contact gets a request first
    #[command(after_help = "Examples:\n  ourspace message send example.org \"Hello!\"")]
    Send {
        /// The recipient
        who: String,
        /// The text
        text: String,
    },
    /// Show a conversation, oldest first
    #[command(after_help = "Examples:\n  ourspace message list example.org --mark-read")]
    List {
        /// The contact
        who: String,
        /// Show at most this many of the latest messages
        #[arg(long, value_name = "N", default_value_t = 1_000)]
        limit: usize,
        /// Show the messages before this one
        #[arg(long, value_name = "ID", value_parser = id)]
        before: Option<MessageId>,
        /// Mark the conversation as read
        #[arg(long)]
        mark_read: bool,
    },
    /// List contacts and requests, and who is online
    #[command(after_help = "Examples:\n  ourspace message contacts --json")]
    Contacts,
    /// Add a contact, or accept their request
    #[command(
        visible_alias = "accept",
        after_help = "Examples:\n  ourspace message add example.org"
    )]
    Add {
        /// The contact
        who: String,
    },
    /// Disconnect a contact or decline their request, and ignore further requests
    #[command(after_help = "Examples:\n  ourspace message remove example.org")]
    Remove {
        /// The contact
        who: String,
    },
    /// Search all conversations
    #[command(after_help = "Examples:\n  ourspace message search tonight")]
    Search {
        /// The words to find
        #[arg(required = true)]
        words: Vec<String>,
    },
    /// Delete a message or a conversation from this device
    #[command(after_help = "Examples:\n  ourspace message delete example.org --all")]
    Delete {
        /// The contact
        who: String,
        /// The message
        #[arg(value_parser = id, required_unless_present = "all")]
        id: Option<MessageId>,
        /// Delete the whole conversation
        #[arg(long, conflicts_with = "id")]
        all: bool,
    },
    /// Show this device's Tox ID and connection
    #[command(after_help = "Examples:\n  ourspace message status --json")]
    Status,
}

fn id(text: &str) -> Result<MessageId, &'static str> {
    parse_id(text).ok_or("a message ID has 32 hexadecimal digits; see `ourspace message list WHO`")
}

/// Runs the subcommand.
pub(crate) fn run(arguments: &Arguments, context: &Context) -> Outcome {
    let (reader, output) = (context.read_only_node()?, &context.output);
    let peer = |who: &str| reader.addressee(who).map(|to| to.peer);
    match &arguments.action {
        Some(Action::Send { who, text }) => send(context, reader.addressee(who)?, Some(text))?,
        Some(Action::Add { who }) => send(context, reader.addressee(who)?, None)?,
        Some(Action::List {
            who,
            limit,
            before,
            mark_read,
        }) => {
            let peer = peer(who)?;
            let messages = reader.snapshot()?.messages(peer, *before, *limit)?;
            if *mark_read && !messages.is_empty() {
                context.node()?.mark_messages_read(peer)?;
            }
            output.answer(&messages, lines(&messages, message, "no messages"))?;
        }
        Some(Action::Search { words }) => {
            let messages = reader.snapshot()?.search_messages(&words.join(" "), 100)?;
            output.answer(&messages, lines(&messages, message, "no results"))?;
        }
        Some(Action::Remove { who }) => {
            let peer = peer(who)?;
            context.node()?.remove_contact(peer)?;
            output.done(
                &reader.snapshot()?.contact(peer, &Default::default())?,
                "removed",
            )?;
        }
        Some(Action::Delete { who, id, .. }) => {
            let peer = peer(who)?;
            context.node()?.delete_messages(peer, *id)?;
            output.done(
                &reader.snapshot()?.contact(peer, &Default::default())?,
                "deleted from this device",
            )?;
        }
        Some(Action::Status) => {
            let (status, text) = tox_status(context)?;
            output.answer(&status, text)?;
        }
        None | Some(Action::Contacts) => {
            let contacts = reader
                .snapshot()?
                .contacts(&reader.daemon().chat_status())?;
            let empty =
                "no contacts yet; people who follow each other become contacts by themselves";
            output.answer(&contacts, lines(&contacts, contact, empty))?;
        }
    }
    Ok(ExitCode::SUCCESS)
}

/// Sends a text, or only adds the contact.
fn send(context: &Context, to: Addressee, text: Option<&str>) -> Result<(), Failure> {
    let node = context.signing_node()?;
    match text {
        Some(text) => {
            let sent = node.send_message(to, text)?;
            context.output.done(
                &sent,
                &format!("queued {}; your node delivers it while it runs", sent.id),
            )?;
        }
        None => {
            node.add_contact(to)?;
            context.output.done(
                &node.snapshot()?.contact(to.peer, &Default::default())?,
                "added",
            )?;
        }
    }
    if !TOX_EXPLAINED.get(node.home())? {
        context.output.say(EXPLANATION);
        TOX_EXPLAINED.set(node.home(), &true)?;
    }
    Ok(())
}

/// The state of Tox, and its description. Without a running client, the library is probed.
pub(super) fn tox_status(context: &Context) -> Result<(ToxStatus, String), Failure> {
    let mut status = context.read_only_node()?.daemon().chat_status().tox;
    if status.state == ToxState::Off {
        match ourspace_tox::probe(&env::current_exe()?) {
            Some(version) => status.set_version(version),
            None => status.state = ToxState::Missing,
        }
    }
    let mut text = match status.state {
        ToxState::Missing => format!(
            "the Tox library is not installed, so messages travel in feeds only; install it with `{}`",
            ToxStatus::INSTALL
        ),
        ToxState::Off => "Tox is not running".to_owned(),
        ToxState::Connecting => "connecting to the Tox network".to_owned(),
        ToxState::Online => "connected to the Tox network".to_owned(),
    };
    text.extend(status.tox_id.map(|id| format!(" as {id}")));
    let outdated = status.version.as_ref().filter(|_| status.outdated);
    text.extend(
        outdated.map(|version| format!("; libtoxcore {version} lacks later security fixes")),
    );
    Ok((status, text))
}

fn lines<T>(all: &[T], line: fn(&T) -> String, empty: &str) -> String {
    match all {
        [] => empty.to_owned(),
        all => all.iter().map(line).collect::<Vec<_>>().join("\n"),
    }
}

fn message(one: &MessageView) -> String {
    let status = match one.status {
        _ if one.from == one.contact => format!("from {}", one.from),
        Delivery::Waiting => format!("to {} (waiting)", one.contact),
        Delivery::Sent => format!("to {} (sent)", one.contact),
        Delivery::Delivered => format!("to {} (delivered)", one.contact),
    };
    let text: String = one
        .text
        .lines()
        .map(|line| format!("\n  {}", harmless(line)))
        .collect();
    format!("{}  {}  {status}{text}", one.id, local_date(&one.date))
}

fn contact(one: &ContactView) -> String {
    let state = match one.state {
        ContactState::Incoming => "request: accept it with `ourspace message add`",
        ContactState::Inactive | ContactState::Removed => "not a contact",
        _ if one.online => "online",
        _ => "offline",
    };
    let unread = Some(format!(", {} unread", one.unread)).filter(|_| one.unread > 0);
    let line = format!(
        "{}  {state}{}  {}",
        one.id,
        unread.unwrap_or_default(),
        harmless(&one.display_name)
    );
    line.trim_end().to_owned()
}
