//! The communities that a mirror keeps for its users, within their quotas (spec 19.7).

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{
    account::Account,
    dag::{Cid, Codec},
    host::community::{CommunityId, MAX_COMMUNITIES, MAX_GROUPS},
};
use ourspace_store::{CommunityRow, StoreError, Writer};

use super::{
    quota,
    user::{User, key},
};
use crate::{
    communities::progress,
    home::{Home, disk},
};

/// Sets the communities that a device has the mirror keep. Those of the user's former devices end only now, so
/// that a restored device finds them.
pub(crate) fn keep(
    writer: &Writer<'_>,
    user: &User,
    device: Account,
    wanted: &[CommunityId],
) -> Result<(), StoreError> {
    let private = writer.private();
    for id in wanted.iter().take(MAX_COMMUNITIES + MAX_GROUPS) {
        if writer.denies(&cid_of(GroupId(*id)))? {
            continue;
        }
        let row = private.add_community(GroupId(*id))?;
        private.describe_community(&row, &row.name, true)?;
        private.set_hosted_community(&row, user.account, device, true)?;
    }
    release(writer, user.account, |other, id| match other == device {
        true => !wanted.contains(&id.0),
        false => !user.devices.contains_key(&other),
    })
}

/// Stops keeping some communities for devices of a user. One that nobody else needs is deleted.
pub(super) fn release(
    writer: &Writer<'_>,
    user: Account,
    is_released: impl Fn(Account, GroupId) -> bool,
) -> Result<(), StoreError> {
    let private = writer.private();
    for (device, id) in private.hosted_communities(user)? {
        if let Some(row) = private.community(id)?.filter(|_| is_released(device, id)) {
            private.set_hosted_community(&row, user, device, false)?;
            if private.community_users(&row)?.is_empty() {
                progress::forget(private, id)?;
                writer.remove_community(&row)?;
            }
        }
    }
    Ok(())
}

/// What stands for a community among the blocked files.
pub(crate) fn cid_of(id: GroupId) -> Cid {
    Cid::from_digest(Codec::Raw, id.0)
}

/// Deletes a community, although its users want it kept.
pub(crate) fn evict(writer: &Writer<'_>, row: &CommunityRow) -> Result<(), StoreError> {
    let users = writer.private().community_users(row)?;
    users
        .into_iter()
        .try_for_each(|user| release(writer, user, |_, id| id == row.id))
}

/// Whether a community may grow, which it may while one of its users has quota left.
pub(crate) fn has_space(home: &Home, row: &CommunityRow) -> Result<bool, StoreError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    for account in private.community_users(row)? {
        if let Some(user) = reader.setting::<User>(&key(account))? {
            let usage = quota::usage(home, private, &user)?;
            if usage.media < usage.media_limit() {
                return Ok(!disk::is_full(home.path()));
            }
        }
    }
    Ok(false)
}

/// Whether a large file fits in its sender's quota. Only a user has one.
pub(crate) fn fits_quota(home: &Home, sender: Account, size: u64) -> Result<bool, StoreError> {
    let reader = home.store().read()?;
    let Some(user) = reader.setting::<User>(&key(sender))? else {
        return Ok(false);
    };
    let usage = quota::usage(home, reader.private()?, &user)?;
    Ok(usage.media + size <= usage.media_limit())
}
