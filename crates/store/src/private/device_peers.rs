//! The peer IDs of the user's devices, by which a device tells another one from a follower.

use ourspace_protocol::account::Account;
use rusqlite::params;

use super::Private;
use crate::error::StoreError;

impl Private<'_> {
    pub fn device_peer(&self, device: Account) -> Result<Option<String>, StoreError> {
        let sql = "SELECT peer FROM device_peer WHERE device = ?";
        self.one(sql, [device.0], |row| Ok(row.get(0)?))
    }

    pub fn device_peers(&self) -> Result<Vec<(Account, String)>, StoreError> {
        let sql = "SELECT device, peer FROM device_peer";
        self.all(sql, [], |row| Ok((Account(row.get(0)?), row.get(1)?)))
    }

    pub fn put_device_peer(&self, device: Account, peer: &str) -> Result<(), StoreError> {
        let sql = "INSERT OR REPLACE INTO device_peer VALUES (?, ?)";
        self.execute(sql, params![device.0, peer]).map(drop)
    }
}
