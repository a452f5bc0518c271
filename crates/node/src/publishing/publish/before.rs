//! Precondition checks and bookkeeping before a change is applied.

use ourspace_protocol::carrier::is_carrier;
use ourspace_protocol::feed::{
    check,
    set::{Changes, changed_fields},
    state::FeedState as _,
};
use ourspace_store::{Feed, Writer};

use super::PublishError;
use crate::home::catch_up::CatchUp;
use crate::identity::Identity;

/// Checks every part of a change.
pub(super) fn check_changes(changes: &Changes) -> Result<(), PublishError> {
    changes.items.iter().try_for_each(check::item)?;
    changes.tombstones.iter().try_for_each(check::tombstone)?;
    if let Some(profile) = &changes.profile {
        check::profile(profile)?;
    }
    check::follows(&changes.follows)?;
    Ok(())
}

/// Ensures that a change builds on this device's last record and on the newest epoch's feed.
pub(super) fn check_current(writer: &Writer<'_>, identity: &Identity) -> Result<(), PublishError> {
    if !CatchUp::of(writer.private()).may_publish()? {
        return Err(PublishError::Behind);
    }
    let outdated = writer.outdated(identity.account)?;
    match outdated.is_some_and(|epoch| epoch <= identity.grant.get().grant.epoch) {
        true => Err(PublishError::Outdated),
        false => Ok(()),
    }
}

/// Records the changes authored on this device.
pub(super) fn remember(
    writer: &Writer<'_>,
    feed: &Feed<'_>,
    changes: &Changes,
) -> Result<(), PublishError> {
    // Unchanged fields may have been written by another device.
    let profile = match &changes.profile {
        Some(profile) => Some(changed_fields(profile.clone(), &feed.profile()?)),
        None => None,
    };
    // Most carriers only deliver messages and keys.
    if profile.is_some() || !changes.follows.is_empty() || !changes.items.iter().all(is_carrier) {
        writer.outdate_backups()?;
    }
    Ok(writer.put_authored(changes, profile)?)
}
