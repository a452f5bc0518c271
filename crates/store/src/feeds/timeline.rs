//! Home timeline: posts from followed accounts and the user's own, ordered by date.
//!
//! A post's label is its date, and the table is ordered by label. Where labels collide, some posts
//! are moved to later labels (see `tables::items`). The query therefore merges two scans: one over
//! posts at their own labels, and one over moved posts, using a partial index of only those.

use std::{cmp::Ordering, fmt};

use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, ItemKey},
    time::Millis,
};
use rusqlite::{
    OptionalExtension as _, Rows, fallible_streaming_iterator::FallibleStreamingIterator as _,
    params,
};

use crate::{
    db::reader::Reader,
    error::StoreError,
    tables::{
        columns::{instant, key_and_source, key_at},
        item_indexes,
        item_writes::LABEL_MILLIS,
        search::Hit,
    },
};

/// A position in the timeline, from which paging continues with older posts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    pub(crate) key: ItemKey,
    pub(crate) account: Account,
}

impl Cursor {
    pub(crate) const NEWEST: Self = Self {
        key: ItemKey {
            date: Millis::MAX >> 1,
            id: ItemId([255; 10]),
        },
        account: Account([255; 20]),
    };

    /// A cursor for posts older than the given one, which need not exist any more.
    #[must_use]
    pub fn new(account: Account, key: ItemKey) -> Self {
        Self { key, account }
    }

    /// Parses the [`Display`](fmt::Display) format.
    #[must_use]
    pub fn parse(text: &str) -> Option<Self> {
        let mut parts = text.splitn(3, '/');
        let account = parts.next()?.parse().ok()?;
        let id = parts.next()?.parse().ok()?;
        let date = parts.next()?.parse().ok()?;
        instant(date).ok()?;
        Some(Self::new(account, ItemKey { date, id }))
    }

    /// The position among the account's posts.
    #[must_use]
    pub fn key(&self) -> ItemKey {
        self.key
    }

    /// Adjusts the cursor to include its own post.
    #[must_use]
    pub fn with_itself(self) -> Self {
        let mut id = self.key.id.0;
        // Increment the ID. Another post from the same millisecond may be included too.
        for byte in id.iter_mut().rev() {
            *byte = byte.wrapping_add(1);
            if *byte != 0 {
                break;
            }
        }
        let date = self.key.date;
        let id = ItemId(id);
        Self {
            key: ItemKey { date, id },
            ..self
        }
    }

    /// A cursor for posts older than `date`.
    ///
    /// # Errors
    /// [`StoreError::Date`] if the date is out of range.
    pub fn before(date: Millis) -> Result<Self, StoreError> {
        instant(date)?;
        let id = ItemId([0; 10]);
        Ok(Self {
            key: ItemKey { date, id },
            account: Account([0; 20]),
        })
    }
}

/// Formats the post's address, ID and date (Unix milliseconds) for use in links.
impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}/{}", self.account, self.key.id, self.key.date)
    }
}

/// A page of the timeline.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Timeline {
    /// Posts, newest first, with ties broken by ID.
    pub hits: Vec<Hit>,
    /// Cursor for the next page, or `None` on the last page.
    pub next: Option<Cursor>,
}

/// One of the two scans: rows of date, ID, source and address, newest first.
struct Walk<'s> {
    rows: Rows<'s>,
    next: Option<Cursor>,
}

impl<'s> Walk<'s> {
    /// Starts at the first row older than `from`.
    fn new(rows: Rows<'s>, from: Cursor) -> Result<Self, StoreError> {
        let mut walk = Self { rows, next: None };
        walk.step()?;
        while walk.next.is_some_and(|next| next >= from) {
            walk.step()?;
        }
        Ok(walk)
    }

    fn step(&mut self) -> Result<(), StoreError> {
        self.next = match self.rows.next()? {
            Some(row) => Some(Cursor {
                key: key_at(row, 0)?,
                account: Account(row.get(3)?),
            }),
            None => None,
        };
        Ok(())
    }
}

impl Reader<'_> {
    /// A cursor for posts older than the given one, or `None` if it is not stored.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn cursor(&self, account: Account, id: ItemId) -> Result<Option<Cursor>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT date, id FROM post JOIN account ON number = account
             WHERE address = ? AND id = ?",
        )?;
        let key = find.query_row(params![account.0, id.0], |row| Ok(key_at(row, 0)));
        let key = key.optional()?.transpose()?;
        Ok(key.map(|key| Cursor { key, account }))
    }

    /// Up to `limit` of the newest posts before `from`, by `own` and all followed accounts.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn home_timeline(
        &self,
        own: Account,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline, StoreError> {
        let view = self.view()?;
        let from = from.unwrap_or(Cursor::NEWEST);
        let date = instant(from.key.date)?;
        let label = instant(from.key.date / LABEL_MILLIS)?;
        let mut find = view.conn.prepare_cached(
            "SELECT date, id, source, address FROM post CROSS JOIN account ON number = account
             WHERE label <= ?1 AND label = date / 256 AND (address = ?2
               OR EXISTS (SELECT 1 FROM follow WHERE follow.account = number)
               OR EXISTS (SELECT 1 FROM foreign_post AS one
                          WHERE one.id = post.id AND one.address = account.address AND home))
             ORDER BY label DESC",
        )?;
        let mut find_moved = view.conn.prepare_cached(
            "SELECT date, id, source, address
             FROM post INDEXED BY post_moved CROSS JOIN account ON number = account
             WHERE date <= ?1 AND label <> date / 256 AND (address = ?2
               OR EXISTS (SELECT 1 FROM follow WHERE follow.account = number)
               OR EXISTS (SELECT 1 FROM foreign_post AS one
                          WHERE one.id = post.id AND one.address = account.address AND home))
             ORDER BY date DESC, id DESC",
        )?;
        let mut placed = Walk::new(find.query(params![label, own.0])?, from)?;
        let mut moved = Walk::new(find_moved.query(params![date, own.0])?, from)?;
        let mut found = Timeline::default();
        while found.hits.len() < limit {
            let walk = match placed.next.cmp(&moved.next) {
                Ordering::Less => &mut moved,
                Ordering::Equal | Ordering::Greater => &mut placed,
            };
            let (Some(cursor), Some(row)) = (walk.next, walk.rows.get()) else {
                break;
            };
            let (key, source) = key_and_source(row)?;
            let item = view.codec.decode(view.conn, key, source)?;
            let account = cursor.account;
            found.hits.push(Hit { account, item });
            found.next = Some(cursor);
            walk.step()?;
        }
        if placed.next.is_none() && moved.next.is_none() {
            found.next = None;
        }
        Ok(found)
    }

    /// Like [`home_timeline`](Self::home_timeline), but it may leave out posts without attachments.
    pub fn media_timeline(
        &self,
        own: Account,
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline, StoreError> {
        if self.setting::<bool>(item_indexes::FILLED)?.is_none() {
            return self.home_timeline(own, from, limit);
        }
        let view = self.view()?;
        let from = from.unwrap_or(Cursor::NEWEST);
        let mut find = view.conn.prepare_cached(
"SELECT post.date, id, source, address
             FROM media_post CROSS JOIN post USING (account, id) CROSS JOIN account ON number = post.account
             WHERE media_post.date <= ?1 AND (address = ?2
               OR EXISTS (SELECT 1 FROM follow WHERE follow.account = number)
               OR EXISTS (SELECT 1 FROM foreign_post AS one
                          WHERE one.id = post.id AND one.address = account.address AND home))
             ORDER BY media_post.date DESC, media_post.id DESC")?;
        let mut walk = Walk::new(find.query(params![instant(from.key.date)?, own.0])?, from)?;
        let mut found = Timeline::default();
        while found.hits.len() < limit
            && let Some(cursor) = walk.next
            && let Some(row) = walk.rows.get()
        {
            let (key, source) = key_and_source(row)?;
            found.hits.push(Hit {
                account: cursor.account,
                item: view.codec.decode(view.conn, key, source)?,
            });
            walk.step()?;
            found.next = walk.next.map(|_| cursor);
        }
        Ok(found)
    }

    /// Up to `limit` of the newest posts by `people` before `from`. Suits a hundred accounts, not
    /// thousands.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn people_timeline(
        &self,
        people: &[Account],
        from: Option<Cursor>,
        limit: usize,
    ) -> Result<Timeline, StoreError> {
        let before = from.map(|from| from.key);
        let mut found = Vec::new();
        for &account in people {
            for item in self.timeline(account, before, limit + 1)? {
                let key = item.key();
                found.push((Cursor { key, account }, Hit { account, item }));
            }
        }
        found.sort_by_key(|(cursor, _)| std::cmp::Reverse(*cursor));
        let more = found.len() > limit;
        found.truncate(limit);
        Ok(Timeline {
            next: found.last().map(|(cursor, _)| *cursor).filter(|_| more),
            hits: found.into_iter().map(|(_, hit)| hit).collect(),
        })
    }
}
