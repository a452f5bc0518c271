//! The accounts that are followed for a group's invitation, and the groups that version 0.5 has stored.

use std::collections::BTreeSet;

use ourspace_e2ee::group::{Entry, GroupId};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use rusqlite::params;

use super::Private;
use crate::{
    error::StoreError,
    tables::{carriers::CarrierState, columns::instant},
};

type Result<T> = std::result::Result<T, StoreError>;

/// The prefix of the settings in which version 0.5 kept its groups.
pub const OLD_GROUPS: &str = "chat.group/";

impl Private<'_> {
    /// Whether groups of version 0.5 wait for their conversion.
    pub fn has_old_groups(&self) -> Result<bool> {
        let sql = "SELECT 1 FROM chat_entry UNION ALL SELECT 1 FROM setting WHERE name > ?1 AND name < ?1 || 'z'";
        self.exists(sql, [OLD_GROUPS])
    }

    /// Adds an operation from the user's feed to those.
    pub fn put_old_operation(&self, entry: &Entry, payload: &[u8]) -> Result<()> {
        let sql = "INSERT OR IGNORE INTO chat_entry VALUES (NULL, ?, ?, ?, 0, 0, '', ?)";
        self.execute(
            sql,
            params![entry.group.0, entry.signed.id.0, entry.device.0, payload],
        )
        .map(drop)
    }

    /// The payloads of their operations, in the order in which they were stored.
    pub fn old_operations(&self) -> Result<Vec<Vec<u8>>> {
        let sql = "SELECT payload FROM chat_entry WHERE operation IS NOT NULL AND payload IS NOT NULL ORDER BY number";
        self.all(sql, [], |row| Ok(row.get(0)?))
    }

    /// Moves the messages that were queued for all members to the outbox, if they are unsent or not dated before `since`.
    pub fn queue_old_messages(&self, group: GroupId, since: Millis) -> Result<()> {
        let sql = "INSERT OR IGNORE INTO message_outbox SELECT peer, message.number, queued FROM chat_queue
            CROSS JOIN chat_entry ON chat_entry.number = entry CROSS JOIN message USING (id)
            WHERE chat_queue.chat = ?1 AND peer = ?1 AND recipient = zeroblob(20) AND outgoing AND payload IS NOT NULL
            AND (status = 0 OR chat_entry.date >= ?2)";
        self.execute(sql, params![group.0, instant(since)?])
            .map(drop)
    }

    /// Deletes all that version 0.5 has stored of groups, except their messages.
    pub fn clear_old_groups(&self) -> Result<()> {
        for table in ["context", "superseded", "receipt", "queue", "entry"] {
            self.execute(&format!("DELETE FROM chat_{table}"), [])?;
        }
        self.execute(
            "DELETE FROM setting WHERE name > ?1 AND name < ?1 || 'z'",
            [OLD_GROUPS],
        )
        .map(drop)
    }

    /// Deletes the row of a conversation that has no message.
    pub fn remove_empty_contact(&self, peer: Peer) -> Result<()> {
        let sql = "DELETE FROM contact WHERE peer = ?1 AND NOT EXISTS (SELECT 1 FROM message WHERE peer = ?1)";
        self.execute(sql, [peer.as_bytes()]).map(drop)
    }

    /// Frees the ID of an erased message, which another member had taken.
    pub fn free_message_id(&self, number: i64) -> Result<()> {
        self.execute(
            "UPDATE message SET id = randomblob(16) WHERE number = ?",
            [number],
        )
        .map(drop)
    }

    pub fn set_message_date(&self, number: i64, date: Millis) -> Result<()> {
        self.execute("DELETE FROM message_time WHERE number = ?", [number])?;
        self.execute(
            "UPDATE message SET date = ? WHERE number = ?",
            [instant(date)?, number],
        )
        .map(drop)
    }

    /// The numbers of the messages in a recipient's outbox, also the held ones, oldest first.
    pub fn queued_messages(&self, group: GroupId) -> Result<Vec<i64>> {
        self.all(
            "SELECT message FROM message_outbox WHERE recipient = ? ORDER BY message",
            [group.0],
            |row| Ok(row.get(0)?),
        )
    }

    /// The accounts that are due an invitation, which needs their devices.
    pub fn chat_members(&self) -> Result<Vec<Account>> {
        self.all("SELECT address FROM chat_member", [], |row| {
            Ok(Account(row.get(0)?))
        })
    }

    pub fn is_chat_member(&self, account: Account) -> Result<bool> {
        self.exists("SELECT 1 FROM chat_member WHERE address = ?", [account.0])
    }

    /// Whether an account is a member of one of the user's groups.
    pub fn shares_a_group(&self, account: Account) -> Result<bool> {
        let sql = "SELECT 1 FROM chat WHERE state ->> 'state' = 'joined' AND state -> 'members' -> ? IS NOT NULL";
        self.exists(sql, [format!("$.\"{account}\"")])
    }

    /// Replaces the accounts that are due an invitation.
    pub fn put_chat_members(&self, all: &BTreeSet<Account>) -> Result<()> {
        let old = BTreeSet::from_iter(self.chat_members()?);
        for account in old.symmetric_difference(all) {
            if all.contains(account) {
                self.execute("INSERT INTO chat_member VALUES (?)", [account.0])?;
                self.requeue(*account, CarrierState::Ignored)?;
            } else {
                self.execute("DELETE FROM chat_member WHERE address = ?", [account.0])?;
            }
        }
        if old == *all {
            Ok(())
        } else {
            self.recipients_changed()
        }
    }
}
