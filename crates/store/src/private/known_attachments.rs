//! The message attachments that this data directory has had, for each mirror.
//!
//! It deletes no others there, because they belong to the backups of other devices.

use std::collections::BTreeSet;

use ourspace_protocol::host::{Blob, attachment::AttachmentId};

use super::Private;
use crate::error::StoreError;

impl Private<'_> {
    pub fn known_attachments(&self, mirror: &str) -> Result<BTreeSet<AttachmentId>, StoreError> {
        let sql = "SELECT id FROM known_attachment WHERE mirror = ?";
        let ids = self.all(sql, [mirror], |row| {
            Blob::try_from(row.get::<_, String>(0)?)
                .ok()
                .and_then(|blob| AttachmentId::try_from(blob).ok())
                .ok_or_else(|| StoreError::damaged("an attachment's ID".to_owned()))
        })?;
        Ok(ids.into_iter().collect())
    }

    pub fn set_known_attachment(
        &self,
        mirror: &str,
        id: AttachmentId,
        is_known: bool,
    ) -> Result<(), StoreError> {
        let sql = match is_known {
            true => "INSERT OR IGNORE INTO known_attachment VALUES (?, ?)",
            false => "DELETE FROM known_attachment WHERE mirror = ? AND id = ?",
        };
        self.execute(sql, [mirror, &String::from(Blob::from(id))])
            .map(drop)
    }
}
