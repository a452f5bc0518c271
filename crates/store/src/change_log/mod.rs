//! Logs which rows have changed since the backup on a mirror, so that an [increment] can carry them.
//!
//! Temporary triggers on the write connection stamp each changed row with the current *round*. Taking a
//! backup or an increment ends the round. A mirror's [`BackupChain`] names the last round that it has.
//! Without a mirror that keeps a backup there are no triggers.

pub(crate) mod increment;

use rusqlite::{Connection, OptionalExtension as _, params};

use crate::{
    Reader, Store, Writer,
    db::change_triggers::{FULL, OUTDATE, UNLOGGED_SETTINGS, attach},
    error::StoreError,
};

/// A mirror's full backup, and the increments that it has acknowledged since.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct BackupChain {
    /// The SHA-256 of the full backup.
    pub hash: Vec<u8>,
    /// The last round that the full backup includes.
    pub full_round: i64,
    /// The number of increments.
    pub increments: u32,
    /// The total size of the increments.
    pub bytes: u32,
    /// The last round that the chain includes.
    pub round: i64,
    /// Whether a received message is acknowledged only once a chain has it.
    pub holds_acks: bool,
}

/// What a backup lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Unsaved {
    /// The backup is up to date.
    Nothing,
    /// Rows that an increment can carry.
    Rows,
    /// Changes that need a full backup.
    Structure,
}

/// Empties the log in a copy of the database, whose history starts anew.
pub(crate) fn clear(conn: &Connection) -> Result<(), StoreError> {
    Ok(conn.execute_batch(
        "DELETE FROM backup_round; DELETE FROM backup_change; DELETE FROM backup_chain;",
    )?)
}

impl Store {
    /// Whether increments leave out a setting.
    pub fn is_unlogged_setting(name: &str) -> bool {
        UNLOGGED_SETTINGS
            .iter()
            .any(|prefix| name.starts_with(prefix))
    }
}

impl Reader<'_> {
    pub fn backup_chain(&self, mirror: &str) -> Result<Option<BackupChain>, StoreError> {
        let sql = "SELECT hash, full_round, increments, bytes, round, holds_acks FROM backup_chain WHERE mirror = ?";
        let chain = self
            .conn()?
            .prepare_cached(sql)?
            .query_row([mirror], |row| {
                Ok(BackupChain {
                    hash: row.get(0)?,
                    full_round: row.get(1)?,
                    increments: row.get(2)?,
                    bytes: row.get(3)?,
                    round: row.get(4)?,
                    holds_acks: row.get(5)?,
                })
            });
        Ok(chain.optional()?)
    }

    /// Whether a full backup lacks posts, or has the text of a message that was deleted or edited since.
    pub fn is_backup_outdated(&self, chain: &BackupChain) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM backup_round WHERE outdated > ?";
        Ok(self
            .conn()?
            .prepare_cached(sql)?
            .exists([chain.full_round])?)
    }

    /// What has changed after a round.
    pub fn unsaved_since(&self, round: i64) -> Result<Unsaved, StoreError> {
        let sql = "SELECT EXISTS (SELECT 1 FROM backup_change WHERE name = ?2 AND changed > ?1),
                          EXISTS (SELECT 1 FROM backup_change WHERE changed > ?1)";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let found = find.query_row(params![round, FULL], |row| Ok((row.get(0)?, row.get(1)?)))?;
        Ok(match found {
            (true, _) => Unsaved::Structure,
            (_, true) => Unsaved::Rows,
            _ => Unsaved::Nothing,
        })
    }
}

impl Writer<'_> {
    /// Ends the current round and returns it. The first call starts logging.
    pub fn end_backup_round(&self) -> Result<i64, StoreError> {
        let sql = "UPDATE backup_round SET round = round + 1 RETURNING round - 1";
        let mut end = self.conn.prepare_cached(sql)?;
        if let Some(round) = end.query_row([], |row| row.get(0)).optional()? {
            return Ok(round);
        }
        self.conn
            .execute("INSERT INTO backup_round VALUES (1, 0)", [])?;
        attach(self.conn).map(|()| 0)
    }

    /// Notes a change that the next scheduled full backup should have, such as a post.
    pub fn outdate_backups(&self) -> Result<(), StoreError> {
        self.conn.prepare_cached(OUTDATE)?.execute([])?;
        Ok(())
    }

    pub fn has_backup_chain(&self, mirror: &str) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM backup_chain WHERE mirror = ?";
        Ok(self.conn.prepare_cached(sql)?.exists([mirror])?)
    }

    /// Stores or forgets a mirror's chain, and drops the changes that all chains include.
    pub fn put_backup_chain(
        &self,
        mirror: &str,
        chain: Option<&BackupChain>,
    ) -> Result<(), StoreError> {
        let Some(chain) = chain else {
            self.conn
                .execute("DELETE FROM backup_chain WHERE mirror = ?", [mirror])?;
            return Ok(());
        };
        let sql = "INSERT OR REPLACE INTO backup_chain VALUES (?, ?, ?, ?, ?, ?, ?)";
        self.conn.prepare_cached(sql)?.execute(params![
            mirror,
            chain.hash,
            chain.full_round,
            chain.increments,
            chain.bytes,
            chain.round,
            chain.holds_acks
        ])?;
        let sql =
            "DELETE FROM backup_change WHERE changed <= (SELECT min(round) FROM backup_chain)";
        self.conn.prepare_cached(sql)?.execute([])?;
        Ok(())
    }

    /// Stops logging if no mirror has a chain.
    pub fn stop_unused_change_log(&self) -> Result<(), StoreError> {
        match self
            .conn
            .prepare("SELECT 1 FROM backup_chain")?
            .exists([])?
        {
            true => Ok(()),
            false => clear(self.conn),
        }
    }
}
