//! Messages and contacts as the CLI and the API show them (`spec/schemas`).

use data_encoding::{HEXLOWER, HEXLOWER_PERMISSIVE};
use ourspace_e2ee::chat::{MessageId, SMALL_FILE};
use ourspace_protocol::{
    account::Account,
    time::{Millis, rfc3339},
    tox::Peer,
};
use ourspace_store::{
    CallRecord, Contact, ContactState, Delivery, FileState, MessageBody, Private, Reader,
    StoreError, StoredMessage,
};
use schemars::JsonSchema;
use serde::Serialize;

use super::{
    ChatStatus, changes, files,
    view_details::{ConversationDetails, MessageExtras},
};
use crate::{
    identity::successors,
    people::friends::devices,
    reading::read::{self, ReadError},
};

/// The setting that is true while the outbox cannot be published.
pub(super) const BLOCKED: &str = "messages.blocked";

/// A message.
#[derive(Clone, PartialEq, Eq, Serialize, JsonSchema)]
pub struct MessageView {
    /// Its ID, in hexadecimal.
    #[schemars(pattern("^[0-9a-f]{32}$"))]
    pub id: String,
    /// Its conversation: an account, the key of another Tox client, or a group's ID.
    pub contact: Peer,
    /// Its author.
    pub from: Peer,
    /// Its plain text, the name of its file, or a description of its call.
    pub text: String,
    /// When it was written (RFC 3339).
    #[schemars(extend("format" = "date-time"))]
    pub date: String,
    /// How it first arrived. An undelivered message to an account has `feed`.
    #[schemars(extend("enum" = ["tox", "feed"]))]
    pub via: &'static str,
    /// How far it has travelled, with its last edit.
    pub status: Delivery,
    /// Its file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file: Option<FileView>,
    /// The call that it records. `from` is the caller.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub call: Option<CallRecord>,
    /// Why it is still on this device, if that is known: `moved` (the recipient's account), `expired`
    /// (all of their devices), `outdated` (they have to upgrade), or `paused` (this device cannot publish).
    /// In a group: `mirror_outdated`, `full` (a mirror), `quota` (yours is too small for its file), `rate` (you have
    /// written too much this hour), or `removed` (your membership ended first, so it will never be sent).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("enum" = ["moved", "expired", "outdated", "paused", "mirror_outdated", "full", "quota", "rate", "removed"]))]
    pub waiting: Option<&'static str>,
    /// Its reply, reactions and timer.
    #[serde(flatten)]
    pub extras: MessageExtras,
}

/// The file of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct FileView {
    /// Its size in bytes.
    #[schemars(range(min = 1))]
    pub size: u64,
    /// Whether this device has it.
    pub state: Download,
    /// The bytes so far, while it is sent or received over Tox.
    pub transferred: Option<u64>,
}

/// The state of a file on this device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Download {
    /// The user has to start the download.
    Offered,
    /// It is being downloaded, or waits for a device that has it.
    Downloading,
    /// It is here.
    Complete,
    /// The sender has withdrawn it, or it could not be stored.
    Failed,
}

impl std::fmt::Debug for MessageView {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_tuple("MessageView").field(&self.id).finish()
    }
}

impl MessageView {
    /// Whether it has a file that only a device can send, over Tox. A smaller one is in the sender's feed, and a group's at its holders.
    #[must_use]
    pub fn needs_tox(&self) -> bool {
        self.file.is_some_and(|file| file.size > SMALL_FILE)
            && !matches!(self.contact, Peer::Group(_))
    }

    pub(crate) fn new(
        private: Private<'_>,
        own: Account,
        now: Millis,
        message: StoredMessage,
        status: &ChatStatus,
    ) -> Result<Self, StoreError> {
        let id = id_text(message.id);
        let mut file = None;
        let mut call = None;
        match &message.body {
            MessageBody::Text => {}
            MessageBody::Call(record) => call = Some(*record),
            MessageBody::File(one) => {
                let state = match one.state {
                    FileState::Wanted => Download::Downloading,
                    FileState::Failed => Download::Failed,
                    _ if files::is_stored(private, one)? => Download::Complete,
                    _ => Download::Offered,
                };
                file = Some(FileView {
                    size: one.size,
                    state,
                    transferred: status.transfers.get(&id).copied(),
                });
            }
        }
        let extras = MessageExtras::new(private, own, now, &message)?;
        let original = super::unmirrored::status(private, &message)?;
        Ok(Self {
            id,
            file,
            call,
            contact: message.peer,
            from: changes::author(private, own, &message)?,
            date: rfc3339(private.message_time(&message)?),
            waiting: waiting(private, &message, now)?,
            via: if message.via_tox { "tox" } else { "feed" },
            status: (extras.edit_status)
                .filter(|edit| (*edit as u8) < original as u8)
                .unwrap_or(original),
            extras,
            text: message.text,
        })
    }
}

fn waiting(
    private: Private<'_>,
    message: &StoredMessage,
    now: Millis,
) -> Result<Option<&'static str>, StoreError> {
    let Some(account) = message
        .peer
        .account()
        .filter(|_| message.status == Delivery::Waiting)
    else {
        return Ok(None);
    };
    let has_devices = |at| private.chat_devices(account, at).map(|all| !all.is_empty());
    Ok(if successors::suspension(private, account)?.is_some() {
        Some("moved")
    } else if has_devices(0)? && !has_devices(now)? {
        Some("expired")
    } else if super::readers::is_outdated(private, account, now)? {
        Some("outdated")
    } else {
        private
            .setting(BLOCKED)?
            .unwrap_or(false)
            .then_some("paused")
    })
}

pub(crate) fn id_text(id: MessageId) -> String {
    HEXLOWER.encode(&id.0)
}

/// The name in a peer's profile, or else the one from their Tox client.
pub(crate) fn name(reader: &Reader<'_>, peer: Peer) -> Result<String, ReadError> {
    let name = peer
        .account()
        .map(|account| read::name(reader, account))
        .transpose()?;
    Ok(match name.filter(|name| !name.is_empty()) {
        Some(name) => name,
        None => reader
            .private()?
            .contact(peer)?
            .map(|one| one.name)
            .unwrap_or_default(),
    })
}

/// Parses the ID of a [`MessageView`].
#[must_use]
pub fn parse_id(text: &str) -> Option<MessageId> {
    let bytes = HEXLOWER_PERMISSIVE.decode(text.as_bytes()).ok()?;
    bytes.try_into().ok().map(MessageId)
}

/// A contact, and the state of its conversation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct ContactView {
    /// The account, or the Tox key of another client.
    pub id: Peer,
    /// The account; `None` for another Tox client.
    pub account: Option<Account>,
    /// The name that they give themselves; may be empty.
    pub display_name: String,
    /// The reason that they are a contact.
    pub state: ContactState,
    /// Whether one of their devices is connected over Tox.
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
    /// Changes to their account.
    #[serde(flatten)]
    pub changes: AccountChanges,
    /// The settings and the state of the conversation.
    #[serde(flatten)]
    pub details: ConversationDetails,
}

/// Changes to a contact's account.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, JsonSchema)]
pub struct AccountChanges {
    /// Present and true if the account has moved, so that nothing is sent to it.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub moved: bool,
    /// When it last added a device (RFC 3339).
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(extend("format" = "date-time"))]
    pub device_added: Option<String>,
}

pub(crate) fn contact(
    reader: &Reader<'_>,
    own: Account,
    now: Millis,
    one: Contact,
    status: &ChatStatus,
) -> Result<ContactView, ReadError> {
    let private = reader.private()?;
    let id = one.peer;
    let changes = match id.account() {
        Some(account) => AccountChanges {
            moved: successors::suspension(private, account)?.is_some(),
            device_added: devices::last_added(private, account)?.map(rfc3339),
        },
        None => AccountChanges::default(),
    };
    let details = ConversationDetails::new(reader, own, now, &one)?;
    let expired = private.expired_messages(now)?;
    Ok(ContactView {
        id,
        changes,
        account: id.account(),
        display_name: details
            .chat
            .as_ref()
            .map_or_else(|| name(reader, id), |chat| Ok(chat.name.clone()))?,
        details,
        state: one.state,
        online: status.online.contains(&id),
        typing: status.typing.contains(&id),
        unread: private.unread_count(id, one.read)?,
        note: one.note,
        last: private
            .messages(id, None, 1)?
            .pop()
            .filter(|last| !expired.contains(&last.number))
            .map(|last| MessageView::new(private, own, now, last, status))
            .transpose()?,
    })
}
