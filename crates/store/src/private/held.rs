//! Holds the queues of a restored data directory, whose entries may have been sent or canceled since.

use ourspace_protocol::{account::Account, carrier::REQUEST, time::Millis};
use rusqlite::params;

use super::{
    Private,
    messages::{StoredMessage, message_of},
};
use crate::{error::StoreError, tables::columns::instant};

impl Private<'_> {
    /// Holds the undelivered messages and cross-posts that were queued up to `until`.
    pub fn hold_queues(&self, until: Millis) -> Result<(), StoreError> {
        let until = instant(until)?;
        self.execute(
            "INSERT OR IGNORE INTO held_message
             SELECT number FROM message_outbox CROSS JOIN message ON number = message_outbox.message
               WHERE recipient = peer AND status < 2 AND text <> '' AND queued <= ?",
            [until],
        )?;
        self.execute(
            "INSERT OR IGNORE INTO held_message SELECT event.number
             FROM held_message CROSS JOIN message USING (number) CROSS JOIN message_detail AS event ON target = id
             WHERE details ->> '$.event.type' = 'edit'",
            [],
        )?;
        self.execute(
            "UPDATE foreign_copy SET data = json_set(data, '$.held', json('true'))
             WHERE due IS NOT NULL AND data ->> '$.parts[#-1].sent' IS NULL AND data ->> 'date' <= ?",
            [until],
        )
        .map(drop)
    }

    /// The held messages and their edits, oldest first.
    pub fn held_messages(&self) -> Result<Vec<StoredMessage>, StoreError> {
        let sql =
            "SELECT message.* FROM held_message CROSS JOIN message USING (number) ORDER BY number";
        self.all(sql, [], |row| message_of(self, row))
    }

    /// Whether a message waits for the user's review.
    pub fn is_held(&self, one: &StoredMessage) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM held_message WHERE number = ?";
        Ok(!self.all(sql, [one.number], |_| Ok(()))?.is_empty())
    }

    /// Lets a message and its edits be sent.
    pub fn release_message(&self, one: &StoredMessage) -> Result<(), StoreError> {
        let sql = "DELETE FROM held_message WHERE number = ? OR number IN (SELECT number FROM message_detail WHERE target = ?)";
        self.execute(sql, params![one.number, one.id.0]).map(drop)
    }

    /// Deletes this device's requests to an account from the mailbox: that of a one-time `sender`, or all.
    pub fn drop_own_requests(
        &self,
        to: Account,
        sender: Option<Account>,
    ) -> Result<(), StoreError> {
        let sql = "DELETE FROM notice WHERE target = ? AND item = ? AND standing = 0 AND sender = coalesce(?, sender)";
        self.execute(sql, params![to.0, REQUEST.0, sender.map(|one| one.0)])
            .map(drop)
    }

    /// Makes the next post of each audience take a new key.
    pub fn clear_sending_keys(&self) -> Result<(), StoreError> {
        self.execute("DELETE FROM sending_key", []).map(drop)
    }
}
