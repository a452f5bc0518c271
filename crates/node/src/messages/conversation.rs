//! The draft, the mute, the timer and the read position of each conversation.

use ourspace_e2ee::{extension::Shared, group::GroupId};
use ourspace_protocol::{time::Millis, tox::Peer};
use ourspace_store::{Private, StoreError, Writer};
use serde::{Deserialize, Serialize, de::IgnoredAny};

const STATE: &str = "chat.conversation/";
const DRAFT: &str = "chat.draft/";
/// The prefix of the settings with each group's state.
pub(super) const GROUP: &str = "chat.group/";

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Conversation {
    pub(crate) peer: Peer,
    pub(crate) shared: Shared,
    /// When this device last changed that.
    pub(crate) changed: Millis,
    /// The date up to which the user's other devices have read it.
    read_elsewhere: Millis,
}

impl Conversation {
    pub(crate) fn load(private: Private<'_>, peer: Peer) -> Result<Self, StoreError> {
        Ok(private.setting(&format!("{STATE}{peer}"))?.unwrap_or(Self {
            peer,
            shared: Shared::default(),
            changed: 0,
            read_elsewhere: 0,
        }))
    }

    pub(super) fn all(private: Private<'_>) -> Result<Vec<Self>, StoreError> {
        private.settings_under(STATE)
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

/// Applies the state of another of the user's devices.
pub(super) fn merge(writer: &Writer<'_>, peer: Peer, theirs: Shared) -> Result<(), StoreError> {
    let mut state = Conversation::load(writer.private(), peer)?;
    state.shared.muted = state.shared.muted.max(theirs.muted);
    state.shared.timer = state.shared.timer.max(theirs.timer);
    state.read_elsewhere = state.read_elsewhere.max(theirs.read);
    state.save(writer)?;
    writer.private().read_until(peer, state.read_elsewhere)
}

/// Marks a new message as read, if another device has read it already.
pub(super) fn note_arrival(
    private: Private<'_>,
    peer: Peer,
    date: Millis,
) -> Result<(), StoreError> {
    match Conversation::load(private, peer)?.read_elsewhere {
        read if date <= read => private.read_until(peer, read),
        _ => Ok(()),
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

/// The group that a conversation is with, if it is one.
pub(crate) fn group_id(private: Private<'_>, peer: Peer) -> Result<Option<GroupId>, StoreError> {
    let Peer::Tox(key) = peer else {
        return Ok(None);
    };
    Ok(private
        .setting::<IgnoredAny>(&format!("{GROUP}{peer}"))?
        .map(|_| GroupId(key.0)))
}
