//! The key that authenticates invitations. A new key revokes all of them.

use std::hash::{BuildHasher as _, RandomState};

use ourspace_protocol::tox::Peer;
use ourspace_store::{Private, StoreError, Writer};
use ourspace_wallet::SecretKey;
use zeroize::Zeroizing;

const SALT: &str = "invitation.salt";

/// The key that tags this device's invitations to be friends, or that tagged a group's links in release 0.4.0.
pub(crate) fn key(
    private: Private<'_>,
    device: &SecretKey,
    group: Option<Peer>,
) -> Result<Zeroizing<[u8; 32]>, StoreError> {
    let name = group.map_or_else(|| format!("{SALT}/friends"), |id| format!("{SALT}/{id}"));
    let shared: u64 = private.setting(SALT)?.unwrap_or(0);
    // This salt is no longer changed, but the open invitations of a data directory may depend on it.
    let own: u64 = private.setting(&name)?.unwrap_or(0);
    Ok(device.derive(&format!("ourspace {name} {shared} {own}")))
}

/// A restored data directory does not know which invitations were used or revoked since.
pub(super) fn revoke_all(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.put_setting(SALT, &salt())
}

/// Not a counter, which two restores of one backup would repeat. It need not be secret.
fn salt() -> u64 {
    RandomState::new().hash_one(())
}
