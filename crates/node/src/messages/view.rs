//! Messages and contacts as the CLI and the API show them (`spec/schemas`).

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use ourspace_e2ee::chat::MessageId;
use ourspace_protocol::{account::Account, time::rfc3339, tox::Peer};
use ourspace_store::{Contact, ContactState, Delivery, Reader, StoredMessage};
use serde::Serialize;

use super::ChatStatus;
use crate::read::{self, ReadError};

/// A message.
#[derive(Clone, PartialEq, Eq, Serialize)]
pub struct MessageView {
    /// Its ID, in hexadecimal.
    pub id: String,
    /// The other side of its conversation.
    pub contact: Peer,
    /// Its author.
    pub from: Peer,
    /// Its plain text.
    pub text: String,
    /// When it was written (RFC 3339).
    pub date: String,
    /// `tox` or `feed`: how it first arrived, or will.
    pub via: &'static str,
    /// How far it has travelled.
    pub status: Delivery,
}

impl std::fmt::Debug for MessageView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("MessageView").field(&self.id).finish()
    }
}

impl MessageView {
    pub(crate) fn new(own: Account, message: StoredMessage) -> Self {
        Self {
            id: HEXLOWER.encode(&message.id.0),
            contact: message.peer,
            from: if message.outgoing {
                Peer::Account(own)
            } else {
                message.peer
            },
            date: rfc3339(message.date),
            via: if message.via_tox { "tox" } else { "feed" },
            status: message.status,
            text: message.text,
        }
    }
}

/// Parses the ID of a [`MessageView`].
#[must_use]
pub fn parse_id(text: &str) -> Option<MessageId> {
    let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?;
    bytes.try_into().ok().map(MessageId)
}

/// A contact, and the state of its conversation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct ContactView {
    /// The account, or the Tox key of another client.
    pub id: Peer,
    /// The account; `None` for another Tox client.
    pub account: Option<Account>,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// The reason that they are a contact.
    pub state: ContactState,
    /// Whether one of their devices is connected.
    pub online: bool,
    /// Whether they are typing.
    pub typing: bool,
    /// The number of unread messages.
    pub unread: u64,
    /// The text of their request; may be empty.
    pub note: String,
    /// The last message.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last: Option<MessageView>,
}

pub(crate) fn contact(
    reader: &Reader<'_>,
    own: Account,
    one: Contact,
    status: &ChatStatus,
) -> Result<ContactView, ReadError> {
    let (private, id) = (reader.private()?, one.peer);
    let name = id
        .account()
        .map(|account| read::name(reader, account))
        .transpose()?;
    Ok(ContactView {
        id,
        account: id.account(),
        display_name: name.filter(|name| !name.is_empty()).unwrap_or(one.name),
        state: one.state,
        online: status.online.contains(&id),
        typing: status.typing.contains(&id),
        unread: private.unread_messages(id, one.read)?.0,
        note: one.note,
        last: private
            .messages(id, None, 1)?
            .pop()
            .map(|last| MessageView::new(own, last)),
    })
}
