//! Numeric IDs that sort by time: milliseconds, shifted past a 16-bit counter (decision 0055).

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{account::Account, feed::model::ItemId, time::Millis};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{
    error::StoreError,
    social::notices::most,
    tables::{
        columns::instant,
        item_writes::{LABEL_MILLIS, NUMBERED},
        values,
    },
};

const STEP: i64 = 1 << 16;
/// The latest date in an ID, which leaves room for counting on.
const MAX_DATE: Millis = 1 << 46;
/// The posts that one transaction numbers.
const BATCH: i64 = 2_000;
/// The setting with the label below which posts may lack an ID. They are numbered newest first.
const BACKLOG: &str = "store.numbered_from";
const DAY: Millis = 86_400_000;

/// The address and the item of a row.
type Key = (Vec<u8>, Vec<u8>);

fn post_of(row: &Row<'_>) -> Result<(i64, PostId), StoreError> {
    Ok((row.get(0)?, (Account(row.get(1)?), ItemId(row.get(2)?))))
}

impl Private<'_> {
    pub fn numeric_id(&self, (address, item): &Key) -> Result<Option<i64>, StoreError> {
        self.one(
            "SELECT number FROM numeric_id WHERE item = ? AND address = ?",
            [item, address],
            |row| Ok(row.get(0)?),
        )
    }

    pub fn numbered(&self, number: i64) -> Result<Option<Key>, StoreError> {
        self.one(
            "SELECT address, item FROM numeric_id WHERE number = ?",
            [number],
            |row| Ok((row.get(0)?, row.get(1)?)),
        )
    }

    /// The highest ID up to a limit, or zero.
    pub fn last_numeric_id(&self, limit: i64) -> Result<i64, StoreError> {
        let sql = "SELECT number FROM numeric_id WHERE number <= ? ORDER BY number DESC LIMIT 1";
        Ok(self.one(sql, [limit], |row| Ok(row.get(0)?))?.unwrap_or(0))
    }

    /// Gives a key an ID for its date, unless it has one. That of a live arrival is above all others.
    pub fn assign_id(&self, key: &Key, date: Millis, is_live: bool) -> Result<(), StoreError> {
        let mut first = instant(date.min(MAX_DATE))? * STEP;
        let number = loop {
            let limit = if is_live { i64::MAX } else { first + STEP - 1 };
            match self.last_numeric_id(limit)? {
                last if last < limit => break first.max(last + 1),
                _ => first += STEP,
            }
        };
        self.execute(
            "INSERT OR IGNORE INTO numeric_id VALUES (?, ?, ?)",
            params![number, key.0, key.1],
        )
        .map(drop)
    }

    pub fn reassign_id(&self, number: i64, key: &Key) -> Result<(), StoreError> {
        self.execute(
            "REPLACE INTO numeric_id VALUES (?, ?, ?)",
            params![number, key.0, key.1],
        )
        .map(drop)
    }

    pub fn has_unnumbered(&self) -> Result<bool, StoreError> {
        Ok(self.setting(NUMBERED)? != Some(i64::MAX)
            || self.exists("SELECT 1 FROM unnumbered", [])?)
    }

    /// Stops queueing new posts. The IDs are kept.
    pub fn stop_numbering(&self) -> Result<(), StoreError> {
        self.execute("DELETE FROM setting WHERE name = ?", [NUMBERED])
            .map(drop)
    }

    /// Numbers a batch of posts. One that was written since its author was followed is a live arrival.
    pub fn number_posts(&self, own: Account, now: Millis) -> Result<(), StoreError> {
        if self.setting(NUMBERED)? != Some(i64::MAX) {
            values::put(self.view.conn, NUMBERED, &i64::MAX)?;
            values::put(self.view.conn, BACKLOG, &i64::MAX)?;
            self.backfill_ids(now)?;
        }
        let sql = "SELECT date, address, item, address = ?1 AND written > date OR written >= coalesce(
                (SELECT since FROM account JOIN follow ON follow.account = number WHERE address = one.address), ?2)
            FROM unnumbered AS one ORDER BY date LIMIT ?3";
        let queued = self.all(
            sql,
            params![own.0, instant(now.saturating_sub(DAY))?, BATCH],
            |row| Ok((uint(row, 0)?, (row.get(1)?, row.get(2)?), row.get(3)?)),
        )?;
        for (date, key, is_live) in &queued {
            self.assign_id(key, now.min(*date), *is_live)?;
            self.execute(
                "DELETE FROM unnumbered WHERE date = ? AND address = ? AND item = ?",
                params![instant(*date)?, key.0, key.1],
            )?;
        }
        self.prune_ids(2 * queued.len(), now.saturating_sub(30 * DAY).min(MAX_DATE))
    }

    /// The ID below which posts may lack one, unless all have one.
    pub fn numbering_backlog(&self) -> Result<Option<i64>, StoreError> {
        let label = self.setting::<i64>(BACKLOG)?.filter(|label| *label > 0);
        Ok(label.map(|label| label.saturating_mul(STEP * LABEL_MILLIS.cast_signed())))
    }

    /// Numbers a batch of older posts by their dates. Collisions and future dates go to the queue.
    pub fn backfill_ids(&self, now: Millis) -> Result<(), StoreError> {
        const POSTS: &str = "(SELECT label, date, address, id FROM post CROSS JOIN account ON number = account
            UNION ALL SELECT label, date, address, id FROM private_item WHERE is_post) AS one WHERE label >= ?1 AND label < ?2";
        let until = self.setting(BACKLOG)?.unwrap_or(0);
        let from = self
            .one(
                "SELECT label FROM post WHERE label < ? ORDER BY label DESC LIMIT 1 OFFSET ?",
                [until, BATCH],
                |row| Ok(row.get(0)?),
            )?
            .unwrap_or(0);
        self.execute(&format!("INSERT OR IGNORE INTO numeric_id SELECT date * {STEP} + label % {STEP}, address, id FROM {POSTS} AND date BETWEEN 1 AND ?3"), [from, until, instant(now.min(MAX_DATE))?])?;
        self.execute(&format!("INSERT OR IGNORE INTO unnumbered SELECT date, address, id, 0 FROM {POSTS}
             AND NOT EXISTS (SELECT 1 FROM numeric_id WHERE item = one.id AND address = one.address)"), [from, until])?;
        values::put(self.view.conn, BACKLOG, &from)
    }

    /// Forgets those in a random sample of IDs that are older than a date, and whose post is gone.
    fn prune_ids(&self, sample: usize, before: Millis) -> Result<(), StoreError> {
        let sql = "DELETE FROM numeric_id AS one
            WHERE number IN (SELECT number FROM numeric_id WHERE item > (SELECT randomblob(4)) ORDER BY item LIMIT ?)
            AND +number < min(?, (SELECT max(number) FROM numeric_id)) AND address <> x''
            AND NOT EXISTS (SELECT 1 FROM account JOIN post ON post.account = account.number WHERE address = one.address AND id = one.item)
            AND NOT EXISTS (SELECT 1 FROM private_item WHERE address = one.address AND id = one.item)
            AND NOT EXISTS (SELECT 1 FROM notice WHERE sender = one.address AND item = one.item)";
        self.execute(sql, [most(sample), instant(before)? * STEP])
            .map(drop)
    }

    /// The posts of an account, or of its home timeline, with IDs between two exclusive bounds.
    pub fn numbered_posts(
        &self,
        (account, is_home): (Account, bool),
        (after, before): (i64, i64),
        is_ascending: bool,
        limit: usize,
    ) -> Result<Vec<(i64, PostId)>, StoreError> {
        let filter = match is_home {
            true => "(+address = ?1
                OR EXISTS (SELECT 1 FROM account JOIN follow ON follow.account = account.number WHERE address = one.address)
                OR EXISTS (SELECT 1 FROM foreign_post WHERE id = one.item AND address = one.address AND home))",
            false => "address = ?1",
        };
        let order = if is_ascending { "ASC" } else { "DESC" };
        let sql = format!(
            "SELECT number, address, item FROM numeric_id AS one WHERE number > ?2 AND number < ?3 AND {filter} ORDER BY number {order} LIMIT ?4"
        );
        self.all(
            &sql,
            params![account.0, after, before, most(limit)],
            post_of,
        )
    }
}
