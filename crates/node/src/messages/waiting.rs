//! Finds the messages that were encrypted for the device that a restore has replaced.
//!
//! No backup has that device's prekeys, so they stay in their sender's outbox until the sender is online again
//! and encrypts them for this device. Their [hints] show that they are there.

use std::collections::BTreeSet;

use ourspace_e2ee::{Key, chat, envelope};
use ourspace_protocol::{account::Account, carrier::Carrier, time::Millis, tox::Peer};
use ourspace_store::{CarrierState, Private, StoreError};
use ourspace_wallet::device;

use super::{hints, view};
use crate::home::{FORMER_DEVICE_KEY, Home};

/// How long after a restore such messages are reported, and the former device key is kept for that.
const LIFETIME: Millis = 30 * 24 * 3_600_000;

/// The names of those who have sent such messages, and have not been online since.
pub(crate) fn senders(home: &Home, own: Account, now: Millis) -> Result<Vec<String>, StoreError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let Some([saved, restored]) = private.last_restore()? else {
        return Ok(Vec::new());
    };
    let former = device::load(&home.path().join(FORMER_DEVICE_KEY)).ok();
    let Some(former) = former.filter(|_| now <= restored + LIFETIME) else {
        return Ok(Vec::new());
    };

    let contacts = private.contacts()?;
    let mut accounts = BTreeSet::from_iter(contacts.iter().filter_map(|one| one.peer.account()));
    accounts.extend(private.added_friends()?);

    accounts.remove(&own);
    let mut names = Vec::new();
    for account in accounts {
        let heads = private.heads(account)?;
        let last_seen = heads.newest().map_or(0, |head| head.record().timestamp);
        if !(saved..restored).contains(&last_seen) {
            continue;
        }
        let keys = hints::keys(private, &former, Peer::Account(account), own)?;
        if has_unopened(private, account, &keys, saved)? {
            let name = view::name(&reader, Peer::Account(account)).ok();
            let name = name.filter(|name| !name.is_empty());
            names.push(name.unwrap_or_else(|| account.to_string()));
        }
    }
    Ok(names)
}

/// Deletes the former device key once it is no longer needed.
pub(crate) fn forget_former_key(home: &Home, now: Millis) -> Result<(), StoreError> {
    let restore = home.store().read()?.private()?.last_restore()?;
    if restore.is_some_and(|[_, restored]| restored + LIFETIME < now) {
        drop(std::fs::remove_file(home.path().join(FORMER_DEVICE_KEY)));
    }
    Ok(())
}

/// Whether an outbox that this device cannot open has a hint for one of `keys`, and is newer than `since`.
fn has_unopened(
    private: Private<'_>,
    account: Account,
    keys: &[Key],
    since: Millis,
) -> Result<bool, StoreError> {
    for id in private.carriers_of(account, CarrierState::OtherReaders)? {
        let item = private
            .carrier((account, id))?
            .filter(|item| item.written() >= since);
        let carrier = item.as_ref().and_then(Carrier::read).unwrap_or_default();
        let has_hint = |payload| {
            keys.iter()
                .any(|key| envelope::find_slot(payload, key).is_some())
        };
        if chat::unpack(&carrier.payload)
            .into_iter()
            .flatten()
            .any(has_hint)
        {
            return Ok(true);
        }
    }
    Ok(false)
}
