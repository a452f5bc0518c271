//! The follows that exist only for a contact's messages, and the names that outlast such follows.

use ourspace_protocol::account::Account;

use super::Private;
use crate::error::StoreError;

impl Private<'_> {
    pub fn internal_follows(&self) -> Result<Vec<Account>, StoreError> {
        self.all("SELECT address FROM internal_follow", [], |row| {
            Ok(Account(row.get(0)?))
        })
    }

    pub fn is_marked_internal(&self, account: Account) -> Result<bool, StoreError> {
        self.exists(
            "SELECT 1 FROM internal_follow WHERE address = ?",
            [account.0],
        )
    }

    /// Marks a quiet follow. The mark is also cleared when the follow ends or becomes public.
    pub fn mark_internal(&self, account: Account, is_internal: bool) -> Result<(), StoreError> {
        let sql = match is_internal {
            true => "INSERT OR IGNORE INTO internal_follow VALUES (?)",
            false => "DELETE FROM internal_follow WHERE address = ?",
        };
        self.execute(sql, [account.0]).map(drop)
    }

    /// Saves the display name of a feed that is about to be deleted.
    pub fn keep_name(&self, account: Account) -> Result<(), StoreError> {
        let sql = "REPLACE INTO former_name SELECT address, source ->> '$.display_name.value' AS name
                   FROM account CROSS JOIN about ON about.account = number
                   WHERE address = ? AND what = 'profile' AND iif(json_valid(source), name <> '', 0)";
        self.execute(sql, [account.0]).map(drop)
    }
}
