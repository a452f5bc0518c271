//! Account creation errors.

use std::{io, path::PathBuf};

use ourspace_protocol::{account::Account, verify::Refusal};
use ourspace_store::StoreError;
use ourspace_wallet::{
    KeystoreError, device::DeviceError, elsewhere::ElsewhereError, successor::SuccessorError,
};

use crate::{home::HomeError, publishing::publish::PublishError};

/// An error while creating an account.
#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// The data directory already has an account.
    #[error("{} already contains the account {account}; run `ourspace whoami` to see it, or use --home DIR to choose another data directory", home.display())]
    Exists {
        /// The data directory.
        home: PathBuf,
        /// Its account.
        account: Account,
    },
    /// The path is not a directory, or contains unrelated files.
    #[error("{} {what}, so it cannot be used as a data directory; choose an empty or new folder with --home DIR", home.display())]
    NotAHome {
        /// The intended data directory.
        home: PathBuf,
        /// The reason it is unusable.
        what: &'static str,
    },
    /// The successor would be the account itself.
    #[error(
        "the successor phrase is the same as the recovery phrase; use a different one, or anyone with the recovery phrase has both"
    )]
    OwnSuccessor,
    #[error(transparent)]
    Home(#[from] HomeError),
    #[error(transparent)]
    Keystore(#[from] KeystoreError),
    #[error(transparent)]
    Device(#[from] DeviceError),
    #[error(transparent)]
    Successor(#[from] SuccessorError),
    /// A directory could not be created or moved.
    #[error("could not write {}: {source}", path.display())]
    Folder {
        /// The directory.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// The grant is invalid.
    #[error("the device authorization is not valid ({0}); check this computer's clock")]
    Refused(#[from] Refusal),
    /// The external wallet's response is invalid.
    #[error(transparent)]
    Elsewhere(#[from] ElsewhereError),
    /// A signature was supplied, but no grant is pending.
    #[error(
        "no device authorization is waiting for a signature; run `ourspace init --wallet ADDRESS` to create one"
    )]
    NothingPending,
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<StoreError> for InitError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}
