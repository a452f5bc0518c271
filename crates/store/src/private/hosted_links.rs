//! On a mirror: its users' invitation links, and the log of each.

use ourspace_protocol::{account::Account, host::invitation::LinkId, time::Millis};
use rusqlite::params;
use serde::{Serialize, de::DeserializeOwned};

use super::{Private, documents::to_json, json};
use crate::{error::StoreError, tables::columns::instant};

type Result<T> = std::result::Result<T, StoreError>;

impl Private<'_> {
    pub fn hosted_link<T: DeserializeOwned>(&self, id: &LinkId) -> Result<Option<T>> {
        let sql = "SELECT state FROM hosted_link WHERE id = ?";
        self.one(sql, [id], |row| json(row, 0))
    }

    /// An issuer's links, in the order of their creation.
    pub fn hosted_links<T: DeserializeOwned>(&self, issuer: Account) -> Result<Vec<T>> {
        let sql = "SELECT state FROM hosted_link WHERE issuer = ? ORDER BY rowid";
        self.all(sql, [issuer.0], |row| json(row, 0))
    }

    /// Stores a link, which is kept until `ends`. Of an existing one, only the state changes.
    pub fn put_hosted_link(
        &self,
        id: &LinkId,
        issuer: Account,
        ends: Millis,
        state: &impl Serialize,
    ) -> Result<()> {
        self.execute(
            "INSERT INTO hosted_link VALUES (?1, ?2, ?3, 0, ?4) ON CONFLICT DO UPDATE SET state = ?4",
            params![id, issuer.0, instant(ends)?, to_json(state, "hosted_link")?],
        )
        .map(drop)
    }

    pub fn remove_hosted_link(&self, id: &LinkId) -> Result<()> {
        self.execute("DELETE FROM hosted_link WHERE id = ?", [id])
            .map(drop)
    }

    pub fn remove_hosted_links(&self, issuer: Account) -> Result<()> {
        self.execute("DELETE FROM hosted_link WHERE issuer = ?", [issuer.0])
            .map(drop)
    }

    pub fn remove_ended_links(&self, now: Millis) -> Result<()> {
        self.execute("DELETE FROM hosted_link WHERE ends < ?", [instant(now)?])
            .map(drop)
    }
}
