//! What a mirror keeps about its users: their feeds, handles and guests, and reports of their pages.

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::{Row, params};

use super::{Private, uint};
use crate::{error::StoreError, tables::columns::instant};

type Result<T> = std::result::Result<T, StoreError>;

/// How many handles stay reserved for one user.
const KEPT_HANDLES: u32 = 5;
const MAX_REPORTS: u32 = 500;
const KEPT_ENVELOPES: u32 = 100_000;

fn account(row: &Row<'_>) -> Result<Account> {
    Ok(Account(row.get(0)?))
}

impl Private<'_> {
    pub fn hosted_feeds(&self, user: Account) -> Result<Vec<Account>> {
        self.all(
            "SELECT feed FROM hosted_feed WHERE user = ?",
            [user.0],
            account,
        )
    }

    /// Whether a feed is kept for any user.
    pub fn is_hosted_feed(&self, feed: Account) -> Result<bool> {
        self.exists("SELECT 1 FROM hosted_feed WHERE feed = ?", [feed.0])
    }

    pub fn set_hosted_feed(&self, user: Account, feed: Account, on: bool) -> Result<()> {
        let sql = match on {
            true => "INSERT OR IGNORE INTO hosted_feed VALUES (?, ?)",
            false => "DELETE FROM hosted_feed WHERE user = ? AND feed = ?",
        };
        self.execute(sql, [user.0, feed.0]).map(drop)
    }

    pub fn handle_of(&self, user: Account) -> Result<Option<String>> {
        self.one(
            "SELECT handle FROM hosted_handle WHERE user = ? AND handle NOT LIKE '0x%' ORDER BY number DESC",
            [user.0],
            |row| Ok(row.get(0)?),
        )
    }

    /// The account that has or had a handle, and the URL to which its website has moved.
    pub fn handle_owner(&self, handle: &str) -> Result<Option<(Account, Option<String>)>> {
        self.one(
            "SELECT user, redirect FROM hosted_handle WHERE handle = ?",
            [handle],
            |row| Ok((account(row)?, row.get(1)?)),
        )
    }

    /// Gives a user a handle. Returns false if another account has a handle with the same skeleton.
    pub fn claim_handle(&self, user: Account, handle: &str, skeleton: &str) -> Result<bool> {
        if self.exists(
            "SELECT 1 FROM hosted_handle WHERE skeleton = ? AND user <> ?",
            params![skeleton, user.0],
        )? {
            return Ok(false);
        }
        self.execute(
            "REPLACE INTO hosted_handle (handle, skeleton, user) VALUES (?, ?, ?)",
            params![handle, skeleton, user.0],
        )?;
        self.execute(
            "DELETE FROM hosted_handle WHERE number IN
               (SELECT number FROM hosted_handle WHERE user = ? ORDER BY number DESC LIMIT -1 OFFSET ?)",
            params![user.0, KEPT_HANDLES],
        )?;
        Ok(true)
    }

    pub fn set_redirect(&self, user: Account, url: Option<&str>) -> Result<()> {
        if url.is_some() {
            // The website is also served under the account's address, which needs the redirect too.
            self.execute(
                "INSERT OR IGNORE INTO hosted_handle (handle, skeleton, user) VALUES (?, '', ?)",
                params![user.to_string(), user.0],
            )?;
        }
        self.execute(
            "UPDATE hosted_handle SET redirect = ? WHERE user = ?",
            params![url, user.0],
        )
        .map(drop)
    }

    pub fn release_handles(&self, user: Account) -> Result<()> {
        self.execute("DELETE FROM hosted_handle WHERE user = ?", [user.0])
            .map(drop)
    }

    /// The user whose allowance has admitted a guest.
    pub fn sponsor_of(&self, guest: Account) -> Result<Option<Account>> {
        self.one(
            "SELECT sponsor FROM guest_code WHERE guest = ?",
            [guest.0],
            account,
        )
    }

    /// The number of a sponsor's guests and valid codes.
    pub fn count_guests(&self, sponsor: Account, now: Millis) -> Result<u32> {
        let sql = "SELECT count(*) FROM guest_code WHERE sponsor = ? AND (guest IS NOT NULL OR expires > ?)";
        Ok(self
            .one(
                sql,
                params![sponsor.0, instant(now)?],
                |row| Ok(row.get(0)?),
            )?
            .unwrap_or(0))
    }

    pub fn add_guest_code(
        &self,
        hash: &[u8; 32],
        issuer: Account,
        sponsor: Account,
        now: Millis,
        expires: Millis,
    ) -> Result<()> {
        self.execute(
            "DELETE FROM guest_code WHERE sponsor = ? AND guest IS NULL AND expires <= ?",
            params![sponsor.0, instant(now)?],
        )?;
        self.execute(
            "INSERT OR IGNORE INTO guest_code VALUES (?, ?, ?, ?, NULL)",
            params![hash, issuer.0, sponsor.0, instant(expires)?],
        )
        .map(drop)
    }

    /// The sponsor of a code that is unused and has not expired.
    pub fn guest_code(&self, hash: &[u8; 32], now: Millis) -> Result<Option<Account>> {
        self.one(
            "SELECT sponsor FROM guest_code WHERE hash = ? AND guest IS NULL AND expires > ?",
            params![hash, instant(now)?],
            account,
        )
    }

    pub fn redeem_guest_code(&self, hash: &[u8; 32], guest: Account) -> Result<()> {
        self.execute(
            "UPDATE guest_code SET guest = ? WHERE hash = ?",
            params![guest.0, hash],
        )
        .map(drop)
    }

    /// Frees a user's place as a guest, and deletes the unused codes that they have issued or sponsor.
    pub fn forget_guest_codes(&self, user: Account) -> Result<()> {
        self.execute(
            "DELETE FROM guest_code WHERE guest = ?1 OR guest IS NULL AND ?1 IN (issuer, sponsor)",
            [user.0],
        )
        .map(drop)
    }

    /// Records that an envelope has caused alerts. Returns false if it had done so before.
    pub fn note_alerted(&self, salt: &[u8; 16]) -> Result<bool> {
        self.execute("DELETE FROM alerted_envelope WHERE number < (SELECT max(number) FROM alerted_envelope) - ?", [KEPT_ENVELOPES])?;
        Ok(self.execute(
            "INSERT OR IGNORE INTO alerted_envelope (salt) VALUES (?)",
            [salt],
        )? > 0)
    }

    /// Stores a report of a page. Returns false if too many reports are open.
    pub fn add_report(&self, page: &str, reason: &str, now: Millis) -> Result<bool> {
        let sql = "INSERT INTO page_report (page, reason, date) SELECT ?, ?, ? WHERE (SELECT count(*) FROM page_report) < ?";
        Ok(self.execute(sql, params![page, reason, instant(now)?, MAX_REPORTS])? > 0)
    }

    /// The ID, page, reason and date of each report, oldest first.
    pub fn reports(&self) -> Result<Vec<(u32, String, String, Millis)>> {
        self.all(
            "SELECT id, page, reason, date FROM page_report ORDER BY id",
            [],
            |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?, uint(row, 3)?)),
        )
    }

    /// Deletes one report or all.
    pub fn delete_reports(&self, id: Option<u32>) -> Result<()> {
        self.execute("DELETE FROM page_report WHERE ?1 IS NULL OR id = ?1", [id])
            .map(drop)
    }
}
