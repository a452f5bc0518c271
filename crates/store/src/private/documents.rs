//! Small tables that hold one JSON document for each ID.

use rusqlite::params;
use serde::{Serialize, de::DeserializeOwned};

use super::{Private, json};
use crate::error::StoreError;

type Result<T> = std::result::Result<T, StoreError>;

/// A type that has such a table.
pub trait Document: Serialize + DeserializeOwned {
    /// The table's name. Its columns are `id` and `state`.
    const TABLE: &'static str;

    fn id(&self) -> [u8; 32];
}

pub(super) fn to_json(value: &impl Serialize, table: &str) -> Result<String> {
    serde_json::to_string(value)
        .map_err(|error| StoreError::damaged(format!("a row of {table} ({error})")))
}

impl Private<'_> {
    pub fn documents<T: Document>(&self) -> Result<Vec<T>> {
        let sql = format!("SELECT state FROM {}", T::TABLE);
        self.all(&sql, [], |row| json(row, 0))
    }

    pub fn document<T: Document>(&self, id: &[u8; 32]) -> Result<Option<T>> {
        let sql = format!("SELECT state FROM {} WHERE id = ?", T::TABLE);
        self.one(&sql, [id], |row| json(row, 0))
    }

    /// Stores a document. An unchanged one causes no write.
    pub fn put_document<T: Document>(&self, one: &T) -> Result<()> {
        let sql = format!(
            "INSERT INTO {} VALUES (?1, ?2) ON CONFLICT DO UPDATE SET state = ?2 WHERE state <> ?2",
            T::TABLE
        );
        self.execute(&sql, params![one.id(), to_json(one, T::TABLE)?])
            .map(drop)
    }

    pub fn remove_document<T: Document>(&self, id: &[u8; 32]) -> Result<()> {
        let sql = format!("DELETE FROM {} WHERE id = ?", T::TABLE);
        self.execute(&sql, [id]).map(drop)
    }
}
