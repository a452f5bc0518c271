//! Thread queries: the replies and other items that refer to an item.

use std::collections::{BTreeSet, VecDeque};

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
    let reason = row.get_ref(2)?.as_str()?;
    let date: i64 = row.get(3)?;
    let by = (Account(row.get(0)?), ItemId(row.get(1)?));
    Ok(Reason::by_name(reason).map(|reason| Answer {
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
        self.answers_with((account, id), "reason IS NOT NULL", limit)
    }

    /// The number of direct replies among the first `limit` references to an item. Unless those are
    /// all replies, also up to `limit` of its likes, reposts and quotes.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn reply_count_and_reactions(
        &self,
        item: Key,
        limit: usize,
    ) -> Result<(u64, Vec<Answer>), StoreError> {
        let sql = format!(
            "SELECT count(*), count(*) FILTER (WHERE reason = 'reply') FROM (
               SELECT reason FROM answer WHERE target = ?1 AND item = ?2
               UNION ALL
               SELECT reason FROM notice
               WHERE target = ?1 AND about = ?2 AND reason IS NOT NULL AND {NOWHERE}
               LIMIT ?3)"
        );
        let mut count = self.conn()?.prepare_cached(&sql)?;
        let (account, id) = item;
        let (all, replies): (u32, u32) = count
            .query_row(params![account.0, id.0, int(limit as u64)], |row| {
                row.try_into()
            })?;
        let reactions = match all > replies {
            true => self.answers_with(item, "reason IN ('like', 'repost', 'quote')", limit)?,
            false => Vec::new(),
        };
        Ok((replies.into(), reactions))
    }

    fn answers_with(
        &self,
        (account, id): Key,
        condition: &str,
        limit: usize,
    ) -> Result<Vec<Answer>, StoreError> {
        let sql = format!(
            "SELECT address, id, reason, date FROM answer JOIN account ON number = account
             WHERE target = ?1 AND item = ?2 AND {condition}
             UNION ALL
             SELECT sender, item, reason, written FROM notice
             WHERE target = ?1 AND about = ?2 AND {condition} AND {NOWHERE}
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
    pub fn answers_below(&self, root: Key, limit: usize) -> Result<Vec<(Key, Answer)>, StoreError> {
        // Most replies are leaves, for which a recursive query would take twice as long.
        let has_children = |by: &str, id: &str| {
            format!(
                "EXISTS (SELECT 1 FROM answer AS c WHERE c.target = {by} AND c.item = {id})
                 OR EXISTS (SELECT 1 FROM notice AS c WHERE c.target = {by} AND c.about = {id})"
            )
        };
        let sql = format!(
            "SELECT address, id, reason, date, {}, 0 AS is_stranger FROM answer JOIN account ON number = account
             WHERE target = ?1 AND item = ?2 AND reason IN ('reply', 'thread')
             UNION ALL
             SELECT sender, item, reason, written, {}, standing % 3 = 2 FROM notice
             WHERE target = ?1 AND about = ?2 AND reason IN ('reply', 'thread') AND {NOWHERE}
             ORDER BY is_stranger",
            has_children("address", "answer.id"),
            has_children("notice.sender", "notice.item"),
        );
        let mut find = self.conn()?.prepare_cached(&sql)?;
        let mut all = Vec::new();
        let mut seen = BTreeSet::from([root]);
        let mut queue = VecDeque::from([root]);
        // Strangers come last, so that a flood displaces nobody's reply at any depth.
        let mut strangers = VecDeque::new();
        while all.len() < limit {
            let mut found = VecDeque::new();
            if let Some(parent @ (account, id)) = queue.pop_front() {
                let mut rows = find.query(params![account.0, id.0])?;
                while found.len() + strangers.len() < 2 * limit
                    && let Some(row) = rows.next()?
                {
                    let has_children: bool = row.get(4)?;
                    let reply = answer_of(row)?.map(|answer| (parent, answer, has_children));
                    match row.get(5)? {
                        true if strangers.len() >= limit => break,
                        true => strangers.extend(reply),
                        false => found.extend(reply),
                    }
                }
            } else if strangers.is_empty() {
                break;
            } else {
                found.extend(strangers.pop_front());
            }
            for (parent, answer, has_children) in found.into_iter().take(limit - all.len()) {
                if has_children && seen.insert(answer.by) {
                    queue.push_back(answer.by);
                }
                all.push((parent, answer));
            }
        }
        Ok(all)
    }

    /// The same with each reply once, sorted by key. A reply whose parent is not indexed has
    /// [`Reason::Thread`].
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn replies_below(&self, root: Key, limit: usize) -> Result<Vec<(Key, Answer)>, StoreError> {
        let mut all = self.answers_below(root, limit)?;
        all.retain(|(_, one)| one.by != root);
        all.sort_unstable_by_key(|(_, one)| (one.by, one.reason != Reason::Reply));
        all.dedup_by_key(|(_, one)| one.by);
        Ok(all)
    }
}
