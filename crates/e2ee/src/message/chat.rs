//! What a message or a Tox packet says about conversations (spec 12.3, 16.2).

use ourspace_protocol::{
    account::Account,
    link::is_peer,
    time::{MAX_MILLIS, Millis},
    tox::Peer,
};
use serde::{Deserialize, Serialize};

use crate::{
    call::{MAX_SIGNALS, Signal},
    chat::{Batch, DirectMessage, MessageId},
    details::{Details, MAX_TIMER},
    encoding,
    group::StoredOperations,
    invitation::Ticket,
    request::Request,
};

/// The most messages that are named as read in one conversation.
pub const MAX_READ: usize = 16;

/// The `more` key of a message or a packet. Feeds hold messages with this nesting, so it is part of the format.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct More {
    /// Direct messages without text, whose details have an event.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<DirectMessage>,
    /// The details of those, and of the batch's messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<(MessageId, Details)>,
    /// Only read, from envelopes that version 0.5 has sent to the user's own account.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<StoredOperations>,
    /// Only between the user's devices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conversations: Vec<(Peer, Shared)>,
    /// The latest messages that were read in those, which take the place of the `read` date.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub read: Vec<(Peer, Vec<MessageId>)>,
    /// The payload of the sender's prekey, in a notice.
    #[serde(skip_serializing_if = "Vec::is_empty", with = "encoding::base64")]
    pub prekey: Vec<u8>,
    /// Only in a notice.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub request: Option<Request>,
    /// In a friend request, the invitation that it accepts. In an envelope, one that was refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ticket: Option<Ticket>,
    /// Only between the user's devices: the sender's peer ID.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub peer: Option<String>,
    /// Only in an outbox.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub calls: Vec<Signal>,
}

/// The state of a conversation that the user's devices share. Each field's greatest value counts.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Shared {
    /// The date of the last message that was read.
    pub read: Millis,
    /// A version and a value.
    pub muted: (Millis, bool),
    pub timer: (Millis, u32),
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pinned: Option<(Millis, bool)>,
    /// While it is archived, the value is the date of its last message at that time.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub archived: Option<(Millis, Option<Millis>)>,
}

impl More {
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }

    /// Whether its times, lengths and timers are within their limits.
    pub fn is_valid(&self) -> bool {
        let is_in_range = |one: &Shared| {
            one.read.max(one.muted.0).max(one.timer.0) <= MAX_MILLIS && one.timer.1 <= MAX_TIMER
        };
        self.events
            .iter()
            .all(|one| one.date <= MAX_MILLIS && one.text.is_empty() && one.file.is_none())
            && self.details.iter().all(|(_, one)| one.is_valid())
            && self.calls.len() <= MAX_SIGNALS
            && self.calls.iter().all(Signal::is_valid)
            && self.peer.as_deref().is_none_or(is_peer)
            && self.read.iter().all(|(_, ids)| ids.len() <= MAX_READ)
            && self.conversations.iter().all(|(_, one)| is_in_range(one))
    }
}

/// A batch over Tox. The recipient checks that the account has published the sender's Tox ID.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Packet {
    /// The sending device's account.
    pub account: Account,
    /// Messages and acknowledgements.
    #[serde(default)]
    pub chat: Batch,
    /// The messages whose files the recipient should offer.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub want: Vec<MessageId>,
    /// Whether another device has answered or declined the call that rings at the recipient.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub handled: bool,
    #[serde(default, skip_serializing_if = "More::is_empty")]
    pub more: More,
}

impl Packet {
    /// A packet that only names its sender.
    #[must_use]
    pub fn new(account: Account) -> Self {
        Self {
            account,
            chat: Batch::default(),
            want: Vec::new(),
            handled: false,
            more: More::default(),
        }
    }
}
