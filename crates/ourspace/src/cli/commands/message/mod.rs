//! `ourspace message`: direct messages and contacts.

mod format;

use std::{
    env, io,
    path::{Path, PathBuf},
    process::ExitCode,
};

use clap::{Args, Subcommand};
use ourspace_node::{
    api::{Addressee, Among, Node, settings::TOX_EXPLAINED},
    attach,
    messages::{MessageError, MessageId, ToxState, ToxStatus, parse_id},
};
use ourspace_protocol::tox::Peer;
use serde_json::json;

use super::Outcome;
use crate::{
    cli::{context::Context, format::harmless, person::is_display_name},
    failure::Failure,
};
use format::{contact, lines, message};

const EXPLANATION: &str = match ourspace_platform::SYSTEM {
    ourspace_platform::System::Windows => {
        "note: without Tox, messages reach only friends, mutual follows and people who have added you"
    }
    _ => {
        "note: Tox connects you to your contacts directly, so you learn each other's \
                           IP address; `ourspace run --no-tox` turns it off"
    }
};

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
    /// Send a photo or another file, of at most 4 GiB
    #[command(after_help = "Examples:\n  ourspace message send-file example.org beach.jpg")]
    SendFile {
        /// The recipient
        who: String,
        /// The file
        file: PathBuf,
        /// Keep a photo's metadata, such as its location
        #[arg(long)]
        original: bool,
    },
    /// Download the file of a message; small ones are downloaded without this
    #[command(
        after_help = "Examples:\n  ourspace message download example.org 5f0c2a7be1d94c38a6b0e47d19c3f852"
    )]
    Download {
        /// The contact
        who: String,
        /// The message
        #[arg(value_parser = id)]
        id: MessageId,
        /// Cancel the download
        #[arg(long)]
        cancel: bool,
    },
    /// Save a copy of a downloaded file
    #[command(
        after_help = "Examples:\n  ourspace message save example.org 5f0c2a7be1d94c38a6b0e47d19c3f852"
    )]
    Save {
        /// The contact
        who: String,
        /// The message
        #[arg(value_parser = id)]
        id: MessageId,
        /// A new file, or the folder to save it in
        #[arg(default_value = ".")]
        path: PathBuf,
    },
    /// Show the current call; calls are placed and answered in the web app
    #[command(after_help = "Examples:\n  ourspace message call --hang-up")]
    Call {
        /// Decline or end it
        #[arg(long)]
        hang_up: bool,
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
    let addressee = |who: &str| addressee(context, &reader, who);
    let peer = |who: &str| addressee(who).map(|to| to.peer);
    match &arguments.action {
        Some(Action::Send { who, text }) => send(context, addressee(who)?, Some(text))?,
        Some(Action::Add { who }) => send(context, addressee(who)?, None)?,
        Some(Action::SendFile {
            who,
            file,
            original,
        }) => send_file(context, addressee(who)?, file, *original)?,
        Some(Action::Download { who, id, cancel }) => {
            let changed = context.node()?.download_file(peer(who)?, *id, !cancel)?;
            output.done(&changed, &message(&changed))?;
        }
        Some(Action::Save { who, id, path }) => save(context, (peer(who)?, *id), path)?,
        Some(Action::Call { hang_up }) => call(context, &reader, *hang_up)?,
        Some(Action::List {
            who,
            limit,
            before,
            mark_read,
        }) => {
            let (peer, status) = (peer(who)?, reader.daemon().chat_status());
            let messages = reader
                .snapshot()?
                .messages(peer, *before, *limit, &status)?;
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
            context.node()?.remove_contact(peer(who)?)?;
            changed(context, peer(who)?, "removed")?;
        }
        Some(Action::Delete { who, id, .. }) => {
            context.node()?.delete_messages(peer(who)?, *id)?;
            changed(context, peer(who)?, "deleted from this device")?;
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

fn changed(context: &Context, peer: Peer, text: &str) -> Result<(), Failure> {
    let contact = context
        .read_only_node()?
        .snapshot()?
        .contact(peer, &Default::default())?;
    context.output.done(&contact, text)?;
    Ok(())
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
    explain(context, &node)
}

fn send_file(context: &Context, to: Addressee, path: &Path, original: bool) -> Result<(), Failure> {
    let (file, name) = (
        attach::open(path)?,
        path.file_name().unwrap_or_default().to_string_lossy(),
    );
    let node = context.signing_node()?;
    let sent = node.send_file(to, &name, file, original)?;
    context.output.done(
        &sent,
        &format!("queued {}; your node delivers it while it runs", sent.id),
    )?;
    explain(context, &node)
}

/// Never overwrites a file, and leaves none behind if it fails.
fn save(context: &Context, (peer, id): (Peer, MessageId), path: &Path) -> Result<(), Failure> {
    let file = context
        .read_only_node()?
        .snapshot()?
        .message_file(peer, id)?;
    let path = if path.is_dir() {
        path.join(&*ourspace_platform::names::local(&file.name))
    } else {
        path.to_owned()
    };
    let write = || {
        let mut copy = tempfile::NamedTempFile::new_in(path.parent().unwrap_or(Path::new(".")))?;
        io::copy(&mut file.reader(0), &mut copy)?;
        copy.persist_noclobber(&path).map_err(|error| error.error)
    };
    let shown = harmless(&path.display().to_string());
    write().map_err(|error| io::Error::other(format!("could not save {shown}: {error}")))?;
    context.output.done(
        &json!({ "path": path.to_string_lossy() }),
        &format!("saved {shown}"),
    )?;
    Ok(())
}

fn call(context: &Context, node: &Node, hang_up: bool) -> Result<(), Failure> {
    if hang_up {
        node.daemon().hang_up()?;
    }
    let call = node.daemon().chat_status().call;
    context
        .output
        .answer(&json!({ "call": call }), format::call(call.as_ref()))?;
    Ok(())
}

fn explain(context: &Context, node: &Node) -> Result<(), Failure> {
    if !TOX_EXPLAINED.get(node.home())? && !node.home().is_tor_only()? {
        context.output.say(EXPLANATION);
        TOX_EXPLAINED.set(node.home(), &true)?;
    }
    Ok(())
}

/// The state of Tox, and its description. Without a running client, the library is probed.
pub(super) fn tox_status(context: &Context) -> Result<(ToxStatus, String), Failure> {
    let node = context.read_only_node()?;
    let mut status = node.daemon().chat_status().tox;
    if node.home().is_tor_only()? {
        let text =
            "Tox is off in Tor-only mode, so messages travel in feeds and there are no calls";
        return Ok((status, text.to_owned()));
    }
    if status.state == ToxState::Off {
        match ourspace_tox::probe(&env::current_exe()?) {
            Some(version) => status.set_version(version),
            None => status.state = ToxState::Missing,
        }
    }
    let mut text = match status.state {
        ToxState::Missing if ToxStatus::INSTALL.is_empty() => {
            "OurSpace for Windows does not include Tox, so messages travel in feeds only".to_owned()
        }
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

/// The contact that an argument names, also by display name.
fn addressee(context: &Context, node: &Node, who: &str) -> Result<Addressee, Failure> {
    match node.addressee(who) {
        Err(error @ MessageError::Target(_)) if is_display_name(who) => {
            let account = context.account_named(who, Among::Follows, &error)?;
            Ok(node.addressee(&account.to_string())?)
        }
        found => Ok(found?),
    }
}
