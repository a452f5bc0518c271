//! The user's bookmarks and mutes. They are private and never leave the home directory.

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, Target},
    time::Millis,
};
use rusqlite::{Connection, params};

use crate::{
    db::{blob_refs::int, reader::Reader, writer::Writer},
    error::StoreError,
    tables::columns::instant,
};

/// A bookmarked post.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bookmark {
    /// The post's author.
    pub account: Account,
    /// The post's ID.
    pub id: ItemId,
    /// When it was bookmarked.
    pub since: Millis,
}

/// The target of a mute.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Muted {
    /// An account's posts.
    Account(Account),
    /// Posts that contain a word, ignoring case.
    Word(String),
    /// A post and its replies.
    Thread(Account, ItemId),
    /// One post.
    Item(Account, ItemId),
}

impl Muted {
    fn columns(&self) -> (i64, String) {
        match self {
            Self::Account(account) => (0, account.to_string()),
            Self::Word(word) => (1, word.to_lowercase()),
            Self::Thread(account, id) => (2, Target::Item(*account, *id).to_string()),
            Self::Item(account, id) => (3, Target::Item(*account, *id).to_string()),
        }
    }

    fn of(kind: i64, what: String) -> Option<Self> {
        match kind {
            0 => what.parse().ok().map(Self::Account),
            1 => Some(Self::Word(what)),
            2 | 3 => match what.parse().ok()? {
                Target::Item(account, id) if kind == 2 => Some(Self::Thread(account, id)),
                Target::Item(account, id) => Some(Self::Item(account, id)),
                Target::Url(_) => None,
            },
            _ => None,
        }
    }
}

fn bookmarks(
    conn: &Connection,
    before: Option<Millis>,
    limit: usize,
) -> Result<Vec<Bookmark>, StoreError> {
    let mut find = conn.prepare_cached(
        "SELECT address, id, since FROM bookmark WHERE since < ? ORDER BY since DESC LIMIT ?",
    )?;
    let before = before.map_or(Ok(i64::MAX), instant)?;
    let rows = find.query_map(params![before, int(limit as u64)], |row| {
        let since: i64 = row.get(2)?;
        Ok(Bookmark {
            account: Account(row.get(0)?),
            id: ItemId(row.get(1)?),
            since: since.unsigned_abs(),
        })
    })?;
    Ok(rows.collect::<Result<_, _>>()?)
}

impl Reader<'_> {
    /// Up to `limit` bookmarks created before `before`, newest first.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn bookmarks(
        &self,
        before: Option<Millis>,
        limit: usize,
    ) -> Result<Vec<Bookmark>, StoreError> {
        bookmarks(self.conn()?, before, limit)
    }

    /// Whether a post is bookmarked.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_bookmarked(&self, account: Account, id: ItemId) -> Result<bool, StoreError> {
        let mut find = self
            .conn()?
            .prepare_cached("SELECT 1 FROM bookmark WHERE address = ? AND id = ?")?;
        Ok(find.exists(params![account.0, id.0])?)
    }

    /// The mutes active at `now`, each with its expiry (`None` if permanent).
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn muted(&self, now: Millis) -> Result<Vec<(Muted, Option<Millis>)>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT kind, what, ends FROM muted WHERE ends IS NULL OR ends > ? ORDER BY kind, what",
        )?;
        let rows = find.query_map([instant(now)?], |row| {
            let ends: Option<i64> = row.get(2)?;
            Ok((row.get(0)?, row.get(1)?, ends.map(i64::unsigned_abs)))
        })?;
        let mut all = Vec::new();
        for row in rows {
            let (kind, what, ends) = row?;
            all.extend(Muted::of(kind, what).map(|muted| (muted, ends)));
        }
        Ok(all)
    }
}

impl Writer<'_> {
    /// Bookmarks a post, or removes the bookmark if `since` is `None`.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn bookmark(
        &self,
        account: Account,
        id: ItemId,
        since: Option<Millis>,
    ) -> Result<(), StoreError> {
        match since {
            Some(since) => self.conn.execute(
                // Timestamps must strictly increase, because they serve as page cursors.
                "INSERT OR IGNORE INTO bookmark (address, id, since)
                 VALUES (?, ?, max(?, (SELECT coalesce(max(since) + 1, 0) FROM bookmark)))",
                params![account.0, id.0, instant(since)?],
            )?,
            None => self.conn.execute(
                "DELETE FROM bookmark WHERE address = ? AND id = ?",
                params![account.0, id.0],
            )?,
        };
        Ok(())
    }

    /// Adds a mute, which is permanent if `until` is `None`.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn mute(&self, muted: &Muted, until: Option<Millis>) -> Result<(), StoreError> {
        let (kind, what) = muted.columns();
        let ends = until.map(instant).transpose()?;
        self.conn.execute(
            "INSERT OR REPLACE INTO muted (kind, what, ends) VALUES (?, ?, ?)",
            params![kind, what, ends],
        )?;
        Ok(())
    }

    /// Removes a mute.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn unmute(&self, muted: &Muted) -> Result<(), StoreError> {
        let (kind, what) = muted.columns();
        self.conn.execute(
            "DELETE FROM muted WHERE kind = ? AND what = ?",
            params![kind, what],
        )?;
        Ok(())
    }
}
