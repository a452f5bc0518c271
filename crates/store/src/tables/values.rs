//! The settings table: JSON values keyed by name.

use rusqlite::{Connection, OptionalExtension, params};
use serde::{Serialize, de::DeserializeOwned};

use crate::error::StoreError;

pub(crate) const UNDER: &str =
    "SELECT name, value FROM setting WHERE name >= ?1 AND name < ?1 || char(1114111) ORDER BY name";

pub(crate) fn get<T: DeserializeOwned>(
    conn: &Connection,
    name: &str,
) -> Result<Option<T>, StoreError> {
    let mut find = conn.prepare_cached("SELECT value FROM setting WHERE name = ?")?;
    let value: Option<String> = find.query_row([name], |row| row.get(0)).optional()?;
    value
        .map(|value| serde_json::from_str(&value))
        .transpose()
        .map_err(|error| StoreError::damaged(format!("setting {name} ({error})")))
}

/// The values whose names start with an ASCII `prefix`, in the order of their names.
pub(crate) fn under<T: DeserializeOwned>(
    conn: &Connection,
    prefix: &str,
) -> Result<Vec<T>, StoreError> {
    let mut find = conn.prepare_cached(UNDER)?;
    let rows = find.query_map([prefix], |row| Ok((row.get(0)?, row.get(1)?)))?;
    rows.map(|row| {
        let (name, value): (String, String) = row?;
        serde_json::from_str(&value)
            .map_err(|error| StoreError::damaged(format!("setting {name} ({error})")))
    })
    .collect()
}

pub(crate) fn put<T: Serialize>(
    conn: &Connection,
    name: &str,
    value: &T,
) -> Result<(), StoreError> {
    put_json(conn, name, value).map(drop)
}

/// Returns the JSON that it has stored.
pub(crate) fn put_json<T: Serialize>(
    conn: &Connection,
    name: &str,
    value: &T,
) -> Result<String, StoreError> {
    let value = serde_json::to_string(value)
        .map_err(|error| StoreError::damaged(format!("setting {name} ({error})")))?;
    let mut put = conn.prepare_cached(
        "INSERT INTO setting (name, value) VALUES (?1, ?2) ON CONFLICT DO UPDATE SET value = ?2",
    )?;
    put.execute(params![name, value])?;
    Ok(value)
}
