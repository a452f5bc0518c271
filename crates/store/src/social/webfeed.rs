//! Subscriptions to ordinary web feeds. Each gets a synthetic account that is followed privately (a
//! quiet follow), so none of its content is ever served.

use ourspace_protocol::{account::Account, foreign::Network, time::Millis};
use rusqlite::{Connection, OptionalExtension, Row, params};

use crate::{
    db::{
        reader::Reader,
        writer::{Writer, number},
    },
    error::StoreError,
    tables::columns::instant,
};

/// A followed web feed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WebFeed {
    /// The synthetic account that holds its posts. It has no known key.
    pub account: Account,
    /// The URL that the user followed.
    pub url: String,
    /// The URL to fetch, after redirects or discovery from a web page.
    pub at: String,
    /// The entity tag of the newest version.
    pub etag: Option<String>,
    /// The `Last-Modified` value of the newest version, verbatim.
    pub modified: Option<String>,
    /// Time of the next fetch.
    pub next: Millis,
    /// Consecutive failures.
    pub failures: u32,
    /// User-facing message for the last error, if any.
    pub error: Option<String>,
    /// Whether the host reported it permanently gone, which stops fetching.
    pub gone: bool,
    /// Whether its host may be in a private network.
    pub private: bool,
}

const COLUMNS: &str = "address, url, at, etag, modified, next, failures, error, gone, private";

fn feed_of(row: &Row<'_>) -> Result<WebFeed, rusqlite::Error> {
    let next: i64 = row.get(5)?;
    Ok(WebFeed {
        account: Account(row.get(0)?),
        url: row.get(1)?,
        at: row.get(2)?,
        etag: row.get(3)?,
        modified: row.get(4)?,
        next: next.unsigned_abs(),
        failures: row.get(6)?,
        error: row.get(7)?,
        gone: row.get(8)?,
        private: row.get(9)?,
    })
}

fn feeds(conn: &Connection, rest: &str, value: i64) -> Result<Vec<WebFeed>, StoreError> {
    let sql = format!("SELECT {COLUMNS} FROM web_feed JOIN account ON number = account {rest}");
    let mut find = conn.prepare_cached(&sql)?;
    let rows = find.query_map([value], feed_of)?;
    Ok(rows.collect::<Result<_, _>>()?)
}

impl Reader<'_> {
    /// All web feeds, ordered by URL.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn web_feeds(&self) -> Result<Vec<WebFeed>, StoreError> {
        feeds(self.conn()?, "WHERE next >= ? ORDER BY url", 0)
    }

    /// Web feeds that are due, most overdue first. Includes any scheduled over a month ahead, which
    /// only a wrong clock can cause.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn web_feeds_due(&self, now: Millis) -> Result<Vec<WebFeed>, StoreError> {
        let due = "WHERE (next <= ?1 OR next > ?1 + 2678400000) AND NOT gone ORDER BY next, url";
        feeds(self.conn()?, due, instant(now)?)
    }

    /// Whether an account stands for a web feed or a person on another network, and so has no key.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_placeholder(&self, account: Account) -> Result<bool, StoreError> {
        Ok(Network::of(account).is_some() || self.web_feed(account)?.is_some())
    }

    /// The web feed with this synthetic account.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn web_feed(&self, account: Account) -> Result<Option<WebFeed>, StoreError> {
        let sql = format!(
            "SELECT {COLUMNS} FROM web_feed JOIN account ON number = account WHERE address = ?"
        );
        let mut find = self.conn()?.prepare_cached(&sql)?;
        Ok(find.query_row([account.0], feed_of).optional()?)
    }
}

impl Writer<'_> {
    /// Inserts or updates a web feed. The account must be followed.
    ///
    /// # Errors
    /// [`StoreError`] on a database error; [`StoreError::Date`].
    pub fn put_web_feed(&self, feed: &WebFeed) -> Result<(), StoreError> {
        let mut put = self.conn.prepare_cached(
            "INSERT INTO web_feed
               (account, url, at, etag, modified, next, failures, error, gone, private)
             VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)
             ON CONFLICT (account) DO UPDATE SET at = ?3, etag = ?4, modified = ?5, next = ?6,
               failures = ?7, error = ?8, gone = ?9, private = ?10",
        )?;
        put.execute(params![
            self.number(feed.account)?,
            feed.url,
            feed.at,
            feed.etag,
            feed.modified,
            instant(feed.next)?,
            feed.failures,
            feed.error,
            feed.gone,
            feed.private
        ])?;
        Ok(())
    }

    /// Sets when a web feed is fetched next, if it is still followed.
    ///
    /// # Errors
    /// As [`put_web_feed`](Self::put_web_feed).
    pub fn reschedule_web_feed(&self, url: &str, next: Millis) -> Result<(), StoreError> {
        let update = "UPDATE web_feed SET next = ?2 WHERE url = ?1";
        self.conn.execute(update, params![url, instant(next)?])?;
        Ok(())
    }

    /// Whether `account` is a web feed's synthetic account.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_web_feed(&self, account: Account) -> Result<bool, StoreError> {
        let Some(number) = number(self.conn, account)? else {
            return Ok(false);
        };
        let mut find = self
            .conn
            .prepare_cached("SELECT 1 FROM web_feed WHERE account = ?")?;
        Ok(find.exists([number])?)
    }
}
