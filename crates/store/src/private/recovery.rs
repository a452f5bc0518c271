//! Commitments to successors, the vault's secret, and the move of a conversation to a successor.

use ourspace_e2ee::Key;
use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::params;

use super::{Private, uint};
use crate::{
    error::StoreError,
    feeds::records,
    tables::{
        columns::instant,
        commitments::{Commitment, CommitmentOrigin},
        recipients,
    },
};

impl Private<'_> {
    /// When the last restored backup was made, and when it was restored.
    pub fn last_restore(&self) -> Result<Option<[u64; 2]>, StoreError> {
        self.one("SELECT saved, restored FROM last_restore", [], |row| {
            Ok([uint(row, 0)?, uint(row, 1)?])
        })
    }

    pub fn put_last_restore(&self, saved: u64, restored: u64) -> Result<(), StoreError> {
        use crate::tables::columns::instant;
        let sql = "INSERT OR REPLACE INTO last_restore (rowid, saved, restored) VALUES (1, ?, ?)";
        self.execute(sql, [instant(saved)?, instant(restored)?])
            .map(drop)
    }

    /// The first commitment to a successor that was seen of an account.
    pub fn commitment(&self, account: Account) -> Result<Option<Commitment>, StoreError> {
        records::commitment(self.view.conn, account, &mut self.shared.known())
    }

    /// Lets the commitment of an earlier grant replace the user's own.
    pub fn set_commitment_provisional(&self, own: Account) -> Result<(), StoreError> {
        let sql = "UPDATE commitment SET origin = ? WHERE address = ?";
        self.execute(sql, params![CommitmentOrigin::Provisional as i64, own.0])
            .map(drop)
    }

    /// Whether a commitment has no time yet.
    pub fn has_unstamped_commitments(&self) -> Result<bool, StoreError> {
        self.exists("SELECT 1 FROM commitment WHERE seen = 0", [])
    }

    /// Gives those the time at which they were first seen.
    pub fn stamp_commitments(&self, now: Millis) -> Result<(), StoreError> {
        let sql = "UPDATE commitment SET seen = ? WHERE seen = 0";
        self.execute(sql, [instant(now.max(1))?]).map(drop)
    }

    /// The vault's secret key and its epoch.
    pub fn vault_secret(&self) -> Result<Option<(u64, Key)>, StoreError> {
        let sql = "SELECT epoch, secret FROM vault_secret";
        self.one(sql, [], |row| Ok((uint(row, 0)?, Key(row.get(1)?))))
    }

    /// Replaces them.
    pub fn put_vault_secret(&self, epoch: u64, secret: &Key) -> Result<(), StoreError> {
        self.execute("DELETE FROM vault_secret", [])?;
        let sql = "INSERT INTO vault_secret VALUES (?, ?)";
        self.execute(sql, params![instant(epoch)?, secret.0])
            .map(drop)
    }

    /// Stops sending keys to a device.
    pub fn remove_device_key(&self, account: Account, device: Account) -> Result<(), StoreError> {
        let sql = "DELETE FROM device_key WHERE address = ? AND device = ?";
        self.execute(sql, [account.0, device.0])?;
        self.recipients_changed()
    }

    /// Raises the [generation](Self::generation), after a change to who may read what.
    pub fn recipients_changed(&self) -> Result<(), StoreError> {
        recipients::changed(self.view.conn)
    }

    /// Gives a conversation, and its messages that no device has received, to another account.
    pub fn move_conversation(&self, old: Account, new: Account) -> Result<(), StoreError> {
        self.execute(
            "INSERT OR IGNORE INTO message_outbox SELECT ?2, message, queued FROM message_outbox
             JOIN message ON number = message_outbox.message WHERE recipient = ?1 AND status < 2",
            [old.0, new.0],
        )?;
        self.execute("DELETE FROM message_outbox WHERE recipient = ?", [old.0])?;
        self.execute(
            "UPDATE OR IGNORE message SET peer = ?2 WHERE peer = ?1",
            [old.0, new.0],
        )?;
        self.execute(
            "UPDATE contact SET read = max(read, coalesce((SELECT read FROM contact WHERE peer = ?1), 0))
             WHERE peer = ?2",
            [old.0, new.0],
        )
        .map(drop)
    }
}
