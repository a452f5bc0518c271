//! Tracks whether the friend list may lack removals: after a restore, after this device was revoked
//! for a time, or when the list comes from a vault that is no longer updated.
//!
//! Its members get no keys until the list is known to be complete, or the user confirms them.

use std::collections::BTreeSet;

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::account::Account;
use ourspace_store::{Private, StoreError, Writer};

/// Present while the list is stale, with the memberships that the user has confirmed since.
const STALE: &str = "friends.stale";
/// The last epoch in which this device can decrypt all changes to the list.
const COMPLETE: &str = "friends.complete";
/// Present from a restore until a mirror has been asked, with the devices that were known then.
const UNSYNCED: &str = "node.unsynced";
/// Present from a restore until a mirror has been asked, or the user has stopped waiting.
const GROUPS: &str = "chat.stale";

/// Memberships, by member and audience.
pub(crate) type Confirmed = BTreeSet<(Account, AudienceId)>;

/// The memberships that count although the list is stale; `None` if it is not.
pub(crate) fn get(private: Private<'_>) -> Result<Option<Confirmed>, StoreError> {
    private.setting(STALE)
}

/// Marks the list as stale, unless it is complete for this epoch.
pub(crate) fn mark(writer: &Writer<'_>, epoch: u64) -> Result<(), StoreError> {
    if get(writer.private())?.is_some() || complete_epoch(writer.private())? == Some(epoch) {
        return Ok(());
    }
    writer.put_setting(STALE, &Confirmed::new())?;
    writer.private().recipients_changed()
}

/// Marks a restored list. Its keys open the changes of the epoch `readable`.
pub(crate) fn mark_restored(
    writer: &Writer<'_>,
    readable: Option<u64>,
    devices: &[Account],
) -> Result<(), StoreError> {
    match readable.filter(|_| matches!(get(writer.private()), Ok(None))) {
        Some(epoch) => writer.put_setting(COMPLETE, &epoch)?,
        None => writer.remove_setting(COMPLETE)?,
    }
    writer.put_setting(STALE, &Confirmed::new())?;
    writer.put_setting(UNSYNCED, &devices)?;
    writer.put_setting(GROUPS, &true)?;
    writer.private().recipients_changed()
}

/// Marks the list of a copy, whose keys open the changes of its epoch.
pub(super) fn mark_copied(
    writer: &Writer<'_>,
    epoch: u64,
    devices: &[Account],
) -> Result<(), StoreError> {
    let private = writer.private();
    let is_complete = get(private)?.is_none() || complete_epoch(private)? == Some(epoch);
    writer.remove_setting(STALE)?;
    mark_restored(writer, is_complete.then_some(epoch), devices)
}

/// Records that some changes are lost, so that only the user can confirm the list.
pub(crate) fn note_incomplete(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.remove_setting(COMPLETE)
}

/// Whether the rosters of groups may lack removals too. They are complete once the feed has synced.
pub(crate) fn affects_groups(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(private.setting::<bool>(GROUPS)?.is_some())
}

/// Whether a group message of the user's is not sent until the node has caught up.
pub(crate) fn holds_group_messages(private: Private<'_>) -> Result<bool, StoreError> {
    Ok(affects_groups(private)? && private.has_unsent_entry()?)
}

/// Accepts the rosters as they are.
pub(crate) fn confirm_groups(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.remove_setting(GROUPS)?;
    writer.private().recipients_changed()
}

/// Records the user's decision about one membership.
pub(crate) fn confirm(
    writer: &Writer<'_>,
    membership: (Account, AudienceId),
) -> Result<(), StoreError> {
    let Some(mut confirmed) = get(writer.private())? else {
        return Ok(());
    };
    confirmed.insert(membership);
    writer.put_setting(STALE, &confirmed)
}

/// Accepts the list as it is.
pub(crate) fn clear(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.remove_setting(STALE)?;
    writer.private().recipients_changed()
}

pub(crate) fn complete_epoch(private: Private<'_>) -> Result<Option<u64>, StoreError> {
    private.setting(COMPLETE)
}

/// Records that the whole list has arrived from another device in this epoch.
pub(crate) fn note_complete(writer: &Writer<'_>, epoch: u64) -> Result<(), StoreError> {
    writer.put_setting(COMPLETE, &epoch)
}

/// The devices that may have been revoked since the backup; `None` once the feed has synced.
pub(crate) fn unsynced(private: Private<'_>) -> Result<Option<Vec<Account>>, StoreError> {
    private.setting(UNSYNCED)
}

/// Records that a mirror has nothing newer of the user's feed.
pub(crate) fn note_synced(writer: &Writer<'_>) -> Result<(), StoreError> {
    writer.remove_setting(UNSYNCED)?;
    confirm_groups(writer)
}
