//! Replaces a whole feed after a revocation specifies which version of it is kept.
//!
//! The stored version is marked [outdated](Writer::outdate_feed) and remains until the kept version
//! has fully arrived to [replace it](Writer::renew_feed). Its files remain until the new tree is
//! complete, because that tree may reference them too.

use std::collections::BTreeSet;

use ourspace_protocol::{account::Account, dag::Cid};
use rusqlite::params;

use crate::{
    db::{reader::Reader, writer::Writer},
    error::StoreError,
};

/// Setting key for the file CIDs of a feed's previous version.
fn left(account: Account) -> String {
    format!("{LEFT}{account}")
}

const LEFT: &str = "store.left.";

/// Setting key for the minimum epoch of a feed's replacement.
fn outdated(account: Account) -> String {
    format!("store.outdated.{account}")
}

impl Reader<'_> {
    /// If the stored feed is outdated, the minimum epoch of the feed that must replace it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn outdated(&self, account: Account) -> Result<Option<u64>, StoreError> {
        self.setting(&outdated(account))
    }
}

impl Reader<'_> {
    /// Whether a feed shows posts whose tree has not arrived yet.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn shows_early(&self, account: Account) -> Result<bool, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT 1 FROM early JOIN account ON number = account WHERE address = ?",
        )?;
        Ok(find.exists([account.0])?)
    }
}

impl Writer<'_> {
    /// Marks a feed for replacement by one of `epoch` or later.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn outdate_feed(&self, account: Account, epoch: u64) -> Result<(), StoreError> {
        let before = self.outdated(account)?.unwrap_or(0);
        self.put_setting(&outdated(account), &before.max(epoch))
    }

    /// Whether a feed has content beyond its stored trees: a newer tree is being fetched, the feed
    /// is being replaced, or a post was shown early.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn holds_more(&self, account: Account) -> Result<bool, StoreError> {
        let number = self.number(account)?;
        if self.setting::<BTreeSet<String>>(&left(account))?.is_some() {
            return Ok(true);
        }
        let mut find = self.conn.prepare_cached(
            "SELECT EXISTS (SELECT 1 FROM fetched WHERE account = ?1 AND body IS NULL)
                 OR EXISTS (SELECT 1 FROM early WHERE account = ?1)",
        )?;
        Ok(find.query_row([number], |row| row.get(0))?)
    }

    /// Clears a feed's outdated mark.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn feed_is_current(&self, account: Account) -> Result<(), StoreError> {
        self.remove_setting(&outdated(account))
    }

    /// See [`Reader::outdated`].
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn outdated(&self, account: Account) -> Result<Option<u64>, StoreError> {
        self.setting(&outdated(account))
    }

    /// Empties an outdated feed so that the newer version can refill it. Retains the fetched
    /// blocks, the records and the follow, and the files until the feed [is
    /// complete](Self::feed_is_renewed).
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn renew_feed(&self, account: Account) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let before: Option<BTreeSet<String>> = self.setting(&left(account))?;
        let mut files = before.unwrap_or_default();
        files.extend(self.files_of(number)?.iter().map(Cid::to_string));
        self.clear_feed(account)?;
        // The list of ingested source files is now stale.
        self.conn.execute(
            "DELETE FROM fetched WHERE account = ? AND body IS NULL",
            [number],
        )?;
        self.feed_is_current(account)?;
        self.put_setting(&left(account), &files)
    }

    /// Ends a completed or abandoned replacement. Deletes the previous version's files, unless a
    /// feed uses them or another pending replacement may.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn feed_is_renewed(&self, account: Account) -> Result<(), StoreError> {
        let Some(files) = self.setting::<BTreeSet<String>>(&left(account))? else {
            return Ok(());
        };
        self.remove_setting(&left(account))?;
        let mut others = self
            .conn
            .prepare("SELECT 1 FROM setting WHERE name GLOB ?1 || '*' AND instr(value, ?2) > 0")?;
        for name in files {
            let awaited = others.exists(params![LEFT, name])?;
            if let (false, Ok(cid)) = (awaited, name.parse()) {
                self.release(cid)?;
            }
        }
        Ok(())
    }
}
