//! On a mirror: its users' invitation links, and the log of each.

use ourspace_protocol::{account::Account, hash::sha256, host::invitation::LinkId, time::Millis};
use rusqlite::params;
use serde::{Serialize, de::DeserializeOwned};

use super::{Private, documents::to_json, json, uint};
use crate::{error::StoreError, tables::columns::instant};

type Result<T> = std::result::Result<T, StoreError>;

impl Private<'_> {
    pub fn hosted_link<T: DeserializeOwned>(&self, id: &LinkId) -> Result<Option<T>> {
        let sql = "SELECT state FROM hosted_link WHERE id = ?";
        self.one(sql, [id], |row| json(row, 0))
    }

    /// An issuer's links, in the order of their creation.
    pub fn hosted_links<T: DeserializeOwned>(&self, issuer: Account) -> Result<Vec<T>> {
        let sql = "SELECT state FROM hosted_link WHERE issuer = ? ORDER BY rowid";
        self.all(sql, [issuer.0], |row| json(row, 0))
    }

    /// Stores a link, which is kept until `ends`. Of an existing one, only the state changes.
    pub fn put_hosted_link(
        &self,
        id: &LinkId,
        issuer: Account,
        ends: Millis,
        state: &impl Serialize,
    ) -> Result<()> {
        self.execute(
            "INSERT INTO hosted_link VALUES (?1, ?2, ?3, 0, ?4) ON CONFLICT DO UPDATE SET state = ?4",
            params![id, issuer.0, instant(ends)?, to_json(state, "hosted_link")?],
        )
        .map(drop)
    }

    pub fn remove_hosted_link(&self, id: &LinkId) -> Result<()> {
        self.execute("DELETE FROM hosted_link WHERE id = ?", [id])
            .map(drop)
    }

    pub fn remove_hosted_links(&self, issuer: Account) -> Result<()> {
        self.execute("DELETE FROM hosted_link WHERE issuer = ?", [issuer.0])
            .map(drop)
    }

    pub fn remove_ended_links(&self, now: Millis) -> Result<()> {
        self.execute("DELETE FROM hosted_link WHERE ends < ?", [instant(now)?])
            .map(drop)
    }

    /// The size of a link's log, and of all logs of its issuer.
    pub fn link_log_sizes(&self, id: &LinkId) -> Result<(u64, u64)> {
        let sql = "SELECT bytes, (SELECT sum(bytes) FROM hosted_link WHERE issuer = link.issuer)
             FROM hosted_link AS link WHERE id = ?";
        let sizes = self.one(sql, [id], |row| Ok((uint(row, 0)?, uint(row, 1)?)))?;
        Ok(sizes.unwrap_or_default())
    }

    pub fn count_link_records(&self, id: &LinkId) -> Result<u32> {
        let sql = "SELECT coalesce(max(number) + 1, 0) FROM hosted_link_record WHERE link = ?";
        Ok(self.one(sql, [id], |row| Ok(row.get(0)?))?.unwrap_or(0))
    }

    pub fn has_link_record(&self, id: &LinkId, record: &[u8]) -> Result<bool> {
        let sql = "SELECT 1 FROM hosted_link_record WHERE link = ? AND hash = ?";
        self.exists(sql, [id, &sha256(record)])
    }

    /// Appends a record to a link's log. Returns false if the log has it.
    pub fn append_link_record(&self, id: &LinkId, record: &[u8]) -> Result<bool> {
        let is_new = self.execute(
            "INSERT OR IGNORE INTO hosted_link_record VALUES (?, ?, ?, ?)",
            params![id, self.count_link_records(id)?, sha256(record), record],
        )? > 0;
        if is_new {
            let sql = "UPDATE hosted_link SET bytes = bytes + length(?) WHERE id = ?";
            self.execute(sql, params![record, id])?;
        }
        Ok(is_new)
    }

    /// The records of a link's log from a number on, as far as they fit in `max_bytes`.
    pub fn link_records(&self, id: &LinkId, from: u32, max_bytes: usize) -> Result<Vec<Vec<u8>>> {
        let sql = "SELECT bytes FROM hosted_link_record WHERE link = ? AND number = ?";
        let mut all = Vec::new();
        let mut size = 0;
        for number in from..u32::MAX {
            let record: Option<Vec<u8>> =
                self.one(sql, params![id, number], |row| Ok(row.get(0)?))?;
            match record.filter(|record| size + record.len() <= max_bytes) {
                Some(record) => {
                    size += record.len();
                    all.push(record);
                }
                None => break,
            }
        }
        Ok(all)
    }
}
