//! The large files of group messages that this node serves.

use ourspace_protocol::{account::Account, dag::Cid};
use rusqlite::params;

use super::{
    Private,
    communities::{CommunityRow, cid_of},
    uint,
};
use crate::{db::writer::Writer, error::StoreError, tables::columns::instant};

type Result<T> = std::result::Result<T, StoreError>;

impl Private<'_> {
    pub fn has_large_file(&self, of: &CommunityRow, cid: Cid) -> Result<bool> {
        let sql = "SELECT 1 FROM large_file WHERE cid = ? AND community = ?";
        self.exists(sql, params![cid.to_bytes(), of.number])
    }

    pub fn put_large_file(
        &self,
        of: &CommunityRow,
        cid: Cid,
        size: u64,
        sender: Account,
    ) -> Result<()> {
        let sql = "INSERT OR IGNORE INTO large_file VALUES (?, ?, ?, ?)";
        self.execute(
            sql,
            params![cid.to_bytes(), of.number, sender.0, instant(size)?],
        )?;
        self.execute(
            "UPDATE community SET files = files + 1 WHERE number = ?",
            [of.number],
        )
        .map(drop)
    }

    /// The size of those that an account has sent.
    pub fn large_file_bytes(&self, sender: Account) -> Result<u64> {
        let sql = "SELECT coalesce(sum(bytes), 0) FROM large_file WHERE sender = ?";
        Ok(self.one(sql, [sender.0], |row| uint(row, 0))?.unwrap_or(0))
    }
}

impl Writer<'_> {
    /// Stops serving one sender's large file, or all of a log.
    pub fn release_large_files(
        &self,
        of: &CommunityRow,
        only: Option<(Cid, Account)>,
    ) -> Result<()> {
        let sql = "DELETE FROM large_file WHERE community = ?1 AND (?2 IS NULL OR cid = ?2 AND sender = ?3) RETURNING cid";
        let (cid, sender) = only.map(|(cid, sender)| (cid.to_bytes(), sender.0)).unzip();
        let all = self
            .private()
            .all(sql, params![of.number, cid, sender], cid_of)?;
        all.into_iter().try_for_each(|cid| self.release(cid))
    }
}
