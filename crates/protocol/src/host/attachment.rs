//! The messages that keep the files of a user's conversations beside their backups (spec 15.13).

use serde::{Deserialize, Serialize};

use super::Blob;

/// The most IDs in one request or response.
pub const PAGE: usize = 4_000;
/// The most attachments that a mirror keeps for a user.
pub const MAX_ATTACHMENTS: usize = 100_000;

/// An attachment's ID: an opaque name, and the size of the ciphertext.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(try_from = "Blob", into = "Blob")]
pub struct AttachmentId {
    pub name: [u8; 16],
    pub size: u32,
}

impl TryFrom<Blob> for AttachmentId {
    type Error = &'static str;

    fn try_from(blob: Blob) -> Result<Self, Self::Error> {
        let parse = || {
            let (name, size) = blob.0.split_first_chunk()?;
            Some(Self {
                name: *name,
                size: u32::from_be_bytes(size.try_into().ok()?),
            })
        };
        parse().ok_or("an attachment's ID has 20 bytes")
    }
}

impl From<AttachmentId> for Blob {
    fn from(id: AttachmentId) -> Self {
        Self([&id.name[..], &id.size.to_be_bytes()].concat())
    }
}

/// What a device does with the attachments on its mirror.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Operation {
    /// Returns a page of the IDs of completely uploaded attachments.
    List {
        after: Option<AttachmentId>,
    },
    /// Writes a part if it extends the file without a gap, and returns the new length.
    Put {
        id: AttachmentId,
        offset: u32,
        data: Blob,
    },
    /// Returns a part.
    Get {
        id: AttachmentId,
        offset: u32,
    },
    Delete(Vec<AttachmentId>),
}
