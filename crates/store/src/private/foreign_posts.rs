//! The cache of other networks' posts: their remote IDs, media URLs and notifications.

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::model::{ItemId, canonical},
    foreign::{Counts, Network, PostRef},
    time::Millis,
};
use rusqlite::{Row, params};

use super::{Private, json, notices::PrivateNotice, uint};
use crate::{db::blob_refs::int, error::StoreError};

/// SQL condition: the post is neither bookmarked nor the user's own reply, repost or like.
const EVICTABLE: &str =
    "NOT EXISTS (SELECT 1 FROM bookmark WHERE address = one.address AND id = one.id)
    AND NOT EXISTS (SELECT 1 FROM foreign_copy WHERE id = one.id AND address = one.address)";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ForeignPost {
    /// Whether the home timeline shows it.
    pub home: bool,
    pub rank: Millis,
    pub size: u64,
    /// `None` for an item that the user made here.
    pub reference: Option<PostRef>,
}

fn key(row: &Row<'_>) -> Result<PostId, StoreError> {
    Ok((Account(row.get(0)?), ItemId(row.get(1)?)))
}

impl Private<'_> {
    pub fn foreign_post(&self, (account, id): PostId) -> Result<Option<ForeignPost>, StoreError> {
        let sql =
            "SELECT home, rank, size, reference FROM foreign_post WHERE address = ? AND id = ?";
        self.one(sql, params![account.0, id.0], |row| {
            Ok(ForeignPost {
                home: row.get(0)?,
                rank: uint(row, 1)?,
                size: uint(row, 2)?,
                reference: json(row, 3)?,
            })
        })
    }

    pub fn put_foreign_post(
        &self,
        (account, id): PostId,
        post: &ForeignPost,
    ) -> Result<(), StoreError> {
        let sql = "INSERT OR REPLACE INTO foreign_post VALUES (?, ?, ?, ?, ?, ?)";
        self.execute(
            sql,
            params![
                account.0,
                id.0,
                post.home,
                int(post.rank),
                int(post.size),
                canonical(&post.reference)
            ],
        )
        .map(drop)
    }

    /// A few of the cached items in a range of IDs.
    pub fn foreign_ids(&self, (first, last): (ItemId, ItemId)) -> Result<Vec<PostId>, StoreError> {
        self.all(
            "SELECT address, id FROM foreign_post WHERE id BETWEEN ? AND ? LIMIT 8",
            [first.0, last.0],
            key,
        )
    }

    pub fn remove_from_home(&self, account: Account) -> Result<(), StoreError> {
        self.execute(
            "UPDATE foreign_post SET home = 0 WHERE address = ? AND home",
            [account.0],
        )
        .map(drop)
    }

    /// Deletes the rows about an item, but not the item itself.
    pub fn drop_foreign_post(&self, (account, id): PostId) -> Result<(), StoreError> {
        for table in ["foreign_post", "foreign_id", "foreign_media"] {
            self.execute(
                &format!("DELETE FROM {table} WHERE address = ? AND id = ?"),
                params![account.0, id.0],
            )?;
        }
        self.delete_notice((account, id))
    }

    /// The number and the size of cached items.
    pub fn foreign_cache_size(&self) -> Result<(u64, u64), StoreError> {
        let sql = "SELECT count(*), coalesce(sum(size), 0) FROM foreign_post WHERE size > 0";
        Ok(self
            .one(sql, [], |row| Ok((uint(row, 0)?, uint(row, 1)?)))?
            .unwrap_or_default())
    }

    /// The items to evict first.
    pub fn evictable_foreign_posts(&self, limit: u32) -> Result<Vec<PostId>, StoreError> {
        self.all(&format!("SELECT address, id FROM foreign_post AS one WHERE {EVICTABLE} ORDER BY rank LIMIT ?"), [limit], key)
    }

    pub fn item_of_remote_id(&self, remote: &str) -> Result<Option<PostId>, StoreError> {
        self.one(
            "SELECT address, id FROM foreign_id WHERE remote = ?",
            [remote],
            key,
        )
    }

    pub fn put_remote_id(
        &self,
        remote: &str,
        (account, id): PostId,
        counts: Counts,
    ) -> Result<(), StoreError> {
        let sql = "INSERT INTO foreign_id VALUES (?1, ?2, ?3, ?4, ?5, ?6)
                   ON CONFLICT DO UPDATE SET (address, id, replies, reposts, likes) = (?2, ?3, ?4, ?5, ?6)
                   WHERE (address, id, replies, reposts, likes) <> (?2, ?3, ?4, ?5, ?6)";
        // A server can keep inventing IDs for one post.
        let trim = "DELETE FROM foreign_id WHERE rowid IN (SELECT rowid FROM foreign_id
                      WHERE address = ? AND id = ? ORDER BY rowid DESC LIMIT -1 OFFSET 80)";
        self.execute(
            sql,
            params![
                remote,
                account.0,
                id.0,
                counts.replies,
                counts.reposts,
                counts.likes
            ],
        )?;
        self.execute(trim, params![account.0, id.0]).map(drop)
    }

    /// The counts under each of an item's remote IDs.
    pub fn remote_counts(&self, (account, id): PostId) -> Result<Vec<Counts>, StoreError> {
        let sql = "SELECT replies, reposts, likes FROM foreign_id WHERE address = ? AND id = ?";
        self.all(sql, params![account.0, id.0], |row| {
            Ok(Counts {
                replies: row.get(0)?,
                reposts: row.get(1)?,
                likes: row.get(2)?,
            })
        })
    }

    /// Replaces an item's media paths and their URLs.
    pub fn put_foreign_media(
        &self,
        (account, id): PostId,
        files: &[(String, String)],
    ) -> Result<(), StoreError> {
        self.execute(
            "DELETE FROM foreign_media WHERE address = ? AND id = ?",
            params![account.0, id.0],
        )?;
        for (path, url) in files {
            self.execute(
                "INSERT OR IGNORE INTO foreign_media VALUES (?, ?, ?, ?)",
                params![account.0, id.0, path, url],
            )?;
        }
        Ok(())
    }

    pub fn foreign_media_url(
        &self,
        account: Account,
        path: &str,
    ) -> Result<Option<String>, StoreError> {
        self.one(
            "SELECT url FROM foreign_media WHERE address = ? AND path = ?",
            params![account.0, path],
            |row| Ok(row.get(0)?),
        )
    }

    pub fn has_notice(&self, (sender, item): PostId) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 FROM private_notice WHERE sender = ? AND item = ?",
            params![sender.0, item.0],
        )
    }

    /// Stores a notification as already read.
    pub fn put_read_notice(&self, notice: &PrivateNotice) -> Result<(), StoreError> {
        let (sender, item) = notice.key;
        self.execute(
            "INSERT OR IGNORE INTO private_notice VALUES (?, ?, ?, NULL, ?, 0)",
            params![sender.0, item.0, notice.reason, int(notice.date)],
        )
        .map(drop)
    }

    /// Keeps this many of a network's notifications from followed people, and as many from others.
    pub fn trim_foreign_notices(&self, network: Network, keep: u32) -> Result<(), StoreError> {
        let sql = "DELETE FROM private_notice WHERE (sender, item) IN (
                     SELECT sender, item FROM (
                       SELECT sender, item, row_number() OVER (PARTITION BY followed ORDER BY came DESC, date DESC) AS place
                       FROM private_notice LEFT JOIN foreign_person ON address = sender
                       WHERE substr(sender, 1, 8) = ?)
                     WHERE place > ?)";
        self.execute(sql, params![network.prefix(), keep]).map(drop)
    }
}
