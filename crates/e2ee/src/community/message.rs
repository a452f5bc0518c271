//! The messages of a group (spec 16.6).

use std::fmt;

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::model::ItemId,
    hash::sha256,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

use crate::{
    chat::{MAX_FILE, MAX_TEXT, MessageId, SharedFile},
    details::Details,
    file::encrypted_size,
};

/// A message, or with an empty text an event.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChatMessage {
    pub id: MessageId,
    pub date: Millis,
    pub text: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<SharedFile>,
    #[serde(default)]
    pub details: Details,
}

impl fmt::Debug for ChatMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ChatMessage(..)")
    }
}

/// What a holder sees of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageHeader {
    /// The start of its ID, by which a `delete` names it.
    pub item: ItemId,
    /// The CID and the size of its file's ciphertext.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<(Cid, u64)>,
    /// Whether it is an event, which causes no alert.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub event: bool,
}

/// The ID of a new message. It commits to the author, so that no other member can take it first.
pub fn message_id(author: Account, item: ItemId) -> MessageId {
    let hash = sha256(&[b"ourspace/message-id/1".as_slice(), &author.0, &item.0].concat());
    let mut id = [0; 16];
    id.iter_mut()
        .zip(item.0.iter().chain(&hash))
        .for_each(|(to, from)| *to = *from);
    MessageId(id)
}

/// The item that stands for a message in its log.
pub fn message_item(id: MessageId) -> ItemId {
    ItemId(id.0.first_chunk().copied().unwrap_or_default())
}

impl ChatMessage {
    pub fn is_valid(&self) -> bool {
        let is_valid_file =
            |file: &SharedFile| !self.text.is_empty() && (1..=MAX_FILE).contains(&file.size);
        self.details.is_valid()
            && self.date <= MAX_MILLIS
            && self.text.len() <= MAX_TEXT
            && self.text.is_empty() == self.details.event.is_some()
            && self.file.as_ref().is_none_or(is_valid_file)
    }

    pub fn header(&self) -> MessageHeader {
        MessageHeader {
            item: message_item(self.id),
            file: self
                .file
                .as_ref()
                .map(|file| (file.secret.cid, encrypted_size(file.size))),
            event: self.details.event.is_some(),
        }
    }
}

impl MessageHeader {
    pub(super) fn is_valid(&self) -> bool {
        self.file
            .is_none_or(|(_, size)| size <= encrypted_size(MAX_FILE))
    }
}
