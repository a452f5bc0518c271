//! Typed key-value store for small settings.

use serde::{Serialize, de::DeserializeOwned};

use crate::{
    db::{reader::Reader, writer::Writer},
    error::StoreError,
    tables::values::{get, put, under},
};

impl Reader<'_> {
    /// Reads a setting. A name's prefix before the dot identifies the crate that owns it.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if the value has a different type.
    pub fn setting<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, StoreError> {
        get(self.conn()?, name)
    }

    /// All values whose names start with `prefix`, in the order of their names.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when one is of another type.
    pub fn settings_under<T: DeserializeOwned>(&self, prefix: &str) -> Result<Vec<T>, StoreError> {
        under(self.conn()?, prefix)
    }
}

impl Writer<'_> {
    /// Reads a setting.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if the value has a different type.
    pub fn setting<T: DeserializeOwned>(&self, name: &str) -> Result<Option<T>, StoreError> {
        get(self.conn, name)
    }

    /// All values whose names start with `prefix`, in the order of their names.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] when one is of another type.
    pub fn settings_under<T: DeserializeOwned>(&self, prefix: &str) -> Result<Vec<T>, StoreError> {
        under(self.conn, prefix)
    }

    /// The number of settings whose names start with `prefix`.
    pub fn count_settings(&self, prefix: &str) -> Result<u32, StoreError> {
        let sql = "SELECT count(*) FROM setting WHERE name >= ?1 AND name < ?1 || char(1114111)";
        Ok(self.conn.query_row(sql, [prefix], |row| row.get(0))?)
    }

    /// Writes a setting. Never use this for secrets.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_setting<T: Serialize>(&self, name: &str, value: &T) -> Result<(), StoreError> {
        put(self.conn, name, value)
    }

    /// Removes a setting.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn remove_setting(&self, name: &str) -> Result<(), StoreError> {
        self.conn
            .execute("DELETE FROM setting WHERE name = ?", [name])?;
        Ok(())
    }
}
