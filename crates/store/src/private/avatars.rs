//! Small profile images, for accounts whose feed is not stored.

use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::params;

use super::{Private, uint};
use crate::{error::StoreError, tables::columns::instant};

impl Private<'_> {
    /// An account's small profile image in WebP, and when it was written. It is empty after its removal.
    pub fn avatar(&self, account: Account) -> Result<Option<(Vec<u8>, Millis)>, StoreError> {
        let sql = "SELECT webp, written FROM avatar WHERE address = ?";
        self.one(sql, [account.0], |row| Ok((row.get(0)?, uint(row, 1)?)))
    }

    /// Stores it, unless a newer one is known.
    pub fn put_avatar(
        &self,
        account: Account,
        webp: &[u8],
        written: Millis,
    ) -> Result<(), StoreError> {
        let sql = "INSERT INTO avatar VALUES (?1, ?2, ?3)
                   ON CONFLICT DO UPDATE SET webp = ?2, written = ?3 WHERE written < ?3";
        self.execute(sql, params![account.0, webp, instant(written)?])
            .map(drop)
    }
}
