//! User-supplied feed locations: the URLs of web hosts that serve an account's feed.

use std::collections::BTreeMap;

use ourspace_protocol::account::Account;
use rusqlite::params;

use crate::{
    db::{reader::Reader, writer::Writer},
    error::StoreError,
};

/// Maximum locations per account.
const MAX_LOCATIONS: usize = 8;

/// The locations of one account.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Named {
    /// URLs, at most eight.
    pub urls: Vec<String>,
    /// User-facing reason why the last fetch from them failed.
    pub trouble: Option<String>,
}

impl Reader<'_> {
    /// All user-supplied locations, by account.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn locations(&self) -> Result<BTreeMap<Account, Named>, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT address, url, said FROM location CROSS JOIN account ON number = account
             ORDER BY address, url",
        )?;
        let mut rows = find.query([])?;
        let mut all = BTreeMap::<Account, Named>::new();
        while let Some(row) = rows.next()? {
            let named = all.entry(Account(row.get(0)?)).or_default();
            named.urls.push(row.get(1)?);
            named.trouble = row.get(2)?;
        }
        Ok(all)
    }

    /// The user-supplied locations of one account.
    pub fn locations_of(&self, account: Account) -> Result<Named, StoreError> {
        let mut find = self.conn()?.prepare_cached("SELECT url, said FROM account CROSS JOIN location ON account = number WHERE address = ? ORDER BY url")?;
        let mut rows = find.query([account.0])?;
        let mut named = Named::default();
        while let Some(row) = rows.next()? {
            named.urls.push(row.get(0)?);
            named.trouble = row.get(1)?;
        }
        Ok(named)
    }
}

impl Writer<'_> {
    /// Adds locations for a followed account. Replaces the existing ones if the total would exceed
    /// the limit.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_locations(&self, account: Account, urls: &[String]) -> Result<(), StoreError> {
        let number = self.number(account)?;
        let known: i64 = self.conn.query_row(
            "SELECT count(*) FROM location WHERE account = ?",
            [number],
            |row| row.get(0),
        )?;
        if usize::try_from(known).unwrap_or(MAX_LOCATIONS) + urls.len() > MAX_LOCATIONS {
            let mut drop = self
                .conn
                .prepare_cached("DELETE FROM location WHERE account = ?")?;
            drop.execute([number])?;
        }
        let mut put = self
            .conn
            .prepare_cached("INSERT OR IGNORE INTO location (account, url) VALUES (?, ?)")?;
        for url in urls.iter().take(MAX_LOCATIONS) {
            put.execute(params![number, url])?;
        }
        Ok(())
    }

    /// Records why fetching from an account's locations failed, or `None` on success.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn locations_said(
        &self,
        account: Account,
        trouble: Option<&str>,
    ) -> Result<(), StoreError> {
        let mut put = self.conn.prepare_cached(
            "UPDATE location SET said = ?2
             WHERE account = (SELECT number FROM account WHERE address = ?1) AND said IS NOT ?2",
        )?;
        put.execute(params![account.0, trouble])?;
        Ok(())
    }
}
