//! The entries of group chats, their queue, and the members whose feeds are read.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    chat::MessageId,
    group::{Body, Entry, GroupId, SignedOperation},
};
use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::{Row, params};

use super::{Private, json, uint};
use crate::{
    error::StoreError,
    social::notices::most,
    tables::{carriers::CarrierState, columns::instant},
};

const EVERYONE: Account = Account([0; 20]);

/// A stored entry.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct EntryRow {
    pub number: i64,
    pub id: MessageId,
    pub date: Millis,
    pub is_operation: bool,
    pub size: usize,
}

/// An entry for the outbox.
#[doc(hidden)]
#[derive(Clone, Copy, Debug)]
pub struct QueuedEntry {
    pub entry: EntryRow,
    /// The device that asked for it; `None` for all members.
    pub recipient: Option<Account>,
    pub queued: Millis,
}

fn entry_of(row: &Row<'_>) -> Result<EntryRow, StoreError> {
    Ok(EntryRow {
        number: row.get(0)?,
        id: MessageId(row.get(1)?),
        date: uint(row, 2)?,
        is_operation: row.get(3)?,
        size: uint(row, 4)? as usize,
    })
}

#[doc(hidden)]
impl Private<'_> {
    /// Stores an entry. False if it is or was stored already. An event gets its target's date, so that
    /// an edit reaches nobody who may not read the original.
    pub fn put_entry(&self, one: &Entry, payload: &[u8]) -> Result<bool, StoreError> {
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
            instant(one.date)?,
            operation,
            payload,
            target
        ];
        Ok(self.execute(
            "INSERT OR IGNORE INTO chat_entry VALUES (NULL, ?1, ?2, ?3, ?4,
               coalesce((SELECT date FROM chat_entry WHERE id = ?8 AND chat = ?1), ?5), ?6, ?7)",
            values,
        )? > 0)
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

    pub fn operations(&self, group: GroupId) -> Result<Vec<SignedOperation>, StoreError> {
        let sql = "SELECT operation FROM chat_entry INDEXED BY chat_operation WHERE chat = ? AND operation IS NOT NULL";
        self.all(sql, [group.0], |row| json(row, 0))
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
            "SELECT number, id, date, operation IS NOT NULL, length(payload) FROM chat_entry
             WHERE chat = ? AND device = ? AND seq BETWEEN ? AND ? AND payload IS NOT NULL ORDER BY seq",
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
        self.execute(sql, [instant(before)?]).map(drop)
    }

    /// The latest queued entries of a group with a number above `after`, newest first. One that has
    /// disappeared from this device has the size 0.
    pub fn queued_entries(
        &self,
        group: GroupId,
        (after, now): (i64, Millis),
        limit: usize,
    ) -> Result<Vec<QueuedEntry>, StoreError> {
        let sql =
            "SELECT number, id, date, operation IS NOT NULL, coalesce(length(payload), 0), recipient, queued
                   FROM chat_queue CROSS JOIN chat_entry ON number = entry
                   WHERE chat_queue.chat = ? AND entry > ? AND (payload IS NOT NULL OR EXISTS
                     (SELECT 1 FROM message JOIN message_detail USING (number) WHERE id = chat_entry.id AND expires <= ?))
                   ORDER BY queued DESC, entry DESC LIMIT ?";
        self.all(
            sql,
            params![group.0, after, instant(now)?, most(limit)],
            |row| {
                let recipient = Some(Account(row.get(5)?)).filter(|one| *one != EVERYONE);
                Ok(QueuedEntry {
                    entry: entry_of(row)?,
                    recipient,
                    queued: uint(row, 6)?,
                })
            },
        )
    }

    /// Whether a group message of the user's is on this device only.
    pub fn has_unsent_entry(&self) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 FROM chat_queue CROSS JOIN chat_entry ON chat_entry.number = entry
                     CROSS JOIN message USING (id) WHERE status = 0 AND text <> ''",
            [],
        )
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
