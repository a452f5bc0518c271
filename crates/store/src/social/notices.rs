//! Stores the notices queued for accounts. Mailbox policy is in `protocol::machine::mailbox`; this
//! module only persists the result.

use ourspace_protocol::{
    account::Account,
    feed::model::ItemId,
    machine::mailbox::{Entry, Key, Mailbox, Standing},
    message::Short,
    notice::Reason,
    time::Millis,
};
use rusqlite::{Connection, Row, ToSql, params};

use crate::{
    db::{
        reader::Reader,
        writer::{Writer, number},
    },
    error::StoreError,
    feeds::timeline::Cursor,
    tables::{columns::instant, edges::is_near},
};

/// A stored notice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeptNotice {
    /// Author and ID of the notice's item.
    pub key: Key,
    /// Metadata for the mailbox's retention policy.
    pub entry: Entry,
    /// Why it concerns the recipient, and which of their items; `None` once retracted.
    pub reason: Option<(Reason, Option<ItemId>)>,
    /// Arrival time.
    pub came: Millis,
    /// The sender's encoded record.
    pub record: Vec<u8>,
    /// The record's delta.
    pub delta: Vec<u8>,
}

/// An outgoing notice awaiting delivery to mirrors.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Owed {
    /// The recipient.
    pub target: Account,
    /// Author and ID of the notice's item.
    pub key: Key,
    /// Number of mirrors still to deliver to.
    pub owed: u32,
    /// Concatenated identifiers of the mirrors that accepted it.
    pub keepers: String,
    /// Delivery attempts so far.
    pub tries: u32,
    /// The sender's encoded record.
    pub record: Vec<u8>,
    /// The record's delta.
    pub delta: Vec<u8>,
}

const ENTRY: &str = "sender, item, mark, date, gone, written, standing, origin";
const KEPT: &str = "sender, item, mark, date, gone, written, standing, origin, \
                    reason, about, came, record, delta";

fn entry_of(row: &Row<'_>) -> Result<(Key, Entry), rusqlite::Error> {
    let key = (Account(row.get(0)?), ItemId(row.get(1)?));
    let date: i64 = row.get(3)?;
    let written: i64 = row.get(5)?;
    let standing: i64 = row.get(6)?;
    let origin: i64 = row.get(7)?;
    let entry = Entry {
        mark: Short(row.get(2)?),
        date: date.unsigned_abs(),
        gone: row.get(4)?,
        written: written.unsigned_abs(),
        standing: match standing % 3 {
            0 => Standing::Own,
            1 => Standing::Near,
            _ => Standing::Stranger(origin.cast_unsigned()),
        },
    };
    Ok((key, entry))
}

fn kept_of(row: &Row<'_>) -> Result<KeptNotice, rusqlite::Error> {
    let (key, entry) = entry_of(row)?;
    let reason: Option<String> = row.get(8)?;
    let about: Option<[u8; 10]> = row.get(9)?;
    let came: i64 = row.get(10)?;
    let reason = reason.and_then(|name| Reason::by_name(&name));
    Ok(KeptNotice {
        key,
        entry,
        reason: reason.map(|reason| (reason, about.map(ItemId))),
        came: came.unsigned_abs(),
        record: row.get(11)?,
        delta: row.get(12)?,
    })
}

fn mailbox(conn: &Connection, target: Account, secret: u64) -> Result<Mailbox, StoreError> {
    let sql = format!("SELECT {ENTRY} FROM notice WHERE target = ? AND standing < 3");
    let mut find = conn.prepare_cached(&sql)?;
    let rows = find.query_map([target.0], entry_of)?;
    let entries: Vec<(Key, Entry)> = rows.collect::<Result<_, _>>()?;
    Ok(Mailbox::new(secret, entries))
}

pub(crate) fn kept(
    conn: &Connection,
    rest: &str,
    values: &[&dyn ToSql],
) -> Result<Vec<KeptNotice>, StoreError> {
    let sql = format!("SELECT {KEPT} FROM notice WHERE {rest}");
    let mut find = conn.prepare_cached(&sql)?;
    let rows = find.query_map(values, kept_of)?;
    Ok(rows.collect::<Result<_, _>>()?)
}

fn owed(conn: &Connection, rest: &str, values: &[&dyn ToSql]) -> Result<Vec<Owed>, StoreError> {
    let sql = format!(
        "SELECT target, sender, item, owed, tries, record, delta, keepers FROM notice WHERE {rest}"
    );
    let mut find = conn.prepare_cached(&sql)?;
    let rows = find.query_map(values, |row| {
        Ok(Owed {
            target: Account(row.get(0)?),
            key: (Account(row.get(1)?), ItemId(row.get(2)?)),
            owed: row.get(3)?,
            tries: row.get(4)?,
            record: row.get(5)?,
            delta: row.get(6)?,
            keepers: row.get(7)?,
        })
    })?;
    Ok(rows.collect::<Result<_, _>>()?)
}

fn last(conn: &Connection, target: Account) -> Result<Option<Millis>, StoreError> {
    let mut find = conn.prepare_cached("SELECT max(came) FROM notice WHERE target = ?")?;
    let last: Option<i64> = find.query_row([target.0], |row| row.get(0))?;
    Ok(last.map(i64::unsigned_abs))
}

pub(crate) fn most(limit: usize) -> i64 {
    i64::try_from(limit).unwrap_or(i64::MAX)
}

impl Reader<'_> {
    /// Loads an account's mailbox metadata, for comparison with another copy.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn mailbox(&self, target: Account) -> Result<Mailbox, StoreError> {
        mailbox(self.conn()?, target, 0)
    }

    /// The notice for `target` with this key.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn notice(&self, target: Account, key: Key) -> Result<Option<KeptNotice>, StoreError> {
        let rest = "target = ? AND sender = ? AND item = ?";
        let found = kept(self.conn()?, rest, &[&target.0, &key.0.0, &key.1.0])?;
        Ok(found.into_iter().next())
    }

    /// A notice of an item, for any recipient.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn notice_of(&self, key: Key) -> Result<Option<KeptNotice>, StoreError> {
        let rest = "sender = ? AND item = ? AND reason IS NOT NULL LIMIT 1";
        let found = kept(self.conn()?, rest, &[&key.0.0, &key.1.0])?;
        Ok(found.into_iter().next())
    }

    /// Up to `limit` undeleted items with IDs in `first..=last`, from notices for any recipient.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn noticed_ids(
        &self,
        (first, last): (ItemId, ItemId),
        limit: usize,
    ) -> Result<Vec<Key>, StoreError> {
        let sql = "SELECT DISTINCT sender, item FROM notice
                   WHERE item BETWEEN ? AND ? AND reason IS NOT NULL AND gone = 0 LIMIT ?";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let key = |row: &Row<'_>| Ok((Account(row.get(0)?), ItemId(row.get(1)?)));
        let rows = find.query_map(rusqlite::params![first.0, last.0, most(limit)], key)?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Up to `limit` of an account's unretracted notices that arrived after `since`, in arrival
    /// order.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn notices_since(
        &self,
        target: Account,
        since: Millis,
        limit: usize,
    ) -> Result<Vec<KeptNotice>, StoreError> {
        let rest =
            "target = ? AND reason IS NOT NULL AND standing < 6 AND came > ? ORDER BY came LIMIT ?";
        kept(
            self.conn()?,
            rest,
            &[&target.0, &instant(since)?, &most(limit)],
        )
    }

    /// Up to `limit` of an account's unretracted notices, newest first.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn notices(&self, target: Account, limit: usize) -> Result<Vec<KeptNotice>, StoreError> {
        self.notices_before(target, None, limit)
    }

    /// Like `notices`, but continues from a cursor.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn notices_before(
        &self,
        target: Account,
        before: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<KeptNotice>, StoreError> {
        let Cursor { key, account } = before.unwrap_or(Cursor::NEWEST);
        let rest = "target = ?1 AND reason IS NOT NULL AND standing < 6
            AND date <= ?2 AND (date < ?2 OR (item, sender) > (?3, ?4))
            ORDER BY date DESC, item, sender LIMIT ?5";
        let values = params![
            target.0,
            instant(key.date)?,
            key.id.0,
            account.0,
            most(limit)
        ];
        kept(self.conn()?, rest, values)
    }

    /// Arrival time of an account's latest notice.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn last_notice(&self, target: Account) -> Result<Option<Millis>, StoreError> {
        last(self.conn()?, target)
    }

    /// Up to `limit` outgoing notices that are due for delivery.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn owed(&self, now: Millis, limit: usize) -> Result<Vec<Owed>, StoreError> {
        let rest = "owed > 0 AND next <= ? ORDER BY next LIMIT ?";
        owed(self.conn()?, rest, &[&instant(now)?, &most(limit)])
    }

    /// The recipients of outgoing notices, newest first, and whether each has one that no mirror stores.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn notice_recipients(&self) -> Result<Vec<(Account, bool)>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT target, max(keepers = '') FROM notice WHERE owed > 0 GROUP BY target ORDER BY max(came) DESC",
        )?;
        let rows = find.query_map([], |row| Ok((Account(row.get(0)?), row.get(1)?)))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Whether a mailbox has acknowledged the notice of an item's version that was `written` at a time.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn is_notice_stored(&self, key: Key, written: Millis) -> Result<bool, StoreError> {
        let sql =
            "SELECT 1 FROM notice WHERE sender = ? AND item = ? AND written >= ? AND keepers <> ''";
        let mut find = self.conn()?.prepare_cached(sql)?;
        Ok(find.exists(params![key.0.0, key.1.0, instant(written)?])?)
    }

    /// Whether a sender has an outgoing notice that no mailbox has acknowledged.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn has_unsent_notice(&self, sender: Account) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM notice WHERE sender = ? AND owed > 0 AND keepers = ''";
        Ok(self.conn()?.prepare_cached(sql)?.exists([sender.0])?)
    }

    /// When the next outgoing notice is due.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn next_notice_delivery(&self) -> Result<Option<Millis>, StoreError> {
        let mut find = self
            .conn()?
            .prepare_cached("SELECT min(next) FROM notice WHERE owed > 0")?;
        let next: Option<i64> = find.query_row([], |row| row.get(0))?;
        Ok(next.map(i64::unsigned_abs))
    }

    /// Whether an outgoing notice newer than `since` still needs at least `mirrors` deliveries.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn owes(&self, mirrors: u32, since: Millis) -> Result<bool, StoreError> {
        let sql = "SELECT EXISTS (SELECT 1 FROM notice WHERE owed >= ? AND owed > 0 AND came > ?)";
        let mut find = self.conn()?.prepare_cached(sql)?;
        Ok(find.query_row(params![mirrors, instant(since)?], |row| row.get(0))?)
    }

    /// The recipients of an item's stored notices.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn told_of(&self, key: Key) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT target FROM notice WHERE sender = ? AND item = ?";
        let mut find = self.conn()?.prepare_cached(sql)?;
        let rows = find.query_map([&key.0.0[..], &key.1.0], |row| row.get(0).map(Account))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Pending outgoing notices for one account, whether due or not.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn owed_to(&self, target: Account, limit: usize) -> Result<Vec<Owed>, StoreError> {
        let rest = "owed > 0 AND target = ? LIMIT ?";
        owed(self.conn()?, rest, &[&target.0, &most(limit)])
    }
}

impl Writer<'_> {
    /// Arrival time of the notice with this key.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn notice_came(&self, target: Account, key: Key) -> Result<Option<Millis>, StoreError> {
        let rest = "target = ? AND sender = ? AND item = ?";
        let found = kept(self.conn, rest, &[&target.0, &key.0.0, &key.1.0])?;
        Ok(found.first().map(|kept| kept.came))
    }

    /// Loads an account's mailbox metadata. `secret` determines which strangers' notices are
    /// retained.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn mailbox(&self, target: Account, secret: u64) -> Result<Mailbox, StoreError> {
        mailbox(self.conn, target, secret)
    }

    /// Whether `other` is within two hops of an account's public follows, judged from stored feeds.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_near(&self, account: Account, other: Account) -> Result<bool, StoreError> {
        is_near(self.conn, account, other)
    }

    /// Arrival time of an account's latest notice.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn last_notice(&self, target: Account) -> Result<Option<Millis>, StoreError> {
        last(self.conn, target)
    }

    /// Whether an account's stored feed has a tombstone for an item.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_dead(&self, account: Account, id: ItemId) -> Result<bool, StoreError> {
        // Avoid allocating a row ID for an unknown account.
        match number(self.conn, account)? {
            Some(number) => Ok(self.view().tombstone(number, id)?.is_some()),
            None => Ok(false),
        }
    }

    /// Inserts or replaces a notice, to be delivered to `owed` mirrors. A retraction stays with the post of what it replaces.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn put_notice(
        &self,
        target: Account,
        notice: &KeptNotice,
        owed: u32,
    ) -> Result<(), StoreError> {
        let KeptNotice { key, entry, .. } = notice;
        let (standing, origin) = match entry.standing {
            Standing::Own => (0, 0),
            Standing::Near => (1, 0),
            Standing::Stranger(origin) => (2, origin.cast_signed()),
        };
        let mut put = self.conn.prepare_cached(
            "INSERT OR REPLACE INTO notice
               (target, sender, item, mark, date, gone, written, standing, origin, reason, about,
                came, owed, next, tries, record, delta)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10,
               coalesce(?11, (SELECT about FROM notice WHERE ?10 IS NULL AND target = ?1 AND sender = ?2 AND item = ?3)),
               ?12, ?13, 0, 0, ?14, ?15)",
        )?;
        put.execute(params![
            target.0,
            key.0.0,
            key.1.0,
            entry.mark.0,
            instant(entry.date)?,
            entry.gone,
            instant(entry.written)?,
            standing,
            origin,
            notice.reason.map(|(reason, _)| reason.name()),
            notice.reason.and_then(|(_, about)| about.map(|id| id.0)),
            instant(notice.came)?,
            owed,
            notice.record,
            notice.delta
        ])?;
        Ok(())
    }

    /// Deletes a notice.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn drop_notice(&self, target: Account, key: Key) -> Result<(), StoreError> {
        let mut drop = self
            .conn
            .prepare_cached("DELETE FROM notice WHERE target = ? AND sender = ? AND item = ?")?;
        drop.execute(params![target.0, key.0.0, key.1.0])?;
        Ok(())
    }

    /// Whether a notice for an account is stored, even if expired.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn has_notice(&self, target: Account, key: Key) -> Result<bool, StoreError> {
        let rest = "SELECT 1 FROM notice WHERE target = ? AND sender = ? AND item = ?";
        let mut find = self.conn.prepare_cached(rest)?;
        Ok(find.exists(params![target.0, key.0.0, key.1.0])?)
    }

    /// Deletes all notices from an account, and those held for it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn drop_notices_of(&self, account: Account) -> Result<(), StoreError> {
        let sql = "DELETE FROM notice WHERE sender = ?1 OR (target = ?1 AND standing <> 0)";
        self.conn.execute(sql, [account.0])?;
        Ok(())
    }

    /// The accounts that this node notified about one of its own items.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn noticed(&self, own: Account, item: ItemId) -> Result<Vec<Account>, StoreError> {
        let mut find = self.conn.prepare_cached(
            "SELECT target FROM notice WHERE sender = ? AND item = ? AND standing = 0",
        )?;
        let rows = find.query_map(params![own.0, item.0], |row| row.get(0).map(Account))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// Records that a mirror accepted an outgoing notice. Each `mirror` counts once.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn handed(&self, target: Account, mark: Short, mirror: &str) -> Result<(), StoreError> {
        let mut note = self.conn.prepare_cached(
            "UPDATE notice SET owed = max(0, owed - 1), keepers = keepers || ?3
             WHERE target = ?1 AND mark = ?2 AND standing = 0 AND instr(keepers, ?3) = 0",
        )?;
        note.execute(params![target.0, mark.0, mirror])?;
        Ok(())
    }

    /// Schedules the next delivery attempt for an outgoing notice.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn owed_again(&self, owed: &Owed, next: Millis) -> Result<(), StoreError> {
        let mut note = self.conn.prepare_cached(
            "UPDATE notice SET next = ?4, tries = tries + 1
             WHERE target = ?1 AND sender = ?2 AND item = ?3",
        )?;
        let key = owed.key;
        note.execute(params![owed.target.0, key.0.0, key.1.0, instant(next)?])?;
        Ok(())
    }
}
