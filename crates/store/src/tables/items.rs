//! Reads items and tombstones from their rows.

use ourspace_protocol::feed::{
    model::{Item, ItemId, ItemKey, Tombstone},
    pages::List,
    state::Span,
};
use rusqlite::{Row, params};

use crate::{
    error::StoreError,
    tables::{
        columns::{instant, key_and_source, key_at},
        view::View,
    },
};

/// The table of a list.
pub(crate) const fn table(list: List) -> &'static str {
    match list {
        List::Posts => "post",
        List::Reactions => "reaction",
        List::Tombstones => "tombstone",
    }
}

/// A key as two columns.
type Bound = (i64, Vec<u8>);

/// Converts a span to SQL bounds, with sentinels for open ends.
fn bounds(span: Span) -> Result<(Bound, Bound), StoreError> {
    let after = match span.after {
        Some(key) => (instant(key.date)?, key.id.0.to_vec()),
        None => (-1, Vec::new()),
    };
    let until = match span.until {
        Some(key) => (instant(key.date)?, key.id.0.to_vec()),
        None => (i64::MAX, Vec::new()),
    };
    Ok((after, until))
}

impl View<'_> {
    /// Runs a range query over `span` and calls `each` with every row, in ascending order.
    fn scan(
        &self,
        sql: &str,
        account: i64,
        span: Span,
        each: &mut dyn FnMut(&Row<'_>) -> Result<(), StoreError>,
    ) -> Result<(), StoreError> {
        let (after, until) = bounds(span)?;
        let mut find = self.conn.prepare_cached(sql)?;
        let mut rows = find.query(params![account, after.0, after.1, until.0, until.1])?;
        while let Some(row) = rows.next()? {
            each(row)?;
        }
        Ok(())
    }

    /// The newest versions of a list's items within `span`, ascending.
    pub(crate) fn items(
        &self,
        account: i64,
        list: List,
        span: Span,
    ) -> Result<Vec<Item>, StoreError> {
        let sql = match list {
            List::Posts => concat!(
                "SELECT date, id, source FROM post WHERE account = ?1 ",
                "AND (date, id) > (?2, ?3) AND (date, id) <= (?4, ?5) ORDER BY date, id"
            ),
            List::Reactions => concat!(
                "SELECT date, id, source FROM reaction WHERE account = ?1 ",
                "AND (date, id) > (?2, ?3) AND (date, id) <= (?4, ?5) ORDER BY date, id"
            ),
            List::Tombstones => return Ok(Vec::new()),
        };
        let mut items = Vec::new();
        self.scan(sql, account, span, &mut |row| {
            let (key, source) = key_and_source(row)?;
            items.push(self.codec.decode(self.conn, key, source)?);
            Ok(())
        })?;
        Ok(items)
    }

    /// The tombstones within `span`, ascending.
    pub(crate) fn tombstones(
        &self,
        account: i64,
        span: Span,
    ) -> Result<Vec<Tombstone>, StoreError> {
        let sql = "SELECT date, id FROM tombstone WHERE account = ?1 \
             AND (date, id) > (?2, ?3) AND (date, id) <= (?4, ?5) ORDER BY date, id";
        let mut tombstones = Vec::new();
        self.scan(sql, account, span, &mut |row| {
            let key = key_at(row, 0)?;
            tombstones.push(Tombstone {
                date: key.date,
                id: key.id,
            });
            Ok(())
        })?;
        Ok(tombstones)
    }

    /// The page names of a list within `span`, ascending.
    pub(crate) fn pages(
        &self,
        account: i64,
        list: List,
        span: Span,
    ) -> Result<Vec<ItemKey>, StoreError> {
        self.keys(
            account,
            "page",
            &format!("AND list = {}", list_number(list)),
            span,
        )
    }

    /// The keys of a table's rows within `span`, ascending.
    pub(crate) fn keys(
        &self,
        account: i64,
        table: &str,
        condition: &str,
        span: Span,
    ) -> Result<Vec<ItemKey>, StoreError> {
        let sql = format!(
            "SELECT date, id FROM {table} WHERE account = ?1 {condition}
             AND (date, id) > (?2, ?3) AND (date, id) <= (?4, ?5) ORDER BY date, id"
        );
        let mut keys = Vec::new();
        self.scan(&sql, account, span, &mut |row| {
            keys.push(key_at(row, 0)?);
            Ok(())
        })?;
        Ok(keys)
    }

    /// Runs `sql` with an account and a key, and returns the first key found.
    pub(crate) fn nearest(
        &self,
        sql: &str,
        account: i64,
        key: ItemKey,
    ) -> Result<Option<ItemKey>, StoreError> {
        let mut find = self.conn.prepare_cached(sql)?;
        let mut rows = find.query(params![account, instant(key.date)?, key.id.0])?;
        rows.next()?.map(|row| key_at(row, 0)).transpose()
    }

    /// All versions of an item, newest first.
    pub(crate) fn versions(&self, account: i64, id: ItemId) -> Result<Vec<Item>, StoreError> {
        let Some(newest) = self.newest(account, id)? else {
            return Ok(Vec::new());
        };
        let mut versions = vec![newest.item];
        let mut find = self.conn.prepare_cached(
            "SELECT date, id, source FROM version WHERE account = ? AND id = ? ORDER BY place",
        )?;
        let mut rows = find.query(params![account, id.0])?;
        while let Some(row) = rows.next()? {
            let (key, source) = key_and_source(row)?;
            versions.push(self.codec.decode(self.conn, key, source)?);
        }
        Ok(versions)
    }

    /// The newest version of an item.
    pub(crate) fn newest(&self, account: i64, id: ItemId) -> Result<Option<Newest>, StoreError> {
        let mut find = self.conn.prepare_cached(
            "SELECT date, id, source, label FROM post WHERE account = ?1 AND id = ?2
             UNION ALL
             SELECT date, id, source, NULL FROM reaction WHERE account = ?1 AND id = ?2",
        )?;
        let mut rows = find.query(params![account, id.0])?;
        let Some(row) = rows.next()? else {
            return Ok(None);
        };
        let (key, source) = key_and_source(row)?;
        let item = self.codec.decode(self.conn, key, source)?;
        let label = row.get(3)?;
        Ok(Some(Newest { item, label }))
    }

    /// The ids of items from `first` to `last`, in order.
    pub(crate) fn ids(
        &self,
        account: i64,
        first: ItemId,
        last: ItemId,
        limit: usize,
    ) -> Result<Vec<ItemId>, StoreError> {
        let mut find = self.conn.prepare_cached(
            "SELECT id FROM post WHERE account = ?1 AND id BETWEEN ?2 AND ?3
             UNION ALL
             SELECT id FROM reaction WHERE account = ?1 AND id BETWEEN ?2 AND ?3
             ORDER BY id LIMIT ?4",
        )?;
        let limit = i64::try_from(limit).unwrap_or(i64::MAX);
        let mut rows = find.query(params![account, first.0, last.0, limit])?;
        let mut ids = Vec::new();
        while let Some(row) = rows.next()? {
            ids.push(ItemId(row.get(0)?));
        }
        Ok(ids)
    }

    pub(crate) fn tombstone(
        &self,
        account: i64,
        id: ItemId,
    ) -> Result<Option<Tombstone>, StoreError> {
        let mut find = self
            .conn
            .prepare_cached("SELECT date, id FROM tombstone WHERE account = ? AND id = ?")?;
        let mut rows = find.query(params![account, id.0])?;
        let key = rows.next()?.map(|row| key_at(row, 0)).transpose()?;
        Ok(key.map(|key| Tombstone {
            date: key.date,
            id: key.id,
        }))
    }

    /// The newest posts of an account before `before`, newest first.
    pub(crate) fn timeline(
        &self,
        account: i64,
        before: Option<ItemKey>,
        limit: usize,
    ) -> Result<Vec<Item>, StoreError> {
        let (_, before) = bounds(Span {
            after: None,
            until: before,
        })?;
        let mut find = self.conn.prepare_cached(
            "SELECT date, id, source FROM post WHERE account = ?1 AND (date, id) < (?2, ?3)
             ORDER BY date DESC, id DESC LIMIT ?4",
        )?;
        let limit = i64::try_from(limit).unwrap_or(i64::MAX);
        let mut rows = find.query(params![account, before.0, before.1, limit])?;
        let mut items = Vec::new();
        while let Some(row) = rows.next()? {
            let (key, source) = key_and_source(row)?;
            items.push(self.codec.decode(self.conn, key, source)?);
        }
        Ok(items)
    }
}

/// The newest version of an item and its label.
#[derive(Debug)]
pub(crate) struct Newest {
    pub(crate) item: Item,
    /// A post's row ID; reactions have none.
    pub(crate) label: Option<i64>,
}

pub(crate) const fn list_number(list: List) -> i64 {
    match list {
        List::Posts => 0,
        List::Reactions => 1,
        List::Tombstones => 2,
    }
}
