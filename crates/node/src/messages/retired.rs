//! Removes what revoked and expired devices have left in the user's feed.

use ourspace_e2ee::device::ToxDevice;
use ourspace_protocol::{
    account::Account,
    carrier::Carrier,
    feed::{
        model::{ItemId, Stamped},
        state::FeedState as _,
    },
    time::Millis,
};
use ourspace_store::{Private, StoreError};

use super::outbox::{REPLACE_TOX_ID, slots};
use crate::{
    home::Home,
    identity::device_trust,
    people::friends::{FriendError, session},
};

/// How long recipients have to fetch the outbox of such a device.
pub(crate) const RETENTION: Millis = 90 * 24 * 3_600_000;

/// Replaces a revoked device's Tox ID in the profile with this device's, and empties old outboxes.
/// Returns whether it published anything.
pub(crate) fn tidy(home: &Home, own: Account, now: Millis) -> Result<bool, FriendError> {
    let reader = home.store().read()?;
    let shown = reader.feed(own)?.profile()?.tox.value;
    let is_revoked = is_revoked(reader.private()?, own, shown.as_deref())?;
    let outboxes = old_outboxes(reader.private()?, own, now)?;
    drop(reader);
    if !is_revoked && outboxes.is_empty() {
        return Ok(false);
    }
    let (_, published) = session::run(home, now, None, |session| {
        let mut profile = session.writer.feed(own)?.profile()?;
        if is_revoked && profile.tox.value == shown {
            let ids = session.private.tox_devices_of(own)?;
            let this = ids.iter().find(|one| one.device == session.device());
            profile.tox = Stamped {
                value: this.map(|one| one.id.to_string()),
                written: now.max(profile.tox.written + 1),
            };
            session
                .writer
                .put_setting(REPLACE_TOX_ID, &profile.tox.written)?;
            session.changes.profile = Some(profile);
        }
        outboxes
            .into_iter()
            .try_for_each(|id| session.overwrite(id, &slots::empty()))
    })?;
    Ok(published.is_some())
}

/// Whether a Tox ID is that of a device which the current epoch does not have.
fn is_revoked(private: Private<'_>, own: Account, id: Option<&str>) -> Result<bool, StoreError> {
    let epoch = device_trust::epoch(private, own)?;
    let Some(id) = id.filter(|_| epoch > 0) else {
        return Ok(false);
    };
    let current = device_trust::devices(private, own, epoch)?;
    for carrier in private.carriers_of(own, ourspace_store::CarrierState::Done)? {
        let payload = private
            .carrier((own, carrier))?
            .as_ref()
            .and_then(Carrier::read)
            .map(|one| one.payload);
        let signed = payload.and_then(|payload| ToxDevice::verify(&payload).ok());
        if let Some(signed) = signed.filter(|one| one.id.to_string() == id) {
            return Ok(!current.contains_key(&signed.device));
        }
    }
    Ok(false)
}

fn old_outboxes(
    private: Private<'_>,
    own: Account,
    now: Millis,
) -> Result<Vec<ItemId>, StoreError> {
    let epoch = device_trust::epoch(private, own)?;
    let mut old = Vec::new();
    let grants = private.grants(own)?;
    for grant in grants
        .iter()
        .map(|one| &one.get().grant)
        .filter(|one| one.epoch < epoch || one.expires_at < now)
    {
        for id in slots::carrier_ids(private, own, grant.device)? {
            let item = private
                .carrier((own, id))?
                .filter(|item| item.written() + RETENTION < now);
            let is_full = item
                .as_ref()
                .and_then(Carrier::read)
                .is_some_and(|one| one.payload.len() > 1);
            old.extend(is_full.then_some(id));
        }
    }
    Ok(old)
}
