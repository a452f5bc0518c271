//! Follow-graph proximity: tests many accounts for being within two hops of a set of accounts.

use std::collections::HashSet;

use ourspace_protocol::account::Account;

use crate::{db::reader::Reader, error::StoreError};

/// The public follows of a set of accounts, cached for repeated two-hop tests.
#[derive(Clone, Debug, Default)]
pub struct Circle(HashSet<[u8; 20]>);

impl Reader<'_> {
    /// Builds the circle of the given accounts from their stored feeds.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn circle(&self, of: &[Account]) -> Result<Circle, StoreError> {
        let mut find = self.conn()?.prepare_cached(
            "SELECT followee FROM account JOIN edge ON follower = number WHERE address = ?",
        )?;
        let mut all = HashSet::new();
        for account in of {
            for followee in find.query_map([account.0], |row| row.get(0))? {
                all.insert(followee?);
            }
        }
        Ok(Circle(all))
    }

    /// Whether `who` is in the circle or is followed by an account in it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_in(&self, circle: &Circle, who: Account) -> Result<bool, StoreError> {
        if circle.0.contains(&who.0) {
            return Ok(true);
        }
        let mut find = self.conn()?.prepare_cached(
            "SELECT address FROM edge JOIN account ON number = follower WHERE followee = ?",
        )?;
        for follower in find.query_map([who.0], |row| row.get::<_, [u8; 20]>(0))? {
            if circle.0.contains(&follower?) {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
