//! Stores new messages and acknowledgements, from the user, from Tox and from feeds.

use ourspace_e2ee::chat::{Batch, DirectMessage, MAX_TEXT, MessageId, SharedFile};
use ourspace_protocol::{
    account::Account,
    feed::clean,
    time::{MAX_MILLIS, Millis},
    tox::{Peer, ToxKey},
};
use ourspace_store::{
    ContactState, Delivery, MessageBody, Private, StoreError, StoredMessage, Writer,
};

use super::{MessageError, contacts, files};
use crate::{
    attach::rng,
    device_trust::{DeviceApproval, OwnDevices},
    successors,
};

/// A date is only a place in the conversation, and is never changed. One that is further ahead of
/// this device's clock is shown with the time of its arrival.
const MAX_AHEAD: Millis = 5 * 60 * 1000;
/// The last date that is accepted. It leaves room for the answers.
const MAX_DATE: Millis = MAX_MILLIS - (1 << 32);

/// An account and one of its devices.
pub(super) type Device = (Account, Account);

/// A new message. Its date is after the conversation's last, so that an answer follows its question
/// even if the clocks differ.
pub(super) fn next(
    private: Private<'_>,
    peer: Peer,
    (text, body): (String, MessageBody),
    now: Millis,
) -> Result<StoredMessage, StoreError> {
    let last = private.messages(peer, None, 1)?.pop();
    Ok(StoredMessage {
        number: 0,
        peer,
        id: MessageId(rng()?.bytes()),
        outgoing: true,
        date: last.map_or(now, |last| now.max(last.date + 1)),
        via_tox: peer.account().is_none(),
        status: Delivery::Waiting,
        text,
        body,
    })
}

/// Stores a message and returns its number, unless it is known.
pub(super) fn store(
    private: Private<'_>,
    message: &StoredMessage,
    now: Millis,
) -> Result<Option<i64>, StoreError> {
    let number = private.put_message(message)?;
    if let Some(number) = number.filter(|_| message.date > now + MAX_AHEAD) {
        private.put_message_time(number, now)?;
    }
    Ok(number)
}

/// The text as it is sent, or the reason that it cannot be.
pub(crate) fn checked(text: &str) -> Result<String, MessageError> {
    match clean::text(text).trim() {
        "" => Err(MessageError::Empty),
        text if text.len() > MAX_TEXT => Err(MessageError::TooLong(text.len())),
        text => Ok(text.to_owned()),
    }
}

/// Stores a message of the user's, and queues it for the peer and the user's other devices.
pub(crate) fn send(
    private: Private<'_>,
    (own, peer): (Account, Peer),
    content: (String, MessageBody),
    now: Millis,
) -> Result<StoredMessage, StoreError> {
    let message = next(private, peer, content, now)?;
    if let Some(number) = store(private, &message, now)? {
        private.queue_message(peer, number, now)?;
        if peer.account().is_some() && private.chat_devices(own, now)?.len() > 1 {
            private.queue_message(Peer::Account(own), number, now)?;
        }
    }
    Ok(message)
}

/// Stores a message from another Tox client.
pub(super) fn receive_text(
    private: Private<'_>,
    key: ToxKey,
    text: &str,
    now: Millis,
) -> Result<(), StoreError> {
    let Ok(text) = checked(text) else {
        return Ok(());
    };
    let (message, status) = (
        next(private, Peer::Tox(key), (text, MessageBody::Text), now)?,
        Delivery::Delivered,
    );
    store(
        private,
        &StoredMessage {
            outgoing: false,
            status,
            ..message
        },
        now,
    )
    .map(drop)
}

/// A stored message as it is sent; `None` in a conversation with another Tox client.
pub(super) fn direct(own: Account, message: &StoredMessage) -> Option<DirectMessage> {
    let peer = message.peer.account()?;
    let (from, to) = if message.outgoing {
        (own, peer)
    } else {
        (peer, own)
    };
    Some(DirectMessage {
        id: message.id,
        from,
        to,
        date: message.date,
        text: message.text.clone(),
        file: message.body.file().and_then(|file| {
            Some(SharedFile {
                size: file.size,
                secret: file.secret.clone()?,
            })
        }),
    })
}

/// Applies a batch from a device of a contact or of the user. Returns the IDs to acknowledge.
pub(super) fn receive(
    writer: &Writer<'_>,
    (own, now): (Account, Millis),
    sender: Device,
    batch: &Batch,
    via_tox: bool,
) -> Result<Vec<MessageId>, MessageError> {
    let private = writer.private();
    // A device that is not approved may not put words into a contact's mouth.
    let own_device = (sender.0 == own)
        .then(|| OwnDevices::load(private, own).map(|all| all.approval(sender.1)))
        .transpose()?;
    for one in &batch.messages {
        let outgoing = one.from == own;
        let peer = if outgoing { one.to } else { one.from };
        let is_allowed = (one.to == own) != outgoing
            && (own_device == Some(DeviceApproval::Approved)
                || sender.0 == one.from && own_device != Some(DeviceApproval::Denied));
        let Some(text) = checked(&one.text).ok().filter(|_| is_allowed) else {
            continue;
        };
        let has_moved = successors::suspension(private, peer)?.is_some();
        if writer.denies_account(peer)? || has_moved && sender.0 != own {
            continue;
        }
        let (peer, date) = (Peer::Account(peer), one.date.min(MAX_DATE));
        let status = if outgoing {
            Delivery::Sent
        } else {
            Delivery::Delivered
        };
        let (text, body) = match &one.file {
            Some(file) => {
                files::incoming(private, peer, (&text, file.size), Some(file.secret.clone()))?
            }
            None => (text, MessageBody::Text),
        };
        let message = StoredMessage {
            number: 0,
            peer,
            id: one.id,
            outgoing,
            date,
            via_tox,
            status,
            text,
            body,
        };
        let is_removed = private
            .contact(peer)?
            .is_some_and(|one| one.state == ContactState::Removed);
        // Another of the user's devices has a conversation with this account.
        if store(private, &message, now)?.is_some() && sender.0 == own && !is_removed && !has_moved
        {
            contacts::add(writer, (peer, None), now)?;
        }
    }
    for id in &batch.acks {
        acknowledged(private, (own, now), sender, *id, via_tox)?;
    }
    Ok(batch.messages.iter().map(|one| one.id).collect())
}

fn acknowledged(
    private: Private<'_>,
    (own, now): (Account, Millis),
    by: Device,
    id: MessageId,
    via_tox: bool,
) -> Result<(), StoreError> {
    let recipient = Peer::Account(by.0);
    for pending in private.pending_messages(recipient, Some(id))? {
        let number = pending.message.number;
        if by.0 != own {
            private.advance_message(number, Delivery::Delivered, via_tox)?;
        }
        let mut lacking = private.chat_devices(by.0, now)?;
        lacking.retain(|device| *device != by.1 && !pending.receipts.contains(device));
        // One of the user's own devices is this one.
        match lacking.len() <= usize::from(by.0 == own) {
            true => private.unqueue_message(recipient, number)?,
            false => private.put_receipt(by, number)?,
        }
    }
    Ok(())
}
