//! The keys that authenticate invitations. Issuing one stores nothing, and a new key revokes all.

use std::hash::{BuildHasher as _, RandomState};

use ourspace_protocol::tox::Peer;
use ourspace_store::{Private, StoreError, Writer};
use ourspace_wallet::SecretKey;
use zeroize::Zeroizing;

const SALT: &str = "invitation.salt";

/// The key of a group's links, or else that of invitations to be friends.
pub(crate) fn key(
    private: Private<'_>,
    device: &SecretKey,
    group: Option<Peer>,
) -> Result<Zeroizing<[u8; 32]>, StoreError> {
    let name = setting(group);
    let shared: u64 = private.setting(SALT)?.unwrap_or(0);
    let own: u64 = private.setting(&name)?.unwrap_or(0);
    Ok(device.derive(&format!("ourspace {name} {shared} {own}")))
}

pub(crate) fn revoke(writer: &Writer<'_>, group: Option<Peer>) -> Result<(), StoreError> {
    writer.put_setting(&setting(group), &salt())
}

/// A restored data directory does not know which invitations were used or revoked since.
pub(super) fn revoke_all(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.put_setting(SALT, &salt())
}

fn setting(group: Option<Peer>) -> String {
    group.map_or_else(|| format!("{SALT}/friends"), |id| format!("{SALT}/{id}"))
}

/// Not a counter, which two restores of one backup would repeat. It need not be secret.
fn salt() -> u64 {
    RandomState::new().hash_one(())
}
