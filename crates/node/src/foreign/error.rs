//! Errors about other networks.

use ourspace_protocol::{feed::state::StateError, foreign::Network, seams::social::SocialError};
use ourspace_store::StoreError;

use crate::{
    home::HomeError, identity::IdentityError, publishing::publish::PublishError,
    reading::read::ReadError, sync::services::Offline,
};

pub(crate) type Result<T, E = ForeignError> = std::result::Result<T, E>;

/// An operation on another network failed.
#[derive(Debug, thiserror::Error)]
pub enum ForeignError {
    /// It needs an account there.
    #[error("no {0} account is connected; connect one in Settings, or run `ourspace connect {key}`", key = .0.key())]
    NotConnected(Network),
    /// A Tor-only home connects only on request.
    #[error(
        "this is a Tor-only account, and connecting another account can reveal who you are; to connect through Tor anyway, add --over-tor"
    )]
    TorOnly,
    /// The network failed, or refused it.
    #[error("{0}: {1}")]
    Remote(Network, SocialError),
    /// The request cannot be fulfilled.
    #[error("{0}")]
    Refused(String),
    #[error(transparent)]
    Offline(#[from] Offline),
    /// The store or the user's feed failed.
    #[error(transparent)]
    Local(#[from] PublishError),
}

impl ForeignError {
    pub(crate) fn refused(why: impl Into<String>) -> Self {
        Self::Refused(why.into())
    }

    /// The message without the network's name.
    pub(crate) fn cause(&self) -> String {
        match self {
            Self::Remote(_, error) => error.to_string(),
            error => error.to_string(),
        }
    }

    /// The delay that the server asked for in milliseconds, up to a day.
    pub(crate) fn retry_after(&self) -> u64 {
        match self {
            Self::Remote(_, SocialError::Unavailable(_, Some(wait))) => {
                wait.as_secs().saturating_add(1).min(86_400) * 1000
            }
            _ => 0,
        }
    }
}

impl From<StoreError> for ForeignError {
    fn from(error: StoreError) -> Self {
        Self::Local(error.into())
    }
}

impl From<StateError> for ForeignError {
    fn from(error: StateError) -> Self {
        Self::Local(error.into())
    }
}

impl From<HomeError> for ForeignError {
    fn from(error: HomeError) -> Self {
        Self::Local(IdentityError::from(error).into())
    }
}

impl From<ReadError> for ForeignError {
    fn from(error: ReadError) -> Self {
        match error {
            ReadError::Home(error) => error.into(),
            ReadError::State(error) => error.into(),
        }
    }
}

impl From<ForeignError> for PublishError {
    fn from(error: ForeignError) -> Self {
        match error {
            ForeignError::Local(error) => error,
            error => Self::refused(error.to_string()),
        }
    }
}
