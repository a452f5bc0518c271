//! Log of changes authored on this device: posts, likes, deletions, profile and follows. Changes
//! synced from the account's other devices are not included.
//!
//! A revocation specifies which version of the feed is kept. This log identifies what this device
//! added to the older version that the revoker had not yet received.

use std::mem;

use ourspace_protocol::feed::{
    model::{Follows, Item, Profile, Tombstone},
    set::{Changes, merge_follows, merge_profiles},
};
use rusqlite::{Connection, params};
use serde::{Deserialize, Serialize};

use crate::{
    db::{reader::Reader, writer::Writer},
    error::StoreError,
};

/// Maximum log length. Only the tail of a larger import is retained.
const MAX_LOG_LEN: u32 = 4096;

/// One log entry: part of a change.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
struct Part {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    items: Vec<Item>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    tombstones: Vec<Tombstone>,
    #[serde(skip_serializing_if = "Option::is_none")]
    profile: Option<Profile>,
    #[serde(skip_serializing_if = "Follows::is_empty")]
    follows: Follows,
}

impl Writer<'_> {
    /// Logs a locally authored change; `profile` holds the fields that changed. For a deleted item,
    /// only the tombstone is retained.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn put_authored(
        &self,
        changes: &Changes,
        profile: Option<Profile>,
    ) -> Result<(), StoreError> {
        let mut forget = self
            .conn
            .prepare_cached("DELETE FROM authored WHERE item = ?")?;
        for dead in &changes.tombstones {
            forget.execute([dead.id.0])?;
        }
        let mut put = self
            .conn
            .prepare_cached("INSERT INTO authored (item, body) VALUES (?, ?)")?;
        let mut put = |item: Option<[u8; 10]>, part: &Part| -> Result<(), StoreError> {
            let body = serde_json::to_string(part).map_err(|error| damaged(&error))?;
            put.execute(params![item, body])?;
            Ok(())
        };
        let surplus = changes.items.len().saturating_sub(MAX_LOG_LEN as usize);
        for item in changes.items.iter().skip(surplus) {
            let part = Part {
                items: vec![item.clone()],
                ..Part::default()
            };
            put(Some(item.id.0), &part)?;
        }
        let rest = Part {
            items: Vec::new(),
            tombstones: changes.tombstones.clone(),
            profile,
            follows: changes.follows.clone(),
        };
        if !(rest.tombstones.is_empty() && rest.profile.is_none() && rest.follows.is_empty()) {
            put(None, &rest)?;
        }
        let mut thin = self.conn.prepare_cached(
            "DELETE FROM authored WHERE number <= (SELECT max(number) FROM authored) - ?",
        )?;
        thin.execute([MAX_LOG_LEN])?;
        Ok(())
    }

    /// Clears the log of authored changes.
    ///
    /// # Errors
    /// [`StoreError`] on a database error.
    pub fn forget_authored(&self) -> Result<(), StoreError> {
        self.conn.execute("DELETE FROM authored", [])?;
        Ok(())
    }

    /// All logged changes, merged into one.
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if the log cannot be parsed.
    pub fn authored(&self) -> Result<Changes, StoreError> {
        authored(self.conn)
    }
}

impl Reader<'_> {
    /// See [`Writer::authored`].
    ///
    /// # Errors
    /// [`StoreError::Damaged`] if the log cannot be parsed.
    pub fn authored(&self) -> Result<Changes, StoreError> {
        authored(self.conn()?)
    }
}

fn authored(conn: &Connection) -> Result<Changes, StoreError> {
    let mut find = conn.prepare_cached("SELECT body FROM authored ORDER BY number")?;
    let mut rows = find.query([])?;
    let mut all = Changes::default();
    while let Some(row) = rows.next()? {
        let body = row.get_ref(0)?.as_str().unwrap_or_default();
        let part: Part = serde_json::from_str(body).map_err(|error| damaged(&error))?;
        all.items.extend(part.items);
        all.tombstones.extend(part.tombstones);
        all.profile = match (all.profile.take(), part.profile) {
            (Some(before), Some(after)) => Some(merge_profiles(before, after)),
            (one, other) => one.or(other),
        };
        all.follows = merge_follows(mem::take(&mut all.follows), part.follows);
    }
    Ok(all)
}

fn damaged(error: &serde_json::Error) -> StoreError {
    StoreError::damaged(format!("local publishing history ({error})"))
}
