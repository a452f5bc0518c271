//! Tracks whether a data directory restored from a backup may be missing the user's newer posts.
//!
//! Until the node has searched for them, it must not sign a revocation, which fixes the set of
//! retained posts, or anything with the backup's device key. Readers keep only the newest record of
//! each device, so a new record from that key would supersede posts that this node has not seen.

use ourspace_protocol::account::Account;
use ourspace_store::{StoreError, Writer};

pub use crate::home::catch_up::Behind;
use crate::{
    home::{
        Home,
        catch_up::{CatchUp, transitions},
    },
    identity::{IdentityError, device_key_of},
};

/// The setting that identifies a record whose tree was never fetched.
const UNREAD: &str = "node.unread";

/// Returns whether posts may be missing, and from which devices.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn behind(home: &Home) -> Result<Option<Behind>, StoreError> {
    CatchUp::of(home.store().read()?.private()?).behind()
}

/// Clears the guard once all newer posts are fetched or found to be unavailable.
///
/// # Errors
/// [`IdentityError`] if the device key or the database cannot be read.
pub fn is_up_to_date(home: &Home) -> Result<(), IdentityError> {
    end_pause(home, transitions::search_ended)
}

/// Ends every pause, because the user has stopped waiting. Friends stay unconfirmed.
///
/// # Errors
/// As [`is_up_to_date`].
pub fn resume(home: &Home) -> Result<(), IdentityError> {
    end_pause(home, transitions::user_resumed)
}

fn end_pause(
    home: &Home,
    transition: fn(&Writer<'_>) -> Result<(), StoreError>,
) -> Result<(), IdentityError> {
    let account = home.account()?;
    let device = device_key_of(home)?.address();
    Ok(home.store().write(|writer| {
        let state = CatchUp::of(writer.private());
        if !state.may_publish()? || !state.may_announce()? {
            note_unread(writer, account, device)?;
        }
        transition(writer)
    })?)
}

/// Records that a mirror has no newer version of the user's feed, which reactivates the friends and
/// groups of a restore as a new device. Those of a copy wait for the user.
///
/// # Errors
/// [`StoreError`] if the database fails.
pub fn note_synced(home: &Home) -> Result<(), StoreError> {
    home.store()
        .write(|writer| transitions::synced(writer, true))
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
