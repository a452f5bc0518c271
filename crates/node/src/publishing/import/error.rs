//! Import errors.

use ourspace_import::error::SourceError;
use ourspace_store::StoreError;

use crate::{
    home::HomeError,
    publishing::{attach::AttachError, publish::PublishError, site::folder::FileError},
};

/// An import failed. The data directory is unchanged.
#[derive(Debug, thiserror::Error)]
pub enum ImportError {
    /// The source cannot be read.
    #[error(transparent)]
    Source(#[from] SourceError),
    /// An exported feed does not match its record.
    #[error(
        "the exported feed does not match its signed record ({path}: {what}); nothing was imported: run `ourspace verify` on the folder to list the problems, or `ourspace export` again to fix them"
    )]
    NotAsSigned {
        /// The first mismatched file.
        path: String,
        /// A description of the mismatch.
        what: String,
    },
    /// An exported feed cannot be checked.
    #[error("{0}; nothing was imported")]
    Check(#[from] FileError),
    /// A file cannot be stored.
    #[error(transparent)]
    Attach(#[from] AttachError),
    /// The data directory cannot be accessed.
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The feed cannot be published.
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<StoreError> for ImportError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}
