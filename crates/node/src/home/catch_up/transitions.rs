//! The events that change what a data directory may do.

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{StoreError, Writer};

use super::{
    Behind, CatchUp, Confirmed,
    flags::{BEHIND, COMPLETE, COPIED, RIVAL, RIVAL_WINDOW, STALE, UNSYNCED},
};

type Result<T = ()> = std::result::Result<T, StoreError>;

/// A backup was restored. Its keys open the changes of the epoch `readable`, and it knew these other `devices`.
pub(crate) fn restored(
    writer: &Writer<'_>,
    behind: Behind,
    readable: Option<u64>,
    devices: &[Account],
) -> Result {
    let was_stale = CatchUp::of(writer.private()).has_stale_friends()?;
    unconfirm(writer, readable.filter(|_| !was_stale), devices)?;
    writer.put_setting(BEHIND, &behind)
}

/// The data directory of this `device` turned out to be a copy.
pub(crate) fn copy_detected(writer: &Writer<'_>, own: Account, device: Account) -> Result {
    let grants = writer.private().grants(own)?;
    let all = grants.iter().map(|one| one.get().grant.device);
    let devices = Vec::from_iter(all.filter(|one| *one != device).chain([own]));
    unconfirm(writer, None, &devices)?;
    leave_to_user(writer)?;
    writer.put_setting(COPIED, &true)
}

/// Unconfirms the friends of files that look copied, but have no fingerprint. That is too uncertain for a pause.
pub(crate) fn copy_suspected(writer: &Writer<'_>) -> Result {
    writer.put_setting(STALE, &Confirmed::new())?;
    leave_to_user(writer)?;
    writer.private().recipients_changed()
}

/// The user has paired with a new mirror, which proves nothing about the time before a restore.
pub(crate) fn mirror_added(writer: &Writer<'_>) -> Result {
    match CatchUp::of(writer.private()).is_unsynced()? {
        true => leave_to_user(writer),
        false => Ok(()),
    }
}

/// From now on only the user confirms the stale friend list: even newer history can predate a removal.
fn leave_to_user(writer: &Writer<'_>) -> Result {
    writer.put_setting(COMPLETE, &None::<u64>)
}

fn is_left_to_user(writer: &Writer<'_>) -> Result<bool> {
    Ok(writer.setting::<Option<u64>>(COMPLETE)? == Some(None))
}

/// A running copy saw a fork with this `timestamp`, after a `previous` one.
pub(crate) fn fork_seen(
    writer: &Writer<'_>,
    timestamp: Millis,
    previous: Option<Millis>,
) -> Result {
    match previous.is_some_and(|previous| previous.abs_diff(timestamp) < RIVAL_WINDOW) {
        true => writer.put_setting(RIVAL, &timestamp),
        false => Ok(()),
    }
}

fn unconfirm(writer: &Writer<'_>, complete: Option<u64>, devices: &[Account]) -> Result {
    match complete {
        Some(epoch) => writer.put_setting(COMPLETE, &epoch)?,
        None => writer.remove_setting(COMPLETE)?,
    }
    writer.put_setting(STALE, &Confirmed::new())?;
    writer.put_setting(UNSYNCED, &devices)?;

    writer.private().recipients_changed()
}

/// The search for newer posts has ended, with or without them.
pub(crate) fn search_ended(writer: &Writer<'_>) -> Result {
    // This device's own key may have signed a removal that no peer has supplied.
    let state = CatchUp::of(writer.private());
    if (!state.may_publish()? || !state.may_announce()?) && state.has_stale_friends()? {
        leave_to_user(writer)?;
    }
    writer.private().abandon_fork()?;
    writer.remove_setting(COPIED)?;
    writer.remove_setting(BEHIND)
}

/// A revocation has fixed the set of posts, so there are no newer ones to look for.
pub(crate) fn revoked(writer: &Writer<'_>) -> Result {
    writer.remove_setting(BEHIND)
}

/// The peers within reach have nothing newer of the user's feed. `has_witness` if a mirror or another device
/// of the user's is among them. Followers prove nothing: one may be a removed friend with an old version.
pub(crate) fn synced(writer: &Writer<'_>, has_witness: bool) -> Result {
    writer.remove_setting(UNSYNCED)?;
    let is_left_to_user = is_left_to_user(writer)?;
    if !has_witness && !is_left_to_user {
        // Another device can still send the whole list.
        writer.remove_setting(COMPLETE)?;
    }
    writer.private().recipients_changed()
}

/// The user has stopped waiting. Friends stay unconfirmed.
pub(crate) fn user_resumed(writer: &Writer<'_>) -> Result {
    search_ended(writer)?;
    writer.private().recipients_changed()
}

/// This device could not read some changes to the friend list before an `epoch`.
pub(crate) fn changes_missed(writer: &Writer<'_>, epoch: u64) -> Result {
    let state = CatchUp::of(writer.private());
    if state.has_stale_friends()? || state.complete_epoch()? == Some(epoch) {
        return Ok(());
    }
    writer.put_setting(STALE, &Confirmed::new())?;
    writer.private().recipients_changed()
}

/// The whole friend list has arrived from another device in an `epoch`.
pub(crate) fn list_received(writer: &Writer<'_>, epoch: u64) -> Result {
    match is_left_to_user(writer)? && CatchUp::of(writer.private()).has_stale_friends()? {
        true => Ok(()),
        false => writer.put_setting(COMPLETE, &epoch),
    }
}

/// The user has decided about one membership.
pub(crate) fn member_confirmed(writer: &Writer<'_>, membership: (Account, AudienceId)) -> Result {
    let Some(mut confirmed) = CatchUp::of(writer.private()).confirmed_friends()? else {
        return Ok(());
    };
    confirmed.insert(membership);
    writer.put_setting(STALE, &confirmed)
}

/// The friend list counts as it is.
pub(crate) fn list_confirmed(writer: &Writer<'_>) -> Result {
    writer.remove_setting(STALE)?;
    writer.private().recipients_changed()
}
