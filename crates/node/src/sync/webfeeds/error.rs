//! Web feed errors.

use ourspace_protocol::{
    account::Account,
    feed::{error::TreeError, state::StateError},
};
use ourspace_store::StoreError;

use crate::{
    home::HomeError,
    identity::IdentityError,
    publishing::{attach::AttachError, publish::PublishError},
    sync::mirror::MirrorError,
};

/// A web feed operation failed; nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum WebFeedError {
    /// The URL is invalid.
    #[error(
        "{0} is not a valid web feed URL; use one that starts with https:// or http://, and in a password write / as %2F, ? as %3F and # as %23"
    )]
    Address(String),
    /// The host is on a private network, and access was not enabled.
    #[error(
        "{0} is on a private network, which is not accessed by default; follow it with --private to allow this"
    )]
    Private(String),
    /// A feed on a private network cannot be followed publicly.
    #[error("{0} is on a private network, so you cannot follow it publicly; omit --public")]
    Secret(String),
    /// The feed is not followed.
    #[error("you do not follow {0}")]
    Unknown(String),
    /// Its account is on the deny-list.
    #[error("{0} is blocked; run `ourspace purge {0} --undo` to unblock it")]
    Denied(Account),
    /// The public follow list could not be updated.
    #[error(transparent)]
    Publish(#[from] PublishError),
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// Reading or updating the stored feed failed.
    #[error(transparent)]
    Feed(#[from] TreeError),
    /// Space could not be freed for an episode.
    #[error(transparent)]
    Room(#[from] MirrorError),
    /// An episode could not be stored.
    #[error(transparent)]
    Attach(#[from] AttachError),
}

impl From<StateError> for WebFeedError {
    fn from(error: StateError) -> Self {
        Self::Feed(error.into())
    }
}

impl From<IdentityError> for WebFeedError {
    fn from(error: IdentityError) -> Self {
        Self::Publish(error.into())
    }
}
