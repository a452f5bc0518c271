//! The notices that stay with a post when its author's mailbox has no place for them (spec 8.13).
//!
//! They are rows of `notice` with a `standing` of 7 (near) or 8 (stranger), and are no notifications.

use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    limits::{MAILBOX_STRANGERS, NOTICE_LIFE},
    machine::mailbox::{Entry, Key},
    message::Short,
    time::Millis,
};
use rusqlite::params;

use super::notices::{KeptNotice, kept, most};
use crate::{
    db::{blob_refs::int, reader::Reader, writer::Writer},
    error::StoreError,
};

/// SQL condition: the notice is about a stored post.
pub(super) const HAS_POST: &str = "EXISTS (SELECT 1 FROM account JOIN post ON post.account = number
    WHERE address = notice.target AND post.id = notice.about)";
/// SQL assignments that move a notice to the archive.
pub(super) const ARCHIVE: &str = "standing = 6 + max(standing % 3, 1), owed = 0";
/// SQL expression: 0 for a reply, 1 for a reaction and 2 for a retraction.
const KIND: &str = "iif(reason IS NULL, 2, reason NOT IN ('reply', 'thread'))";

/// A post with more notices than this is popular.
const FEW_NOTICES: usize = 50;

/// A notice's ID, and its position in a listing.
type Listed = (Short, u64);

impl Reader<'_> {
    fn listed(
        &self,
        sql: &str,
        values: &[&dyn rusqlite::ToSql],
    ) -> Result<Vec<Listed>, StoreError> {
        let mut find = self.conn()?.prepare_cached(sql)?;
        let rows = find.query_map(values, |row| {
            Ok((Short(row.get(0)?), row.get::<_, i64>(1)?.unsigned_abs()))
        })?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Up to `limit` of the notices about a post after a position: those from its author's network first, and
    /// replies before reactions.
    pub fn post_notice_ids(
        &self,
        post: Key,
        after: u64,
        limit: usize,
    ) -> Result<Vec<Listed>, StoreError> {
        let sql = format!(
            "SELECT mark, ((standing % 3 = 2) * 3 + {KIND} << 56) + came AS position FROM notice
             WHERE target = ? AND about = ? AND position > ? ORDER BY position LIMIT ?"
        );
        self.listed(&sql, params![post.0.0, post.1.0, int(after), most(limit)])
    }

    /// The same for all of an account's posts, in the order of arrival. It leaves out the notices that were signed
    /// before `since`, and is empty if the mailbox has all others.
    pub fn account_notice_ids(
        &self,
        account: Account,
        since: Millis,
        after: u64,
        limit: usize,
    ) -> Result<Vec<Listed>, StoreError> {
        let sql = "SELECT mark, came FROM notice
                   WHERE EXISTS (SELECT 1 FROM notice WHERE target = ?1 AND date >= ?2 AND standing > 2)
                     AND target = ?1 AND came > ?3 AND +date >= ?2 AND about IS NOT NULL ORDER BY came LIMIT ?4";
        self.listed(sql, params![account.0, int(since), int(after), most(limit)])
    }

    /// The notice for an account with this ID.
    pub fn notice_by_id(
        &self,
        account: Account,
        id: Short,
    ) -> Result<Option<KeptNotice>, StoreError> {
        let found = kept(
            self.conn()?,
            "target = ? AND mark = ?",
            &[&account.0, &id.0],
        )?;
        Ok(found.into_iter().next())
    }

    /// Those of the notice IDs that are not stored for an account.
    pub fn missing_notices(
        &self,
        account: Account,
        ids: &[Short],
    ) -> Result<Vec<Short>, StoreError> {
        let sql = "SELECT 1 FROM notice WHERE target = ? AND mark = ?";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let mut missing = Vec::new();
        for id in ids {
            if !find.exists(params![account.0, id.0])? {
                missing.push(*id);
            }
        }
        Ok(missing)
    }

    /// Whether at least `count` notices are stored for an account that were signed after `since`.
    pub fn has_recent_notices(
        &self,
        account: Account,
        since: Millis,
        count: usize,
    ) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM notice WHERE target = ? AND date > ? LIMIT 1 OFFSET ? - 1";
        let mut find = self.conn()?.prepare_cached(sql)?;
        Ok(find.exists(params![account.0, int(since), most(count)])?)
    }
}

impl Writer<'_> {
    /// The entry of a notice that is stored, but not in the mailbox.
    pub fn archived_notice(&self, target: Account, key: Key) -> Result<Option<Entry>, StoreError> {
        let rest = "target = ? AND sender = ? AND item = ? AND standing > 2";
        let found = kept(self.conn, rest, &[&target.0, &key.0.0, &key.1.0])?;
        Ok(found.first().map(|one| one.entry))
    }

    /// Takes a notice out of the mailbox. If it is about a stored post, it is archived and that post is returned.
    /// Otherwise it is deleted.
    pub fn archive_notice(&self, target: Account, key: Key) -> Result<Option<ItemId>, StoreError> {
        let sql = format!(
            "UPDATE notice SET {ARCHIVE} WHERE target = ? AND sender = ? AND item = ? AND {HAS_POST} RETURNING about"
        );
        let mut archive = self.conn.prepare_cached(&sql)?;
        let mut posts = archive.query_map(params![target.0, key.0.0, key.1.0], |row| row.get(0))?;
        let post = posts.next().transpose()?.map(ItemId);
        if post.is_none() {
            self.drop_notice(target, key)?;
        }
        Ok(post)
    }

    /// Takes one of the user's notices out of their full mailbox but leaves it a notification, if its post has few
    /// notices. A popular post thus does not silence the others. Returns whether it did.
    pub fn spare_notification(&self, own: Account, key: Key) -> Result<bool, StoreError> {
        let sql = format!(
            "UPDATE notice SET standing = 5
             WHERE target = ?1 AND sender = ?2 AND item = ?3 AND standing = 2 AND reason IS NOT NULL AND {HAS_POST}
               AND NOT EXISTS (SELECT 1 FROM notice AS other
                 WHERE target = ?1 AND about = notice.about LIMIT 1 OFFSET {FEW_NOTICES})
               AND NOT EXISTS (SELECT 1 FROM notice AS other
                 WHERE target = ?1 AND date > notice.date - {NOTICE_LIFE} AND standing = 5
                 LIMIT 1 OFFSET {MAILBOX_STRANGERS} - 1)"
        );
        let mut spare = self.conn.prepare_cached(&sql)?;
        Ok(spare.execute(params![own.0, key.0.0, key.1.0])? > 0)
    }

    /// Cuts a post's archive to `limit` notices of each kind and standing. The subnet with the most loses first, and
    /// within it the sender with the most, and of that sender's the one that came last.
    pub fn trim_archive(&self, post: Key, limit: usize) -> Result<(), StoreError> {
        let rows = "FROM notice WHERE target = ?1 AND about = ?2 AND standing > 5";
        let values = params![post.0.0, post.1.0, most(limit)];
        let is_over = format!("SELECT 1 {rows} GROUP BY standing, {KIND} HAVING count(*) > ?3");
        if !self.conn.prepare_cached(&is_over)?.exists(values)? {
            return Ok(());
        }
        let trim = format!(
            "WITH by_sender AS (
               SELECT rowid AS number, standing * 3 + {KIND} AS quota, origin, came,
                 row_number() OVER (PARTITION BY standing, {KIND}, sender ORDER BY came) AS of_sender {rows}),
             by_origin AS (
               SELECT *, row_number() OVER (PARTITION BY quota, origin ORDER BY of_sender, came) AS of_origin FROM by_sender),
             ranked AS (
               SELECT number, row_number() OVER (PARTITION BY quota ORDER BY of_origin, came) AS rank FROM by_origin)
             DELETE FROM notice WHERE rowid IN (SELECT number FROM ranked WHERE rank > ?3)"
        );
        self.conn.prepare_cached(&trim)?.execute(values)?;
        Ok(())
    }

    /// Cuts the archives of all posts of `own`, or of all others, to `bytes`. Strangers lose first, and there the
    /// largest archives.
    pub(super) fn bound_archives(
        &self,
        own: Account,
        is_own: bool,
        bytes: i64,
    ) -> Result<usize, StoreError> {
        let rows = "FROM notice WHERE standing > 5 AND (target = ?1) = ?2";
        let size = "length(record) + length(delta)";
        let values = params![own.0, is_own, bytes];
        let is_over = format!("SELECT coalesce(sum({size}), 0) > ?3 {rows}");
        if !self
            .conn
            .query_row(&is_over, values, |row| row.get::<_, bool>(0))?
        {
            return Ok(0);
        }
        let trim = format!(
            "WITH by_post AS (
               SELECT rowid AS number, standing, {size} AS size,
                 sum({size}) OVER (PARTITION BY target, about, standing ORDER BY {KIND}, came, rowid) AS of_post {rows}),
             ranked AS (SELECT number, sum(size) OVER (ORDER BY standing, of_post, number) AS held FROM by_post)
             DELETE FROM notice WHERE rowid IN (SELECT number FROM ranked WHERE held > ?3)"
        );
        Ok(self.conn.execute(&trim, values)?)
    }
}
