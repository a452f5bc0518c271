//! Notifications about decrypted items and friendships, and the friend requests in the mailbox.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{account::Account, carrier::REQUEST, feed::model::ItemId, time::Millis};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{
    error::StoreError,
    feeds::timeline::Cursor,
    social::notices::{KeptNotice, kept, most},
    tables::columns::instant,
};

/// A notification that never leaves this data directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PrivateNotice {
    /// The sender and their item. A friendship has the ID [`REQUEST`].
    pub key: PostId,
    /// The reason, as in JSON.
    pub reason: String,
    /// The user's item that it is about.
    pub about: Option<ItemId>,
    /// When it was written.
    pub date: Millis,
    /// When it arrived.
    pub came: Millis,
}

fn notice_of(row: &Row<'_>) -> Result<PrivateNotice, StoreError> {
    Ok(PrivateNotice {
        key: (Account(row.get(0)?), ItemId(row.get(1)?)),
        reason: row.get(2)?,
        about: row.get::<_, Option<_>>(3)?.map(ItemId),
        date: uint(row, 4)?,
        came: uint(row, 5)?,
    })
}

impl Private<'_> {
    /// Stores a notification, unless the item has had one. No two arrive at the same time.
    pub fn put_notice(&self, own: Account, one: &PrivateNotice) -> Result<(), StoreError> {
        let (sender, item) = one.key;
        let about = one.about.map(|id| id.0);
        let date = instant(one.date)?;
        let came = instant(one.came)?;
        self.execute(
            "INSERT OR IGNORE INTO private_notice VALUES (?, ?, ?, ?, ?, max(?,
               (SELECT coalesce(max(came), 0) + 1 FROM private_notice),
               (SELECT coalesce(max(came), 0) + 1 FROM notice WHERE target = ?)))",
            params![sender.0, item.0, one.reason, about, date, came, own.0],
        )
        .map(drop)
    }

    /// Deletes a notification.
    pub fn delete_notice(&self, (sender, item): PostId) -> Result<(), StoreError> {
        let sql = "DELETE FROM private_notice WHERE sender = ? AND item = ?";
        self.execute(sql, params![sender.0, item.0]).map(drop)
    }

    /// Notifications after a cursor, in the order of the public ones: newest first.
    pub fn notices_before(
        &self,
        before: Option<Cursor>,
        limit: usize,
    ) -> Result<Vec<PrivateNotice>, StoreError> {
        let Cursor { key, account } = before.unwrap_or(Cursor::NEWEST);
        let sql = "SELECT * FROM private_notice
                   WHERE date <= ?1 AND (date < ?1 OR (item, sender) > (?2, ?3))
                   ORDER BY date DESC, item, sender LIMIT ?4";
        self.all(
            sql,
            params![instant(key.date)?, key.id.0, account.0, most(limit)],
            notice_of,
        )
    }

    /// Notifications that arrived after a time, in that order.
    pub fn notices_since(
        &self,
        since: Millis,
        limit: usize,
    ) -> Result<Vec<PrivateNotice>, StoreError> {
        let sql = "SELECT * FROM private_notice WHERE came > ? ORDER BY came LIMIT ?";
        self.all(sql, params![instant(since)?, most(limit)], notice_of)
    }

    /// When the last notification arrived.
    pub fn last_notice(&self) -> Result<Option<Millis>, StoreError> {
        let sql = "SELECT came FROM private_notice ORDER BY came DESC LIMIT 1";
        self.one(sql, [], |row| uint(row, 0))
    }

    /// The friend requests in an account's mailbox that arrived after a time, in that order.
    pub fn requests(
        &self,
        account: Account,
        since: Millis,
        limit: usize,
    ) -> Result<Vec<KeptNotice>, StoreError> {
        let rest = "target = ? AND item = ? AND came > ? ORDER BY came LIMIT ?";
        kept(
            self.view.conn,
            rest,
            params![account.0, REQUEST.0, instant(since)?, most(limit)],
        )
    }

    /// Whether another node has taken the friend request that a one-time account sent.
    pub fn is_request_held(&self, recipient: Account, sender: Account) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM notice WHERE target = ? AND sender = ? AND keepers <> ''";
        self.exists(sql, [recipient.0, sender.0])
    }
}
