//! What the user's devices and the vault get from this one: the friend list, keys, preferences and
//! approvals.

use ourspace_e2ee::{
    message::{Approval, Message},
    share::Note,
};
use ourspace_protocol::{account::Account, carrier::Carrier, hash::sha256, time::Millis};
use ourspace_store::{Private, Recipient, StoreError};

use super::{FriendError, guarded, preferences, session::Session, view};
use crate::home::catch_up::CatchUp;
use crate::{
    identity::{
        device_trust::{self, OwnDevices},
        vault,
    },
    publishing::publish::PublishError,
};

/// The most entries of one message, so that it fits beside the largest block of slots.
pub(super) const MESSAGE_KEYS: usize = 64;
const MESSAGE_ENTRIES: usize = 32;
/// The date of the vault's carrier. It sorts first, so a reader knows whether the vault is on before
/// it opens anything with it.
const VAULT_DATE: Millis = 1;

/// How much a device gets. Its label is hashed into the record of what the device was sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Level {
    Removals,
    Friends,
    Everything,
}

impl Level {
    fn of(devices: &OwnDevices, device: Account, is_stale: bool) -> Self {
        match devices.reads_friends(device) && !is_stale {
            true if devices.reads_messages(device) => Self::Everything,
            true => Self::Friends,
            false => Self::Removals,
        }
    }

    fn hash(self) -> [u8; 32] {
        sha256(match self {
            Self::Removals => b"removals",
            Self::Friends => b"friends",
            Self::Everything => b"",
        })
    }
}

/// Sends the state to the devices that are new or may now read more, and the new decisions to all.
pub(super) fn send(session: &mut Session<'_>) -> Result<(), FriendError> {
    let private = session.private;
    let own = session.own;
    let devices = OwnDevices::load(private, own)?;
    let is_stale = CatchUp::of(private).has_stale_friends()?;
    for level in [Level::Removals, Level::Friends, Level::Everything] {
        let mut due = session.devices_of(own)?;
        due.retain(|one| {
            one.device != session.device()
                && Level::of(&devices, one.device, is_stale) == level
                && one.shared != Some(level.hash())
        });
        if due.is_empty() {
            continue;
        }
        for one in &mut due {
            one.shared = Some(level.hash());
            private.update_recipient(one)?;
        }
        send_state(session, level, &mut due)?;
    }
    let approvals = device_trust::decisions(private, true)?;
    for message in split(&approvals, MESSAGE_KEYS, |message| &mut message.approvals) {
        session.send_to_self(&message)?;
        device_trust::note_sent(session.writer)?;
    }
    for message in preferences::take_unsent(session.writer)? {
        session.send_to_self(&message)?;
    }
    Ok(())
}

fn send_state(
    session: &mut Session<'_>,
    level: Level,
    to: &mut [Recipient],
) -> Result<(), FriendError> {
    let private = session.private;
    let mut memberships = private.memberships()?;
    memberships.retain(|one| level != Level::Removals || !one.active);
    let mut messages = split(&memberships, MESSAGE_ENTRIES, |message| {
        &mut message.memberships
    });
    if to.iter().any(|one| one.device != session.own) {
        messages.extend(private.device_peer(session.device())?.map(peer_message));
    }
    if level != Level::Removals {
        messages.extend(friend_state(private)?);
        let mut approvals = device_trust::decisions(private, false)?;
        // A device's approval of itself says that the state is complete.
        if !view::lacks_keys(private, session.own)? {
            let epoch = session.identity.grant.get().grant.epoch;
            approvals.push(Approval {
                device: session.device(),
                epoch,
                approved: true,
            });
        }
        messages.extend(split(&approvals, MESSAGE_KEYS, |message| {
            &mut message.approvals
        }));
    }
    if level == Level::Everything {
        let shares = guarded::all(private)?
            .into_iter()
            .flat_map(|one| one.shares);
        let notes: Vec<Note> = shares.map(|share| Note::Copy { share }).collect();
        messages.extend(split(&notes, MESSAGE_ENTRIES, |message| {
            &mut message.guardian
        }));
    }
    messages
        .iter()
        .try_for_each(|message| session.send(message, to))
}

fn peer_message(peer: String) -> Message {
    let mut message = Message::default();
    message.more.peer = Some(peer);
    message
}

/// Stores this device's peer ID, and sends it to the user's other devices. Later ones get it with the state.
pub(crate) fn set_peer(session: &mut Session<'_>, peer: String) -> Result<(), FriendError> {
    let this = session.device();
    session.private.put_device_peer(this, &peer)?;
    let mut others = session.devices_of(session.own)?;
    others.retain(|one| one.device != this && one.device != session.own && one.shared.is_some());
    session.send(&peer_message(peer), &mut others)
}

fn friend_state(private: Private<'_>) -> Result<Vec<Message>, StoreError> {
    let mut messages = split(&private.all_audience_keys()?, MESSAGE_KEYS, |message| {
        &mut message.keys
    });
    messages.extend(split(&private.statuses()?, MESSAGE_KEYS, |message| {
        &mut message.statuses
    }));
    messages.extend(split(&private.groups()?, MESSAGE_ENTRIES, |message| {
        &mut message.groups
    }));
    messages.extend(preferences::messages(private)?);
    Ok(messages)
}

/// Splits a list into messages.
pub(super) fn split<T: Clone>(
    all: &[T],
    size: usize,
    field: fn(&mut Message) -> &mut Vec<T>,
) -> Vec<Message> {
    let message = |some: &[T]| {
        let mut message = Message::default();
        *field(&mut message) = some.to_vec();
        message
    };
    all.chunks(size).map(message).collect()
}

/// Publishes the vault key of this epoch, unless the vault is off or would get a stale list. Its
/// early date lets a decision of the user's win, even one that this device has not seen yet.
pub(super) fn publish_vault(session: &mut Session<'_>) -> Result<(), FriendError> {
    let private = session.private;
    let epoch = session.identity.grant.get().grant.epoch;
    let is_due = !vault::is_off(private)?
        && !vault::is_published(private, session.own)?
        && !CatchUp::of(private).has_stale_friends()?
        && !session.writer.is_dead(session.own, vault::carrier_id())?;
    match vault::payload(private, epoch)?.filter(|_| is_due) {
        Some(payload) => put_vault(session, payload, VAULT_DATE + epoch),
        None => Ok(()),
    }
}

/// Turns the vault on or off.
pub(crate) fn set_vault(session: &mut Session<'_>, on: bool) -> Result<(), FriendError> {
    let private = session.private;
    let epoch = session.identity.grant.get().grant.epoch;
    let is_done = match on {
        true => vault::is_published(private, session.own)?,
        false => vault::is_off(private)? && !vault::is_published(private, session.own)?,
    };
    vault::set(session.writer, on)?;
    if is_done {
        return Ok(());
    }
    let refuse = |why: &str| FriendError::from(PublishError::refused(why));
    if on && CatchUp::of(private).has_stale_friends()? {
        return Err(refuse(
            "confirm your friends first (`ourspace friend confirm`)",
        ));
    }
    let payload = if on {
        vault::payload(private, epoch)?
    } else {
        Some(vec![ourspace_e2ee::vault::TYPE])
    };
    let payload = payload
        .ok_or_else(|| refuse("turn the vault on from a device that has the account key"))?;
    put_vault(session, payload, session.now)
}

fn put_vault(
    session: &mut Session<'_>,
    payload: Vec<u8>,
    earliest: Millis,
) -> Result<(), FriendError> {
    let old = session
        .private
        .carrier((session.own, vault::carrier_id()))?;
    let written = old.map_or(earliest, |old| earliest.max(old.written() + 1));
    vault::receive(session.writer, session.own, session.now, &payload)??;
    session.put(
        vault::carrier_id(),
        &Carrier::new(payload),
        VAULT_DATE,
        written,
    )
}
