//! The hints by which a member's mirror tells that an entry concerns them, without reading it (spec 19.11).

use ourspace_protocol::{account::Account, feed::model::ItemId};
use serde::{Deserialize, Serialize};

use crate::{Key, encoding, group::GroupId};

/// The most hints in one entry.
pub const MAX_HINTS: usize = 10;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Hint(#[serde(with = "encoding::base64")] [u8; 8]);

/// The key of the hints for one member. A public community has no pre-shared key.
pub fn hint_key(community: GroupId, psk: Option<&Key>, member: Account) -> Key {
    let base = psk.cloned().unwrap_or(Key(community.0));
    Key(base.derive(&[b"ourspace/community-hint/1", &member.0]))
}

impl Hint {
    pub fn new(key: &Key, author: Account, item: ItemId) -> Self {
        Self(key.derive(&[&author.0, &item.0]))
    }
}
