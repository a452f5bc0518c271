//! What ties a chat to the community that it is in (spec 16.9).

use ourspace_protocol::{account::Account, hash::sha256};
use serde::{Deserialize, Serialize};

use crate::{
    chat::MessageId,
    group::{GroupId, Pass},
};

/// Which members of a community are in one of its chats.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Admission {
    /// Those whom an admin of the chat has added.
    #[default]
    Invitation = 0,
    /// Any who join it.
    Open = 1,
    /// The same, and their devices join by themselves.
    Everyone = 2,
}

/// A chat's community, with the author's membership there.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Parent {
    pub id: GroupId,
    /// Counts only on the `create`.
    #[serde(default)]
    pub admission: Admission,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pass: Option<Pass>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub salt: Option<MessageId>,
}

impl Parent {
    /// The ID of a chat. It commits to the community and to the admission.
    pub fn chat_id(&self, founder: Account, salt: MessageId) -> GroupId {
        let label = b"ourspace/chat/1".as_slice();
        GroupId(sha256(
            &[
                label,
                &founder.0,
                &salt.0,
                &self.id.0,
                &[self.admission as u8],
            ]
            .concat(),
        ))
    }

    pub(super) fn is_valid(&self, author: Account) -> bool {
        self.pass.is_none_or(|pass| pass.is_for(self.id, author, 0))
    }
}

/// A chat that a community offers to its members.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Listing {
    pub name: String,
    pub everyone: bool,
}
