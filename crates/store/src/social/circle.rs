//! Follow-graph proximity: tests many accounts for being within two hops of a set of accounts.

use ourspace_protocol::account::Account;

use crate::{db::reader::Reader, error::StoreError, tables::edges::is_near};

/// The accounts whose public follows a two-hop test starts from.
#[derive(Clone, Debug, Default)]
pub struct Circle(Vec<Account>);

impl Reader<'_> {
    /// Builds the circle of the given accounts from their stored feeds.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn circle(&self, of: &[Account]) -> Result<Circle, StoreError> {
        Ok(Circle(of.to_vec()))
    }

    /// Whether `who` is in the circle or is followed by an account in it.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn is_in(&self, circle: &Circle, who: Account) -> Result<bool, StoreError> {
        for account in &circle.0 {
            if is_near(self.conn()?, *account, who)? {
                return Ok(true);
            }
        }
        Ok(false)
    }
}
