//! Writes this device's carriers: its Tox ID, and the outbox with the messages and acknowledgements
//! that Tox could not deliver.

use std::{
    collections::{BTreeMap, BTreeSet},
    iter::Peekable,
};

use ourspace_e2ee::{
    chat::{self, Batch, MAX_OUTBOX, SMALL_FILE},
    device::ToxDevice,
    envelope,
    file::encrypted_size,
    message::Message,
};
use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, Detached, MAX_FILES},
    feed::{
        model::{ItemId, Stamped},
        state::FeedState as _,
    },
    hash::sha256,
    time::Millis,
    tox::{Peer, ToxId},
};
use ourspace_store::{Delivery, MessageBody, Pending, Private, Recipient, StoreError};

use super::{MessageError, history};
use crate::{
    device_trust::{self, OwnDevices},
    friends::{
        FriendError,
        session::{self, Session},
    },
    home::Home,
};

/// The number of outbox carriers of a device.
pub(super) const CARRIERS: usize = 4;
/// The most JSON of an envelope, after its first message.
const ENVELOPE_BYTES: usize = 16 * 1024;
const ENVELOPE_ACKS: usize = 512;
/// How long Tox has to deliver a message to a connected device.
const TOX_TIMEOUT: Millis = 2_000;
/// How long a message that one device has waits for the others.
const RETENTION: Millis = 30 * 24 * 3_600 * 1_000;
/// The most messages that a new device of the user gets.
const BACKFILL: usize = 1_000;
/// The settings with the fingerprint of the published outbox, and with the user's known devices.
const PUBLISHED: &str = "messages.outbox";
pub(crate) const DEVICES: &str = "messages.devices";

/// The setting with the time at which a revoked device's Tox ID was taken out of the profile.
pub(super) const REPLACE_TOX_ID: &str = "messages.tox_id_removed";

/// The content of one envelope.
struct Planned {
    to: Account,
    batch: Batch,
    /// The numbers of its messages.
    numbers: Vec<i64>,
}

impl Planned {
    /// The ciphertexts that mirrors should store with it. The user's own devices use Tox instead.
    fn files(&self, private: Private<'_>, own: Account) -> Result<Vec<Detached>, StoreError> {
        let mut listed = Vec::new();
        for file in self
            .batch
            .messages
            .iter()
            .filter_map(|one| one.file.as_ref())
        {
            let (cid, size) = (file.secret.cid, encrypted_size(file.size));
            if self.to != own && file.size <= SMALL_FILE && private.has_file(cid)? {
                listed.push(Detached { cid, size });
            }
        }
        Ok(listed)
    }
}

/// This device, and the time.
#[derive(Clone, Copy, Debug)]
pub(super) struct Here {
    pub(super) own: Account,
    pub(super) device: Account,
    pub(super) now: Millis,
}

impl Here {
    /// The devices of an account that can read an envelope from this one.
    fn readers(self, private: Private<'_>, account: Account) -> Result<Vec<Recipient>, StoreError> {
        if account != self.own && !private.is_contact(Peer::Account(account))? {
            return Ok(Vec::new());
        }
        let mut devices = private.recipients_of(account)?;
        devices.retain(|one| one.expires >= self.now && one.device != self.device);
        if account == self.own {
            let own = OwnDevices::load(private, account)?;
            devices.retain(|one| own.reads_messages(one.device));
        }
        Ok(devices)
    }
}

/// The envelopes to publish, in order of priority, and their fingerprint. `connected` are the
/// devices that Tox reaches.
fn plan(
    private: Private<'_>,
    here: Here,
    connected: &BTreeSet<Account>,
) -> Result<(Vec<Planned>, Option<[u8; 32]>), StoreError> {
    let mut acks: BTreeMap<Account, Vec<_>> = BTreeMap::new();
    for (account, id) in private.acks()? {
        acks.entry(account).or_default().push(id);
    }
    for account in private
        .outbox_recipients()?
        .into_iter()
        .filter_map(Peer::account)
    {
        acks.entry(account).or_default();
    }
    let (mut ranked, mut state) = (Vec::new(), Vec::new());
    for (to, acks) in acks {
        let readers = here.readers(private, to)?;
        let mut due = private.pending_messages(Peer::Account(to), None)?;
        due.retain(|one| {
            let mut lacking = readers
                .iter()
                .filter(|reader| !one.receipts.contains(&reader.device));
            lacking.any(|reader| {
                !connected.contains(&reader.device) || one.queued.abs_diff(here.now) >= TOX_TIMEOUT
            })
        });
        if readers.is_empty() || due.is_empty() && acks.is_empty() {
            continue;
        }
        state.extend(
            readers
                .iter()
                .flat_map(|one| [&one.device.0[..], &one.created.to_be_bytes()].concat()),
        );
        state.extend(
            acks.iter()
                .chain(due.iter().map(|one| &one.message.id))
                .flat_map(|id| id.0),
        );
        // A device that never returns must not hold up new messages, nor one recipient the others.
        due.sort_by_key(|one| {
            (
                !one.receipts.is_empty(),
                (!one.receipts.is_empty()).then_some(-one.message.number),
            )
        });
        ranked.extend(split(here.own, to, &acks, &due).into_iter().enumerate());
    }
    ranked.sort_by_key(|(turn, _)| *turn);
    let epoch = private.heads(here.own)?.epoch().to_be_bytes();
    let fingerprint =
        (!state.is_empty()).then(|| sha256(&[&state[..], &here.device.0, &epoch].concat()));
    Ok((
        ranked.into_iter().map(|(_, planned)| planned).collect(),
        fingerprint,
    ))
}

fn split(own: Account, to: Account, acks: &[chat::MessageId], due: &[Pending]) -> Vec<Planned> {
    let new = |acks: &[_]| Planned {
        to,
        batch: Batch {
            messages: Vec::new(),
            acks: acks.to_vec(),
        },
        numbers: Vec::new(),
    };
    let mut all: Vec<Planned> = acks.chunks(ENVELOPE_ACKS).map(new).collect();
    let mut size = all
        .last()
        .map_or(ENVELOPE_BYTES, |last| last.batch.acks.len() * 25);
    for Pending { message, .. } in due {
        let Some(direct) = history::direct(own, message) else {
            continue;
        };
        let bytes = serde_json::to_vec(&direct).map_or(0, |json| json.len() + 1);
        size += bytes;
        if size > ENVELOPE_BYTES {
            all.push(new(&[]));
            size = bytes;
        }
        if let Some(last) = all.last_mut() {
            last.batch.messages.push(direct);
            last.numbers.extend((to != own).then_some(message.number));
        }
    }
    all
}

/// Publishes the outbox if its content has changed, and returns whether it has.
pub(super) fn publish(
    home: &Home,
    here: Here,
    connected: &BTreeSet<Account>,
) -> Result<bool, MessageError> {
    let reader = home.store().read()?;
    if plan(reader.private()?, here, connected)?.1 == reader.setting(PUBLISHED)?.flatten() {
        return Ok(false);
    }
    drop(reader);
    session::run(home, here.now, None, |session| {
        session.publish_device_key()?;
        let (planned, fingerprint) = plan(session.private, here, connected)?;
        session.writer.put_setting(PUBLISHED, &fingerprint)?;
        let (mut planned, mut sent) = (planned.into_iter().peekable(), BTreeSet::new());
        for number in 0..CARRIERS {
            sent.extend(fill(session, here, number, &mut planned)?);
        }
        for recipient in session.private.outbox_recipients()? {
            if recipient
                .account()
                .is_none_or(|account| account == here.own)
            {
                continue;
            }
            for Pending { message, .. } in session.private.pending_messages(recipient, None)? {
                match (sent.contains(&message.number), message.status) {
                    (true, Delivery::Waiting) => {
                        session
                            .private
                            .advance_message(message.number, Delivery::Sent, false)?
                    }
                    (false, Delivery::Sent) => session.private.retract_message(message.number)?,
                    _ => {}
                }
            }
        }
        Ok(())
    })?;
    Ok(true)
}

/// Fills one carrier with the next envelopes, and returns the numbers of their messages. A carrier
/// whose content and readers are unchanged is not published again.
fn fill(
    session: &mut Session<'_>,
    here: Here,
    number: usize,
    planned: &mut Peekable<impl Iterator<Item = Planned>>,
) -> Result<Vec<i64>, FriendError> {
    let (private, id) = (
        session.private,
        session.fixed_id(&format!("outbox/{number}")),
    );
    let (mut envelopes, mut files, mut numbers, mut content) =
        (Vec::new(), Vec::new(), Vec::new(), Vec::new());
    while let Some(one) = planned.peek() {
        let listed = one.files(private, here.own)?;
        envelopes.push(seal(session, here, one, id)?);
        if chat::pack(&envelopes).len() > MAX_OUTBOX || files.len() + listed.len() > MAX_FILES {
            envelopes.pop();
            break;
        }
        files.extend(listed);
        content.extend(serde_json::to_vec(&one.batch).unwrap_or_default());
        let pairs = here
            .readers(private, one.to)?
            .into_iter()
            .filter_map(|one| one.pair);
        content.extend(pairs.flat_map(|key| key.0));
        numbers.extend(planned.next().into_iter().flat_map(|one| one.numbers));
    }
    let (name, old) = (
        format!("{PUBLISHED}/{number}"),
        private.carrier((here.own, id))?,
    );
    let fingerprint = |payload: &[u8]| sha256(&[&content, payload].concat());
    let is_current = match old.as_ref().and_then(Carrier::read) {
        Some(old) if envelopes.is_empty() => old.payload == chat::pack(&[]),
        Some(old) => {
            old.files == files && private.setting(&name)? == Some(fingerprint(&old.payload))
        }
        None => envelopes.is_empty(),
    };
    if !is_current {
        let payload = chat::pack(&envelopes);
        session.writer.put_setting(&name, &fingerprint(&payload))?;
        session.overwrite(id, &Carrier { payload, files })?;
    }
    Ok(numbers)
}

fn seal(
    session: &mut Session<'_>,
    here: Here,
    planned: &Planned,
    id: ItemId,
) -> Result<Vec<u8>, FriendError> {
    let mut readers = here.readers(session.private, planned.to)?;
    session.pair(&mut readers)?;
    let pairs: Vec<_> = readers.into_iter().filter_map(|one| one.pair).collect();
    let message = Message {
        chat: Some(planned.batch.clone()),
        ..Message::default()
    };
    Ok(envelope::seal(
        &message,
        &pairs,
        (here.own, id),
        &session.identity.device,
        &mut session.rng,
    )?)
}

/// Publishes this device's Tox ID under its current grant, unless that is done. The first one also
/// goes into the profile, for other Tox clients.
pub(super) fn publish_tox_id(home: &Home, id: ToxId, now: Millis) -> Result<bool, MessageError> {
    let (_, published) = session::run(home, now, None, |session| {
        session.publish_device_key()?;
        let (grant, device) = (session.identity.grant.get(), &session.identity.device);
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
        *device != here.device && own.approval(*device) == device_trust::DeviceApproval::Approved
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
            private.queue_message(Peer::Account(here.own), message.number, here.now)?;
        }
        writer.put_setting(DEVICES, &devices)
    })
}

/// Stops waiting for devices that have been away for a month. A message that no device of its
/// recipient has stays queued.
pub(super) fn expire(home: &Home, here: Here) -> Result<(), StoreError> {
    let (reader, mut expired) = (home.store().read()?, Vec::new());
    for recipient in reader.private()?.outbox_recipients()? {
        for one in reader.private()?.pending_messages(recipient, None)? {
            let is_optional = recipient == Peer::Account(here.own) || !one.receipts.is_empty();
            expired.extend(
                (is_optional && one.queued + RETENTION < here.now)
                    .then_some((recipient, one.message.number)),
            );
        }
    }
    drop(reader);
    if expired.is_empty() {
        return Ok(());
    }
    home.store().write(|writer| {
        expired
            .into_iter()
            .try_for_each(|(recipient, number)| writer.private().unqueue_message(recipient, number))
    })
}
