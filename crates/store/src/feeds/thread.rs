//! Thread queries: the replies and other items that refer to an item.

use ourspace_protocol::{
    account::Account, feed::model::ItemId, machine::mailbox::Key, notice::Reason, time::Millis,
};
use rusqlite::{Row, params};

use crate::{
    db::{blob_refs::int, reader::Reader},
    error::StoreError,
};

/// SQL condition: no stored feed has the notice's item or its tombstone, either of which would take
/// precedence.
const NOWHERE: &str = "NOT gone AND NOT EXISTS (SELECT 1 FROM account WHERE address = sender AND (
    EXISTS (SELECT 1 FROM post AS one WHERE one.account = number AND one.id = notice.item)
    OR EXISTS (SELECT 1 FROM reaction AS one WHERE one.account = number AND one.id = notice.item)
    OR EXISTS (SELECT 1 FROM tombstone AS one WHERE one.account = number AND one.id = notice.item)))";

/// An item that refers to another item.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Answer {
    /// Its author and ID.
    pub by: Key,
    /// How it refers to the other item. [`Reason::Thread`] means a descendant at any depth.
    pub reason: Reason,
    /// When it was written.
    pub date: Millis,
}

fn answer_of(row: &Row<'_>) -> Result<Option<Answer>, rusqlite::Error> {
    let reason: String = row.get(2)?;
    let date: i64 = row.get(3)?;
    let by = (Account(row.get(0)?), ItemId(row.get(1)?));
    Ok(Reason::by_name(&reason).map(|reason| Answer {
        by,
        reason,
        date: date.unsigned_abs(),
    }))
}

impl Reader<'_> {
    /// Up to `limit` references to an item, from stored feeds and from notices of items that are in
    /// no stored feed. Does not load the items themselves.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn answers(
        &self,
        account: Account,
        id: ItemId,
        limit: usize,
    ) -> Result<Vec<Answer>, StoreError> {
        let sql = format!(
            "SELECT address, id, reason, date FROM answer JOIN account ON number = account
             WHERE target = ?1 AND item = ?2
             UNION ALL
             SELECT sender, item, reason, written FROM notice
             WHERE target = ?1 AND about = ?2 AND reason IS NOT NULL AND {NOWHERE}
             LIMIT ?3"
        );
        let mut find = self.conn()?.prepare_cached(&sql)?;
        let rows = find.query_map(params![account.0, id.0, int(limit as u64)], answer_of)?;
        let all: Vec<Option<Answer>> = rows.collect::<Result<_, _>>()?;
        Ok(all.into_iter().flatten().collect())
    }

    /// Up to `limit` replies below an item, at any depth, each with its parent. A reply that names
    /// its thread's root appears a second time, as [`Reason::Thread`] of the root.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn answers_below(
        &self,
        (account, id): Key,
        limit: usize,
    ) -> Result<Vec<(Key, Answer)>, StoreError> {
        let sql = format!(
            "WITH RECURSIVE below (by, id, reason, date, target, item) AS (
               VALUES (?1, ?2, NULL, 0, NULL, NULL)
               UNION
               SELECT address, answer.id, answer.reason, answer.date, answer.target, answer.item
               FROM below CROSS JOIN answer ON answer.target = below.by AND answer.item = below.id
               CROSS JOIN account ON number = answer.account
               WHERE answer.reason IN ('reply', 'thread')
               UNION
               SELECT sender, notice.item, notice.reason, written, notice.target, notice.about
               FROM below CROSS JOIN notice ON notice.target = below.by AND notice.about = below.id
               WHERE notice.reason IN ('reply', 'thread') AND {NOWHERE}
               LIMIT ?3)
             SELECT * FROM below WHERE reason IS NOT NULL"
        );
        let mut find = self.conn()?.prepare_cached(&sql)?;
        let limit = int(limit as u64).saturating_add(1);
        let rows = find.query_map(params![account.0, id.0, limit], |row| {
            let parent = (Account(row.get(4)?), ItemId(row.get(5)?));
            Ok(answer_of(row)?.map(|answer| (parent, answer)))
        })?;
        let all: Vec<Option<_>> = rows.collect::<Result<_, _>>()?;
        Ok(all.into_iter().flatten().collect())
    }
}
