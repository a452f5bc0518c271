//! Stores the messages of a group in causal order (spec 16.4).
//!
//! A message goes after the last one that its author had. Its date only orders it among concurrent
//! ones, and not even that if it is ahead of this device's clock.

use ourspace_e2ee::{
    chat::MessageId,
    details::{Details, Event},
    group::{Body, Context, Entry},
};
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{Delivery, MessageBody, StoreError, StoredMessage, Writer};

use crate::messages::{
    changes,
    history::{self, MAX_AHEAD, MAX_DATE},
};

/// Where an entry comes from.
#[derive(PartialEq)]
pub(super) enum Source {
    /// This device, which has the message's file.
    User(MessageBody),
    Tox,
    Feed,
}

/// A new entry within a transaction.
pub(super) struct Arrival<'a> {
    pub(super) writer: &'a Writer<'a>,
    pub(super) own: Account,
    pub(super) now: Millis,
    pub(super) entry: &'a Entry,
}

impl Arrival<'_> {
    fn peer(&self) -> Peer {
        self.entry.content.group.peer()
    }

    /// Stores the entry's message or event.
    pub(super) fn store(&self, source: Source) -> Result<(), StoreError> {
        let private = self.writer.private();
        let entry = self.entry;
        let Body::Message {
            text,
            file,
            details,
        } = &entry.content.body
        else {
            return Ok(());
        };
        let outgoing = entry.author == self.own;
        let via_tox = source == Source::Tox;
        let (status, content) = match source {
            Source::User(body) => (Delivery::Waiting, Some((text.clone(), body))),
            _ => (
                if outgoing {
                    Delivery::Sent
                } else {
                    Delivery::Delivered
                },
                history::content(
                    private,
                    self.peer(),
                    text,
                    file.as_ref(),
                    details.event.is_some(),
                )?,
            ),
        };
        let Some((text, body)) = content else {
            return Ok(());
        };
        let message = StoredMessage {
            number: 0,
            peer: self.peer(),
            id: entry.id,
            outgoing,
            date: entry.date.min(MAX_DATE),
            via_tox,
            status,
            text,
            body,
        };
        self.evict_impostor()?;
        self.restore_target(&message, details)?;
        self.insert(message, details)?;
        private.supersede_entry(details.target().unwrap_or(entry.id))
    }

    /// Erases a message that another author's edit has created under this entry's ID. An edit cannot prove
    /// who wrote its target, so the real entry takes its place.
    fn evict_impostor(&self) -> Result<(), StoreError> {
        let private = self.writer.private();
        if let Some(old) = private.message(self.peer(), self.entry.id)?
            && changes::author(private, self.own, &old)? != Peer::Account(self.entry.author)
        {
            changes::erase(self.writer, &[old.number])?;
            private.free_message_id(old.number)?;
        }
        Ok(())
    }

    /// Creates an edit's target from the edit, if the target was never stored. Members erase the original of
    /// an edited message, so the edit may be all that arrives.
    fn restore_target(&self, edit: &StoredMessage, details: &Details) -> Result<(), StoreError> {
        if let Some(Event::Edit { target, text }) = &details.event
            && let Some(Context {
                original: Some(date),
                ..
            }) = self.entry.content.context
            && let Ok(text) = history::checked(text)
            && self.writer.private().message(edit.peer, *target)?.is_none()
            && self.writer.private().entry(*target)?.is_none()
        {
            let message = StoredMessage {
                id: *target,
                date: date.min(MAX_DATE),
                text,
                ..edit.clone()
            };
            self.insert(
                message,
                &Details {
                    event: None,
                    ..details.clone()
                },
            )?;
        }
        Ok(())
    }

    fn insert(&self, mut message: StoredMessage, details: &Details) -> Result<(), StoreError> {
        let private = self.writer.private();
        let author = self.entry.author;
        let context = self
            .entry
            .content
            .context
            .as_ref()
            .filter(|_| details.event.is_none());
        let place = context
            .map(|one| self.place(message.date, one.after))
            .transpose()?;
        message.date = place.map_or(message.date, |place| place.position);
        let Some(number) = history::insert(
            self.writer,
            self.own,
            self.now,
            &message,
            Some((author, details)),
        )?
        else {
            return Ok(());
        };
        if let Some(place) = place {
            private.set_message_time(number, place.shown)?;
        }
        private.order_successors(&message)?;
        match self.writer.denies_account(author)? {
            true => changes::erase(self.writer, &[number]),
            false => Ok(()),
        }
    }

    fn place(&self, date: Millis, after: Option<MessageId>) -> Result<Place, StoreError> {
        let private = self.writer.private();
        let is_ahead = date > self.now + MAX_AHEAD;
        let mut previous = after
            .map(|id| private.message(self.peer(), id))
            .transpose()?
            .flatten();
        if is_ahead && after.is_some() && previous.is_none() {
            previous = private.messages(self.peer(), None, 1)?.pop();
        }
        let first = previous.map_or(1, |one| one.date + 1);
        Ok(match is_ahead {
            true => Place {
                position: first,
                shown: self.now,
            },
            false => Place {
                position: date.max(first),
                shown: date.max(first.min(self.now)),
            },
        })
    }
}

/// A message's position in its conversation, and the time that is shown for it.
#[derive(Clone, Copy)]
struct Place {
    position: Millis,
    shown: Millis,
}
