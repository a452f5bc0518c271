//! The replies, reactions and timers of a message, and the settings of a conversation.

use std::collections::BTreeMap;

use data_encoding::HEXLOWER;
use ourspace_e2ee::details::Event;
use ourspace_protocol::{
    account::Account,
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{Contact, Delivery, Private, Reader, StoreError, StoredMessage};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    changes, contacts,
    conversation::{self, Conversation},
    groups::{Group, view::ChatView},
    unmirrored,
};
use crate::reading::read::ReadError;

/// The most characters of a quoted message.
const QUOTE: usize = 200;
/// The most unread messages that are searched for a mention.
const MAX_SEARCHED: usize = 100;

/// The optional parts of a message.
#[derive(Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MessageExtras {
    /// Whether the user wrote it.
    #[serde(skip)]
    pub outgoing: bool,
    /// How far the user's last edit has travelled.
    #[serde(skip)]
    pub(super) edit_status: Option<Delivery>,
    /// The message that it answers.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub reply_to: Option<Quote>,
    /// The reactions to it.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reactions: Vec<ReactionView>,
    /// Whether its text was changed.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub edited: bool,
    /// Whether its file is a voice note.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub voice: bool,
    /// The seconds after which it disappears.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timer: Option<u32>,
    /// When it disappears (RFC 3339), once its timer has started.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub expires: Option<String>,
    /// How it is shown.
    #[serde(flatten)]
    pub display: MessageDisplay,
}

/// How a message is shown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MessageDisplay {
    /// The same number on an author's consecutive files, and on the caption after them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub album: Option<u32>,
    /// Whether it is a copy of another message.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub forwarded: bool,
    /// A voice note's seconds, a hyphen, and 32 levels of one byte each in hexadecimal.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waveform: Option<String>,
    /// Only in the answer to sending a file: its codec, if some browsers cannot play that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unplayable_codec: Option<&'static str>,
}

/// A conversation's place in the list.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Placement {
    /// Whether it comes first.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pinned: bool,
    /// Whether it is in the archive.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub archived: bool,
    /// Whether one of its last 100 unread messages mentions the user.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub mentioned: bool,
}

/// The message that another one answers.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct Quote {
    /// Its ID.
    pub id: String,
    /// Its author; `None` if it was deleted or never arrived.
    pub from: Option<Peer>,
    /// The start of its text.
    pub text: String,
}

/// One emoji on a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ReactionView {
    /// The emoji.
    pub emoji: &'static str,
    /// Those who chose it.
    pub from: Vec<Account>,
    /// Present and true while the user's reaction is on this device only.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub waiting: bool,
}

/// The settings and the state of a conversation.
#[derive(Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ConversationDetails {
    /// Whether its messages cause no notification and no badge.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub muted: bool,
    /// The seconds after which new messages disappear.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub timer: Option<u32>,
    /// The unsent text on this device.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub draft: String,
    /// Whether the contact has yet to accept the user's request.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub requested: bool,
    /// The group, if it is one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chat: Option<ChatView>,
    /// Its place in the list.
    #[serde(flatten)]
    pub placement: Placement,
}

ourspace_store::redacted_debug!(MessageExtras, Quote, ConversationDetails);

impl MessageExtras {
    pub(super) fn new(
        private: Private<'_>,
        own: Account,
        now: Millis,
        message: &StoredMessage,
    ) -> Result<Self, StoreError> {
        let mut extras = Self {
            outgoing: message.outgoing,
            ..Self::default()
        };
        let mut reactions = BTreeMap::new();
        for one in private.message_events(message.peer, message.id)? {
            let status = (one.author == own).then(|| unmirrored::event_status(private, one.number));
            let status = status.transpose()?;
            match one.details.event {
                Some(Event::React { emoji, .. }) if !emoji.is_empty() => {
                    let emoji = changes::emoji(&emoji).unwrap_or_default();
                    let reaction = reactions.entry(emoji).or_insert(ReactionView {
                        emoji,
                        from: Vec::new(),
                        waiting: false,
                    });
                    reaction.from.push(one.author);
                    reaction.waiting |= status == Some(Delivery::Waiting);
                }
                Some(Event::Edit { .. }) => (extras.edited, extras.edit_status) = (true, status),
                _ => {}
            }
        }
        extras.reactions = reactions.into_values().collect();
        let Some(stored) = private.details(message.number)? else {
            return Ok(extras);
        };
        if let Some(id) = stored.details.reply_to {
            let expired = private.expired_messages(now)?;
            let quoted = private
                .message(message.peer, id)?
                .filter(|one| !one.text.is_empty() && !expired.contains(&one.number));
            extras.reply_to = Some(Quote {
                id: HEXLOWER.encode(&id.0),
                from: quoted
                    .as_ref()
                    .map(|one| changes::author(private, own, one))
                    .transpose()?,
                text: quoted
                    .iter()
                    .flat_map(|one| one.text.chars())
                    .take(QUOTE)
                    .collect(),
            });
        }
        Ok(Self {
            voice: stored.details.voice && message.body.file().is_some(),
            timer: stored.details.timer,
            display: MessageDisplay {
                album: stored.details.album,
                unplayable_codec: None,
                forwarded: stored.details.forwarded,
                waveform: stored.details.waveform.map(|one| one.to_string()),
            },
            expires: stored.expires.map(rfc3339),
            ..extras
        })
    }
}

impl ConversationDetails {
    pub(super) fn new(
        reader: &Reader<'_>,
        own: Account,
        now: Millis,
        contact: &Contact,
    ) -> Result<Self, ReadError> {
        let private = reader.private()?;
        let peer = contact.peer;
        let state = Conversation::load(private, peer)?.shared;
        let group = Group::load(private, peer)?;
        let chat = group
            .as_ref()
            .map(|group| ChatView::new(reader, own, now, group))
            .transpose()?;
        let mut mentioned = false;
        if let Some(chat) = &chat {
            let unread = usize::try_from(private.unread_messages(peer, contact.read)?.0)
                .unwrap_or(usize::MAX);
            mentioned = private
                .messages(peer, None, unread.min(MAX_SEARCHED))?
                .iter()
                .any(|one| {
                    !one.outgoing
                        && chat
                            .mentions(&one.text)
                            .iter()
                            .any(|(_, account)| *account == own)
                });
        }
        Ok(Self {
            placement: Placement {
                pinned: state.pinned.is_some_and(|(_, is_set)| is_set),
                archived: conversation::is_archived(private, peer, &state)?,
                mentioned,
            },
            muted: state.muted.1,
            timer: Some(group.as_ref().map_or(state.timer.1, |group| group.timer))
                .filter(|seconds| *seconds > 0),
            draft: conversation::draft(private, peer)?,
            requested: contacts::is_unanswered(private, contact)?,
            chat,
        })
    }
}
