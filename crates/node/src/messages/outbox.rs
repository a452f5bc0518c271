//! Writes this device's carriers: its Tox ID, its prekey, and the outbox with what Tox could not deliver.

mod plan;
mod restored;
mod seal;
pub(crate) mod slots;

use std::collections::BTreeSet;

use ourspace_e2ee::{device::ToxDevice, prekey};
use ourspace_protocol::{
    account::Account,
    carrier::Carrier,
    feed::{model::Stamped, state::FeedState as _},
    time::Millis,
    tox::{Peer, ToxId},
};
use ourspace_store::{CarrierState, ContactState, MessageBody, StoreError};
pub(super) use plan::Outgoing;
use plan::Plan;

pub(super) use super::readers::Here;
use super::{
    MessageError,
    conversation::{self, Conversation},
};
use crate::{
    home::{Home, changes::of_messages, held::WITHDRAW},
    identity::device_trust::{self, OwnDevices},
    people::friends::{prekeys::Prekeys, session},
    publishing::attach,
};

const DAY: Millis = 24 * 3_600_000;
/// How long a message that one device has waits for the others.
const RETENTION: Millis = 30 * DAY;
/// How long a large file counts as undelivered.
const FILE_RETENTION: Millis = 14 * DAY;
/// The most messages that a new device of the user gets.
const BACKFILL: usize = 1_000;
/// The settings with the fingerprint of the published outbox, and with the user's known devices.
const PUBLISHED: &str = "messages.outbox";
pub(crate) const DEVICES: &str = "messages.devices";
/// The setting with the time at which a revoked device's Tox ID was taken out of the profile.
pub(super) const REPLACE_TOX_ID: &str = "messages.tox_id_removed";

pub(super) struct Outcome {
    pub(super) has_published: bool,
    /// When the outbox changes even if the store does not.
    pub(super) deadline: Option<Millis>,
}

/// Publishes the outbox if its content has changed. `connected` are the
/// devices that Tox reaches. `here` has the time to sign with, and `clock` is the uncorrected one.
pub(super) fn publish(
    home: &Home,
    here: Here,
    clock: Millis,
    connected: &BTreeSet<Account>,
    signals: &[Outgoing],
) -> Result<Outcome, MessageError> {
    let commits = home.changes().commits();

    let reader = home.store().read()?;
    let mut plan = Plan::new(reader.private()?, here, clock, connected, signals)?;
    let has_published = plan.fingerprint != reader.setting(PUBLISHED)?.flatten()
        || reader.setting::<Millis>(WITHDRAW)?.is_some();
    drop(reader);
    if has_published {
        session::run(home, here.now, None, |session| {
            of_messages(session.writer, || {
                session.publish_device_key()?;
                if home.changes().commits() != commits || session.writer.has_changes() {
                    plan = Plan::new(session.private, here, clock, connected, signals)?;
                }
                session.writer.put_setting(PUBLISHED, &plan.fingerprint)?;
                restored::withdraw_held(session)?;
                let published = seal::write(session, &plan)?;

                Ok(plan.record_delivery(session.writer, here.own, &published)?)
            })
        })?;
    }
    Ok(Outcome {
        has_published,
        deadline: plan.deadline,
    })
}

/// Rotates the prekey of a device that uses encryption, if that is due. True if it has published one.
pub(super) fn rotate(home: &Home, here: Here) -> Result<bool, MessageError> {
    let reader = home.store().read()?;
    let private = reader.private()?;
    let Some(this) = private
        .recipients_of(here.own)?
        .into_iter()
        .find(|one| one.device == here.device)
    else {
        return Ok(false);
    };
    let keys = Prekeys::load(home)?;
    let published =
        prekey::verify(&session::published_prekey(private, here.own, here.device)?).ok();
    let is_current = keys
        .newest()
        .zip(published.as_ref())
        .is_some_and(|(secret, key)| secret.is_published_as(key))
        && keys
            == keys.rotated(
                published.as_ref(),
                this.epoch,
                here.now,
                &mut attach::rng()?,
            );
    drop(reader);
    Ok(!is_current
        && session::run(home, here.now, None, |session| session.prekey())?
            .1
            .is_some())
}

/// Publishes this device's Tox ID under its current grant, unless that is done. The first one also
/// goes into the profile, for other Tox clients.
pub(super) fn publish_tox_id(home: &Home, id: ToxId, now: Millis) -> Result<bool, MessageError> {
    let (_, published) = session::run(home, now, None, |session| {
        session.publish_device_key()?;
        let grant = session.identity.grant.get();
        let device = &session.identity.device;
        let known = session.private.tox_devices_of(session.own)?;
        let old = known.iter().find(|one| one.device == session.device());
        if old.is_some_and(|old| {
            (old.id, old.epoch, old.expires) == (id, grant.grant.epoch, grant.grant.expires_at)
        }) {
            return Ok(());
        }
        let payload = ToxDevice::sign(
            id,
            grant,
            device,
            now.max(old.map_or(0, |old| old.created + 1)),
        )?;
        session
            .private
            .put_tox_device(&ToxDevice::verify(&payload)?)?;
        let mut profile = session.writer.feed(session.own)?.profile()?;
        if profile.tox.written == 0
            || profile.tox.value.is_none()
                && session.private.setting(REPLACE_TOX_ID)? == Some(profile.tox.written)
        {
            profile.tox = Stamped {
                value: Some(id.to_string()),
                written: now.max(profile.tox.written + 1),
            };
            session.changes.profile = Some(profile);
        }
        session.overwrite(session.fixed_id("tox-id"), &Carrier::new(payload))
    })?;
    Ok(published.is_some())
}

/// Queues the latest messages for a new device of the user.
pub(super) fn backfill(home: &Home, here: Here) -> Result<(), StoreError> {
    let reader = home.store().read()?;
    let mut devices = reader.private()?.chat_devices(here.own, here.now)?;
    let own = OwnDevices::load(reader.private()?, here.own)?;
    devices.retain(|device| {
        *device != here.device
            && own.approval(*device) == device_trust::DeviceApproval::Approved
            && !own.leaving().contains(device)
    });
    let known: Vec<Account> = reader.setting(DEVICES)?.unwrap_or_default();
    drop(reader);
    if devices.iter().all(|device| known.contains(device)) {
        return Ok(());
    }
    home.store().write(|writer| {
        let private = writer.private();
        for message in private.find_messages(BACKFILL, |one| {
            one.peer.account().is_some() && !matches!(one.body, MessageBody::Call(_))
        })? {
            // A request would be accepted there, and a timer would start again.
            if private
                .contact(message.peer)?
                .is_some_and(|one| one.state == ContactState::Incoming)
                || private
                    .details(message.number)?
                    .is_some_and(|one| one.details.timer.is_some())
            {
                continue;
            }
            let events = private
                .message_events(message.peer, message.id)?
                .into_iter()
                .map(|one| one.number);
            events.chain([message.number]).try_for_each(|number| {
                private.queue_message(Peer::Account(here.own), number, here.now)
            })?;
        }
        for one in Conversation::all(private)? {
            conversation::change(writer, one.peer, here.now, |_| {})?;
        }
        // The device may have sent messages before it was approved.
        private.requeue(here.own, CarrierState::Ignored)?;
        writer.put_setting(DEVICES, &devices)
    })
}

/// Stops waiting for devices that have been away for a month. A message that no device of its
/// recipient has stays queued.
pub(super) fn expire(home: &Home, here: Here) -> Result<(), StoreError> {
    let reader = home.store().read()?;
    let mut expired = Vec::new();
    for recipient in reader.private()?.outbox_recipients()? {
        for one in reader.private()?.pending_messages(recipient, None)? {
            let is_optional = recipient == Peer::Account(here.own) || !one.receipts.is_empty();
            expired.extend(
                (is_optional && one.queued + RETENTION < here.now)
                    .then_some((recipient, one.message.number)),
            );
        }
    }
    let has_more = reader.private()?.has_pending_file()?;
    drop(reader);
    if expired.is_empty() && !has_more {
        return Ok(());
    }
    home.store().write(|writer| {
        writer
            .private()
            .expire_pending_files(here.now.saturating_sub(FILE_RETENTION))?;
        expired
            .into_iter()
            .try_for_each(|(recipient, number)| writer.private().unqueue_message(recipient, number))
    })
}
