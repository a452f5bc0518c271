//! The user's large files that someone has yet to download. No mirror has them.

use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use rusqlite::params;

use super::Private;
use crate::{error::StoreError, tables::columns::instant};

impl Private<'_> {
    pub fn put_pending_file(
        &self,
        message: i64,
        to: Account,
        now: Millis,
    ) -> Result<(), StoreError> {
        let sql = "INSERT OR IGNORE INTO pending_file VALUES (?, ?, ?)";
        self.execute(sql, params![message, to.0, instant(now)?])
            .map(drop)
    }

    pub fn complete_pending_file(&self, message: i64, to: Account) -> Result<(), StoreError> {
        let sql = "DELETE FROM pending_file WHERE message = ? AND address = ?";
        self.execute(sql, params![message, to.0]).map(drop)
    }

    pub fn expire_pending_files(&self, before: Millis) -> Result<(), StoreError> {
        self.execute(
            "DELETE FROM pending_file WHERE queued < ?",
            [instant(before)?],
        )
        .map(drop)
    }

    /// The numbers of a conversation's messages whose files are pending.
    pub fn pending_files(&self, peer: Peer) -> Result<Vec<i64>, StoreError> {
        let sql = "SELECT DISTINCT number FROM pending_file CROSS JOIN message ON number = pending_file.message WHERE peer = ?";
        self.all(sql, [peer.as_bytes()], |row| Ok(row.get(0)?))
    }

    pub fn has_pending_file(&self) -> Result<bool, StoreError> {
        self.exists("SELECT 1 FROM pending_file", [])
    }
}
