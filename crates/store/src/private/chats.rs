//! The entries of group chats, their queue, and the members whose feeds are read.

use std::{cmp::Reverse, collections::BTreeSet};

use ourspace_e2ee::{
    chat::MessageId,
    group::{Audience, Body, Entry, GroupId, SignedOperation},
};
use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::{Row, params};

use super::{Private, chat_context::ENTRY_OR_EDIT, json, uint};
use crate::{
    error::StoreError,
    social::notices::most,
    tables::{carriers::CarrierState, columns::instant},
};

const EVERYONE: Account = Account([0; 20]);
/// The columns of an [`EntryRow`].
const ENTRY: &str = "chat_entry.number, chat_entry.id, chat_entry.date, operation IS NOT NULL,
    coalesce(length(payload), 0), members, is_signed";
const CONTEXT: &str = "LEFT JOIN chat_context ON chat_context.entry = chat_entry.number";
/// Joins an entry's message, and leaves out those that are held.
const UNHELD: &str = "LEFT JOIN message ON message.id = chat_entry.id AND peer = chat_entry.chat
    LEFT JOIN message_detail ON message_detail.number = message.number
    WHERE coalesce(message.number, 0) NOT IN held_message";

/// A stored entry.
#[derive(Clone, Debug)]
pub struct EntryRow {
    pub number: i64,
    pub id: MessageId,
    pub date: Millis,
    pub is_operation: bool,
    pub size: usize,
    /// The members who may read a message. Unless that `is_signed`, their dates decide too.
    pub members: Option<Audience>,
    pub is_signed: bool,
}

/// An entry for the outbox.
#[derive(Clone, Debug)]
pub struct QueuedEntry {
    pub entry: EntryRow,
    /// The device that asked for it; `None` for all members.
    pub recipient: Option<Account>,
    pub queued: Millis,
    pub disappears: bool,
    /// The device that signed it, and its sequence number.
    pub origin: (Account, u32),
    pub is_superseded: bool,
    pub is_join: bool,
    /// The devices that have it, if it disappears or is superseded.
    pub receipts: Vec<Account>,
}

fn entry_of(row: &Row<'_>) -> Result<EntryRow, StoreError> {
    Ok(EntryRow {
        number: row.get(0)?,
        id: MessageId(row.get(1)?),
        date: uint(row, 2)?,
        is_operation: row.get(3)?,
        size: uint(row, 4)? as usize,
        members: row.get::<_, Option<_>>(5)?.map(Audience),
        is_signed: row.get::<_, Option<bool>>(6)? == Some(true),
    })
}

impl Private<'_> {
    /// Stores an entry with a date. False if it is or was stored already. An event gets its target's date
    /// and audience, so that an edit reaches nobody who may not read the original.
    pub fn put_entry(&self, one: &Entry, date: Millis, payload: &[u8]) -> Result<bool, StoreError> {
        let target = match &one.content.body {
            Body::Message { details, .. } => details.target().map(|id| id.0),
            Body::Operation(_) => None,
        };
        let operation = one
            .operation()
            .and_then(|one| serde_json::to_string(&one).ok());
        let values = params![
            one.content.group.0,
            one.id.0,
            one.device.0,
            one.content.seq,
            instant(date)?,
            operation,
            payload,
            target
        ];
        let is_new = self.execute(
            "INSERT OR IGNORE INTO chat_entry VALUES (NULL, ?1, ?2, ?3, ?4,
               coalesce((SELECT date FROM chat_entry WHERE id = ?8 AND chat = ?1), ?5), ?6, ?7)",
            values,
        )? > 0;
        if is_new && operation.is_none() {
            self.put_context(self.view.conn.last_insert_rowid(), one, target)?;
        }
        Ok(is_new)
    }

    /// The entry with an ID, even if it is erased, or else the edit that stands in for it.
    pub fn entry(&self, id: MessageId) -> Result<Option<EntryRow>, StoreError> {
        let sql = format!(
            "SELECT {ENTRY} FROM chat_entry {CONTEXT} WHERE chat_entry.number = {ENTRY_OR_EDIT}"
        );
        self.one(&sql, [id.0], entry_of)
    }

    /// Stores an operation again, which an earlier release did not understand.
    pub fn replace_operation(&self, one: &SignedOperation) -> Result<(), StoreError> {
        let sql = "UPDATE chat_entry SET operation = ? WHERE id = ?";
        self.execute(sql, params![serde_json::to_string(one).ok(), one.id.0])
            .map(drop)
    }

    /// The payload of an entry, unless it is erased.
    pub fn entry_payload(&self, id: MessageId) -> Result<Option<Vec<u8>>, StoreError> {
        self.one(
            "SELECT payload FROM chat_entry WHERE id = ? AND payload IS NOT NULL",
            [id.0],
            |row| Ok(row.get(0)?),
        )
    }

    /// The number of the entry that was stored last.
    pub fn last_entry(&self) -> Result<i64, StoreError> {
        Ok(self
            .one(
                "SELECT number FROM chat_entry ORDER BY 1 DESC LIMIT 1",
                [],
                |row| Ok(row.get(0)?),
            )?
            .unwrap_or(0))
    }

    /// A group's operations, in the order in which they were stored.
    pub fn operations(&self, group: GroupId) -> Result<Vec<SignedOperation>, StoreError> {
        let sql = "SELECT operation FROM chat_entry INDEXED BY chat_operation WHERE chat = ? AND operation IS NOT NULL ORDER BY number";
        self.all(sql, [group.0], |row| json(row, 0))
    }

    /// The ID of the entry that created a group.
    pub fn first_operation(&self, group: GroupId) -> Result<Option<MessageId>, StoreError> {
        let sql = "SELECT id FROM chat_entry INDEXED BY chat_operation WHERE chat = ? AND operation IS NOT NULL ORDER BY number";
        self.one(sql, [group.0], |row| Ok(MessageId(row.get(0)?)))
    }

    /// The first entries in a range of a device's sequence numbers that pass a test.
    pub fn entries_in(
        &self,
        group: GroupId,
        (device, (first, last)): (Account, (u32, u32)),
        limit: usize,
        matches: impl Fn(&EntryRow) -> bool,
    ) -> Result<Vec<EntryRow>, StoreError> {
        let mut find = self.view.conn.prepare_cached(
            &format!("SELECT {ENTRY} FROM chat_entry {CONTEXT} {UNHELD}
             AND chat = ? AND device = ? AND seq BETWEEN ? AND ? AND payload IS NOT NULL ORDER BY seq"),
)?;
        let all = find.query_and_then(params![group.0, device.0, first, last], entry_of)?;
        all.filter(|row| row.as_ref().map_or(true, &matches))
            .take(limit)
            .collect()
    }

    /// Queues an entry for one device, or for all members.
    pub fn queue_entry(
        &self,
        id: MessageId,
        recipient: Option<Account>,
        at: Millis,
    ) -> Result<(), StoreError> {
        let sql = "INSERT OR REPLACE INTO chat_queue SELECT chat, ?, number, ? FROM chat_entry WHERE id = ?";
        self.execute(
            sql,
            params![recipient.unwrap_or(EVERYONE).0, instant(at)?, id.0],
        )
        .map(drop)
    }

    /// Removes what a device has asked for from the queue.
    pub fn unqueue_entries(&self, group: GroupId, device: Account) -> Result<(), StoreError> {
        self.execute(
            "DELETE FROM chat_queue WHERE chat = ? AND recipient = ?",
            params![group.0, device.0],
        )
        .map(drop)
    }

    /// Removes what was queued before a time, except messages that have never been sent.
    pub fn expire_entries(&self, before: Millis) -> Result<(), StoreError> {
        let sql = "DELETE FROM chat_queue WHERE queued < ? AND NOT EXISTS (SELECT 1 FROM chat_entry
                   JOIN message USING (id) WHERE chat_entry.number = entry AND status = 0 AND payload IS NOT NULL)";
        self.execute(sql, [instant(before)?])?;
        self.execute(
            "DELETE FROM chat_receipt WHERE entry NOT IN (SELECT entry FROM chat_queue)",
            [],
        )?;
        self.erase_superseded()
    }

    /// Records that a device has a queued entry.
    pub fn put_entry_receipt(&self, entry: i64, device: Account) -> Result<(), StoreError> {
        self.execute(
            "INSERT OR IGNORE INTO chat_receipt VALUES (?, ?)",
            params![entry, device.0],
        )
        .map(drop)
    }

    /// Removes an entry that all its readers have from the queue.
    pub fn complete_entry(&self, group: GroupId, entry: i64) -> Result<(), StoreError> {
        self.execute(
            "DELETE FROM chat_queue WHERE chat = ? AND recipient = zeroblob(20) AND entry = ?",
            params![group.0, entry],
        )?;
        self.execute("DELETE FROM chat_receipt WHERE entry = ?", [entry])?;
        self.execute(
            "UPDATE message SET status = 1 WHERE status = 0 AND id = (SELECT id FROM chat_entry WHERE number = ?)",
            [entry],
        )?;
        self.erase_superseded()
    }

    /// The IDs of an account's latest messages and events in a group.
    pub fn latest_entries_by(
        &self,
        group: GroupId,
        author: Account,
        limit: usize,
    ) -> Result<Vec<MessageId>, StoreError> {
        let sql = "SELECT id FROM message_detail CROSS JOIN message USING (number) CROSS JOIN chat_entry USING (id)
                   WHERE chat = ? AND author = ? ORDER BY message_detail.number DESC LIMIT ?";
        self.all(sql, params![group.0, author.0, most(limit)], |row| {
            Ok(MessageId(row.get(0)?))
        })
    }

    /// The latest queued entries of a group with a number above `after`, newest first. One that has
    /// disappeared from this device has the size 0. The limit applies separately to the user's disappearing
    /// messages, so that nothing else displaces them.
    pub fn queued_entries(
        &self,
        group: GroupId,
        (after, now): (i64, Millis),
        limit: usize,
    ) -> Result<Vec<QueuedEntry>, StoreError> {
        let sql = format!(
            "SELECT {ENTRY}, recipient, queued, coalesce(timer, expires) IS NOT NULL,
               chat_entry.number IN chat_superseded,
               (SELECT unhex(group_concat(hex(device), '')) FROM chat_receipt WHERE entry = chat_entry.number),
               device, seq, operation ->> '$.operation.type' IS 'join'
             FROM chat_queue CROSS JOIN chat_entry ON chat_entry.number = chat_queue.entry {CONTEXT} {UNHELD}
             AND chat_queue.chat = ? AND chat_queue.entry > ? AND (payload IS NOT NULL OR expires <= ?)");
        let mut all = self.all(&sql, params![group.0, after, instant(now)?], |row| {
            let (devices, _) = row.get_ref(11)?.as_blob().unwrap_or_default().as_chunks();
            let recipient = Some(Account(row.get(7)?)).filter(|one| *one != EVERYONE);
            Ok(QueuedEntry {
                entry: entry_of(row)?,
                recipient,
                queued: uint(row, 8)?,
                disappears: row.get(9)?,
                origin: (Account(row.get(12)?), row.get(13)?),
                is_superseded: row.get(10)?,
                is_join: row.get(14)?,
                receipts: devices.iter().copied().map(Account).collect(),
            })
        })?;
        all.sort_by_key(|one| Reverse((one.queued, one.entry.number)));
        let mut counts = [0; 2];
        all.retain(|one| {
            let count = &mut counts[usize::from(one.disappears && one.recipient.is_none())];
            *count += 1;
            *count <= limit
        });
        Ok(all)
    }

    /// Removes the user's oldest ordinary messages from the queue: those that were sent and are not among
    /// the latest `bytes`, and any that are not among the latest `count`. Members can still ask for them.
    pub fn trim_queue(&self, group: GroupId, bytes: usize, count: usize) -> Result<(), StoreError> {
        let sql = format!("DELETE FROM chat_queue WHERE chat = ?1 AND recipient = zeroblob(20) AND entry IN
               (SELECT entry FROM (SELECT entry, status, total(length(payload)) OVER latest AS bytes, count(*) OVER latest AS place
                  FROM chat_queue CROSS JOIN chat_entry ON chat_entry.number = entry {UNHELD}
                  AND chat_queue.chat = ?1 AND recipient = zeroblob(20) AND operation IS NULL AND coalesce(timer, expires) IS NULL
                  WINDOW latest AS (ORDER BY entry DESC))
                WHERE bytes > ?2 AND status > 0 OR place > ?3)");
        match self.execute(&sql, params![group.0, most(bytes), most(count)])? {
            0 => Ok(()),
            _ => self.erase_superseded(),
        }
    }

    /// When the latest device of any group's member was first seen.
    pub fn last_member_device(&self) -> Result<Millis, StoreError> {
        let sql =
            "SELECT coalesce(max(seen), 0) FROM chat_member CROSS JOIN prekey USING (address)";
        Ok(self.one(sql, [], |row| uint(row, 0))?.unwrap_or(0))
    }

    /// The same for the earliest device since `since`, if there is one.
    pub fn first_member_device(&self, since: Millis) -> Result<Option<Millis>, StoreError> {
        let sql = "SELECT seen FROM chat_member CROSS JOIN prekey USING (address)
                   WHERE seen >= ? ORDER BY seen LIMIT 1";
        self.one(sql, [instant(since)?], |row| uint(row, 0))
    }

    /// Whether a group message of the user's is on this device only.
    pub fn has_unsent_entry(&self) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 FROM chat_queue CROSS JOIN chat_entry ON chat_entry.number = entry
                     CROSS JOIN message USING (id) WHERE status = 0 AND text <> ''",
            [],
        )
    }

    /// Notes that an account has sent an update that depends on unknown operations.
    pub fn put_early_sender(&self, account: Account) -> Result<(), StoreError> {
        self.execute("INSERT OR IGNORE INTO early_sender VALUES (?)", [account.0])
            .map(drop)
    }

    /// Queues an account's ignored carriers, if it has sent such an update.
    pub fn retry_early_sender(&self, account: Account) -> Result<(), StoreError> {
        match self.execute("DELETE FROM early_sender WHERE address = ?", [account.0])? {
            0 => Ok(()),
            _ => self.requeue(account, CarrierState::Ignored),
        }
    }

    pub fn chat_members(&self) -> Result<Vec<Account>, StoreError> {
        self.all("SELECT address FROM chat_member", [], |row| {
            Ok(Account(row.get(0)?))
        })
    }

    pub fn is_chat_member(&self, account: Account) -> Result<bool, StoreError> {
        self.exists("SELECT 1 FROM chat_member WHERE address = ?", [account.0])
    }

    /// Replaces the members of the user's groups.
    pub fn put_chat_members(&self, all: &BTreeSet<Account>) -> Result<(), StoreError> {
        for account in BTreeSet::from_iter(self.chat_members()?).symmetric_difference(all) {
            if all.contains(account) {
                self.execute("INSERT INTO chat_member VALUES (?)", [account.0])?;
                self.requeue(*account, CarrierState::Ignored)?;
            } else {
                self.execute("DELETE FROM chat_member WHERE address = ?", [account.0])?;
            }
        }
        self.recipients_changed()
    }
}
