//! The subcommands of `ourspace message`.

use std::path::PathBuf;

use clap::{Args, Subcommand};
use ourspace_node::messages::{MessageId, parse_id};

use crate::cli::parse;

#[derive(Debug, Subcommand)]
pub(super) enum Action {
    /// Send a message; a new contact gets a request first
    #[command(after_help = "Examples:\n  ourspace message send example.org \"Hello!\"")]
    Send {
        /// The recipient
        who: String,
        /// The text
        text: String,
        /// Reply to this message
        #[arg(long, value_name = "ID", value_parser = id)]
        reply_to: Option<MessageId>,
    },
    /// Send a photo or another file, of at most 4 GiB
    #[command(after_help = "Examples:\n  ourspace message send-file example.org beach.jpg")]
    SendFile(SendFile),
    /// Send a copy of a message to someone else
    #[command(
        after_help = "Examples:\n  ourspace message forward example.org 5f0c2a7be1d94c38a6b0e47d19c3f852 Family"
    )]
    Forward {
        /// The contact or group that has the message
        who: String,
        /// The message
        #[arg(value_parser = id)]
        id: MessageId,
        /// The recipient
        to: String,
    },
    /// React to a message, or remove your reaction
    #[command(
        after_help = "Examples:\n  ourspace message react example.org 5f0c2a7be1d94c38a6b0e47d19c3f852 👍"
    )]
    React {
        /// The contact or group
        who: String,
        /// The message
        #[arg(value_parser = id)]
        id: MessageId,
        /// One emoji; leave it out to remove your reaction
        emoji: Option<String>,
    },
    /// Edit one of your messages
    #[command(
        after_help = "Examples:\n  ourspace message edit example.org 5f0c2a7be1d94c38a6b0e47d19c3f852 \"At eight\""
    )]
    Edit {
        /// The contact or group
        who: String,
        /// The message
        #[arg(value_parser = id)]
        id: MessageId,
        /// The new text
        text: String,
    },
    /// Show or change a conversation's settings
    #[command(after_help = "Examples:\n  ourspace message settings example.org --timer 7d")]
    Settings(Settings),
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
    List(List),
    /// Show a conversation's deletions, timers and changes of members
    #[command(after_help = "Examples:\n  ourspace message events example.org")]
    Events {
        /// The contact or group
        who: String,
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
    /// Delete a message or a conversation from this device, or your message for everyone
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
        /// Delete your message for everyone
        #[arg(long, conflicts_with = "all")]
        everyone: bool,
    },
    /// Show this device's Tox ID and connection
    #[command(after_help = "Examples:\n  ourspace message status --json")]
    Status,
}

fn id(text: &str) -> Result<MessageId, &'static str> {
    parse_id(text).ok_or("a message ID has 32 hexadecimal digits; see `ourspace message list WHO`")
}

fn timer(text: &str) -> Result<u64, String> {
    if matches!(text, "off" | "0") {
        Ok(0)
    } else {
        parse::seconds(text)
    }
}

#[derive(Debug, Args)]
pub(super) struct SendFile {
    /// The recipient
    pub(super) who: String,
    /// The file, or several for an album
    #[arg(required = true, num_args = 1..=100)]
    pub(super) file: Vec<PathBuf>,
    /// The text below the files
    #[arg(long, value_name = "TEXT")]
    pub(super) caption: Option<String>,
    /// Keep the metadata of a photo or video, such as its location
    #[arg(long)]
    pub(super) original: bool,
    /// Send an audio file as a voice note
    #[arg(long, conflicts_with = "original")]
    pub(super) voice: bool,
    /// Reply to this message
    #[arg(long, value_name = "ID", value_parser = id)]
    pub(super) reply_to: Option<MessageId>,
}

#[derive(Debug, Args)]
pub(super) struct List {
    /// The contact or group
    pub(super) who: String,
    /// Show at most this many of the latest messages
    #[arg(long, value_name = "N", default_value_t = 1_000)]
    pub(super) limit: usize,
    /// Show the messages before this one
    #[arg(long, value_name = "ID", value_parser = id)]
    pub(super) before: Option<MessageId>,
    /// Show the messages around this one, such as a search result
    #[arg(long, value_name = "ID", value_parser = id, conflicts_with = "before")]
    pub(super) around: Option<MessageId>,
    /// Mark the conversation as read
    #[arg(long)]
    pub(super) mark_read: bool,
    /// Show only photos and other files
    #[arg(long, conflicts_with = "around")]
    pub(super) files: bool,
}

#[derive(Debug, Args)]
pub(super) struct Settings {
    /// The contact or group
    pub(super) who: String,
    /// Turn off its notifications, on all your devices
    #[arg(long)]
    pub(super) mute: bool,
    /// Turn them on again
    #[arg(long, conflicts_with = "mute")]
    pub(super) unmute: bool,
    /// Make new messages disappear this long after they are read: up to 28d, or off
    #[arg(long, value_name = "DURATION", value_parser = timer)]
    pub(super) timer: Option<u64>,
    /// Save an unsent text; an empty one removes it
    #[arg(long, value_name = "TEXT")]
    pub(super) draft: Option<String>,
    /// Keep it at the top of the list, or stop that with --pin=false
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true")]
    pub(super) pin: Option<bool>,
    /// Move it to the archive, or back with --archive=false
    #[arg(long, num_args = 0..=1, require_equals = true, default_missing_value = "true", conflicts_with = "pin")]
    pub(super) archive: Option<bool>,
}
