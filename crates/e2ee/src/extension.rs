//! The `more` key of envelopes and Tox packets, which release 0.2.0 ignores (spec 16.2).

use ourspace_protocol::{
    event::Attendance,
    feed::model::ItemId,
    host::invitation::Denial,
    link::is_peer,
    time::{MAX_MILLIS, Millis},
    tox::Peer,
};
use serde::{Deserialize, Serialize};

use crate::{
    call::{MAX_SIGNALS, Signal},
    chat::{DirectMessage, MessageId, Packet},
    details::{Details, MAX_TIMER},
    encoding,
    group::{GroupId, Update},
    invitation::Ticket,
};

/// The most messages that are named as read in one conversation.
pub const MAX_READ: usize = 16;

/// What accompanies a batch.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Extension {
    /// Direct messages without text, whose details have an event.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub events: Vec<DirectMessage>,
    /// The details of those, and of the batch's messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub details: Vec<(MessageId, Details)>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<Update>,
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

/// A first message or an invitation, for someone who does not read the sender's feed.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "lowercase")]
pub enum Request {
    /// Unless it is `complete`, the text is only a preview.
    Message {
        message: DirectMessage,
        complete: bool,
    },
    Invitation {
        group: GroupId,
        name: String,
        round: u32,
    },
    /// Asks the admin who issued a group's link for an invitation.
    Join { group: GroupId, ticket: Ticket },
    /// Says why a `join` request has not admitted its sender. Without a denial, it waits for approval.
    Answer {
        ticket: Ticket,
        denial: Option<Denial>,
    },
    /// Answers one of the recipient's events (spec 4.14). The answer with the greatest date counts.
    Rsvp {
        event: ItemId,
        answer: Attendance,
        date: Millis,
    },
}

/// A Tox packet with an extension.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExtendedPacket {
    #[serde(flatten)]
    pub packet: Packet,
    #[serde(default, skip_serializing_if = "Extension::is_empty")]
    pub more: Extension,
}

impl Extension {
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
