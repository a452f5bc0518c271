//! Keeps the operations of the user's groups in their own feed, encrypted to their devices and the
//! vault (spec 16.7). A restored device finds its groups there, and the removals that it has missed.

use ourspace_e2ee::{
    group::{Operation, Payload, Update},
    message::{Message, More},
};
use ourspace_protocol::{account::Account, time::Millis};
use ourspace_store::{Private, StoreError};

use super::state::{ChatState, Group, VaultProgress};
use crate::home::catch_up::CatchUp;
use crate::{
    home::Home,
    identity::device_trust::OwnDevices,
    people::friends::{
        FriendError,
        session::{self, Session},
    },
};

/// The most bytes of payloads in an envelope with several.
const ENVELOPE_BYTES: usize = 12_000;

/// The epoch of the vault key, if the vault is on.
fn epoch(private: Private<'_>, own: Account) -> Result<Option<u64>, StoreError> {
    let devices = OwnDevices::load(private, own)?;
    Ok(devices.has_vault.then_some(devices.epoch))
}

/// The groups with operations to write. One that the user is not in counts only if some were written before,
/// so that a restored device learns of the user's removal.
fn due(private: Private<'_>, own: Account) -> Result<Vec<Group>, StoreError> {
    let mut all = Group::all(private)?;
    if all.is_empty() || CatchUp::of(private).is_unsynced()? {
        return Ok(Vec::new());
    }
    let epoch = epoch(private, own)?;
    all.retain(
        |one| match one.has(own) && one.state(own) == ChatState::Joined {
            true => one.vault.is_due || epoch > one.vault.epoch,
            false => one.vault.is_due && one.vault.count > 0,
        },
    );
    Ok(all)
}

/// Publishes the operations that are due, and returns whether there were any.
pub(crate) fn publish(home: &Home, own: Account, now: Millis) -> Result<bool, FriendError> {
    let all = due(home.store().read()?.private()?, own)?;
    // A large group's operations usually go with the outbox, which saves every member a version.
    if all
        .iter()
        .all(|one| one.is_large() && one.pacing.vault_time(now) > now)
    {
        return Ok(false);
    }
    session::run(home, now, None, |session| {
        session.publish_device_key()?;
        write(session)
    })?;
    Ok(true)
}

/// Adds the operations that are due to the version of the feed that a session publishes.
pub(crate) fn write(session: &mut Session<'_>) -> Result<(), FriendError> {
    due(session.private, session.own)?
        .into_iter()
        .try_for_each(|group| send(session, group))
}

fn send(session: &mut Session<'_>, mut group: Group) -> Result<(), FriendError> {
    let private = session.private;
    let epoch = epoch(private, session.own)?;
    let operations = private.operations(group.id)?;
    let sent = if epoch > group.vault.epoch {
        0
    } else {
        group.vault.count
    };
    let mut batches: Vec<Vec<Payload>> = Vec::new();
    for one in operations
        .iter()
        .skip(sent)
        .filter(|one| !matches!(one.operation, Operation::Picture { .. }))
    {
        let payload = Payload(private.entry_payload(one.id)?.unwrap_or_default());
        match batches.last_mut() {
            Some(last)
                if last
                    .iter()
                    .chain([&payload])
                    .map(|one| one.0.len())
                    .sum::<usize>()
                    <= ENVELOPE_BYTES =>
            {
                last.push(payload)
            }
            _ => batches.push(vec![payload]),
        }
    }
    for entries in batches {
        let groups = vec![Update {
            group: group.id,
            entries,
            ..Update::default()
        }];
        session.send_to_self(&Message {
            more: More {
                groups,
                ..More::default()
            },
            ..Message::default()
        })?;
    }
    group.vault = VaultProgress {
        epoch,
        count: operations.len(),
        is_due: false,
    };
    Ok(group.save(session.writer, session.own, session.now)?)
}
