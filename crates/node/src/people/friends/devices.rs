//! Reports the new devices of friends and contacts, which get keys and messages from now on.

use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{CarrierState, Private, StoreError};
use serde::{Deserialize, Serialize};

use crate::{
    home::Home,
    identity::{alerts, successors},
};

const PREFIX: &str = "friends.devices/";
/// The most devices that are remembered of an account.
const MAX_KNOWN: usize = 64;

#[derive(Debug, Default, Serialize, Deserialize)]
struct Known {
    /// Newest first.
    devices: Vec<Account>,
    /// When the last one was noticed, unless it was there from the start.
    added: Option<Millis>,
}

/// When an account last added a device.
pub(crate) fn last_added(
    private: Private<'_>,
    account: Account,
) -> Result<Option<Millis>, StoreError> {
    Ok(private
        .setting::<Known>(&format!("{PREFIX}{account}"))?
        .and_then(|known| known.added))
}

/// Notifies the user of new devices, and returns whether there were any.
pub(crate) fn review(home: &Home, own: Account, now: Millis) -> Result<bool, StoreError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let mut changes = Vec::new();
    let contacts = private
        .contacts()?
        .into_iter()
        .filter(|one| one.state.is_active());
    let mut accounts = private.added_friends()?;
    accounts.extend(contacts.filter_map(|one| one.peer.account()));
    accounts.sort_unstable();
    accounts.dedup();
    for account in accounts {
        let mut devices = private.chat_devices(account, 0)?;
        let known = match private.setting::<Known>(&format!("{PREFIX}{account}"))? {
            _ if successors::suspension(private, account)?.is_some() => continue,
            Some(known) => {
                devices.retain(|device| !known.devices.contains(device));
                if devices.is_empty() {
                    continue;
                }
                devices.extend(known.devices);
                Known {
                    devices,
                    added: Some(now),
                }
            }
            None if reader.root(account)?.is_none()
                || private.has_carrier(account, CarrierState::Due)? =>
            {
                continue;
            }
            None => {
                devices.extend(private.heads(account)?.iter().map(|head| head.signer()));
                Known {
                    devices,
                    added: None,
                }
            }
        };
        changes.push((account, known));
    }
    drop(reader);
    if changes.is_empty() {
        return Ok(false);
    }
    home.store().write(|writer| {
        for (account, known) in &mut changes {
            known.devices.truncate(MAX_KNOWN);
            writer.put_setting(&format!("{PREFIX}{account}"), known)?;
            if known.added.is_some() {
                alerts::raise(writer, own, alerts::FRIEND_DEVICE, *account, now)?;
            }
        }
        Ok(changes.iter().any(|(_, known)| known.added.is_some()))
    })
}
