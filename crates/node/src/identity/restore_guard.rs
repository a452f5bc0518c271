//! Tracks whether a data directory restored from a backup may be missing the user's newer posts.
//!
//! Until the node has searched for them, it must not sign a revocation, which fixes the set of
//! retained posts, or anything with the backup's device key. Readers keep only the newest record of
//! each device, so a new record from that key would supersede posts that this node has not seen.

use ourspace_protocol::account::Account;
use ourspace_store::{StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::{
    home::{Home, copies},
    identity::{IdentityError, device_key_of},
};

/// The setting that marks the data directory as possibly behind.
const BEHIND: &str = "node.behind";
/// The setting that identifies a record whose tree was never fetched.
const UNREAD: &str = "node.unread";

/// The devices that may have signed missing posts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Behind {
    /// This device's key, so publishing is blocked.
    Own,
    /// Only other devices, so revoking is blocked.
    Others,
}

/// Returns whether posts may be missing, and from which devices.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn behind(home: &Home) -> Result<Option<Behind>, StoreError> {
    home.store().read()?.setting(BEHIND)
}

/// Like `behind`, within a transaction.
pub(crate) fn behind_in(writer: &Writer<'_>) -> Result<Option<Behind>, StoreError> {
    writer.setting(BEHIND)
}

/// Sets the guard.
pub(crate) fn note(writer: &Writer<'_>, behind: Behind) -> Result<(), StoreError> {
    writer.put_setting(BEHIND, &behind)
}

/// Clears the guard.
pub(crate) fn forget(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.remove_setting(BEHIND)
}

/// Clears the guard once all newer posts are fetched or found to be unavailable.
///
/// # Errors
/// [`IdentityError`] if the device key or the database cannot be read.
pub fn is_up_to_date(home: &Home) -> Result<(), IdentityError> {
    let account = home.account()?;
    let device = device_key_of(home)?.address();
    Ok(home.store().write(|writer| {
        if behind_in(writer)? == Some(Behind::Own) || copies::is_marked(writer.private())? {
            note_unread(writer, account, device)?;
        }
        copies::resume(writer)?;
        forget(writer)
    })?)
}

/// Records that a mirror has no newer version of the user's feed, which reactivates restored
/// friends.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn note_synced(home: &Home) -> Result<(), StoreError> {
    home.store().write(crate::home::stale::note_synced)
}

/// Marks this device's last record if its tree could not be fetched. The content of its parents is
/// then missing too, so the next record must not claim to include them.
fn note_unread(writer: &Writer<'_>, account: Account, device: Account) -> Result<(), StoreError> {
    let heads = writer.heads(account)?;
    let root = writer.root(account)?.map(|root| root.cid);
    let Some(own) = heads.iter().find(|head| head.signer() == device) else {
        return Ok(());
    };
    let mut here = heads.iter().filter(|head| Some(head.record().root) == root);
    let own = own.digest();
    match here.any(|head| head.digest() == own || head.record().parents.contains(&own)) {
        true => Ok(()),
        false => writer.put_setting(UNREAD, &own),
    }
}

/// The digest of this device's record whose tree was never fetched, if any.
pub(crate) fn unread(writer: &Writer<'_>) -> Result<Option<[u8; 32]>, StoreError> {
    writer.setting(UNREAD)
}

/// Present from a redating of the feed until the network has dropped this device's replaced record.
const REDATED: &str = "node.redated";

pub(crate) fn note_redated(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.put_setting(REDATED, &true)
}

/// Whether the feed was redated since the last call.
pub(crate) fn take_redated(home: &Home) -> Result<bool, StoreError> {
    if home.store().read()?.setting::<bool>(REDATED)?.is_none() {
        return Ok(false);
    }
    home.store()
        .write(|writer| writer.remove_setting(REDATED))
        .map(|()| true)
}
