//! Records how the account was set up on this device, which determines where its key is and how to
//! renew a grant.

use ourspace_protocol::account::Account;
use ourspace_store::{StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::home::Home;

/// The setting key. Absent in older data directories.
const ORIGIN: &str = "node.origin";

/// How the account was set up on this device.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Origin {
    /// The account key was stored in this data directory.
    Here,
    /// An external wallet signed the grant.
    Elsewhere,
    /// This device was linked by another device or by the account's wallet.
    Joined,
}

/// Records the origin in the transaction that creates the account.
pub(crate) fn put_origin(writer: &Writer<'_>, origin: Origin) -> Result<(), StoreError> {
    writer.put_setting(ORIGIN, &origin)
}

/// The account's origin, or `None` if an older version created the data directory.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn origin(home: &Home) -> Result<Option<Origin>, StoreError> {
    home.store().read()?.setting(ORIGIN)
}

/// User-facing instructions for renewing the grant of `device` from this data directory.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn way_to_renew(home: &Home, device: Account) -> Result<String, StoreError> {
    if home.keystore_path().exists() {
        return Ok("renew it with `ourspace device renew`".to_owned());
    }
    Ok(match origin(home)? {
        Some(Origin::Joined) => format!(
            "renew it by running `ourspace device renew {device}` on the device that has the \
             account key, then `ourspace device join --answer ANSWER` here"
        ),
        Some(Origin::Here) => format!(
            "restore the missing account key ({}) from a backup, then renew with `ourspace device \
             renew`",
            home.keystore_path().display()
        ),
        Some(Origin::Elsewhere) | None => {
            "renew it with `ourspace device renew`, which prints the message for your wallet to sign"
                .to_owned()
        }
    })
}
