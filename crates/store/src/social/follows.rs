//! The accounts that this home follows.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::{Arc, PoisonError},
};

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::{Connection, OptionalExtension, Row, params};

use crate::{
    db::{
        blob_refs::int,
        reader::Reader,
        writer::{Writer, number},
    },
    error::StoreError,
    feeds::tree::put_root,
    tables::{
        columns::instant,
        edges::put_edges,
        follow_modes::{self, FollowModes},
        search,
    },
};

/// A followed account and its settings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Follow {
    /// The followed account.
    pub account: Account,
    /// The follow is not published, and the feed is not served to strangers.
    pub quiet: bool,
    /// No media are fetched.
    pub text_only: bool,
    /// Exempt from eviction.
    pub pinned: bool,
    /// Media quota in bytes, or `None` for the default.
    pub quota: Option<u64>,
    /// When the follow was added.
    pub since: Millis,
    /// The date up to which its posts were read; 0 when none were.
    pub read: Millis,
}

impl Follow {
    /// Creates a public follow that includes media.
    #[must_use]
    pub fn new(account: Account, since: Millis) -> Self {
        Self {
            account,
            quiet: false,
            text_only: false,
            pinned: false,
            quota: None,
            since,
            read: 0,
        }
    }
}

const COLUMNS: &str = "address, quiet, text_only, pinned, quota, since, read";

fn follow_of(row: &Row<'_>) -> Result<Follow, rusqlite::Error> {
    let quota: Option<i64> = row.get(4)?;
    let since: i64 = row.get(5)?;
    let read: i64 = row.get(6)?;
    Ok(Follow {
        account: Account(row.get(0)?),
        quiet: row.get(1)?,
        text_only: row.get(2)?,
        pinned: row.get(3)?,
        quota: quota.map(i64::unsigned_abs),
        since: since.unsigned_abs(),
        read: read.unsigned_abs(),
    })
}

/// SQL filter that excludes web feeds' synthetic accounts, which are never looked up on a network.
const PEOPLE: &str =
    "WHERE NOT EXISTS (SELECT 1 FROM web_feed WHERE web_feed.account = follow.account)";

fn follows(conn: &Connection, which: &str) -> Result<Vec<Follow>, StoreError> {
    let sql = format!(
        "SELECT {COLUMNS} FROM follow JOIN account ON number = account {which} ORDER BY address"
    );
    let mut find = conn.prepare_cached(&sql)?;
    let rows = find.query_map([], follow_of)?;
    Ok(rows.collect::<Result<_, _>>()?)
}

fn follow(conn: &Connection, account: Account) -> Result<Option<Follow>, StoreError> {
    let sql =
        format!("SELECT {COLUMNS} FROM follow JOIN account ON number = account WHERE address = ?");
    let mut find = conn.prepare_cached(&sql)?;
    Ok(find.query_row([account.0], follow_of).optional()?)
}

impl Reader<'_> {
    /// All follows except web feeds, ordered by address.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn follows(&self) -> Result<Vec<Follow>, StoreError> {
        follows(self.conn()?, PEOPLE)
    }

    /// All follows, including the synthetic accounts of web feeds.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn follows_and_web_feeds(&self) -> Result<Vec<Follow>, StoreError> {
        follows(self.conn()?, "")
    }

    /// The follow of `account`, if any.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn follow(&self, account: Account) -> Result<Option<Follow>, StoreError> {
        follow(self.conn()?, account)
    }
}

impl Reader<'_> {
    /// A number that changes with the set of follows, and with which of them are quiet or served.
    pub fn follows_revision(&self) -> Result<i64, StoreError> {
        follow_modes::revision(self.conn()?)
    }

    pub fn follow_modes(&self) -> Result<Arc<FollowModes>, StoreError> {
        let mut last = self
            .shared
            .follows
            .lock()
            .unwrap_or_else(PoisonError::into_inner);
        // A released layout has no log.
        let known = last.take().filter(|_| self.shared.is_migrated());
        Ok(Arc::clone(
            last.insert(FollowModes::load(self.conn()?, known)?),
        ))
    }

    /// The quiet follows, including web feeds.
    pub fn quiet_follows(&self) -> Result<Vec<Follow>, StoreError> {
        follows(
            self.conn()?,
            "WHERE number IN (SELECT account FROM follow WHERE quiet)",
        )
    }

    /// The follows with a tree whose download has not ended.
    pub fn unsettled_follows(&self) -> Result<Vec<Follow>, StoreError> {
        follows(
            self.conn()?,
            "WHERE number IN (SELECT account FROM mirror WHERE state <> 2)",
        )
    }

    /// A page of the follows and web feeds, latest first.
    pub fn recent_follows(&self, offset: usize, limit: usize) -> Result<Vec<Follow>, StoreError> {
        let mut find = self.conn()?.prepare_cached(&format!("SELECT {COLUMNS} FROM follow CROSS JOIN account ON number = account ORDER BY since DESC LIMIT ? OFFSET ?"))?;
        let rows = find.query_map([int(limit as u64), int(offset as u64)], follow_of)?;
        Ok(rows.collect::<Result<_, _>>()?)
    }

    /// The accounts whose stored profile claims a domain or an ENS name.
    pub fn accounts_with_names(&self) -> Result<Vec<Account>, StoreError> {
        let mut find = self.conn()?.prepare_cached("SELECT address FROM about CROSS JOIN account ON number = account
             WHERE what = 'profile' AND iif(json_valid(source), json_array_length(source, '$.names.value'), 0)")?;
        Ok(find
            .query_map([], |row| row.get(0).map(Account))?
            .collect::<Result<_, _>>()?)
    }

    /// The followed accounts whose feed has never arrived, and whether a record of each is known.
    pub fn awaited_feeds(&self) -> Result<BTreeMap<Account, bool>, StoreError> {
        let mut find = self.conn()?.prepare_cached(&format!(
            "SELECT address, EXISTS (SELECT 1 FROM record WHERE record.account = number)
             FROM account CROSS JOIN follow ON follow.account = number {PEOPLE} AND root IS NULL"
        ))?;
        let rows = find.query_map([], |row| Ok((Account(row.get(0)?), row.get(1)?)))?;
        Ok(rows.collect::<Result<_, _>>()?)
    }
}

impl Writer<'_> {
    /// All follows except web feeds, ordered by address.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn follows(&self) -> Result<Vec<Follow>, StoreError> {
        follows(self.conn, PEOPLE)
    }

    /// The follow of `account`, if any.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn follow(&self, account: Account) -> Result<Option<Follow>, StoreError> {
        follow(self.conn, account)
    }

    /// Adds or updates a follow. Switching between quiet and public moves the feed's directory
    /// blocks to the matching table.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn put_follow(&self, follow: &Follow) -> Result<(), StoreError> {
        let number = self.number(follow.account)?;
        let before = self.follow(follow.account)?;
        let moves = before.is_none_or(|before| before.quiet != follow.quiet);
        let trees = match moves {
            true => Some(self.take_trees(number)?),
            false => None,
        };
        let mut put = self.conn.prepare_cached(
            "INSERT INTO follow (account, quiet, text_only, pinned, quota, since, read)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7)
             ON CONFLICT DO UPDATE SET quiet = ?2, text_only = ?3, pinned = ?4, quota = ?5,
               since = ?6, read = ?7",
        )?;
        put.execute(params![
            number,
            follow.quiet,
            follow.text_only,
            follow.pinned,
            follow.quota.map(int),
            instant(follow.since)?,
            instant(follow.read)?
        ])?;
        trees.map_or(Ok(()), |trees| self.give_trees(number, trees))
    }

    /// Sets the quiet follows whose feeds and mailboxes are kept for the peers with a right to them.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn share_feeds(&self, accounts: &BTreeSet<Account>) -> Result<(), StoreError> {
        let sql = "SELECT address FROM shared_feed JOIN account ON number = account";
        let mut find = self.conn.prepare_cached(sql)?;
        let rows = find.query_map([], |row| row.get(0).map(Account))?;
        let before: BTreeSet<Account> = rows.collect::<Result<_, _>>()?;
        for account in before.symmetric_difference(accounts) {
            self.share_feed(*account, accounts.contains(account))?;
        }
        Ok(())
    }

    /// The same for one account.
    pub fn share_feed(&self, account: Account, on: bool) -> Result<(), StoreError> {
        let sql = match on {
            true => "INSERT OR IGNORE INTO shared_feed VALUES (?)",
            false => "DELETE FROM shared_feed WHERE account = ?",
        };
        self.conn
            .prepare_cached(sql)?
            .execute([self.number(account)?])?;
        Ok(())
    }

    /// The accounts that [`open_feed`](Self::open_feed) has opened.
    pub fn open_feeds(&self) -> Result<Vec<Account>, StoreError> {
        let sql = "SELECT address FROM open_feed JOIN account ON number = account";
        let mut find = self.conn.prepare_cached(sql)?;
        Ok(find
            .query_map([], |row| row.get(0).map(Account))?
            .collect::<Result<_, _>>()?)
    }

    /// Sets whether a quiet follow is served to every peer, and moves its directory blocks to the matching table.
    pub fn open_feed(&self, account: Account, on: bool) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let find = "SELECT 1 FROM open_feed WHERE account = ?";
        if on == self.conn.prepare_cached(find)?.exists([number])? {
            return Ok(());
        }
        let sql = match on {
            true => "INSERT INTO open_feed VALUES (?)",
            false => "DELETE FROM open_feed WHERE account = ?",
        };
        let trees = self.take_trees(number)?;
        self.conn.execute(sql, [number])?;
        self.give_trees(number, trees)
    }

    /// Like [`forget`](Self::forget), but erases the posts' terms from the search index
    /// immediately, at a few milliseconds per post.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn erase(&self, account: Account) -> Result<(), StoreError> {
        if let Some(number) = number(self.conn, account)? {
            self.drop_posts(number)?;
        }
        self.forget(account)
    }

    /// Unfollows an account and deletes its feed and records. Data that no other feed uses is
    /// removed on commit. Its posts' terms stay in the search index until the next index merge.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn forget(&self, account: Account) -> Result<(), StoreError> {
        let Some(number) = number(self.conn, account)? else {
            return Ok(());
        };
        let files = self.files_of(number)?;
        self.clear_feed(account)?;
        self.forget_fetched(account)?;
        files.into_iter().try_for_each(|cid| self.release(cid))?;
        self.feed_is_renewed(account)?;
        self.feed_is_current(account)?;
        for table in [
            "record",
            "last_whole",
            "device_grant",
            "outbox",
            "web_feed",
            "location",
            "shared_feed",
            "open_feed",
            "follow",
        ] {
            let sql = format!("DELETE FROM {table} WHERE account = ?");
            self.conn.prepare_cached(&sql)?.execute([number])?;
        }
        self.remove_late_version(account)?;
        self.private().forget_foreign_person(account)?;
        let waiting = "DELETE FROM notice WHERE target = ? AND standing <> 0";
        self.conn.execute(waiting, [account.0])?;
        self.conn
            .execute("DELETE FROM account WHERE number = ?", [number])?;
        Ok(())
    }

    /// Empties an account's feed, retaining its files and any fetched blocks of a newer version.
    pub(crate) fn clear_feed(&self, account: Account) -> Result<(), StoreError> {
        let number = self.number(account)?;
        drop(self.take_trees(number)?);
        put_root(self.conn, number, None)?;
        search::leave_words(self.conn, true)?;
        self.drop_posts(number)?;
        search::leave_words(self.conn, false)?;
        self.private().clear_feed(account)?;
        put_edges(self.conn, number, std::iter::empty())?;
        for table in [
            "answer",
            "web_answer",
            "reaction",
            "version",
            "tombstone",
            "page",
            "file_use",
            "about",
            "mirror",
            "early",
            "lost_version",
            "foreign_file",
            "served_file",
            "unindexed",
        ] {
            let sql = format!("DELETE FROM {table} WHERE account = ?");
            self.conn.prepare_cached(&sql)?.execute([number])?;
        }
        Ok(())
    }
}
