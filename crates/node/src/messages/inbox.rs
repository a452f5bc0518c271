//! Reads the Tox IDs and the outbox carriers in the feeds of contacts and of the user.

use ourspace_e2ee::{Invalid, Type, chat, device::ToxDevice, envelope, post::PostId};
use ourspace_protocol::{account::Account, carrier::Carrier, time::Millis, tox::Peer};
use ourspace_store::{CarrierState, Writer};

use super::{MessageError, history};
use crate::home::Home;

/// The most carriers of one transaction.
const BATCH: usize = 64;

/// Processes the carriers that have arrived, and returns whether there were any.
pub(super) fn read(home: &Home, own: Account, now: Millis) -> Result<bool, MessageError> {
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
            for id in writer.private().carriers(CarrierState::Chat, BATCH)? {
                let state = carrier(writer, (own, now), id)?.unwrap_or(CarrierState::Invalid);
                writer.private().set_state(id, Some(state))?;
            }
            Ok::<_, MessageError>(())
        })?;
    }
    Ok(any)
}

/// The new state of a carrier, or the reason to drop it.
type Outcome = Result<Result<CarrierState, Invalid>, MessageError>;

fn carrier(writer: &Writer<'_>, (own, now): (Account, Millis), id: PostId) -> Outcome {
    let (private, account) = (writer.private(), id.0);
    let Some(Carrier { payload, .. }) = private.carrier(id)?.as_ref().and_then(Carrier::read)
    else {
        return Ok(Err(Invalid::Format));
    };
    if Type::of(&payload) == Some(Type::ToxDevice) {
        return Ok(match ToxDevice::verify(&payload) {
            Ok(device) if device.account == account => private
                .put_tox_device(&device)
                .map(|_| Ok(CarrierState::Done))?,
            other => other.and(Err(Invalid::Signature)),
        });
    }
    if account != own && !private.is_contact(Peer::Account(account))? {
        return Ok(Ok(CarrierState::Ignored));
    }
    let pairs = private.pair_keys(account)?;
    let opened = chat::unpack(&payload).and_then(|envelopes| {
        let open = |envelope| envelope::open(envelope, &pairs, id).transpose();
        envelopes
            .into_iter()
            .filter_map(open)
            .collect::<Result<Vec<_>, _>>()
    });
    let (opened, mut ids) = match opened {
        Ok(opened) => (opened, Vec::new()),
        Err(error) => return Ok(Err(error)),
    };
    for (message, signer) in &opened {
        if let Some(batch) = &message.chat {
            ids.extend(history::receive(
                writer,
                (own, now),
                (account, *signer),
                batch,
                false,
            )?);
        }
    }
    private.put_acks(id, &ids)?;
    Ok(Ok(if opened.is_empty() {
        CarrierState::OtherReaders
    } else {
        CarrierState::Done
    }))
}
