//! The public prekeys of devices. Their secrets are never in the database.

use ourspace_e2ee::device::DeviceKey;
use ourspace_protocol::{account::Account, time::Millis};
use rusqlite::params;

use super::{Private, uint};
use crate::{error::StoreError, tables::columns::instant};

/// The most prekeys of one account, including those of its revoked devices.
const MAX_DEVICES: i64 = 64;

/// A device's newest prekey.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Prekey {
    pub serial: u64,
}

impl Private<'_> {
    /// An account's devices with a current grant, each with the date of its key and its prekey. The vault is not one.
    pub fn current_devices(
        &self,
        account: Account,
        now: Millis,
    ) -> Result<Vec<(Account, Millis, Option<Prekey>)>, StoreError> {
        // The planner would prefer the primary key.
        let index = if self.shared.is_migrated() {
            "INDEXED BY prekey_summary"
        } else {
            ""
        };
        let sql = format!("SELECT device, created, serial FROM device_key LEFT JOIN prekey {index} USING (address, device)
             WHERE address = ? AND device <> address AND expires >= ? ORDER BY device");
        self.all(&sql, params![account.0, instant(now)?], |row| {
            let prekey = uint(row, 2).ok().map(|serial| Prekey { serial });
            Ok((Account(row.get(0)?), uint(row, 1)?, prekey))
        })
    }

    pub fn public_prekey(&self, account: Account, device: Account) -> Result<Vec<u8>, StoreError> {
        let sql = "SELECT public FROM prekey WHERE address = ? AND device = ?";
        self.one(sql, [account.0, device.0], |row| Ok(row.get(0)?))?
            .ok_or_else(|| StoreError::damaged("prekey"))
    }

    /// Stores a prekey, unless its device has a later one.
    pub fn put_prekey(&self, key: &DeviceKey, now: Millis) -> Result<(), StoreError> {
        let changed = self.execute(
            "INSERT INTO prekey VALUES (?1, ?2, ?3, ?4,
               0, ?5)
             ON CONFLICT DO UPDATE SET serial = ?3, public = ?5 WHERE serial < ?3",
            params![
                key.account.0,
                key.device.0,
                instant(key.created)?,
                instant(now)?,
                key.public
            ],
        )?;
        self.execute(
            "DELETE FROM prekey WHERE address = ?1 AND device IN
               (SELECT device FROM prekey WHERE address = ?1 ORDER BY seen DESC LIMIT -1 OFFSET ?2)
             AND device NOT IN (SELECT device FROM device_key WHERE address = ?1)",
            params![key.account.0, MAX_DEVICES],
        )?;
        if changed > 0 {
            self.recipients_changed()
        } else {
            Ok(())
        }
    }
}
