//! Stores new messages and acknowledgements, from the user, from Tox and from feeds.

use ourspace_e2ee::{
    chat::{Batch, DirectMessage, MAX_TEXT, MessageId, SharedFile},
    details::{Details, Event},
    message::More,
};
use ourspace_protocol::{
    account::Account,
    feed::clean,
    time::{MAX_MILLIS, Millis},
    tox::{Peer, ToxKey},
};
use ourspace_store::{
    CallOutcome, CallRecord, ContactState, Delivery, MessageBody, Private, StoreError,
    StoredMessage, Writer,
};

use super::{
    MessageError, changes, contacts,
    conversation::{self, Conversation},
    files,
};
use crate::{
    identity::{
        device_trust::{DeviceApproval, OwnDevices},
        successors,
    },
    publishing::attach::rng,
};

/// A date is only a place in the conversation, and is never changed. One that is further ahead of
/// this device's clock is shown with the time of its arrival.
pub(super) const MAX_AHEAD: Millis = 5 * 60 * 1000;
/// The last date that is accepted. It leaves room for the answers.
pub(super) const MAX_DATE: Millis = MAX_MILLIS - (1 << 32);

/// The text of a missed call.
pub(super) const MISSED_CALL: &str = "Missed call";

/// An account and one of its devices.
pub(super) type Device = (Account, Account);

/// A new message. Its date is after the conversation's last, so that an answer follows its question
/// even if the clocks differ.
pub(super) fn next(
    private: Private<'_>,
    peer: Peer,
    text: String,
    body: MessageBody,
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

/// Like [`store`], with its author and details, and applies the events that concern it.
pub(super) fn insert(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    message: &StoredMessage,
    details: Option<(Account, &Details)>,
) -> Result<Option<i64>, StoreError> {
    let private = writer.private();
    let peer = message.peer;
    let Some(number) = store(private, message, now)? else {
        return Ok(None);
    };
    if let Some((author, details)) = details {
        private.put_details(number, author, details)?;
        if let (Some(Event::Timer { seconds }), Peer::Account(_)) = (&details.event, peer) {
            conversation::change(writer, peer, now, |state| {
                state.timer = state.timer.max((message.date, *seconds))
            })?;
        }
    }
    changes::apply(
        writer,
        own,
        peer,
        details
            .and_then(|(_, one)| one.target())
            .unwrap_or(message.id),
    )?;
    conversation::note_arrival(private, message)?;
    Ok(Some(number))
}

/// Stores a message or an event of the user's, and queues it for the peer and the user's other devices.
pub(crate) fn send(
    writer: &Writer<'_>,
    own: Account,
    peer: Peer,
    text: String,
    body: MessageBody,
    mut details: Details,
    now: Millis,
) -> Result<MessageId, StoreError> {
    let private = writer.private();
    let mut message = next(private, peer, text, body, now)?;
    let (version, seconds) = Conversation::load(private, peer)?.shared.timer;
    // An event comes after those that it replaces.
    match (&details.event, details.target()) {
        (None, _) => details.timer = (seconds > 0).then_some(seconds),
        (_, Some(target)) => {
            message.date = private
                .message_events(peer, target)?
                .iter()
                .fold(message.date, |date, one| date.max(one.date + 1))
        }
        _ => message.date = message.date.max(version + 1),
    }
    if let Some(number) = insert(
        writer,
        own,
        now,
        &message,
        (details != Details::default()).then_some((own, &details)),
    )? {
        private.queue_message(peer, number, now)?;
        if peer.account().is_some() && private.chat_devices(own, now)?.len() > 1 {
            private.queue_message(Peer::Account(own), number, now)?;
        }
    }
    Ok(message.id)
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
    let message = next(private, Peer::Tox(key), text, MessageBody::Text, now)?;
    let status = Delivery::Delivered;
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
        file: shared_file(&message.body),
    })
}

pub(super) fn shared_file(body: &MessageBody) -> Option<SharedFile> {
    let file = body.file()?;
    Some(SharedFile {
        size: file.size,
        secret: file.secret.clone()?,
    })
}

/// Adds a stored message or event to a batch and its extension.
pub(super) fn pack(
    private: Private<'_>,
    own: Account,
    message: &StoredMessage,
    batch: &mut Batch,
    more: &mut More,
) -> Result<(), StoreError> {
    if let MessageBody::Call(_) = message.body {
        let text = MISSED_CALL.to_owned();
        batch
            .messages
            .extend(direct(own, message).map(|one| DirectMessage { text, ..one }));
        let details = Details {
            missed_call: true,
            ..Details::default()
        };
        more.details.push((message.id, details));
        return Ok(());
    }
    let list = if message.text.is_empty() {
        &mut more.events
    } else {
        &mut batch.messages
    };
    list.extend(direct(own, message));
    more.details.extend(
        private
            .details(message.number)?
            .map(|one| (message.id, one.details)),
    );
    Ok(())
}

/// The text and body to store for a received message or event; `None` if it is neither.
pub(super) fn content(
    private: Private<'_>,
    peer: Peer,
    text: &str,
    file: Option<&SharedFile>,
    is_event: bool,
) -> Result<Option<(String, MessageBody)>, StoreError> {
    Ok(match (checked(text), file) {
        _ if is_event => text
            .is_empty()
            .then_some((String::new(), MessageBody::Text)),
        (Err(_), _) => None,
        (Ok(text), Some(file)) => Some(files::incoming(
            private,
            peer,
            &text,
            file.size,
            Some(file.secret.clone()),
        )?),
        (Ok(text), None) => Some((text, MessageBody::Text)),
    })
}

/// Stores a direct message whose sender may send it, and returns whether it is new.
pub(super) fn accept(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    one: &DirectMessage,
    details: Option<&Details>,
    via_tox: bool,
) -> Result<bool, StoreError> {
    let outgoing = one.from == own;
    let is_event = details.is_some_and(|one| one.event.is_some());
    let (peer, status) = if outgoing {
        (Peer::Account(one.to), Delivery::Sent)
    } else {
        (Peer::Account(one.from), Delivery::Delivered)
    };
    let Some((text, body)) = content(
        writer.private(),
        peer,
        &one.text,
        one.file.as_ref(),
        is_event,
    )?
    else {
        return Ok(false);
    };
    let is_call = details.is_some_and(|one| one.missed_call) && !outgoing && !is_event;
    let missed = CallRecord {
        outcome: CallOutcome::Missed,
        seconds: 0,
    };
    let (text, body) = match body {
        MessageBody::Text if is_call => (MISSED_CALL.to_owned(), MessageBody::Call(missed)),
        body => (text, body),
    };
    let message = StoredMessage {
        number: 0,
        peer,
        id: one.id,
        outgoing,
        date: one.date.min(MAX_DATE),
        via_tox,
        status,
        text,
        body,
    };
    Ok(insert(
        writer,
        own,
        now,
        &message,
        details.map(|details| (one.from, details)),
    )?
    .is_some())
}

/// Applies a batch from a device of a contact or of the user. Returns the IDs to acknowledge.
pub(super) fn receive(
    writer: &Writer<'_>,
    own: Account,
    now: Millis,
    sender: Device,
    batch: &Batch,
    more: &More,
    via_tox: bool,
) -> Result<Vec<MessageId>, MessageError> {
    let private = writer.private();
    // A device that is not approved may not put words into a contact's mouth.
    let own_device = (sender.0 == own)
        .then(|| OwnDevices::load(private, own).map(|all| all.approval(sender.1)))
        .transpose()?;
    let is_approved = own_device == Some(DeviceApproval::Approved);
    for one in batch.messages.iter().chain(&more.events) {
        let outgoing = one.from == own;
        let peer = if outgoing { one.to } else { one.from };
        let is_allowed = (one.to == own) != outgoing
            && (is_approved || sender.0 == one.from && own_device != Some(DeviceApproval::Denied));
        let has_moved = successors::suspension(private, peer)?.is_some();
        if !is_allowed || writer.denies_account(peer)? || has_moved && sender.0 != own {
            continue;
        }
        let details = more
            .details
            .iter()
            .find(|(id, _)| *id == one.id)
            .map(|(_, details)| details);
        let peer = Peer::Account(peer);
        let is_new = accept(writer, own, now, one, details, via_tox)?;
        let is_removed = private
            .contact(peer)?
            .is_some_and(|one| one.state == ContactState::Removed);
        // Another of the user's devices has a conversation with this account.
        if is_new && sender.0 == own && !is_removed && !has_moved {
            contacts::add(writer, peer, None, now)?;
            Conversation::load(private, peer)?.apply_reads(private)?;
        }
    }
    for (peer, state) in more.conversations.iter().filter(|_| is_approved) {
        let read = more.read.iter().find(|(of, _)| of == peer);
        conversation::merge(writer, *peer, *state, read.map(|(_, ids)| ids))?;
    }
    for id in &batch.acks {
        acknowledged(private, own, now, sender, *id, via_tox)?;
    }
    Ok(batch
        .messages
        .iter()
        .chain(&more.events)
        .map(|one| one.id)
        .collect())
}

fn acknowledged(
    private: Private<'_>,
    own: Account,
    now: Millis,
    by: Device,
    id: MessageId,
    via_tox: bool,
) -> Result<(), StoreError> {
    let recipient = Peer::Account(by.0);
    for pending in private.pending_messages(recipient, Some(id))? {
        let number = pending.message.number;
        if by.0 != own {
            private.advance_message(number, Delivery::Delivered, via_tox)?;
            private.release_message(&pending.message)?;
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
