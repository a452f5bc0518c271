//! The files and calls in conversations.

use ourspace_e2ee::{Key, file::FileKey};
use ourspace_protocol::{dag::Cid, tox::Peer};
use rusqlite::{Row, params};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{Private, uint};
use crate::{error::StoreError, tables::columns::instant};

/// The kind of a message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum MessageBody {
    /// Text alone.
    Text,
    /// A file, whose name is the text.
    File(MessageFile),
    /// The record of a call. It stays on this device.
    Call(CallRecord),
}

/// The file of a message. It is stored encrypted, like those of friends-only posts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MessageFile {
    /// The size of the plaintext.
    pub size: u64,
    /// The state of its download.
    pub state: FileState,
    /// Its ciphertext and key. A file from another Tox client has them once it is stored.
    pub secret: Option<FileKey>,
}

/// The state of a download.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileState {
    /// It waits for the user.
    Offered = 0,
    /// It runs whenever there is a source.
    Wanted = 1,
    /// It is complete.
    Stored = 2,
    /// The sender has withdrawn the file, or it could not be stored.
    Failed = 3,
}

/// A call that has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
pub struct CallRecord {
    /// The reason that it ended.
    pub outcome: CallOutcome,
    /// Its duration after it was answered.
    pub seconds: u32,
}

/// The reason that a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum CallOutcome {
    /// The user did not answer. Only this one counts as unread.
    Missed = 0,
    /// One side hung up.
    Completed = 1,
    /// The called side declined, or was busy.
    Declined = 2,
    /// The contact did not answer.
    Unanswered = 3,
    /// The connection was lost.
    Failed = 4,
    /// Another of the user's devices answered or declined.
    Elsewhere = 5,
}

impl MessageBody {
    /// Reads a row of the `message` table.
    pub(super) fn of(row: &Row<'_>) -> Result<Self, StoreError> {
        if let Some(state) = row.get::<_, Option<u8>>(9)? {
            use FileState::{Failed, Offered, Stored, Wanted};
            let cid = row
                .get::<_, Option<Vec<u8>>>(10)?
                .and_then(|cid| Cid::from_bytes(&cid).ok());
            let secret = cid
                .zip(row.get::<_, Option<[u8; 32]>>(11)?)
                .map(|(cid, key)| FileKey { cid, key: Key(key) });
            let state = *[Offered, Wanted, Stored]
                .get(usize::from(state))
                .unwrap_or(&Failed);
            return Ok(Self::File(MessageFile {
                size: uint(row, 8)?,
                state,
                secret,
            }));
        }
        let Some(outcome) = row.get::<_, Option<u8>>(12)? else {
            return Ok(Self::Text);
        };
        use CallOutcome::{Completed, Declined, Elsewhere, Failed, Missed, Unanswered};
        let outcome = *[Missed, Completed, Declined, Unanswered, Failed]
            .get(usize::from(outcome))
            .unwrap_or(&Elsewhere);
        Ok(Self::Call(CallRecord {
            outcome,
            seconds: row.get(13)?,
        }))
    }

    /// The file, if it is one.
    #[must_use]
    pub fn file(&self) -> Option<&MessageFile> {
        match self {
            Self::File(file) => Some(file),
            _ => None,
        }
    }
}

impl Private<'_> {
    /// Sets the file or the call of a message, unless it is deleted.
    pub fn put_body(&self, number: i64, body: &MessageBody) -> Result<(), StoreError> {
        match body {
            MessageBody::Text => Ok(0),
            MessageBody::File(MessageFile {
                size,
                state,
                secret,
            }) => {
                let (cid, key) = secret
                    .as_ref()
                    .map(|one| (one.cid.to_bytes(), one.key.0))
                    .unzip();
                self.execute(
                    "UPDATE message SET file_size = ?, file_state = ?, file_cid = ?, file_key = ?
                     WHERE number = ? AND text <> ''",
                    params![instant(*size)?, *state as i64, cid, key, number],
                )
            }
            MessageBody::Call(call) => self.execute(
                "UPDATE message SET call = ?, call_seconds = ? WHERE number = ?",
                params![call.outcome as i64, call.seconds, number],
            ),
        }
        .map(drop)
    }

    /// Changes the state of a message's file, if it still has one.
    pub fn set_file_state(&self, number: i64, state: FileState) -> Result<(), StoreError> {
        let sql = "UPDATE message SET file_state = ? WHERE number = ? AND file_state IS NOT NULL";
        self.execute(sql, params![state as i64, number]).map(drop)
    }

    /// The bytes of a contact's files that are or will be downloaded, in messages that are unread.
    pub fn unread_file_bytes(&self, peer: Peer) -> Result<u64, StoreError> {
        let sql = "SELECT coalesce(sum(file_size), 0) FROM message
                   WHERE peer = ?1 AND text <> '' AND NOT outgoing AND file_state IN (1, 2)
                     AND number > (SELECT read FROM contact WHERE peer = ?1)";
        Ok(self
            .one(sql, [peer.as_bytes()], |row| uint(row, 0))?
            .unwrap_or(0))
    }
}
