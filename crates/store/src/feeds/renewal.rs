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

/// The setting that holds the files of an older version of a feed, by name.
fn left(account: Account) -> String {
    format!("{LEFT}{account}")
}

const LEFT: &str = "store.left.";

/// The setting that says from which epoch a feed has to come anew.
fn outdated(account: Account) -> String {
    format!("store.outdated.{account}")
}

impl Reader<'_> {
    /// The epoch of which a feed is to be, where the one here is of an earlier one: it is to be replaced as a whole.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn outdated(&self, account: Account) -> Result<Option<u64>, StoreError> {
        self.setting(&outdated(account))
    }
}

impl Reader<'_> {
    /// Whether posts of a feed are shown before the tree that they are in is here.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn shows_early(&self, account: Account) -> Result<bool, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT 1 FROM early JOIN account ON number = account WHERE address = ?",
        )?;
        Ok(find.exists([account.0])?)
    }
}

impl Writer<'_> {
    /// Notes that a feed is to be replaced as a whole, by one of this `epoch` or a later one.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn outdate_feed(&self, account: Account, epoch: u64) -> Result<(), StoreError> {
        let before = self.outdated(account)?.unwrap_or(0);
        self.put_setting(&outdated(account), &before.max(epoch))
    }

    /// Whether there is something in a feed that is not of the trees that are here: a newer one is being fetched, the
    /// feed is being filled anew, or a post was shown before its time.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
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

    /// The feed is not to be replaced, or not any more.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn feed_is_current(&self, account: Account) -> Result<(), StoreError> {
        self.remove_setting(&outdated(account))
    }

    /// As [`Reader::outdated`].
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn outdated(&self, account: Account) -> Result<Option<u64>, StoreError> {
        self.setting(&outdated(account))
    }

    /// Empties an outdated feed, to be filled from what was fetched of the newer version, which stays; its records, and
    /// that it is followed, stay, too, and so do its files until it [is here](Self::feed_is_renewed).
    ///
    /// # Errors
    /// [`StoreError`] of the database.
    pub fn renew_feed(&self, account: Account) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let before: Option<BTreeSet<String>> = self.setting(&left(account))?;
        let mut files = before.unwrap_or_default();
        files.extend(self.files_of(number)?.iter().map(Cid::to_string));
        self.clear_feed(account)?;
        // Which of its sources were in the feed says nothing any more.
        self.conn.execute(
            "DELETE FROM fetched WHERE account = ? AND body IS NULL",
            [number],
        )?;
        self.feed_is_current(account)?;
        self.put_setting(&left(account), &files)
    }

    /// The feed is here as a whole, or will not be: of the files of its older version those go that no feed uses,
    /// and none that comes anew.
    ///
    /// # Errors
    /// [`StoreError`] of the database.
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
