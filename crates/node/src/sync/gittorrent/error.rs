//! GitTorrent's errors.

use std::io;

use ourspace_platform::task::spawn_blocking;
use ourspace_protocol::{
    account::Account,
    dag::DagError,
    feed::{error::TreeError, state::StateError},
    gittorrent::Invalid,
    seams::SignerError,
};
use ourspace_store::StoreError;

use crate::{home::HomeError, identity::IdentityError, sync::mirror::MirrorError};

/// A GitTorrent operation failed.
#[derive(Debug, thiserror::Error)]
pub enum GitTorrentError {
    /// The history breaks a rule. Its author signed it that way.
    #[error("the history was rejected: {0}")]
    Invalid(#[from] Invalid),
    /// The downloaded bytes are not those in the manifest.
    #[error("a seeder sent data that does not match the signed list of packs")]
    Mismatch,
    /// No seeder answered.
    #[error(
        "no seeder of {0} was found; the account may not have GitTorrent on, or its node and its \
         followers may be offline or unreachable"
    )]
    NoSeeder(Account),
    /// Seeders answered, but did not send the data.
    #[error("the seeders stopped sending data; try again later")]
    Stalled,
    /// The history is too large for the storage limits.
    #[error("the history needs {needed} bytes, but the storage limits leave {free}")]
    Quota {
        /// Its size.
        needed: u64,
        /// What it may use.
        free: u64,
    },
    /// The history has content that was deleted, revoked or blocked, or its author has withdrawn it.
    #[error("the history was withdrawn, or contains deleted or blocked content, so it is not kept")]
    Withdrawn,
    /// The data directory is Tor-only.
    #[error("this data directory is Tor-only, and BitTorrent would reveal your IP address")]
    TorOnly,
    /// No node seeds.
    #[error("this needs a running node (`ourspace`) with GitTorrent on (`ourspace gittorrent on`)")]
    Off,
    /// What was asked for cannot be seeded. The text is for users.
    #[error("{0}")]
    Unavailable(String),
    /// A file failed.
    #[error("could not read or write GitTorrent's files: {0}")]
    Io(#[from] io::Error),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Home(#[from] HomeError),
    /// This device cannot sign.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// Signing failed.
    #[error(transparent)]
    Signer(#[from] SignerError),
    /// The feed could not be rendered.
    #[error(transparent)]
    Tree(#[from] TreeError),
    /// The feed could not be stored.
    #[error(transparent)]
    Mirror(#[from] MirrorError),
}

pub(super) type Result<T, E = GitTorrentError> = std::result::Result<T, E>;

impl From<StateError> for GitTorrentError {
    fn from(error: StateError) -> Self {
        Self::Tree(error.into())
    }
}

impl From<DagError> for GitTorrentError {
    fn from(error: DagError) -> Self {
        Self::Store(StoreError::Dag(error))
    }
}

pub(super) fn invalid(reason: impl Into<String>) -> GitTorrentError {
    Invalid(reason.into()).into()
}

/// Runs work that blocks on the disk or the processor.
pub(super) async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T> + Send + 'static,
) -> Result<T> {
    let done = spawn_blocking(work).await;
    done.map_err(io::Error::other)?
}
