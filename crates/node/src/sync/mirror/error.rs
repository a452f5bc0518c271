//! Mirroring errors and their attribution.

use ourspace_protocol::{
    account::Account,
    dag::{Cid, DagError},
    feed::{error::TreeError, state::StateError},
};
use ourspace_store::StoreError;

use crate::{
    home::HomeError,
    identity::orphaned_posts::AsideError,
    publishing::publish::PublishError,
    reading::sources::{Fault, SourceError},
};

/// Mirroring all or part of a feed failed. Data already stored is retained.
#[derive(Debug, thiserror::Error)]
pub enum MirrorError {
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The merged feed could not be published.
    #[error(transparent)]
    Publish(#[from] PublishError),
    /// Reading or rendering the stored feed failed.
    #[error(transparent)]
    Feed(#[from] TreeError),
    /// The account is not followed.
    #[error("you do not follow {0}, so it is not synced")]
    NotFollowed(Account),
    /// The account is on the deny-list.
    #[error("{0} is blocked")]
    DeniedAccount(Account),
    /// The account is the user's.
    #[error("that is your own account; use `ourspace delete` to delete individual posts")]
    Own,
    /// The file belongs to the user's feed.
    #[error(
        "this file is attached to your own posts; delete them with `ourspace delete` to remove it"
    )]
    OwnFile,
    /// A block of the feed's text is on the deny-list.
    #[error("data block {0} is blocked on this node")]
    Denied(Cid),
    /// The feed was forgotten or reset during the fetch.
    #[error(
        "the feed of {0} was reset during the sync and will be downloaded again from the start"
    )]
    Outdated(Account),
    /// The user has paused media downloads.
    #[error("media downloads are paused; run `ourspace mirror --resume` to resume them")]
    Paused,
    /// No queried provider had the block.
    #[error("none of the sources asked has block {0}; everything downloaded so far was kept")]
    Missing(Cid),
    /// The delta does not match its record. The sender is at fault.
    #[error("the received delta does not match the signed record")]
    NotTheDelta,
    /// The author signed a tree that is not a valid feed.
    #[error("{path}: {what}")]
    Refused {
        /// The path within the tree.
        path: String,
        /// A description of the problem.
        what: String,
    },
}

impl MirrorError {
    /// Whether the author signed the invalid data, so forwarding peers are not at fault and another
    /// copy will not help.
    #[must_use]
    pub fn is_the_authors(&self) -> bool {
        matches!(self, Self::Refused { .. })
    }

    pub(super) fn refused(path: &str, what: impl std::fmt::Display) -> Self {
        Self::Refused {
            path: path.to_owned(),
            what: what.to_string(),
        }
    }
}

impl From<StateError> for MirrorError {
    fn from(error: StateError) -> Self {
        Self::Feed(error.into())
    }
}

/// Converts a DAG error. Invalid blocks are the author's fault, unless the store failed.
pub(super) fn of_dag(path: &str, error: DagError) -> MirrorError {
    match error {
        DagError::Source(_) => MirrorError::Store(StoreError::Dag(error)),
        DagError::Absent(cid) => MirrorError::Missing(cid),
        error => MirrorError::refused(path, error),
    }
}

/// Like `of_dag`, for a store error on a tree built elsewhere.
pub(super) fn of_store(path: &str, error: StoreError) -> MirrorError {
    match error {
        StoreError::Dag(error) => of_dag(path, error),
        error => error.into(),
    }
}

/// Why a source file could not be read: a missing block or an error.
pub(super) enum Halt {
    Absent(Cid),
    Failed(MirrorError),
}

/// Classifies an error in the source file at `path`.
pub(super) fn halt(path: &str, fault: Fault<DagError>) -> Halt {
    match fault {
        Fault::Files(DagError::Absent(cid)) => Halt::Absent(cid),
        Fault::Files(error) => Halt::Failed(of_dag(path, error)),
        Fault::Source { path, error } => Halt::Failed(refused(&path, &error)),
    }
}

fn refused(path: &str, error: &SourceError) -> MirrorError {
    MirrorError::refused(path, error)
}

impl From<AsideError> for MirrorError {
    fn from(error: AsideError) -> Self {
        match error {
            AsideError::Store(error) => Self::Store(error),
            AsideError::Tree(error) => Self::Feed(error),
        }
    }
}
