//! The context of an entry: what its author had seen. It decides access and order in place of dates, which an
//! author can choose freely (spec 16.4).

use ourspace_protocol::{account::Account, time::Millis};
use serde::{Deserialize, Serialize};

use crate::{chat::MessageId, encoding};

/// The most messages, and the most operations, that a removal lists.
pub const MAX_SEEN: usize = 100;
pub(super) const TAG_BYTES: usize = 8;

/// The causal past of an entry. Entries that were signed before 0.4.0 have none.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Context {
    /// The members who may read a message. Empty if its author had no roster yet.
    #[serde(skip_serializing_if = "Audience::is_empty")]
    pub members: Audience,
    /// The last message that the author had. An edit has that of its target.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub after: Option<MessageId>,
    /// On an edit that can stand in for its target: the target's date.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub original: Option<Millis>,
    /// On a removal: the latest entries of the removed account, which members still accept afterwards.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub seen: Vec<MessageId>,
}

/// A set of members, each as the first seven bytes of the account and the low byte of the round.
///
/// The round keeps a member who is added back from being sent the messages of an earlier membership.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Audience(#[serde(with = "encoding::base64")] pub Vec<u8>);

fn tag(account: Account, round: u32) -> [u8; TAG_BYTES] {
    let mut tag = [round.to_le_bytes()[0]; TAG_BYTES];
    tag[..TAG_BYTES - 1].copy_from_slice(&account.0[..TAG_BYTES - 1]);
    tag
}

impl Audience {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    pub fn contains(&self, account: Account, round: u32) -> bool {
        self.0.as_chunks().0.contains(&tag(account, round))
    }
}

impl FromIterator<(Account, u32)> for Audience {
    fn from_iter<T: IntoIterator<Item = (Account, u32)>>(members: T) -> Self {
        Self(
            members
                .into_iter()
                .flat_map(|(account, round)| tag(account, round))
                .collect(),
        )
    }
}
