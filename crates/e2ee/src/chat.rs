//! Direct messages, and the outbox carriers that hold them while their recipient is offline.

use std::fmt;

use ourspace_protocol::{
    account::Account,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

use crate::{Invalid, Type, encoding, file::FileKey};

/// The longest text of a message, in bytes.
pub const MAX_TEXT: usize = 8_000;
/// The largest file of a message.
pub const MAX_FILE: u64 = 4 << 30;
/// The largest file that an outbox carrier lists, and that is downloaded without asking.
pub const SMALL_FILE: u64 = 16 << 20;
/// The most files that one packet asks for.
pub const MAX_WANTED: usize = 256;

/// The random ID of a message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct MessageId(#[serde(with = "encoding::base64")] pub [u8; 16]);

/// A direct message between two accounts.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DirectMessage {
    /// Its ID.
    pub id: MessageId,
    /// The sender.
    pub from: Account,
    /// The recipient.
    pub to: Account,
    /// When it was written.
    pub date: Millis,
    /// Its plain text, or the name of its file.
    pub text: String,
    /// Its file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<SharedFile>,
}

/// The file of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SharedFile {
    /// The size of the plaintext.
    pub size: u64,
    /// Its ciphertext and key.
    #[serde(flatten)]
    pub secret: FileKey,
}

impl fmt::Debug for DirectMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("DirectMessage").field(&self.id).finish()
    }
}

/// What one device tells another, in an envelope or over Tox.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Batch {
    /// Messages.
    pub messages: Vec<DirectMessage>,
    /// The messages that the sender has stored.
    pub acks: Vec<MessageId>,
}

impl Batch {
    /// Whether every message has a valid date, length and file size.
    #[must_use]
    pub fn is_valid(&self) -> bool {
        let mut messages = self.messages.iter();
        messages.all(|one| {
            one.date <= MAX_MILLIS
                && (1..=MAX_TEXT).contains(&one.text.len())
                && one
                    .file
                    .as_ref()
                    .is_none_or(|file| (1..=MAX_FILE).contains(&file.size))
        })
    }
}

/// The outbox payload with these envelopes. It needs no padding, because each envelope has its own.
#[must_use]
pub fn pack(envelopes: &[Vec<u8>]) -> Vec<u8> {
    let mut payload = vec![Type::Outbox as u8];
    for envelope in envelopes {
        let length = u16::try_from(envelope.len()).unwrap_or(u16::MAX);
        payload.extend(length.to_be_bytes().iter().chain(envelope));
    }
    payload
}

/// The envelopes of an outbox payload.
pub fn unpack(payload: &[u8]) -> Result<Vec<&[u8]>, Invalid> {
    let mut rest = Type::Outbox.strip(payload)?;
    let mut envelopes = Vec::new();
    while let Some((length, after)) = rest.split_first_chunk::<2>()
        && *length != [0, 0]
    {
        let parts = after.split_at_checked(usize::from(u16::from_be_bytes(*length)));
        let (envelope, after) = parts.ok_or(Invalid::Format)?;
        envelopes.push(envelope);
        rest = after;
    }
    Ok(envelopes)
}
