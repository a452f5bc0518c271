//! Queues the user's messages for a group's log, and stores those that come from it (spec 16.6).

use ourspace_e2ee::{
    chat::MessageId,
    community::{ChatMessage, message_id, message_item},
    details::Details,
    group::GroupId,
};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{Delivery, MessageBody, Private, StoreError, StoredMessage, Writer};

use super::Group;
use crate::messages::{ChatError, changes, conversation::Conversation, history};

/// Stores a message or an event of the user's. It is encrypted once this device has heard from a holder.
pub(crate) fn send(
    writer: &Writer<'_>,
    own: Account,
    group: &Group,
    text: String,
    body: MessageBody,
    mut details: Details,
    now: Millis,
) -> Result<MessageId, ChatError> {
    group.check_joined(own)?;
    let private = writer.private();
    let peer = group.id.peer();
    let mut message = history::next(private, peer, text, body, now)?;
    message.id = message_id(own, message_item(message.id));
    message.via_tox = false;
    match details.target() {
        // An event comes after those that it replaces.
        Some(target) => {
            let events = private.message_events(peer, target)?;
            message.date = events
                .iter()
                .fold(message.date, |date, one| date.max(one.date + 1));
        }
        None => details.timer = (group.timer > 0).then_some(group.timer),
    }
    if let Some(number) = history::insert(writer, own, now, &message, Some((own, &details)))? {
        private.queue_message(peer, number, now)?;
    }
    Ok(message.id)
}

/// A stored message as it is encrypted; `None` if it has been erased.
pub(crate) fn plaintext(
    private: Private<'_>,
    message: &StoredMessage,
) -> Result<Option<ChatMessage>, StoreError> {
    let plaintext = ChatMessage {
        id: message.id,
        date: message.date,
        text: message.text.clone(),
        file: history::shared_file(&message.body),
        details: private
            .details(message.number)?
            .map(|one| one.details)
            .unwrap_or_default(),
    };
    Ok(Some(plaintext).filter(ChatMessage::is_valid))
}

/// Stores a member's decrypted message, unless it is known.
pub(crate) fn receive(
    writer: &Writer<'_>,
    own: Account,
    group: GroupId,
    author: Account,
    new: &ChatMessage,
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    let peer = group.peer();
    let is_event = new.details.event.is_some();
    let Some((text, body)) =
        history::content(private, peer, &new.text, new.file.as_ref(), is_event)?
    else {
        return Ok(());
    };
    // A converted message keeps its old ID, which proves no author. Such an ID must not take that of a new one.
    if new.id == message_id(author, message_item(new.id))
        && let Some(old) = private.message(peer, new.id)?
        && changes::author(private, own, &old)? != Peer::Account(author)
    {
        changes::erase(writer, &[old.number])?;
        private.free_message_id(old.number)?;
    }
    let outgoing = author == own;
    let message = StoredMessage {
        number: 0,
        peer,
        id: new.id,
        outgoing,
        date: new.date.min(history::MAX_DATE),
        via_tox: false,
        status: if outgoing {
            Delivery::Sent
        } else {
            Delivery::Delivered
        },
        text,
        body,
    };
    match history::insert(writer, own, now, &message, Some((author, &new.details)))? {
        Some(number) if writer.denies_account(author)? => changes::erase(writer, &[number]),
        Some(_) if outgoing => Conversation::load(private, peer)?.apply_reads(private),
        _ => Ok(()),
    }
}
