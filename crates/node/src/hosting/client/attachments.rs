//! The files of messages that belong with this device's backup, and how far each mirror has them (spec 15.13).

use std::collections::BTreeMap;

use ourspace_e2ee::{
    Key,
    chat::SMALL_FILE,
    file::{Cipher, encrypted_size},
};
use ourspace_protocol::{
    account::Account, hash::sha256, host::attachment::AttachmentId, time::Millis,
};
use ourspace_store::{FileState, Reader, StoreError, StoredMessage, Writer};
use serde::{Deserialize, Serialize};

use crate::recovery::backup::ATTACHMENT_PROGRESS;

/// A message's file, as a mirror stores it.
pub(crate) struct Attachment {
    pub(crate) id: AttachmentId,
    /// Its key is not the message's, or the mirror could match it with the file in the sender's feed.
    pub(crate) cipher: Cipher,
    pub(crate) message: StoredMessage,
}

impl Attachment {
    fn of(message: StoredMessage, own: Account) -> Option<Self> {
        let file = message.body.file()?;
        let secret = file.secret.as_ref()?;
        let key = sha256(
            &[
                &b"ourspace/attachment/1\n"[..],
                &own.0,
                &secret.cid.to_bytes(),
                &secret.key.0,
                &file.size.to_be_bytes(),
            ]
            .concat(),
        );
        Some(Self {
            id: AttachmentId {
                name: *sha256(&key).first_chunk()?,
                size: encrypted_size(file.size).try_into().ok()?,
            },
            cipher: Cipher {
                key: Key(key),
                size: file.size,
            },
            message,
        })
    }

    /// All of them, downloaded or not, newest first.
    pub(crate) fn all(reader: &Reader<'_>, own: Account) -> Result<Vec<Self>, StoreError> {
        let messages = reader.private()?.lasting_files(SMALL_FILE)?;
        Ok(messages
            .into_iter()
            .filter_map(|one| Self::of(one, own))
            .collect())
    }
}

/// Whether this device has had a message's file or wants it, but lacks it.
pub(crate) fn is_missing(reader: &Reader<'_>, message: &StoredMessage) -> Result<bool, StoreError> {
    let file = message
        .body
        .file()
        .filter(|file| matches!(file.state, FileState::Stored | FileState::Wanted));
    match file.and_then(|file| file.secret.as_ref()) {
        Some(secret) => {
            Ok(!reader.private()?.has_file(secret.cid)? && !reader.denies(&secret.cid)?)
        }
        None => Ok(false),
    }
}

/// The outcome of the last comparison with a mirror. One follows each backup, and each increment with a file.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// The date of that backup.
    pub(crate) backup: Option<Millis>,
    /// The files for which the mirror has no room.
    pub(crate) skipped: u32,
    /// The files that the mirror has and this device lacks; `None` until they are counted.
    pub(crate) unrestored: Option<u32>,
    /// Why it did not finish.
    pub(crate) problem: Option<String>,
    #[serde(skip)]
    pub(crate) is_outdated: bool,
}

impl Progress {
    /// `backup` is the date of the last of those.
    pub(super) fn load(
        reader: &Reader<'_>,
        peer: &str,
        backup: Option<Millis>,
    ) -> Result<Self, StoreError> {
        let mut all: BTreeMap<String, Self> =
            reader.setting(ATTACHMENT_PROGRESS)?.unwrap_or_default();
        let stored = all.remove(peer);
        Ok(Self {
            is_outdated: stored.as_ref().is_none_or(|one| one.backup != backup),
            ..stored.unwrap_or_default()
        })
    }

    pub(crate) fn is_done(&self) -> bool {
        !self.is_outdated && self.problem.is_none()
    }

    /// Whether the mirror may have files that this device lacks.
    pub(super) fn is_restoring(&self, reader: &Reader<'_>) -> Result<bool, StoreError> {
        match self.unrestored {
            Some(count) => Ok(count > 0),
            None if self.is_done() => Ok(false),
            None => reader
                .private()?
                .lasting_files(SMALL_FILE)?
                .iter()
                .try_fold(false, |found, one| Ok(found || is_missing(reader, one)?)),
        }
    }

    pub(crate) fn save(self, writer: &Writer<'_>, peer: &str) -> Result<(), StoreError> {
        let mut all: BTreeMap<String, Self> =
            writer.setting(ATTACHMENT_PROGRESS)?.unwrap_or_default();
        all.insert(peer.to_owned(), self);
        writer.put_setting(ATTACHMENT_PROGRESS, &all)
    }
}
