//! A group on this device. It outlasts the membership, and reading it needs no log.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::{
    chat::MessageId,
    community::Admission,
    group::{GroupId, Pass},
};
use ourspace_protocol::{
    account::Account,
    host::{Blob, invitation::Denial},
    time::Millis,
    tox::{Peer, ToxKey},
};
use ourspace_store::{Contact, ContactState, Document, Private, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::events::Occurrence;
use crate::messages::{ChatError, contacts};

/// The user's place in a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ChatState {
    /// The user has not answered the invitation.
    Invited,
    /// The user is a member.
    Joined,
    /// The user has left, or declined.
    Left,
    /// An admin has removed the user.
    Removed,
}

/// An invitation that the user has received.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Invitation {
    pub(crate) from: Account,
    /// The salt of the membership that it offers.
    pub(crate) salt: MessageId,
}

/// Someone who has one of a group's links, and reaches none of its holders.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Asker {
    pub(crate) account: Account,
    pub(crate) salt: MessageId,
    /// The key of their link.
    pub(crate) link: Account,
    /// Their own holders, until the link is checked.
    pub(crate) holders: Vec<String>,
}

#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Member {
    pub(crate) is_admin: bool,
    pub(crate) has_joined: bool,
    /// The admin who has added them.
    pub(crate) by: Option<Account>,
    /// The salt of their membership, while the log has no device of theirs.
    pub(crate) awaited: Option<MessageId>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Group {
    pub(crate) id: GroupId,
    /// The community that it is in, and which of its members can join.
    pub(crate) parent: Option<GroupId>,
    #[serde(default)]
    pub(crate) admission: Admission,
    pub(crate) state: ChatState,
    pub(crate) name: String,
    pub(crate) description: String,
    pub(crate) picture: Blob,
    pub(crate) timer: u32,
    pub(crate) owner: Option<Account>,
    /// An admin whom the previous owner also handed it to.
    pub(crate) rival: Option<Account>,
    pub(crate) members: BTreeMap<Account, Member>,
    /// The former members whose accounts have moved.
    pub(crate) retired: BTreeSet<Account>,
    /// The members whose removal waits on this device. That can be the user.
    pub(crate) leaving: BTreeSet<Account>,
    pub(crate) events: Vec<(Millis, Account, Occurrence)>,
    /// Whether this device has the state of its log.
    pub(crate) has_log: bool,
    pub(crate) invitation: Option<Invitation>,
    /// The salts of the user's latest memberships that have ended. An invitation with one is old.
    pub(crate) ended: Vec<MessageId>,
    pub(crate) awaits_approval: bool,
    pub(crate) refusal: Option<Denial>,
    /// The multiaddrs of the holders that this device names in invitations; `None` until the node has run.
    pub(crate) holders: Option<Vec<String>>,
    /// The user's pass, once they have asked their link's maker for a holder.
    pub(crate) pass: Option<Pass>,
    pub(crate) askers: Vec<Asker>,
    /// The holders that others have named, until the membership has them.
    pub(crate) offered: Vec<(Account, String)>,
}

impl Document for Group {
    const TABLE: &'static str = "chat";

    fn id(&self) -> [u8; 32] {
        self.id.0
    }
}

impl Group {
    pub(crate) fn new(id: GroupId, name: &str, state: ChatState) -> Self {
        Self {
            id,
            parent: None,
            admission: Admission::default(),
            state,
            name: name.to_owned(),
            description: String::new(),
            picture: Blob::default(),
            timer: 0,
            owner: None,
            rival: None,
            members: BTreeMap::new(),
            retired: BTreeSet::new(),
            leaving: BTreeSet::new(),
            events: Vec::new(),
            has_log: false,
            invitation: None,
            ended: Vec::new(),
            awaits_approval: false,
            refusal: None,
            holders: None,
            pass: None,
            askers: Vec::new(),
            offered: Vec::new(),
        }
    }

    pub(crate) fn load(private: Private<'_>, peer: Peer) -> Result<Option<Self>, StoreError> {
        match peer {
            Peer::Group(id) | Peer::Tox(ToxKey(id)) => private.document(&id),
            Peer::Account(_) => Ok(None),
        }
    }

    pub(crate) fn all(private: Private<'_>) -> Result<Vec<Self>, StoreError> {
        private.documents()
    }

    /// Whether a new group would take over the conversation with a Tox client, whose key has the form of an ID.
    pub(crate) fn is_taken(private: Private<'_>, id: GroupId) -> Result<bool, StoreError> {
        Ok(Self::load(private, id.peer())?.is_none() && private.contact(id.peer())?.is_some())
    }

    /// Deletes a group that the user never got into.
    pub(crate) fn forget(private: Private<'_>, id: GroupId) -> Result<(), StoreError> {
        private.remove_document::<Self>(&id.0)?;
        private.remove_empty_contact(id.peer())
    }

    /// The user's place, including a departure that waits.
    pub(crate) fn state(&self, own: Account) -> ChatState {
        match self.leaving.contains(&own) {
            true => ChatState::Left,
            false => self.state,
        }
    }

    pub(crate) fn check_joined(&self, own: Account) -> Result<(), ChatError> {
        match self.state(own) {
            ChatState::Joined => Ok(()),
            ChatState::Invited => Err(ChatError::NotJoined),
            ChatState::Left | ChatState::Removed => Err(ChatError::NotInGroup),
        }
    }

    /// Ends the user's membership. An invitation to another one, which may have come first, then shows.
    pub(crate) fn end(&mut self, own: Account, salt: Option<MessageId>, state: ChatState) {
        const MAX_ENDED: usize = 16;
        self.ended.splice(..0, salt);
        self.ended.truncate(MAX_ENDED);
        self.invitation
            .take_if(|one| state == ChatState::Left || self.ended.contains(&one.salt));
        self.state = if self.invitation.is_some() {
            ChatState::Invited
        } else {
            state
        };
        self.members.remove(&own);
        self.leaving.clear();
        self.has_log = false;
        self.awaits_approval = false;
    }

    /// The accounts that this device has to lead to the log, each with the salt for its invitation.
    pub(crate) fn recipients(&self, own: Account) -> BTreeMap<Account, MessageId> {
        let mut all = BTreeMap::new();
        if self.state != ChatState::Joined {
            return all;
        }
        for (&account, one) in self.members.iter().filter(|(account, _)| **account != own) {
            // A member of a converted group has joined, and has yet to find the log.
            all.extend(
                one.awaited
                    .filter(|_| one.by == Some(own) || one.has_joined)
                    .map(|salt| (account, salt)),
            );
        }
        // The inviter can name other holders, or bring the log to the user's.
        all.extend(
            self.invitation
                .iter()
                .filter(|_| !self.has_log)
                .map(|one| (one.from, one.salt)),
        );
        all.extend(
            self.askers
                .iter()
                .map(|one| (one.account, one.salt))
                .filter(|(account, _)| !self.members.contains_key(account)),
        );
        all
    }

    /// Stores it, with its row among the contacts and the follows that its invitations need.
    pub(crate) fn save(
        &self,
        private: Private<'_>,
        own: Account,
        now: Millis,
    ) -> Result<(), StoreError> {
        let peer = self.id.peer();
        let old = Self::load(private, peer)?;
        if old.as_ref() == Some(self) {
            return Ok(());
        }
        private.put_document(self)?;
        if old.as_ref().is_none_or(|old| old.state != self.state) {
            let state = match self.state {
                ChatState::Invited => ContactState::Incoming,
                _ => ContactState::Inactive,
            };
            private.put_contact(&Contact {
                state,
                ..contacts::get(private, peer, now)?
            })?;
        }
        if old.is_none_or(|old| old.recipients(own) != self.recipients(own)) {
            let all = Self::all(private)?
                .into_iter()
                .flat_map(|one| one.recipients(own).into_keys());
            private.put_chat_members(&all.collect())?;
        }
        Ok(())
    }
}
