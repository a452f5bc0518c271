//! The outgoing queue for other networks, which also remembers what was sent.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, canonical},
    time::Millis,
};
use rusqlite::{Params, params};
use serde::{Serialize, de::DeserializeOwned};

use super::{Private, json, uint};
use crate::{db::blob_refs::int, error::StoreError};

#[derive(Clone, Debug)]
pub struct CopyRow<T> {
    /// The connected account.
    pub sender: Account,
    pub item: PostId,
    revision: i64,
    /// The time of the next attempt, if there is work left.
    pub due: Option<Millis>,
    pub state: T,
}

impl Private<'_> {
    fn copies<T: DeserializeOwned>(
        &self,
        rest: &str,
        params: impl Params,
    ) -> Result<Vec<CopyRow<T>>, StoreError> {
        self.all(
            &format!("SELECT * FROM foreign_copy {rest}"),
            params,
            |row| {
                Ok(CopyRow {
                    sender: Account(row.get(0)?),
                    item: (Account(row.get(1)?), ItemId(row.get(2)?)),
                    revision: row.get(3)?,
                    due: row.get::<_, Option<i64>>(4)?.map(i64::unsigned_abs),
                    state: json(row, 5)?,
                })
            },
        )
    }

    pub fn copies_of<T: DeserializeOwned>(
        &self,
        (account, id): PostId,
    ) -> Result<Vec<CopyRow<T>>, StoreError> {
        self.copies(
            "WHERE address = ? AND id = ? ORDER BY sender",
            params![account.0, id.0],
        )
    }

    pub fn has_copies(&self, (account, id): PostId) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 FROM foreign_copy WHERE address = ? AND id = ?",
            params![account.0, id.0],
        )
    }

    /// An account's queue, oldest first.
    pub fn pending_copies<T: DeserializeOwned>(
        &self,
        sender: Account,
    ) -> Result<Vec<CopyRow<T>>, StoreError> {
        self.copies(
            "WHERE sender = ? AND due IS NOT NULL ORDER BY +rowid",
            [sender.0],
        )
    }

    /// The copies that wait for the user's review after a restore. They stay in the queue.
    pub fn held_copies<T: DeserializeOwned>(&self) -> Result<Vec<CopyRow<T>>, StoreError> {
        self.copies(
            "INDEXED BY foreign_copy_due WHERE due IS NOT NULL AND data ->> 'held' ORDER BY +rowid",
            [],
        )
    }

    pub fn has_pending_copy(&self) -> Result<bool, StoreError> {
        self.exists("SELECT 1 FROM foreign_copy WHERE due IS NOT NULL", [])
    }

    pub fn next_copy_due(&self, sender: Account) -> Result<Option<Millis>, StoreError> {
        self.one("SELECT due FROM foreign_copy WHERE sender = ? AND due IS NOT NULL ORDER BY due LIMIT 1", [sender.0], |row| uint(row, 0))
    }

    /// The newest copies, with the pending and failed ones first.
    pub fn recent_copies<T: DeserializeOwned>(
        &self,
        limit: u32,
    ) -> Result<Vec<CopyRow<T>>, StoreError> {
        self.copies(
            "ORDER BY due IS NULL AND data ->> 'error' IS NULL, rowid DESC LIMIT ?",
            [limit],
        )
    }

    /// Makes a copy due. One that exists keeps its state.
    pub fn queue_copy(
        &self,
        sender: Account,
        (account, id): PostId,
        state: &impl Serialize,
    ) -> Result<(), StoreError> {
        let sql = "INSERT INTO foreign_copy VALUES (?, ?, ?, 0, 0, ?)
                   ON CONFLICT DO UPDATE SET due = 0, revision = revision + 1";
        self.execute(sql, params![sender.0, account.0, id.0, canonical(state)])
            .map(drop)
    }

    /// Makes every pending or failed copy due.
    pub fn retry_copies(&self) -> Result<(), StoreError> {
        self.execute(
            "UPDATE foreign_copy SET due = 0 WHERE due IS NOT NULL OR data ->> 'error' IS NOT NULL",
            [],
        )
        .map(drop)
    }

    /// Saves progress. The copy stays due if its item has changed since the row was read.
    pub fn save_copy<T: Serialize>(&self, row: &CopyRow<T>) -> Result<(), StoreError> {
        let (account, id) = row.item;
        let sql = "UPDATE foreign_copy SET data = ?, due = iif(revision = ?, ?, 0)
                   WHERE sender = ? AND address = ? AND id = ?";
        self.execute(
            sql,
            params![
                canonical(&row.state),
                row.revision,
                row.due.map(int),
                row.sender.0,
                account.0,
                id.0
            ],
        )
        .map(drop)
    }

    /// Deletes a copy, unless its item has changed since the row was read.
    pub fn delete_copy<T>(&self, row: &CopyRow<T>) -> Result<(), StoreError> {
        let (account, id) = row.item;
        let sql =
            "DELETE FROM foreign_copy WHERE sender = ? AND address = ? AND id = ? AND revision = ?";
        self.execute(sql, params![row.sender.0, account.0, id.0, row.revision])
            .map(drop)
    }
}
