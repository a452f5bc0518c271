//! The local signing identity: the device key and the grant that authorizes it.
//!
//! Five child modules decide what this device may sign, and who gets its keys (decision 0048):
//!
//! - `device_trust` tracks which of the user's devices are approved. `people::friends::own_state`
//!   and `messages::outbox` ask it what each may read.
//! - `successors` checks claims against the commitment that the store pinned with an account's
//!   first grant, and suspends the account. Claims arrive in notices and from peers
//!   (`p2p::task::successions`).
//! - `vault` is the state of one more recipient of `people::friends::own_state` (`e2ee::vault`).
//! - `forks` recognizes the records that another copy of this data directory has signed.
//! - `restore_guard` makes a restored data directory look for newer posts before it signs with an
//!   old key.

pub(crate) mod alerts;
pub(crate) mod device_trust;
pub(crate) mod forks;
pub(crate) mod late_work;
pub(crate) mod new_grants;
pub mod orphaned_posts;
pub(crate) mod provenance;
pub mod recover;
pub mod restore_guard;
pub(crate) mod successors;
pub(crate) mod vault;

use std::path::PathBuf;

use ourspace_protocol::{account::Account, grant::SignedGrant, time::Millis, verify::Verified};
use ourspace_store::StoreError;
use ourspace_wallet::{SecretKey, device};

use crate::home::{Home, HomeError};

/// How long before expiry a grant is due for renewal, in milliseconds (30 days).
pub const RENEW_AHEAD: Millis = 30 * 24 * 60 * 60 * 1000;

/// Why this machine cannot sign.
#[derive(Debug, thiserror::Error)]
pub enum IdentityError {
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The device key cannot be read.
    #[error(transparent)]
    Device(#[from] device::DeviceError),
    /// The device key is missing.
    #[error(
        "cannot publish because the device key {} is missing; restore a backup (`ourspace --home DIR restore FILE`), or set up a new data directory with your recovery phrase (`ourspace --home DIR init --mnemonic -`) or by linking it from another device (`ourspace --home DIR device join`)",
        .0.display()
    )]
    NoDeviceKey(PathBuf),
    /// The wallet has not authorized this device yet.
    #[error(
        "this device cannot publish yet because the wallet has not signed its authorization; run `ourspace status` to see what is missing"
    )]
    NoGrant,
}

impl From<StoreError> for IdentityError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

/// This machine's device key with its grant.
#[derive(Debug)]
pub struct Identity {
    /// The account it publishes for.
    pub account: Account,
    /// The device key.
    pub device: SecretKey,
    /// The wallet's authorization of the device key.
    pub grant: Verified<SignedGrant>,
}

impl Identity {
    /// Loads the identity from a data directory.
    ///
    /// # Errors
    /// [`IdentityError`], whose message explains the fix.
    pub fn load(home: &Home) -> Result<Self, IdentityError> {
        let account = home.account()?;
        let device = device_key_of(home)?;
        let grant = grant_of(home, account, device.address())?.ok_or(IdentityError::NoGrant)?;
        Ok(Self {
            account,
            device,
            grant,
        })
    }
}

/// Loads the device key of an initialized data directory.
///
/// # Errors
/// [`IdentityError::NoDeviceKey`], [`IdentityError::Device`].
pub(crate) fn device_key_of(home: &Home) -> Result<SecretKey, IdentityError> {
    let path = home.device_path();
    device::load(&path).map_err(|error| match error {
        device::DeviceError::File(error) if error.is_not_found() => {
            IdentityError::NoDeviceKey(path)
        }
        other => other.into(),
    })
}

/// Returns a device's newest grant, if any.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn grant_of(
    home: &Home,
    account: Account,
    device: Account,
) -> Result<Option<Verified<SignedGrant>>, StoreError> {
    let grants = home.store().read()?.grants(account)?;
    let mut own = grants
        .into_iter()
        .filter(|grant| grant.get().grant.device == device);
    Ok(own.next())
}
