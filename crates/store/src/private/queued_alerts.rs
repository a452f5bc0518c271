//! On a mirror: the delivery state of its users' alerts, by user and destination.

use ourspace_protocol::account::Account;
use rusqlite::params;
use serde::{Serialize, de::DeserializeOwned};

use super::{Private, documents::to_json, json};
use crate::error::StoreError;

type Result<T> = std::result::Result<T, StoreError>;

impl Private<'_> {
    pub fn queued_alerts<T: DeserializeOwned>(&self) -> Result<Vec<T>> {
        self.all("SELECT state FROM queued_alert", [], |row| json(row, 0))
    }

    pub fn queued_alert<T: DeserializeOwned>(&self, user: Account, url: &str) -> Result<Option<T>> {
        let sql = "SELECT state FROM queued_alert WHERE user = ? AND url = ?";
        self.one(sql, params![user.0, url], |row| json(row, 0))
    }

    pub fn put_queued_alert(&self, user: Account, url: &str, state: &impl Serialize) -> Result<()> {
        let state = to_json(state, "queued_alert")?;
        let sql = "REPLACE INTO queued_alert VALUES (?, ?, ?)";
        self.execute(sql, params![user.0, url, state]).map(drop)
    }

    pub fn remove_queued_alert(&self, user: Account, url: &str) -> Result<()> {
        let sql = "DELETE FROM queued_alert WHERE user = ? AND url = ?";
        self.execute(sql, params![user.0, url]).map(drop)
    }
}
