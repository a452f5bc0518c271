//! The causal context of group messages: their audiences, their order, and the edits that supersede them.

use ourspace_e2ee::{
    chat::MessageId,
    group::{Audience, Context, Entry, GroupId},
};
use ourspace_protocol::time::Millis;
use rusqlite::params;

use super::{Private, messages::StoredMessage, uint};
use crate::{
    error::StoreError,
    tables::{columns::instant, values},
};

/// The number of the entry with the ID `?1`, or else of an edit that stands in for it.
pub(super) const ENTRY_OR_EDIT: &str = "coalesce((SELECT number FROM chat_entry WHERE id = ?1),
    (SELECT entry FROM message_detail CROSS JOIN message USING (number) CROSS JOIN chat_entry AS edit USING (id)
     CROSS JOIN chat_context ON entry = edit.number WHERE target = ?1 AND original IS NOT NULL))";

impl Private<'_> {
    pub(super) fn put_context(
        &self,
        number: i64,
        one: &Entry,
        target: Option<[u8; 16]>,
    ) -> Result<(), StoreError> {
        let context = one.content.context.clone().unwrap_or_default();
        let (members, is_signed) = match target
            .map(|id| self.entry(MessageId(id)))
            .transpose()?
            .flatten()
        {
            Some(target) => (target.members, target.is_signed),
            None if context.members.is_empty() => (None, false),
            None => (Some(context.members), true),
        };
        self.execute(
            "INSERT INTO chat_context VALUES (?, ?, ?, ?, ?)",
            params![
                number,
                members.map(|one| one.0),
                is_signed,
                context.after.map(|id| id.0),
                context.original.map(instant).transpose()?
            ],
        )
        .map(drop)
    }

    /// The context for an edit of a message, if its author has signed an audience.
    pub fn edit_context(&self, target: MessageId) -> Result<Option<Context>, StoreError> {
        let sql = format!(
            "SELECT members, after, coalesce(original, date) FROM chat_context
             CROSS JOIN chat_entry ON number = entry WHERE is_signed AND entry = {ENTRY_OR_EDIT}"
        );
        self.one(&sql, [target.0], |row| {
            Ok(Context {
                members: Audience(row.get(0)?),
                after: row.get::<_, Option<_>>(1)?.map(MessageId),
                original: Some(uint(row, 2)?),
                seen: Vec::new(),
            })
        })
    }

    /// Sets the audience of a group's messages that have none, or of `only` one of them.
    pub fn restrict_entries(
        &self,
        group: GroupId,
        only: Option<MessageId>,
        members: &Audience,
    ) -> Result<(), StoreError> {
        let which = if only.is_some() {
            "id = ?3"
        } else {
            "?3 IS NULL"
        };
        let sql = format!(
            "INSERT INTO chat_context SELECT number, ?2, 0, NULL, NULL FROM chat_entry
             WHERE chat = ?1 AND operation IS NULL AND {which}
             ON CONFLICT DO UPDATE SET members = ?2 WHERE members IS NULL"
        );
        self.execute(&sql, params![group.0, members.0, only.map(|id| id.0)])
            .map(drop)
    }

    /// Reorders the messages that name a new one as their predecessor but arrived first, so that they follow it.
    pub fn order_successors(&self, first: &StoredMessage) -> Result<(), StoreError> {
        let sql = "UPDATE message SET date = ?3 + 1 WHERE +peer = ?1 AND date <= ?3 AND id IN
                     (SELECT id FROM chat_context CROSS JOIN chat_entry ON number = entry
                      WHERE after = ?2 AND original IS NULL)
                   RETURNING id, date";
        let mut moved = vec![(first.id.0, instant(first.date)?)];
        while let Some((id, date)) = moved.pop() {
            moved.extend(
                self.all(sql, params![first.peer.as_bytes(), id, date], |row| {
                    Ok((row.get::<_, [u8; 16]>(0)?, row.get::<_, i64>(1)?))
                })?,
            );
        }
        Ok(())
    }

    /// Records the time to show for a message, whatever its place.
    pub fn set_message_time(&self, number: i64, shown: Millis) -> Result<(), StoreError> {
        self.execute(
            "INSERT OR REPLACE INTO message_time VALUES (?, ?)",
            [number, instant(shown)?],
        )
        .map(drop)
    }

    /// Frees the ID of an erased message, which an edit by someone else had taken.
    pub fn free_message_id(&self, number: i64) -> Result<(), StoreError> {
        self.execute(
            "UPDATE message SET id = randomblob(16) WHERE number = ?",
            [number],
        )
        .map(drop)
    }

    /// Erases the entry of a message if an edit stands in for it, once it has left the queue.
    pub fn supersede_entry(&self, id: MessageId) -> Result<(), StoreError> {
        let sql = "INSERT OR IGNORE INTO chat_superseded SELECT number FROM chat_entry AS old
                   WHERE id = ?1 AND operation IS NULL AND payload IS NOT NULL AND EXISTS
                     (SELECT 1 FROM message_detail CROSS JOIN message USING (number) CROSS JOIN chat_entry USING (id)
                      CROSS JOIN chat_context ON entry = chat_entry.number
                      WHERE target = ?1 AND chat = old.chat AND original IS NOT NULL AND details ->> '$.event.type' = 'edit')";
        match self.execute(sql, [id.0])? {
            0 => Ok(()),
            _ => self.erase_superseded(),
        }
    }

    pub(super) fn erase_superseded(&self) -> Result<(), StoreError> {
        let sql = "UPDATE chat_entry SET payload = NULL WHERE number IN chat_superseded AND NOT EXISTS
                     (SELECT 1 FROM chat_queue WHERE chat = chat_entry.chat AND recipient = zeroblob(20) AND entry = number)";
        if self.execute(sql, [])? > 0 {
            self.execute("DELETE FROM chat_superseded WHERE (SELECT payload IS NULL FROM chat_entry WHERE number = entry)", [])?;
            values::put(self.view.conn, Self::ERASED, &true)?;
        }
        Ok(())
    }
}
