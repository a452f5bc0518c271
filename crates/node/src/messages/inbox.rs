//! Reads the Tox IDs, chat pair keys and outboxes in the feeds of contacts and the user.

use ourspace_e2ee::{
    Invalid, Type,
    call::Signal,
    chat::{self, Batch},
    device::ToxDevice,
    envelope, group,
    post::PostId,
    prekey,
};
use ourspace_protocol::carrier::Carrier;
use ourspace_store::{CarrierState, Writer};

use super::{MessageError, history, readers::Here};
use crate::{
    home::{Home, changes::of_messages},
    people::friends::{prekeys::Prekeys, receive::VAULT},
};

/// The most carriers of one transaction.
const BATCH: usize = 256;

type Signals = Vec<(history::Device, Signal)>;

/// Processes the carriers that have arrived, and returns whether there were any. Adds contacts' call signals to `signals`.
pub(super) fn read(home: &Home, here: Here, signals: &mut Signals) -> Result<bool, MessageError> {
    let mut any = false;
    while !home
        .store()
        .read()?
        .private()?
        .carriers(CarrierState::Chat, 1)?
        .is_empty()
    {
        any = true;
        home.store().write(|writer| {
            of_messages(writer, || {
                let private = writer.private();
                let keys = Prekeys::load(home)?;
                let mut all = Vec::new();
                for id in private.carriers(CarrierState::Chat, BATCH)? {
                    let item = private.carrier(id)?;
                    let payload = item
                        .as_ref()
                        .and_then(Carrier::read)
                        .map(|one| one.payload)
                        .unwrap_or_default();
                    all.push((
                        payload.first() != Some(&prekey::PAIRS_TYPE),
                        item.map(|one| one.written()),
                        id,
                        payload,
                    ));
                }
                // Keys come first, and a member's last messages before their leaving.
                all.sort_unstable();
                for (_, _, id, payload) in all {
                    private.set_state(
                        id,
                        Some(
                            carrier(writer, here, &keys, id, &payload, signals)?
                                .unwrap_or(CarrierState::Invalid),
                        ),
                    )?;
                }
                Ok::<_, MessageError>(())
            })
        })?;
    }
    Ok(any)
}

/// The new state of a carrier, or the reason to drop it.
type Outcome = Result<Result<CarrierState, Invalid>, MessageError>;

fn carrier(
    writer: &Writer<'_>,
    here: Here,
    keys: &Prekeys,
    id: PostId,
    payload: &[u8],
    signals: &mut Signals,
) -> Outcome {
    let private = writer.private();
    let account = id.0;
    if Type::of(payload) == Some(Type::ToxDevice) {
        return Ok(match ToxDevice::verify(payload) {
            Ok(device) if device.account == account => private
                .put_tox_device(&device)
                .map(|_| Ok(CarrierState::Done))?,
            other => other.and(Err(Invalid::Signature)),
        });
    }
    if payload.first() == Some(&prekey::PAIRS_TYPE) {
        let has_new = keys.receive(writer, account, here.own, payload)?;
        if has_new == Ok(true) {
            private.requeue(account, CarrierState::OtherReaders)?;
        }
        private.put_acks(id, &[])?;
        return Ok(has_new.map(|_| CarrierState::Done));
    }
    outbox(writer, here, keys, id, payload, signals)
}

fn outbox(
    writer: &Writer<'_>,
    here: Here,
    keys: &Prekeys,
    id: PostId,
    payload: &[u8],
    signals: &mut Signals,
) -> Outcome {
    let private = writer.private();
    let account = id.0;
    let mut pairs = [
        keys.pair_keys(private, account)?,
        private.pair_keys(account)?,
    ]
    .concat();
    // Version 0.5 kept the operations of the user's groups in their own feed, outside any outbox.
    let is_from_vault = account == here.own && Type::of(payload) == Some(Type::Envelope);
    let envelopes = if is_from_vault {
        pairs.extend(private.pair_keys(VAULT)?);
        Ok(vec![payload])
    } else {
        chat::unpack(payload)
    };
    let open = |envelope| envelope::open(envelope, &pairs, id).transpose();
    let opened: Vec<_> = match envelopes.and_then(|all| all.into_iter().filter_map(open).collect())
    {
        Ok(opened) => opened,
        Err(error) => return Ok(Err(error)),
    };
    let is_locked = opened.is_empty() && payload.len() > 1;
    let mut is_early = false;
    let mut acks = Vec::new();
    for (message, signer) in opened {
        let sender = (account, signer);
        let batch = message.chat.unwrap_or_default();
        let more = message.more;
        match here.talks_to(private, account)? {
            true => acks.extend(history::receive(
                writer, here.own, here.now, sender, &batch, &more, false,
            )?),
            false => is_early |= batch != Batch::default() || !more.events.is_empty(),
        }
        if !more.calls.is_empty() && here.may_call(private, account)? {
            signals.extend(more.calls.into_iter().map(|signal| (sender, signal)));
        }
        let stored = more
            .groups
            .iter()
            .filter(|_| is_from_vault)
            .flat_map(|one| &one.entries);
        for payload in stored {
            if let Ok(entry) = group::Entry::verify(&payload.0) {
                private.put_old_operation(&entry, &payload.0)?;
            }
        }
    }
    private.put_acks(id, &acks)?;

    Ok(Ok(match is_early {
        true => CarrierState::Ignored,
        false if is_locked => CarrierState::OtherReaders,
        false => CarrierState::Done,
    }))
}
