//! The events that change what a data directory may do.

use ourspace_e2ee::message::AudienceId;
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{StoreError, Writer};

use super::{
    Behind, CatchUp, Confirmed,
    flags::{BEHIND, COMPLETE, COPIED, GROUPS, RIVAL, RIVAL_WINDOW, STALE, UNSYNCED},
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
    let grants = grants.iter().map(|one| &one.get().grant);
    let this = grants.clone().find(|one| one.device == device);
    let epoch = this.map_or(0, |one| one.epoch);
    let others = grants.map(|one| one.device).filter(|one| *one != device);
    let state = CatchUp::of(writer.private());
    let is_complete = !state.has_stale_friends()? || state.complete_epoch()? == Some(epoch);
    let devices = Vec::from_iter(others.chain([own]));
    unconfirm(writer, is_complete.then_some(epoch), &devices)?;
    writer.put_setting(COPIED, &true)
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
    writer.put_setting(GROUPS, &true)?;
    writer.private().recipients_changed()
}

/// The search for newer posts has ended, with or without them.
pub(crate) fn search_ended(writer: &Writer<'_>) -> Result {
    // A fork that could not be fetched may have removed friends.
    if writer.private().close_fork(None)? {
        gave_up(writer)?;
    }
    writer.remove_setting(COPIED)?;
    writer.remove_setting(BEHIND)
}

/// Some changes are lost, so that only the user can confirm the friend list.
pub(crate) fn gave_up(writer: &Writer<'_>) -> Result {
    writer.remove_setting(COMPLETE)
}

/// A revocation has fixed the set of posts, so there are no newer ones to look for.
pub(crate) fn revoked(writer: &Writer<'_>) -> Result {
    writer.remove_setting(BEHIND)
}

/// A peer has nothing newer of the user's feed.
pub(crate) fn synced(writer: &Writer<'_>) -> Result {
    writer.remove_setting(UNSYNCED)?;
    confirm_groups(writer)
}

/// The user has stopped waiting. Friends stay unconfirmed.
pub(crate) fn user_resumed(writer: &Writer<'_>) -> Result {
    search_ended(writer)?;
    confirm_groups(writer)
}

fn confirm_groups(writer: &Writer<'_>) -> Result {
    writer.remove_setting(GROUPS)?;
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
    writer.put_setting(COMPLETE, &epoch)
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
