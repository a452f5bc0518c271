//! Unpublished articles and their images.

use ourspace_protocol::feed::model::ItemId;
use rusqlite::{Row, params};
use serde::{Serialize, de::DeserializeOwned};

use super::Private;
use crate::error::StoreError;

fn state<T: DeserializeOwned>(row: &Row<'_>) -> Result<T, StoreError> {
    serde_json::from_str(&row.get::<_, String>(0)?).map_err(|_| StoreError::damaged("draft"))
}

impl Private<'_> {
    /// All drafts.
    pub fn drafts<T: DeserializeOwned>(&self) -> Result<Vec<T>, StoreError> {
        self.all("SELECT state FROM draft", [], state)
    }

    /// One draft.
    pub fn draft<T: DeserializeOwned>(&self, id: ItemId) -> Result<Option<T>, StoreError> {
        Ok(self
            .all("SELECT state FROM draft WHERE id = ?", [id.0], state)?
            .pop())
    }

    /// Adds or replaces a draft.
    pub fn put_draft(&self, id: ItemId, draft: &impl Serialize) -> Result<(), StoreError> {
        let state = serde_json::to_string(draft).map_err(|_| StoreError::damaged("draft"))?;
        self.execute(
            "INSERT OR REPLACE INTO draft VALUES (?, ?)",
            params![id.0, state],
        )
        .map(drop)
    }

    /// Deletes a draft and its images. False if there was none.
    pub fn delete_draft(&self, id: ItemId) -> Result<bool, StoreError> {
        self.execute("DELETE FROM draft_image WHERE draft = ?", [id.0])?;
        Ok(self.execute("DELETE FROM draft WHERE id = ?", [id.0])? > 0)
    }

    /// The names of a draft's images.
    pub fn draft_images(&self, id: ItemId) -> Result<Vec<String>, StoreError> {
        self.all(
            "SELECT name FROM draft_image WHERE draft = ?",
            [id.0],
            |row| Ok(row.get(0)?),
        )
    }

    /// An image of a draft.
    pub fn draft_image(&self, id: ItemId, name: &str) -> Result<Option<Vec<u8>>, StoreError> {
        let sql = "SELECT bytes FROM draft_image WHERE draft = ? AND name = ?";
        Ok(self
            .all(sql, params![id.0, name], |row| Ok(row.get(0)?))?
            .pop())
    }

    /// Adds an image to a draft, or removes it.
    pub fn set_draft_image(
        &self,
        id: ItemId,
        name: &str,
        bytes: Option<&[u8]>,
    ) -> Result<(), StoreError> {
        match bytes {
            Some(bytes) => self.execute(
                "INSERT OR IGNORE INTO draft_image VALUES (?, ?, ?)",
                params![id.0, name, bytes],
            ),
            None => self.execute(
                "DELETE FROM draft_image WHERE draft = ? AND name = ?",
                params![id.0, name],
            ),
        }
        .map(drop)
    }
}
