//! Tracks whether a data directory restored from a backup may be missing the user's newer posts.
//!
//! Until the node has searched for them, it must not sign a revocation, which fixes the set of
//! retained posts, or anything with the backup's device key. Readers keep only the newest record of
//! each device, so a new record from that key would supersede posts that this node has not seen.

use ourspace_protocol::account::Account;
use ourspace_store::{StoreError, Writer};
use serde::{Deserialize, Serialize};

use crate::{
    home::Home,
    identity::{IdentityError, device_key_of},
};

/// The setting that says so.
const BEHIND: &str = "node.behind";
/// The setting with a record whose feed never came.
const UNREAD: &str = "node.unread";

/// Who may have signed what is not here.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Behind {
    /// This device's own key: nothing is published.
    Own,
    /// Other devices only: nothing is revoked.
    Others,
}

/// Whether there may be, and of whom.
///
/// # Errors
/// [`StoreError`] of the database.
pub fn behind(home: &Home) -> Result<Option<Behind>, StoreError> {
    home.store().read()?.setting(BEHIND)
}

/// The same within a change.
pub(crate) fn behind_in(writer: &Writer<'_>) -> Result<Option<Behind>, StoreError> {
    writer.setting(BEHIND)
}

/// There may be.
pub(crate) fn note(writer: &Writer<'_>, behind: Behind) -> Result<(), StoreError> {
    writer.put_setting(BEHIND, &behind)
}

/// It does not matter any more.
pub(crate) fn forget(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.remove_setting(BEHIND)
}

/// All of it is here, or nobody has it.
///
/// # Errors
/// [`IdentityError`] when the device key or the database cannot be read.
pub fn is_up_to_date(home: &Home) -> Result<(), IdentityError> {
    let (account, device) = (home.account()?, device_key_of(home)?.address());
    Ok(home.store().write(|writer| {
        if behind_in(writer)? == Some(Behind::Own) {
            note_unread(writer, account, device)?;
        }
        forget(writer)
    })?)
}

/// Records that a mirror has nothing newer of the user's feed, which lets restored friends count again.
///
/// # Errors
/// [`StoreError`] of the database.
pub fn note_synced(home: &Home) -> Result<(), StoreError> {
    home.store().write(crate::stale::note_synced)
}

/// Of the last record of this device's key the feed may be nowhere to be had: then what it names is not here either, and
/// the next record must not say so.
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

/// The record of this device, by its digest, of which nothing but itself came here.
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
