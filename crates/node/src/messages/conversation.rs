//! The draft, the settings and the read position of each conversation.

use ourspace_e2ee::{
    chat::MessageId,
    message::{MAX_READ, Shared},
};
use ourspace_protocol::{limits::CLOCK_SKEW, time::Millis, tox::Peer};
use ourspace_store::{Private, StoreError, StoredMessage, Writer};
use serde::{Deserialize, Serialize};

const STATE: &str = "chat.conversation/";
const DRAFT: &str = "chat.draft/";

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Conversation {
    pub(crate) peer: Peer,
    pub(crate) shared: Shared,
    /// When this device last changed that.
    pub(crate) changed: Millis,
    /// The latest messages that were read on this device.
    #[serde(default)]
    pub(crate) read: Vec<MessageId>,
    /// The same on another of the user's devices.
    #[serde(default)]
    read_there: Vec<MessageId>,
    /// The date up to which another device has read it, if that named no messages.
    read_elsewhere: Millis,
}

impl Conversation {
    pub(crate) fn load(private: Private<'_>, peer: Peer) -> Result<Self, StoreError> {
        Ok(private.setting(&format!("{STATE}{peer}"))?.unwrap_or(Self {
            peer,
            shared: Shared::default(),
            changed: 0,
            read: Vec::new(),
            read_there: Vec::new(),
            read_elsewhere: 0,
        }))
    }

    pub(crate) fn all(private: Private<'_>) -> Result<Vec<Self>, StoreError> {
        private.settings_under(STATE)
    }

    /// Marks what the user's other devices have read. A full list also covers the messages before it.
    pub(super) fn apply_reads(&self, private: Private<'_>) -> Result<(), StoreError> {
        let mut dates = Vec::new();
        if self.read_there.len() == MAX_READ {
            for id in &self.read_there {
                dates.extend(private.message(self.peer, *id)?.map(|one| one.date));
            }
        }
        let until = dates
            .into_iter()
            .min()
            .unwrap_or(0)
            .max(self.read_elsewhere);
        private.read_until(self.peer, until, &self.read_there)
    }

    fn save(&self, writer: &Writer<'_>) -> Result<(), StoreError> {
        writer.put_setting(&format!("{STATE}{}", self.peer), self)
    }
}

/// Changes the shared state, which the outbox then sends to the user's other devices.
pub(crate) fn change(
    writer: &Writer<'_>,
    peer: Peer,
    now: Millis,
    edit: impl FnOnce(&mut Shared),
) -> Result<(), StoreError> {
    let mut state = Conversation {
        changed: now,
        ..Conversation::load(writer.private(), peer)?
    };
    edit(&mut state.shared);
    state.save(writer)
}

/// Pins or archives a conversation, or undoes that. Each ends the other.
pub(crate) fn arrange(
    writer: &Writer<'_>,
    peer: Peer,
    now: Millis,
    pinned: Option<bool>,
    archived: Option<bool>,
) -> Result<(), StoreError> {
    fn set<T>(field: &mut Option<(Millis, T)>, now: Millis, value: T) {
        let version = field.as_ref().map_or(0, |(old, _)| old.saturating_add(1));
        *field = Some((version.max(now), value));
    }
    let last = last_date(writer.private(), peer)?;
    change(writer, peer, now, |state| {
        if let Some(pinned) = pinned.or((archived == Some(true)).then_some(false)) {
            set(&mut state.pinned, now, pinned);
        }
        if let Some(archived) = archived.or((pinned == Some(true)).then_some(false)) {
            set(&mut state.archived, now, archived.then_some(last));
        }
    })
}

/// A new message takes a conversation out of the archive, unless it is muted.
pub(super) fn is_archived(
    private: Private<'_>,
    peer: Peer,
    state: &Shared,
) -> Result<bool, StoreError> {
    Ok(match state.archived {
        Some((_, Some(until))) => state.muted.1 || last_date(private, peer)? <= until,
        _ => false,
    })
}

fn last_date(private: Private<'_>, peer: Peer) -> Result<Millis, StoreError> {
    Ok(private
        .messages(peer, None, 1)?
        .pop()
        .map_or(0, |one| one.date))
}

/// Records that all messages are read, for the user's other devices.
pub(crate) fn note_read(writer: &Writer<'_>, peer: Peer, now: Millis) -> Result<(), StoreError> {
    let private = writer.private();
    let mut state = Conversation::load(private, peer)?;
    let mut read = private.last_incoming(peer, MAX_READ)?;
    // Those that have disappeared here may still be unread there.
    state.read.retain(|id| !read.contains(id));
    read.append(&mut state.read);
    read.truncate(MAX_READ);
    let last = private.messages(peer, None, 1)?.pop();
    state.shared.read = last.map_or(0, |one| one.date.min(now + CLOCK_SKEW));
    Conversation {
        read,
        changed: now,
        ..state
    }
    .save(writer)
}

/// Applies the state of another of the user's devices, and the messages that it names as read.
pub(super) fn merge(
    writer: &Writer<'_>,
    peer: Peer,
    theirs: Shared,
    read: Option<&Vec<MessageId>>,
) -> Result<(), StoreError> {
    let mut state = Conversation::load(writer.private(), peer)?;
    state.shared.muted = state.shared.muted.max(theirs.muted);
    state.shared.timer = state.shared.timer.max(theirs.timer);
    state.shared.pinned = state.shared.pinned.max(theirs.pinned);
    state.shared.archived = state.shared.archived.max(theirs.archived);
    match read {
        Some(read) => state.read_there.clone_from(read),
        None => state.read_elsewhere = state.read_elsewhere.max(theirs.read),
    }
    state.save(writer)?;
    state.apply_reads(writer.private())
}

/// Marks a new message as read, if another device has read it already.
pub(super) fn note_arrival(
    private: Private<'_>,
    message: &StoredMessage,
) -> Result<(), StoreError> {
    let state = Conversation::load(private, message.peer)?;
    match message.date <= state.read_elsewhere || state.read_there.contains(&message.id) {
        true => state.apply_reads(private),
        false => Ok(()),
    }
}

pub(super) fn draft(private: Private<'_>, peer: Peer) -> Result<String, StoreError> {
    Ok(private
        .setting(&format!("{DRAFT}{peer}"))?
        .unwrap_or_default())
}

pub(crate) fn put_draft(writer: &Writer<'_>, peer: Peer, text: &str) -> Result<(), StoreError> {
    match text.trim() {
        "" => writer.remove_setting(&format!("{DRAFT}{peer}")),
        _ => writer.put_setting(&format!("{DRAFT}{peer}"), &text),
    }
}

/// The seconds after which new direct messages disappear; zero for never.
pub(crate) fn timer(private: Private<'_>, peer: Peer) -> Result<u32, StoreError> {
    Ok(Conversation::load(private, peer)?.shared.timer.1)
}
