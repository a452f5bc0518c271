//! The authors, replies, events and timers of messages, and their erasure.

use ourspace_e2ee::{chat::MessageId, details::Details};
use ourspace_protocol::{account::Account, dag::Cid, time::Millis, tox::Peer};
use rusqlite::{Connection, Row, params};

use super::{Private, json, uint};
use crate::{
    error::StoreError,
    social::notices::most,
    tables::{columns::instant, values},
};

/// A disappearing message whose timer can start: it is read, delivered, or sent to a group.
const UNSTARTED: &str =
    "SELECT number FROM message_detail INDEXED BY message_timer CROSS JOIN message USING (number)
    WHERE timer IS NOT NULL AND expires IS NULL AND iif(outgoing,
      status = 2 OR status = 1 AND NOT EXISTS
        (SELECT 1 FROM message_outbox WHERE recipient = peer AND message_outbox.message = number),
      number <= (SELECT read FROM contact WHERE contact.peer = message.peer))";

/// The stored details of a message or an event.
#[derive(Clone, Debug)]
pub struct MessageDetails {
    pub number: i64,
    pub author: Account,
    pub date: Millis,
    pub expires: Option<Millis>,
    pub details: Details,
}

fn details_of(row: &Row<'_>) -> Result<MessageDetails, StoreError> {
    Ok(MessageDetails {
        number: row.get(0)?,
        author: Account(row.get(1)?),
        date: uint(row, 2)?,
        expires: uint(row, 3).ok(),
        details: json(row, 4)?,
    })
}

/// Erases messages with their edits and signed entries, and cancels their delivery. `numbers` is a
/// JSON array. The IDs stay, so that a second copy does not bring a message back.
pub(crate) fn erase(conn: &Connection, numbers: &str) -> Result<(), StoreError> {
    let all: String = conn.prepare_cached(
        "SELECT json_group_array(value) FROM (SELECT value FROM json_each(?1) UNION ALL
           SELECT edit.number FROM json_each(?1) CROSS JOIN message ON message.number = value
           CROSS JOIN message_detail AS edit ON target = message.id WHERE details ->> '$.event.type' = 'edit'
           AND peer = (SELECT peer FROM message WHERE number = edit.number))",
    )?.query_row([numbers], |row| row.get(0))?;
    for sql in [
        "DELETE FROM message_outbox WHERE message IN (SELECT value FROM json_each(?))",
        "DELETE FROM held_message WHERE number IN (SELECT value FROM json_each(?))",
        "DELETE FROM pending_file WHERE message IN (SELECT value FROM json_each(?))",
        // An edit disappears with its target, and stays in the outbox like it.
        "UPDATE message_detail AS edit SET expires =
           (SELECT expires FROM message CROSS JOIN message_detail USING (number) WHERE id = edit.target)
         WHERE number IN (SELECT value FROM json_each(?)) AND target IS NOT NULL AND timer IS NOT NULL",
        "UPDATE message_detail SET target = NULL, timer = NULL, details = '{}'
         WHERE number IN (SELECT value FROM json_each(?))",
        "UPDATE message SET text = '', file_size = NULL, file_state = NULL, file_cid = NULL, file_key = NULL,
           call = NULL, call_seconds = NULL WHERE number IN (SELECT value FROM json_each(?))",
    ] {
        conn.prepare_cached(sql)?.execute([&all])?;
    }
    Ok(())
}

/// Erases all disappearing messages from a copy of the database, and the keys that could bring them back.
pub(crate) fn erase_disappearing(copy: &Connection) -> Result<(), StoreError> {
    copy.execute_batch(
        "DELETE FROM chat_secret; UPDATE chat_entry SET payload = NULL WHERE operation IS NULL",
    )?;
    let sql = "SELECT json_group_array(number) FROM message_detail WHERE timer IS NOT NULL";
    erase(
        copy,
        &copy.query_row(sql, [], |row| row.get::<_, String>(0))?,
    )
}

impl Private<'_> {
    /// The setting that is present while the write-ahead log may hold erased messages.
    pub const ERASED: &'static str = "store.erased";

    pub fn put_details(
        &self,
        number: i64,
        author: Account,
        details: &Details,
    ) -> Result<(), StoreError> {
        let values = params![
            number,
            author.0,
            details.target().map(|id| id.0),
            details.timer,
            serde_json::to_string(details).ok()
        ];
        self.execute(
            "INSERT OR REPLACE INTO message_detail VALUES (?, ?, ?, ?, NULL, ?)",
            values,
        )
        .map(drop)
    }

    pub fn details(&self, number: i64) -> Result<Option<MessageDetails>, StoreError> {
        let sql = "SELECT number, author, date, expires, details FROM message_detail CROSS JOIN message USING (number) WHERE number = ?";
        self.one(sql, [number], details_of)
    }

    /// The events on a message, newest first.
    pub fn message_events(
        &self,
        peer: Peer,
        target: MessageId,
    ) -> Result<Vec<MessageDetails>, StoreError> {
        let sql = "SELECT number, author, date, expires, details FROM message_detail CROSS JOIN message USING (number)
                   WHERE target = ? AND peer = ? ORDER BY date DESC, id DESC";
        self.all(sql, params![target.0, peer.as_bytes()], details_of)
    }

    /// A conversation's changes of the timer and deletions for everyone, from a date on. A deletion has the
    /// date of its message, or its own if that never arrived.
    pub fn timers_and_deletions(
        &self,
        peer: Peer,
        since: Millis,
    ) -> Result<Vec<MessageDetails>, StoreError> {
        let sql = "SELECT event.number, author, coalesce(deleted.date, event.date) AS shown, expires, details
                   FROM message_detail CROSS JOIN message AS event USING (number)
                   LEFT JOIN message AS deleted ON deleted.id = target AND +deleted.peer = ?1 AND deleted.text = ''
                   WHERE details ->> '$.event.type' IN ('delete', 'timer') AND event.peer = ?1
                     AND (deleted.id IS NOT NULL OR NOT EXISTS (SELECT 1 FROM message WHERE id = target AND +peer = ?1))
                     AND shown >= ?2";
        self.all(sql, params![peer.as_bytes(), instant(since)?], details_of)
    }

    pub fn set_message_text(&self, number: i64, text: &str) -> Result<(), StoreError> {
        self.execute(
            "UPDATE message SET text = ? WHERE number = ?",
            params![text, number],
        )
        .map(drop)
    }

    /// Erases messages, and returns an entry for each with the file to release.
    pub fn erase_messages(&self, numbers: &[i64]) -> Result<Vec<Option<Cid>>, StoreError> {
        let numbers = serde_json::Value::from(numbers).to_string();
        let sql = "SELECT file_cid FROM message WHERE number IN (SELECT value FROM json_each(?))";
        let files = self.all(sql, [&numbers], |row| {
            Ok(row
                .get_ref(0)?
                .as_blob()
                .ok()
                .and_then(|cid| Cid::from_bytes(cid).ok()))
        })?;
        values::put(self.view.conn, Self::ERASED, &true)?;
        erase(self.view.conn, &numbers).map(|()| files)
    }

    pub fn has_unstarted_timer(&self) -> Result<bool, StoreError> {
        self.exists(UNSTARTED, [])
    }

    pub fn start_timers(&self, now: Millis) -> Result<(), StoreError> {
        let sql = format!(
            "UPDATE message_detail SET expires = ? + timer * 1000 WHERE number IN ({UNSTARTED})"
        );
        self.execute(&sql, [instant(now)?]).map(drop)
    }

    pub fn expired_messages(&self, now: Millis) -> Result<Vec<i64>, StoreError> {
        self.all(
            "SELECT number FROM message_detail WHERE timer IS NOT NULL AND expires <= ?",
            [instant(now)?],
            |row| Ok(row.get(0)?),
        )
    }

    /// The next time at which a message disappears.
    pub fn next_message_timer(&self, now: Millis) -> Result<Option<Millis>, StoreError> {
        let sql = "SELECT min(expires) FROM message_detail WHERE timer IS NOT NULL AND expires > ?";
        Ok(self
            .one(sql, [instant(now)?], |row| Ok(uint(row, 0).ok()))?
            .flatten())
    }

    /// Marks the messages up to a date, and those with some IDs, as read, in their order of arrival.
    pub fn read_until(
        &self,
        peer: Peer,
        date: Millis,
        ids: &[MessageId],
    ) -> Result<(), StoreError> {
        let ids = Vec::from_iter(ids.iter().flat_map(|id| id.0));
        let sql = "UPDATE contact SET read = coalesce((SELECT coalesce(min(iif(date > ?2 AND NOT instr(?3, id), number - 1, NULL)), max(number))
                     FROM message WHERE peer = ?1 AND number > read AND text <> '' AND NOT outgoing), read)
                   WHERE peer = ?1";
        self.execute(sql, params![peer.as_bytes(), instant(date)?, ids])
            .map(drop)
    }

    /// The IDs of a conversation's last incoming messages, newest first.
    pub fn last_incoming(&self, peer: Peer, limit: usize) -> Result<Vec<MessageId>, StoreError> {
        let sql = "SELECT id FROM message INDEXED BY message_date WHERE peer = ? AND text <> '' AND NOT outgoing
                   ORDER BY date DESC, id DESC LIMIT ?";
        self.all(sql, params![peer.as_bytes(), most(limit)], |row| {
            Ok(MessageId(row.get(0)?))
        })
    }

    /// Whether a peer has written or acknowledged a message.
    pub fn has_answered(&self, peer: Peer) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 FROM message WHERE peer = ? AND text <> '' AND status = 2 AND call IS NULL",
            [peer.as_bytes()],
        )
    }

    /// The message that comes `distance` places after another.
    pub fn message_after(
        &self,
        peer: Peer,
        id: MessageId,
        distance: usize,
    ) -> Result<Option<MessageId>, StoreError> {
        let sql = "SELECT id FROM message WHERE peer = ?1 AND text <> ''
                   AND (date, id) >= (SELECT date, id FROM message WHERE id = ?2 AND peer = ?1)
                   ORDER BY date, id LIMIT 1 OFFSET ?3";
        self.one(sql, params![peer.as_bytes(), id.0, most(distance)], |row| {
            Ok(MessageId(row.get(0)?))
        })
    }
}
