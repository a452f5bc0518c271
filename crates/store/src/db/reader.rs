//! Read snapshot: one consistent view of the store, isolated from concurrent writes.

use std::sync::{MutexGuard, PoisonError};

use ourspace_protocol::{
    account::Account,
    feed::model::{Item, ItemId, ItemKey},
};
use rusqlite::{Connection, OptionalExtension as _};

use crate::{
    db::{shared::Shared, writer::number},
    error::StoreError,
    tables::{
        feed::Feed,
        search,
        search::{Found, Search},
        tokenizer::Words,
        view::View,
    },
};

/// A snapshot, made by [`Store::read`](crate::Store::read).
#[derive(Debug)]
pub struct Reader<'s> {
    pub(crate) shared: &'s Shared,
    /// Returned to the pool when the snapshot ends.
    conn: Option<Connection>,
}

/// A detached snapshot. It pins its state, and so the WAL of all later changes.
#[derive(Debug)]
pub struct Aside(Connection);

/// Item counts of a feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Counts {
    /// Posts, replies, reposts, quotes.
    pub posts: u64,
    /// Likes and votes.
    pub reactions: u64,
    /// Deletion markers.
    pub tombstones: u64,
}

impl<'s> Reader<'s> {
    pub(crate) fn begin(shared: &'s Shared) -> Result<Self, StoreError> {
        let conn = shared.connection()?;
        conn.prepare_cached("BEGIN")?.execute([])?;
        // The snapshot starts at the first read, not at BEGIN.
        conn.prepare_cached("SELECT 1 FROM setting")?.exists([])?;
        Ok(Self {
            shared,
            conn: Some(conn),
        })
    }

    /// Detaches the snapshot, to be resumed with [`Store::take_up`](crate::Store::take_up).
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_aside(mut self) -> Result<Aside, StoreError> {
        let conn = self.conn.take().ok_or(StoreError::ReadersOnly)?;
        // Shrink the cache, since a detached snapshot is rarely read.
        conn.execute_batch("PRAGMA cache_size = -256; PRAGMA shrink_memory")?;
        Ok(Aside(conn))
    }

    pub(crate) fn take_up(shared: &'s Shared, Aside(conn): Aside) -> Self {
        Self {
            shared,
            conn: Some(conn),
        }
    }

    pub(crate) fn conn(&self) -> Result<&Connection, StoreError> {
        self.conn.as_ref().ok_or(StoreError::ReadersOnly)
    }

    pub(crate) fn view(&self) -> Result<View<'_>, StoreError> {
        Ok(View {
            conn: self.conn()?,
            codec: &self.shared.codec,
        })
    }

    fn words(&self) -> MutexGuard<'_, Words> {
        self.shared
            .words
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }

    /// An account's feed, which is empty if the account is unknown.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn feed(&self, account: Account) -> Result<Feed<'_>, StoreError> {
        let view = self.view()?;
        let number = number(view.conn, account)?;
        Ok(Feed {
            parsed: &self.shared.parsed,
            view,
            number,
            encoder: None,
        })
    }

    /// Up to `limit` of an account's posts before `before`, newest first.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn timeline(
        &self,
        account: Account,
        before: Option<ItemKey>,
        limit: usize,
    ) -> Result<Vec<Item>, StoreError> {
        let view = self.view()?;
        match number(view.conn, account)? {
            Some(number) => view.timeline(number, before, limit),
            None => Ok(Vec::new()),
        }
    }

    /// The newest version of an item.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn item(&self, account: Account, id: ItemId) -> Result<Option<Item>, StoreError> {
        let view = self.view()?;
        let Some(number) = number(view.conn, account)? else {
            return Ok(None);
        };
        Ok(view.newest(number, id)?.map(|newest| newest.item))
    }

    /// Up to `limit` of an account's item IDs in `first..=last`, in order. Used to resolve
    /// abbreviated IDs.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn ids(
        &self,
        account: Account,
        (first, last): (ItemId, ItemId),
        limit: usize,
    ) -> Result<Vec<ItemId>, StoreError> {
        let view = self.view()?;
        match number(view.conn, account)? {
            Some(number) => view.ids(number, first, last, limit),
            None => Ok(Vec::new()),
        }
    }

    /// Up to `limit` items of followed feeds whose IDs are in an inclusive range.
    pub fn followed_ids(
        &self,
        range: std::ops::RangeInclusive<ItemId>,
        limit: usize,
    ) -> Result<Vec<(Account, ItemId)>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT address, id FROM (
               SELECT account, id FROM post WHERE id BETWEEN ?1 AND ?2
               UNION ALL SELECT account, id FROM reaction WHERE id BETWEEN ?1 AND ?2) AS item
             CROSS JOIN follow USING (account) CROSS JOIN account ON number = item.account LIMIT ?3",
        )?;
        let values = rusqlite::params![
            range.start().0,
            range.end().0,
            i64::try_from(limit).unwrap_or(i64::MAX)
        ];
        let rows = find.query_map(values, |row| {
            Ok((Account(row.get(0)?), ItemId(row.get(1)?)))
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// The IDs of an account's posts that have older versions.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn edited(&self, account: Account) -> Result<Vec<ItemId>, StoreError> {
        let conn = self.conn()?;
        let mut find = conn.prepare_cached("SELECT DISTINCT id FROM version WHERE account = ?")?;
        let ids = find.query_map([number(conn, account)?], |row| row.get(0).map(ItemId))?;
        Ok(ids.collect::<Result<_, _>>()?)
    }

    /// Runs a full-text search over posts.
    ///
    /// # Errors
    /// [`StoreError`] on a database error. Every query is valid.
    pub fn search(&self, search: &Search<'_>) -> Result<Found, StoreError> {
        search::find(self.view()?, &self.words(), search, false)
    }

    /// Like [`search`](Self::search), but includes decrypted posts.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn search_with_private(&self, search: &Search<'_>) -> Result<Found, StoreError> {
        search::find(self.view()?, &self.words(), search, true)
    }

    /// Counts a feed's items.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn counts(&self, account: Account) -> Result<Counts, StoreError> {
        let conn = self.conn()?;
        let mut find = conn
            .prepare_cached("SELECT post, reaction, tombstone FROM item_count WHERE account = ?")?;
        let counts = find.query_row([number(conn, account)?], |row| {
            let count = |at| row.get(at).map(i64::unsigned_abs);
            Ok(Counts {
                posts: count(0)?,
                reactions: count(1)?,
                tombstones: count(2)?,
            })
        });
        Ok(counts.optional()?.unwrap_or_default())
    }
}

impl Drop for Reader<'_> {
    fn drop(&mut self) {
        if let Some(conn) = self.conn.take()
            && conn
                .prepare_cached("ROLLBACK")
                .and_then(|mut end| end.execute([]))
                .is_ok()
        {
            self.shared.give_back(conn);
        }
    }
}
