//! Direct messages, and the record of which devices still lack them.

use std::fmt;

use ourspace_e2ee::{
    chat::{MessageId, SMALL_FILE},
    post::PostId,
};
use ourspace_protocol::{account::Account, dag::Cid, time::Millis, tox::Peer};
use rusqlite::{Row, params};
use schemars::JsonSchema;
use serde::Serialize;

use super::{Private, message_body::MessageBody, uint};
use crate::{error::StoreError, social::notices::most, tables::columns::instant};

/// How far a message has travelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Delivery {
    /// It is on this device only.
    Waiting = 0,
    /// It is in the sender's feed, or another of the user's devices sent it.
    Sent = 1,
    /// One of the recipient's devices has it.
    Delivered = 2,
    /// Another Tox client has refused its file.
    Declined = 3,
}

/// A message of a conversation.
#[derive(Clone, PartialEq, Eq)]
pub struct StoredMessage {
    /// Its position in the order of arrival. It is assigned when the message is stored.
    pub number: i64,
    /// The other side of its conversation.
    pub peer: Peer,
    /// Its ID.
    pub id: MessageId,
    /// Whether the user wrote it.
    pub outgoing: bool,
    /// Its place in the conversation: when it was written, but after every message that its author
    /// had seen.
    pub date: Millis,
    /// Whether it travelled over Tox rather than in a feed.
    pub via_tox: bool,
    /// How far it has travelled.
    pub status: Delivery,
    /// The message text.
    pub text: String,
    /// Its file or call.
    pub body: MessageBody,
}

impl fmt::Debug for StoredMessage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_tuple("StoredMessage").field(&self.id).finish()
    }
}

/// An entry of the outbox.
#[derive(Clone, Debug)]
pub struct Pending {
    /// The message.
    pub message: StoredMessage,
    /// When it was queued.
    pub queued: Millis,
    /// The recipient's devices that have it.
    pub receipts: Vec<Account>,
}

pub(super) fn message_of(
    private: &Private<'_>,
    row: &Row<'_>,
) -> Result<StoredMessage, StoreError> {
    Ok(StoredMessage {
        number: row.get(0)?,
        peer: private.peer_at(row, 1)?,
        id: MessageId(row.get(2)?),
        outgoing: row.get(3)?,
        date: uint(row, 4)?,
        via_tox: row.get(5)?,
        status: match row.get(6)? {
            0 => Delivery::Waiting,
            1 => Delivery::Sent,
            2 => Delivery::Delivered,
            _ => Delivery::Declined,
        },
        text: row.get(7)?,
        body: MessageBody::of(row)?,
    })
}

impl Private<'_> {
    /// The messages of a conversation before one of them, newest first.
    pub fn messages(
        &self,
        peer: Peer,
        before: Option<&StoredMessage>,
        limit: usize,
    ) -> Result<Vec<StoredMessage>, StoreError> {
        let sql = "SELECT * FROM message WHERE peer = ? AND text <> '' AND (date, id) < (?, ?)
                   ORDER BY date DESC, id DESC LIMIT ?";
        let (date, id) = match before {
            Some(one) => (instant(one.date)?, one.id.0),
            None => (i64::MAX, [0; 16]),
        };
        self.all(
            sql,
            params![peer.as_bytes(), date, id, most(limit)],
            |row| message_of(self, row),
        )
    }

    /// The same for those with a file.
    pub fn messages_with_files(
        &self,
        peer: Peer,
        before: Option<MessageId>,
        limit: usize,
    ) -> Result<Vec<StoredMessage>, StoreError> {
        // The expression keeps the planner from the index of all messages.
        let sql =
            "SELECT * FROM message WHERE peer = ? AND file_state IS NOT NULL AND length(text) > 0
                   AND (date, id) < (?, ?) ORDER BY date DESC, id DESC LIMIT ?";
        let (date, id) = match before.map_or(Ok(None), |id| self.message(peer, id))? {
            Some(one) => (instant(one.date)?, one.id.0),
            None => (i64::MAX, [0; 16]),
        };
        self.all(
            sql,
            params![peer.as_bytes(), date, id, most(limit)],
            |row| message_of(self, row),
        )
    }

    /// A message of a conversation, even if it was deleted.
    pub fn message(&self, peer: Peer, id: MessageId) -> Result<Option<StoredMessage>, StoreError> {
        self.one(
            "SELECT * FROM message WHERE id = ? AND peer = ?",
            params![id.0, peer.as_bytes()],
            |row| message_of(self, row),
        )
    }

    /// The message or event with a number.
    pub fn numbered_message(&self, number: i64) -> Result<Option<StoredMessage>, StoreError> {
        let sql = "SELECT * FROM message WHERE number = ?";
        self.one(sql, [number], |row| message_of(self, row))
    }

    /// The messages with an ID, in all conversations.
    pub fn messages_with_id(&self, id: MessageId) -> Result<Vec<StoredMessage>, StoreError> {
        self.all("SELECT * FROM message WHERE id = ?", [id.0], |row| {
            message_of(self, row)
        })
    }

    /// The latest messages whose files are to be downloaded.
    pub fn wanted_files(&self, limit: usize) -> Result<Vec<StoredMessage>, StoreError> {
        let sql = "SELECT * FROM message WHERE file_state = 1 ORDER BY number DESC LIMIT ?";
        self.all(sql, [most(limit)], |row| message_of(self, row))
    }

    /// The user's messages since a date with a file of more than `size` bytes.
    pub fn sent_files(&self, size: u64, since: Millis) -> Result<Vec<StoredMessage>, StoreError> {
        let sql = "SELECT * FROM message INDEXED BY message_file
                   WHERE file_state IS NOT NULL AND date > ? AND file_size > ? AND outgoing";
        self.all(sql, [instant(since)?, instant(size)?], |row| {
            message_of(self, row)
        })
    }

    /// The messages with a file of up to `size` bytes that do not disappear, newest first.
    pub fn lasting_files(&self, size: u64) -> Result<Vec<StoredMessage>, StoreError> {
        let sql = "SELECT * FROM message INDEXED BY message_file WHERE file_state IS NOT NULL AND file_size <= ? AND NOT EXISTS
                     (SELECT 1 FROM message_detail WHERE number = message.number AND timer IS NOT NULL) ORDER BY date DESC";
        self.all(sql, [instant(size)?], |row| message_of(self, row))
    }

    /// The unread missed calls, latest first.
    pub fn missed_calls(&self, limit: usize) -> Result<Vec<StoredMessage>, StoreError> {
        let sql = "SELECT message.* FROM contact CROSS JOIN message USING (peer)
                   WHERE number > read AND text <> '' AND NOT outgoing AND call = 0 ORDER BY number DESC LIMIT ?";
        self.all(sql, [most(limit)], |row| message_of(self, row))
    }

    /// The latest messages of all conversations that pass a test.
    pub fn find_messages(
        &self,
        limit: usize,
        matches: impl Fn(&StoredMessage) -> bool,
    ) -> Result<Vec<StoredMessage>, StoreError> {
        let sql = "SELECT * FROM message WHERE text <> '' ORDER BY number DESC";
        let mut find = self.view.conn.prepare_cached(sql)?;
        let all = find.query_and_then([], |row| message_of(self, row))?;
        all.filter(|row| row.as_ref().map_or(true, &matches))
            .take(limit)
            .collect()
    }

    /// The number of incoming messages after the one with the number `read`, and the last one's number.
    pub fn unread_messages(&self, peer: Peer, read: i64) -> Result<(u64, i64), StoreError> {
        let sql = "SELECT count(*), coalesce(max(number), ?2) FROM message
                   WHERE peer = ?1 AND number > ?2 AND text <> '' AND NOT outgoing AND coalesce(call, 0) = 0";
        let found = self.one(sql, params![peer.as_bytes(), read], |row| {
            Ok((uint(row, 0)?, row.get(1)?))
        })?;
        Ok(found.unwrap_or((0, read)))
    }

    /// The number of incoming messages after the one with the number `read`, with each album as one.
    pub fn unread_count(&self, peer: Peer, read: i64) -> Result<u64, StoreError> {
        let sql = "SELECT count(DISTINCT coalesce(hex(author) || ':' || (details ->> 'album'), number))
                   FROM message LEFT JOIN message_detail USING (number)
                   WHERE peer = ? AND number > ? AND text <> '' AND NOT outgoing AND coalesce(call, 0) = 0";
        let count = self.one(sql, params![peer.as_bytes(), read], |row| uint(row, 0))?;
        Ok(count.unwrap_or(0))
    }

    /// The contacts with an unread message, or with a request.
    pub fn unread_conversations(&self) -> Result<Vec<Peer>, StoreError> {
        let sql = "SELECT peer FROM contact WHERE state = 1 OR EXISTS (SELECT 1 FROM message
                     WHERE peer = contact.peer AND number > read AND text <> '' AND NOT outgoing
                       AND coalesce(call, 0) = 0)";
        self.all(sql, [], |row| self.peer_at(row, 0))
    }

    /// Stores a message and returns its number; `None` if it is or was stored already.
    pub fn put_message(&self, one: &StoredMessage) -> Result<Option<i64>, StoreError> {
        let sql = "INSERT OR IGNORE INTO message (peer, id, outgoing, date, via_tox, status, text)
                   VALUES (?, ?, ?, ?, ?, ?, ?)";
        let peer = one.peer.as_bytes();
        let date = instant(one.date)?;
        let values = params![
            peer,
            one.id.0,
            one.outgoing,
            date,
            one.via_tox,
            one.status as i64,
            one.text
        ];
        let number = (self.execute(sql, values)? > 0).then(|| self.view.conn.last_insert_rowid());
        number.map_or(Ok(()), |number| self.put_body(number, &one.body))?;
        Ok(number)
    }

    /// Records the time to show for a message, if its date is ahead of that.
    pub fn put_message_time(&self, number: i64, shown: Millis) -> Result<(), StoreError> {
        let sql =
            "INSERT INTO message_time SELECT ?1, ?2 FROM message WHERE number = ?1 AND date > ?2";
        self.execute(sql, params![number, instant(shown)?])
            .map(drop)
    }

    /// The time to show for a message.
    pub fn message_time(&self, one: &StoredMessage) -> Result<Millis, StoreError> {
        let sql = "SELECT shown FROM message_time WHERE number = ?";
        Ok(self
            .one(sql, [one.number], |row| uint(row, 0))?
            .unwrap_or(one.date))
    }

    /// Records that a message has left the feed before any device received it.
    pub fn retract_message(&self, number: i64) -> Result<(), StoreError> {
        let sql = "UPDATE message SET status = 0 WHERE number = ? AND status = 1";
        self.execute(sql, [number]).map(drop)
    }

    /// Records that a message has travelled further.
    pub fn advance_message(
        &self,
        number: i64,
        status: Delivery,
        via_tox: bool,
    ) -> Result<(), StoreError> {
        let sql = "UPDATE message SET status = ?2, via_tox = ?3 WHERE number = ?1 AND status < ?2";
        self.execute(sql, params![number, status as i64, via_tox])
            .map(drop)
    }

    /// Deletes one message or a whole conversation, and stops sending it. Returns an entry for each,
    /// with the file to release.
    pub fn delete_messages(
        &self,
        peer: Peer,
        only: Option<MessageId>,
    ) -> Result<Vec<Option<Cid>>, StoreError> {
        let sql =
            "SELECT number FROM message WHERE peer = ?1 AND text <> '' AND id = coalesce(?2, id)";
        self.erase_messages(&self.all(
            sql,
            params![peer.as_bytes(), only.map(|id| id.0)],
            |row| Ok(row.get(0)?),
        )?)
    }

    /// Adds a message to the outbox.
    pub fn queue_message(
        &self,
        recipient: Peer,
        number: i64,
        now: Millis,
    ) -> Result<(), StoreError> {
        let sql = "INSERT OR IGNORE INTO message_outbox VALUES (?, ?, ?)";
        self.execute(sql, params![recipient.as_bytes(), number, instant(now)?])
            .map(drop)
    }

    /// Removes a message from the outbox.
    pub fn unqueue_message(&self, recipient: Peer, number: i64) -> Result<(), StoreError> {
        let sql = "DELETE FROM message_outbox WHERE recipient = ? AND message = ?";
        self.execute(sql, params![recipient.as_bytes(), number])
            .map(drop)
    }

    /// The recipients that have messages in the outbox.
    pub fn outbox_recipients(&self) -> Result<Vec<Peer>, StoreError> {
        // DISTINCT would read every row.
        let sql = "WITH RECURSIVE next (peer) AS (
                     SELECT min(recipient) FROM message_outbox
                     UNION ALL SELECT (SELECT min(recipient) FROM message_outbox WHERE recipient > peer) FROM next WHERE peer IS NOT NULL)
                   SELECT peer FROM next WHERE peer IS NOT NULL";
        self.all(sql, [], |row| self.peer_at(row, 0))
    }

    /// The outbox for a recipient, oldest first; with an ID, only that message, even if it is held.
    pub fn pending_messages(
        &self,
        recipient: Peer,
        only: Option<MessageId>,
    ) -> Result<Vec<Pending>, StoreError> {
        let condition = if only.is_some() {
            "id = ?2"
        } else {
            "?2 IS NULL AND number NOT IN held_message"
        };
        let sql = &format!("SELECT message.*, queued, (SELECT unhex(group_concat(hex(device), '')) FROM message_receipt
                     WHERE recipient = ?1 AND message_receipt.message = number)
                   FROM message_outbox JOIN message ON number = message_outbox.message
                   WHERE recipient = ?1 AND {condition} ORDER BY date, id");
        self.all(
            sql,
            params![recipient.as_bytes(), only.map(|id| id.0)],
            |row| {
                let (devices, _) = row.get_ref(15)?.as_blob().unwrap_or_default().as_chunks();
                Ok(Pending {
                    message: message_of(self, row)?,
                    queued: uint(row, 14)?,
                    receipts: devices.iter().copied().map(Account).collect(),
                })
            },
        )
    }

    /// Records that a device has a message of the outbox.
    pub fn put_receipt(
        &self,
        (account, device): (Account, Account),
        number: i64,
    ) -> Result<(), StoreError> {
        let sql = "INSERT OR IGNORE INTO message_receipt VALUES (?, ?, ?)";
        self.execute(sql, params![account.0, number, device.0])
            .map(drop)
    }

    /// Replaces the messages to acknowledge for an outbox carrier.
    pub fn put_acks(
        &self,
        (account, carrier): PostId,
        ids: &[MessageId],
    ) -> Result<(), StoreError> {
        self.execute(
            "DELETE FROM message_ack WHERE address = ? AND carrier = ?",
            params![account.0, carrier.0],
        )?;
        for id in ids {
            self.execute(
                "INSERT OR IGNORE INTO message_ack VALUES (?, ?, ?)",
                params![account.0, carrier.0, id.0],
            )?;
        }
        Ok(())
    }

    /// All messages to acknowledge, each with the account whose feed has it. One with a small
    /// file waits for that, because the acknowledgement removes the file from the feed. For the same
    /// reason, each waits until a backup has it.
    pub fn acks(&self) -> Result<Vec<(Account, MessageId)>, StoreError> {
        let sql = "SELECT DISTINCT address, id FROM message_ack WHERE NOT EXISTS (SELECT 1 FROM message
                     WHERE id = message_ack.id AND peer = address AND (file_state = 1 AND file_size <= ?
                       OR EXISTS (SELECT 1 FROM backup_change
                                  WHERE name = 'message' AND key1 = +number AND
                                    inserted > (SELECT max(round) FROM backup_chain WHERE holds_acks))))
                   ORDER BY address, id";
        self.all(sql, [instant(SMALL_FILE)?], |row| {
            Ok((Account(row.get(0)?), MessageId(row.get(1)?)))
        })
    }
}
