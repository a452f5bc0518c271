//! Applies reactions, edits and deletions, in any order of arrival, and erases disappearing messages.

use std::{collections::HashSet, mem::discriminant};

use ourspace_e2ee::{chat::MessageId, details::Event};
use ourspace_protocol::{account::Account, feed::clean, time::Millis, tox::Peer};
use ourspace_store::{MessageBody, Private, StoreError, StoredMessage, Writer};

use crate::home::Home;

/// The standard form of a single emoji. An empty text, which removes a reaction, stays as it is.
pub(crate) fn emoji(text: &str) -> Option<&'static str> {
    if text.is_empty() {
        Some("")
    } else {
        // Some keyboards add variation selectors where Unicode has none.
        emojis::get(text)
            .or_else(|| emojis::get(&text.replace(['\u{fe0e}', '\u{fe0f}'], "")))
            .map(emojis::Emoji::as_str)
    }
}

pub(super) fn author(
    private: Private<'_>,
    own: Account,
    message: &StoredMessage,
) -> Result<Peer, StoreError> {
    Ok(match message.peer {
        _ if message.outgoing => Peer::Account(own),
        Peer::Group(_) if let Some(stored) = private.details(message.number)? => {
            Peer::Account(stored.author)
        }
        peer => peer,
    })
}

pub(crate) fn erase(writer: &Writer<'_>, numbers: &[i64]) -> Result<(), StoreError> {
    if numbers.is_empty() {
        return Ok(());
    }
    writer
        .private()
        .erase_messages(numbers)?
        .into_iter()
        .flatten()
        .try_for_each(|cid| writer.release(cid))
}

/// Applies each author's latest event of each kind to a message, and erases those that do not count.
/// Events wait for a message that has not arrived.
pub(super) fn apply(
    writer: &Writer<'_>,
    own: Account,
    peer: Peer,
    id: MessageId,
) -> Result<(), StoreError> {
    let private = writer.private();
    let mut seen = HashSet::new();
    let mut erased = Vec::new();
    for one in private.message_events(peer, id)? {
        let Some(event) = &one.details.event else {
            continue;
        };
        let is_invalid = match event {
            Event::React { emoji: text, .. } => emoji(text).is_none(),
            Event::Edit { text, .. } => clean::text(text).trim().is_empty(),
            _ => false,
        };
        if is_invalid || !seen.insert((one.author, discriminant(event))) {
            erased.push(one.number);
            continue;
        }
        let Some(target) = private.message(peer, id)? else {
            continue;
        };
        let is_theirs = author(private, own, &target)? == Peer::Account(one.author);
        let is_shown = !target.text.is_empty();
        match event {
            Event::React { .. } => {}
            Event::Delete { .. } if is_theirs => erased.extend(is_shown.then_some(target.number)),
            Event::Edit { text, .. }
                if is_theirs && is_shown && target.body == MessageBody::Text =>
            {
                private.set_message_text(target.number, clean::text(text).trim())?;
            }
            _ => erased.push(one.number),
        }
    }
    erase(writer, &erased)
}

/// Starts the timers that can start, and erases what has expired. True if anything has changed.
pub(super) fn run_timers(home: &Home, now: Millis) -> Result<bool, StoreError> {
    let reader = home.store().read()?;
    let expired = reader.private()?.expired_messages(now)?;
    if expired.is_empty() && !reader.private()?.has_unstarted_timer()? {
        return Ok(false);
    }
    drop(reader);
    home.store().write(|writer| {
        writer.private().start_timers(now)?;
        erase(writer, &expired).map(|()| true)
    })
}

/// Empties the database's log, which keeps erased messages until then. A long read makes that fail,
/// and the setting then stays for the next attempt.
pub(super) fn empty_log(home: &Home) -> Result<(), StoreError> {
    home.store()
        .write(|writer| writer.remove_setting(Private::ERASED))?;
    match home.store().empty_log() {
        Ok(true) => Ok(()),
        _ => home
            .store()
            .write(|writer| writer.put_setting(Private::ERASED, &true)),
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn extra_variation_selectors_are_ignored() {
        assert_eq!(
            ["☝🏾\u{fe0f}", "☝\u{fe0f}🏾", "\u{fe0f}"].map(super::emoji),
            [Some("☝🏾"), Some("☝🏾"), None]
        );
    }
}
