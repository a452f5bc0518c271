//! Encrypts the user's queued messages, and shows those in a group's log (spec 16.6).

use ourspace_e2ee::{
    community::{Body, CONVERTED, ChatMessage, Entry, message_item},
    details::Event,
    group::GroupId,
};
use ourspace_protocol::{
    account::Account, host::community::FILE_BYTES, limits::CLOCK_SKEW, time::Millis, tox::Peer,
};
use ourspace_store::{Delivery, Private, Selection, StoreError, StoredMessage};

use super::Result;
use crate::{
    communities::{CommunityError, editor::Editor, ledger::Ledger, membership::Membership},
    messages::groups::{Group, delivery},
};

type Stored<T> = std::result::Result<T, StoreError>;

const DAY: Millis = 86_400_000;
/// How long a log keeps a message for the members who are away.
const RETENTION: Millis = 90 * DAY;

/// The messages in a group's outbox that are not in its log yet, oldest first.
pub(crate) fn unsealed(
    private: Private<'_>,
    own: Account,
    id: GroupId,
) -> Stored<Vec<StoredMessage>> {
    let mut all = Vec::new();
    let Some(row) = private.community(id)? else {
        return Ok(all);
    };
    for one in private.pending_messages(id.peer(), None)? {
        let versions = Selection::Post((own, message_item(one.message.id)));
        all.extend((private.count_community_entries(&row, &versions)? == 0).then_some(one.message));
    }
    Ok(all)
}

/// The user's groups with such messages.
pub(crate) fn with_unsealed(private: Private<'_>, own: Account) -> Stored<Vec<GroupId>> {
    let mut all = Vec::new();
    for peer in private.outbox_recipients()? {
        if let Peer::Group(id) = peer
            && Membership::load(private, GroupId(id))?.is_some()
            && !unsealed(private, own, GroupId(id))?.is_empty()
        {
            all.push(GroupId(id));
        }
    }
    Ok(all)
}

impl Editor<'_, '_> {
    /// Adds the queued messages to the log. `peer_time` dates them if this device's clock is wrong.
    pub(crate) fn send_messages(&mut self, peer_time: Option<Millis>) -> Result<()> {
        let private = self.ledger.writer.private();
        // The newest page of the history has the devices that no key covers yet.
        if self
            .membership()?
            .backfill
            .as_ref()
            .is_some_and(|one| one.before.is_none())
        {
            return Err(CommunityError::NoHistory);
        }
        self.publish_key()?;
        let all = unsealed(private, self.own, self.id)?;
        // What was written before the conversion is not for those who have joined since.
        let membership = self.membership()?;
        let since = (membership.shared.salt == Some(CONVERTED)).then_some(membership.since);
        let is_old = |message: &StoredMessage| Some(message.date) < since;
        let old_key = match all.iter().any(is_old) {
            true => self.key_for_converted()?,
            false => None,
        };
        for (message, later) in all.into_iter().zip(0..) {
            self.second_key = old_key.filter(|_| is_old(&message));
            let Some(mut plaintext) = delivery::plaintext(private, &message)? else {
                private.unqueue_message(message.peer, message.number)?;
                continue;
            };
            self.ledger.now = peer_time.unwrap_or(self.ledger.now);
            if peer_time.is_some() || plaintext.date > self.ledger.now + CLOCK_SKEW {
                plaintext.date = self.ledger.now + later;
                private.set_message_date(message.number, plaintext.date)?;
            }
            match self.send_message(plaintext) {
                // It waits for the next hour, or for space.
                Err(CommunityError::Rejected(_)) => break,
                result => result?,
            }
        }
        self.second_key = None;
        Ok(self.ledger.mark_sent()?)
    }

    fn send_message(&mut self, message: ChatMessage) -> Result<()> {
        let private = self.ledger.writer.private();
        let file = message.header().file;
        let event = message.details.event.clone();
        self.write(Body::Message(Box::new(message)), None)?;
        if let Some((cid, size)) = file
            && private.has_file(cid)?
        {
            match size > FILE_BYTES {
                true => private.put_large_file(&self.ledger.row, cid, size, self.own)?,
                false => private.note_community_file(&self.ledger.row, cid, size)?,
            }
        }
        match event {
            // Holders then delete the ciphertext and its file.
            Some(Event::Delete { target }) => self.write(
                Body::Delete {
                    item: message_item(target),
                },
                None,
            ),
            _ => Ok(()),
        }
    }
}

impl Ledger<'_, '_> {
    /// Stores the message of an entry in its conversation, if this device can decrypt it.
    pub(in crate::communities) fn show_message(&self, entry: &Entry) -> Stored<()> {
        let reader = self
            .reader
            .as_ref()
            .filter(|_| matches!(entry.content.body, Body::SealedMessage(_)));
        let opened = reader.and_then(|reader| reader.keyring().open(entry.clone()).ok()?);
        let Some((reader, opened)) = reader.zip(opened) else {
            return Ok(());
        };
        reader.note_author(self.writer, &opened.entry, self.now)?;
        let Body::Message(mut message) = opened.entry.content.body else {
            return Ok(());
        };
        // A new device does not bring back what has disappeared from the user's others.
        let since = reader.secrets.as_ref().and_then(|secrets| secrets.since);
        let end = message
            .details
            .timer
            .map(|seconds| entry.date + Millis::from(seconds) * 1_000 + CLOCK_SKEW);
        if end.is_some_and(|end| Some(end) < since) {
            return Ok(());
        }
        message.date = message.date.min(entry.date + CLOCK_SKEW);
        delivery::receive(
            self.writer,
            reader.own,
            self.row.id,
            entry.author,
            &message,
            self.now,
        )?;
        // A newcomer is not notified of a chat's history.
        match reader.membership.since {
            since if reader.membership.shared.parent.is_some() && message.date < since => self
                .writer
                .private()
                .read_until(self.row.id.peer(), since - 1, &[])
                .map(drop),
            _ => Ok(()),
        }
    }

    /// Notes that another node has this device's entries up to a position.
    pub(crate) fn note_delivered(&self, position: u64) -> Stored<()> {
        self.writer.private().note_delivered(&self.row, position)?;
        self.mark_sent()
    }

    /// Takes the messages that another node has out of the outbox. In a group of one, nobody waits for them.
    fn mark_sent(&self) -> Stored<()> {
        let private = self.writer.private();
        let queued = private.queued_messages(self.row.id)?;
        let Some(reader) = self.reader.as_ref().filter(|_| !queued.is_empty()) else {
            return Ok(());
        };
        let peer = self.row.id.peer();
        let delivered = private
            .community(self.row.id)?
            .map_or(0, |row| row.delivered);
        let is_alone = delivered == 0
            && Group::load(private, peer)?.is_some_and(|group| group.members.len() == 1);
        let unsent = Vec::from_iter(
            self.select(&Selection::Local(delivered))?
                .into_iter()
                .map(|one| one.entry.id),
        );
        for number in queued {
            if let Some(message) = private.numbered_message(number)?
                && let Some(stored) = self.newest((reader.own, message_item(message.id)))?
                && (is_alone || !unsent.contains(&stored.entry.id))
            {
                private.advance_message(number, Delivery::Sent, false)?;
                private.release_message(&message)?;
                private.unqueue_message(peer, number)?;
            }
        }
        Ok(())
    }

    /// The start of the oldest day whose messages the log keeps. A member's device needs a holder to confirm the time.
    pub(crate) fn horizon(&self) -> Millis {
        let time = if self.reader.is_some() {
            self.now.min(self.holder_time)
        } else {
            self.now
        };
        time.saturating_sub(RETENTION) / DAY * DAY
    }

    /// Deletes the entries of older messages. The conversation keeps what it has.
    pub(crate) fn expire_messages(&self) -> Stored<()> {
        if self.is_group() {
            for one in self.select(&Selection::MessagesBefore(self.horizon()))? {
                self.writer.remove_community_entry(&self.row, &one.entry)?;
            }
        }
        Ok(())
    }
}
