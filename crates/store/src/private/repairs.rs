//! The one-time repairs that a migrated database still needs.

use super::Private;
use crate::StoreError;

impl Private<'_> {
    /// Whether the repair with this name has yet to be done.
    pub fn needs_repair(&self, name: &str) -> Result<bool, StoreError> {
        let sql = "SELECT 1 FROM pending_repair WHERE name = ?";
        Ok(self.one(sql, [name], |_| Ok(()))?.is_some())
    }

    /// Records that a repair is done.
    pub fn end_repair(&self, name: &str) -> Result<(), StoreError> {
        self.execute("DELETE FROM pending_repair WHERE name = ?", [name])
            .map(drop)
    }
}
