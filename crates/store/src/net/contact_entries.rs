//! The contact entries that this node stores for others, in the network cache.

use std::sync::Arc;

use ourspace_protocol::seams::DhtStore;
use rusqlite::{Params, params};

use super::network::NetworkStore;

/// The [`DhtStore`] of the contact DHT. An entry that cannot be written is lost at the next
/// restart, and other nodes still have it.
#[derive(Debug)]
pub struct ContactEntryStore(pub Arc<NetworkStore>);

impl ContactEntryStore {
    fn execute(&self, sql: &str, params: impl Params) {
        let conn = self.0.conn();
        if let Err(error) = conn
            .prepare_cached(sql)
            .and_then(|mut change| change.execute(params))
        {
            tracing::warn!(%error, "could not update the saved contact entries");
        }
    }
}

impl DhtStore for ContactEntryStore {
    fn put(&self, id: &[u8; 32], value: &[u8]) {
        self.execute(
            "INSERT OR REPLACE INTO contact_entry VALUES (?, ?)",
            params![id, value],
        );
    }

    fn remove(&self, id: &[u8; 32]) {
        self.execute("DELETE FROM contact_entry WHERE id = ?", [id]);
    }

    fn load(&self) -> Vec<([u8; 32], Vec<u8>)> {
        let conn = self.0.conn();
        let rows = conn
            .prepare("SELECT id, value FROM contact_entry")
            .and_then(|mut find| {
                find.query_map([], |row| Ok((row.get(0)?, row.get(1)?)))?
                    .collect()
            });
        rows.unwrap_or_else(|error| {
            tracing::warn!(%error, "could not load the saved contact entries");
            Vec::new()
        })
    }
}
