//! The sizes of the feeds on a mirror, the limits that follow from them, and the queue of those that have changed.

use ourspace_protocol::account::Account;
use rusqlite::params;

use super::{Private, uint};
use crate::{error::StoreError, feeds::media};

type Result<T> = std::result::Result<T, StoreError>;

/// An allowance for an item's index entries and directory blocks.
const ITEM_OVERHEAD: u32 = 300;

fn int(bytes: u64) -> i64 {
    bytes.try_into().unwrap_or(i64::MAX)
}

impl Private<'_> {
    /// Queues a feed, if it is kept for a user. Triggers do so for new feeds, roots and notices.
    pub fn note_hosted_change(&self, feed: Account) -> Result<()> {
        self.execute(
            "INSERT OR IGNORE INTO hosted_change SELECT feed FROM hosted_size WHERE feed = ?",
            [feed.0],
        )
        .map(drop)
    }

    pub fn hosted_changes(&self, limit: u32) -> Result<Vec<Account>> {
        self.all("SELECT feed FROM hosted_change LIMIT ?", [limit], |row| {
            Ok(Account(row.get(0)?))
        })
    }

    /// Takes a feed off the queue, and records its size.
    pub fn measure_hosted(&self, feed: Account) -> Result<()> {
        self.execute("DELETE FROM hosted_change WHERE feed = ?", [feed.0])?;
        self.execute("DELETE FROM hosted_size WHERE feed = ?", [feed.0])?;
        let sql = "INSERT INTO hosted_size SELECT address,
              (SELECT total(length(source) + ?2) FROM post WHERE account = number)
            + (SELECT total(length(source) + ?2) FROM reaction WHERE account = number)
            + (SELECT total(length(source) + ?2) FROM version WHERE account = number)
            + (SELECT count(*) * 50 FROM tombstone WHERE account = number)
            + (SELECT total(octet_length(source)) FROM about WHERE account = number)
            + (SELECT total(length(body)) FROM fetched WHERE account = number)
            + (SELECT total(length(body)) FROM foreign_file WHERE account = number), ?3
            FROM account WHERE address = ?1";
        self.execute(
            sql,
            params![
                feed.0,
                ITEM_OVERHEAD,
                int(media::of(self.view.conn, feed)?.bytes_here)
            ],
        )
        .map(drop)
    }

    /// The text and media bytes of each feed that is kept for a user, except the feeds of other users.
    pub fn hosted_sizes(&self, user: Account) -> Result<Vec<(Account, u64, u64)>> {
        let sql = "SELECT feed, text, media FROM hosted_feed JOIN hosted_size USING (feed)
                   WHERE user = ?1 AND (feed = ?1 OR feed NOT IN (SELECT user FROM hosted_limit))";
        self.all(sql, [user.0], |row| {
            Ok((Account(row.get(0)?), uint(row, 1)?, uint(row, 2)?))
        })
    }

    /// The users for whom a feed is kept.
    pub fn users_of_feed(&self, feed: Account) -> Result<Vec<Account>> {
        self.all(
            "SELECT user FROM hosted_feed WHERE feed = ?",
            [feed.0],
            |row| Ok(Account(row.get(0)?)),
        )
    }

    /// The bytes by which a feed's text may grow, and the limit of its cached media. A user's feed has that
    /// user's limits, and any other the highest of those for whom it is kept.
    pub fn hosted_limits(&self, feed: Account) -> Result<Option<(u64, u64)>> {
        let sql = "SELECT text, cache FROM hosted_limit WHERE user = ?1 UNION ALL
                   SELECT max(text), max(cache) FROM hosted_feed JOIN hosted_limit USING (user) WHERE feed = ?1 GROUP BY feed";
        self.one(sql, [feed.0], |row| Ok((uint(row, 0)?, uint(row, 1)?)))
    }

    pub fn set_hosted_limits(&self, user: Account, text: u64, cache: u64) -> Result<()> {
        self.execute(
            "REPLACE INTO hosted_limit VALUES (?, ?, ?)",
            params![user.0, int(text), int(cache)],
        )
        .map(drop)
    }

    pub fn remove_hosted_limits(&self, user: Account) -> Result<()> {
        self.execute("DELETE FROM hosted_limit WHERE user = ?", [user.0])
            .map(drop)
    }
}
