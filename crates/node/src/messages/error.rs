//! Errors of messages and contacts.

use ourspace_e2ee::chat::{MAX_FILE, MAX_TEXT, SMALL_FILE};
use ourspace_media::MediaError;
use ourspace_protocol::{account::Account, tox::ToxError};
use ourspace_store::StoreError;

use crate::{friends::FriendError, home::HomeError, read::ReadError};

/// A message or a change to the contacts was refused. Nothing was stored.
#[derive(Debug, thiserror::Error)]
pub enum MessageError {
    /// The text is blank.
    #[error("the message is empty")]
    Empty,
    /// The text is over the limit.
    #[error("the message is too long ({0} bytes, limit {MAX_TEXT}); split it into several")]
    TooLong(usize),
    /// The file has no bytes.
    #[error("the file is empty")]
    EmptyFile,
    /// The file is over the limit.
    #[error("the file is too large (limit {} GiB)", MAX_FILE >> 30)]
    FileTooLarge,
    /// The file would need Tox.
    #[error("the file is too large for Tor-only mode (limit {} MiB)", SMALL_FILE >> 20)]
    FileNeedsTox,
    /// The metadata of a photo could not be removed.
    #[error("could not remove the photo's metadata, but you can send it as the original: {0}")]
    Photo(MediaError),
    /// The file has not been downloaded.
    #[error("this file is not on this device; see `ourspace message download`")]
    NotDownloaded,
    /// The user's own account or Tox ID, or a web feed.
    #[error("messages can only be sent to another account or Tox ID")]
    NotAPerson,
    /// The account is blocked.
    #[error("{0} is blocked; run `ourspace purge {0} --undo` to unblock it")]
    Blocked(Account),
    /// No such contact or message.
    #[error("no such contact or message; see `ourspace message contacts`")]
    NotFound,
    /// See [`ToxError`].
    #[error(transparent)]
    Tox(#[from] ToxError),
    /// The text names no account.
    #[error("{0}")]
    Target(String),
    /// The store failed.
    #[error(transparent)]
    Read(#[from] ReadError),
    /// Encrypting or publishing failed.
    #[error(transparent)]
    Publish(#[from] FriendError),
}

impl From<StoreError> for MessageError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

impl From<std::io::Error> for MessageError {
    fn from(source: std::io::Error) -> Self {
        let (doing, path) = ("read or write", "the file of a message".into());
        StoreError::File {
            doing,
            path,
            source,
        }
        .into()
    }
}

impl From<HomeError> for MessageError {
    fn from(error: HomeError) -> Self {
        Self::Read(error.into())
    }
}
