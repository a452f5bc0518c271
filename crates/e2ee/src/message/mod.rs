//! The content of envelopes: audience keys, the status of a friendship, and the state that the
//! devices of one account share.

mod chat;

use ourspace_protocol::{
    account::Account,
    feed::check::forms,
    hash::sha256,
    limits,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

pub use self::chat::{MAX_READ, More, Packet, Shared};
use crate::{Invalid, Key, chat::Batch, encoding, share::Note};

/// The most devices that a membership lists.
pub const MAX_DEVICES: usize = 16;
/// The longest name of a group, in bytes.
pub const MAX_GROUP_NAME: usize = 160;

/// The ID of an audience: zero for all friends, random for a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct AudienceId(#[serde(with = "encoding::base64")] pub [u8; 16]);

impl AudienceId {
    /// All friends.
    pub const FRIENDS: Self = Self([0; 16]);

    /// The audience of an account's feed token (spec 8.14), which encrypts nothing.
    pub const TOKEN: Self = Self([255; 16]);

    /// The audience of one friend, for replies and likes in that friend's threads.
    #[must_use]
    pub fn direct(friend: Account) -> Self {
        let hash = sha256(&[b"ourspace/direct/1".as_slice(), &friend.0].concat());
        Self(hash.first_chunk().copied().unwrap_or_default())
    }
}

/// A key that encrypts the posts of one audience until its members or their devices change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AudienceKey {
    /// The account whose posts it encrypts.
    pub owner: Account,
    /// The audience.
    pub audience: AudienceId,
    /// When it was created. Members who were added later get it only with `history`.
    pub created: Millis,
    /// The key.
    pub key: Key,
}

/// What an account says about its friendship with the recipient.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// The account that says it.
    pub account: Account,
    /// The `since` of its membership for the recipient. This identifies a request.
    pub since: Millis,
    /// The latest `since` that it has received from the recipient, or zero.
    pub ack: Millis,
    /// False once it has removed the recipient.
    pub active: bool,
}

impl Status {
    /// Whether this replaces another status of the same account.
    #[must_use]
    pub fn supersedes(&self, old: &Self) -> bool {
        (self.since, !self.active, self.ack) > (old.since, !old.active, old.ack)
    }
}

/// The user's decision about one account in one audience.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Membership {
    /// The audience.
    pub audience: AudienceId,
    /// The member.
    pub account: Account,
    /// False after a removal.
    pub active: bool,
    /// Whether the member may read posts from before `since`.
    pub history: bool,
    /// When the member was added.
    pub since: Millis,
    /// When this version was written.
    pub changed: Millis,
    /// The `since` of the last request that the user ended or declined, or zero.
    pub ended: Millis,
    /// The device that wrote this version, then those that passed it on.
    pub devices: Vec<Account>,
}

impl Membership {
    /// Whether this replaces another version. A removal beats every version of the membership that
    /// it ended, whatever their clocks said. Otherwise the later one wins, then the one that depends
    /// on fewer devices.
    #[must_use]
    pub fn supersedes(&self, old: &Self) -> bool {
        let rank = |one: &Self| {
            (
                if one.active { one.since } else { one.changed },
                !one.active,
                one.changed,
            )
        };
        (rank(self), old.devices.len()) > (rank(old), self.devices.len())
    }
}

/// The most bytes of a preference's key, and of its value.
pub const MAX_PREFERENCE: usize = 2_200;

/// One quiet follow, mute or block, or the end of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preference {
    /// Its kind and subject.
    pub key: String,
    /// Its options; `None` once it has ended.
    pub value: Option<String>,
    /// Greater than that of every version that its author had seen.
    pub version: Millis,
}

impl Preference {
    /// Whether this replaces another version.
    #[must_use]
    pub fn supersedes(&self, old: &Self) -> bool {
        (self.version, &self.value) > (old.version, &old.value)
    }
}

/// The user's decision whether one of their devices gets their history.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Approval {
    /// The device.
    pub device: Account,
    /// The epoch of its grant.
    pub epoch: u64,
    /// False for an objection.
    pub approved: bool,
}

/// A named audience.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group {
    /// Its ID.
    pub id: AudienceId,
    /// Its name, which only the user's devices learn.
    pub name: String,
    /// Whether it is closed to new posts. Its threads continue.
    pub deleted: bool,
    /// When this version was written.
    pub changed: Millis,
}

impl Group {
    /// Whether this replaces another version.
    #[must_use]
    pub fn supersedes(&self, old: &Self) -> bool {
        (self.changed, self.deleted, &self.name) > (old.changed, old.deleted, &old.name)
    }
}

/// The plaintext of an envelope. Unknown fields are ignored.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Message {
    /// Audience keys. From a friend, only their own count.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub keys: Vec<AudienceKey>,
    /// Statuses. From a friend, only their own counts.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub statuses: Vec<Status>,
    /// Memberships, between the user's devices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub memberships: Vec<Membership>,
    /// Groups, between the user's devices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<Group>,
    /// The payload of the sender's device key, in a friend request.
    #[serde(skip_serializing_if = "Vec::is_empty", with = "encoding::base64")]
    pub device_key: Vec<u8>,
    /// The sender's display name, in a friend request.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// Direct messages and acknowledgements, in an outbox.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chat: Option<Batch>,
    /// Quiet follows, mutes and blocks, between the user's devices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub preferences: Vec<Preference>,
    /// Approvals of devices, between the user's devices.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub approvals: Vec<Approval>,
    /// What a guardian says about a share.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub guardian: Vec<Note>,
    #[serde(skip_serializing_if = "More::is_empty")]
    pub more: More,
}

impl Message {
    pub(crate) fn check(&self) -> Result<(), Invalid> {
        let keys = self.keys.iter();
        let groups = self.groups.iter();
        let statuses = self.statuses.iter();
        let memberships = self.memberships.iter();
        let mut times = (keys.map(|key| key.created))
            .chain(statuses.flat_map(|one| [one.since, one.ack]))
            .chain(memberships.flat_map(|one| [one.since, one.changed, one.ended]))
            .chain(groups.map(|group| group.changed))
            .chain(self.preferences.iter().map(|one| one.version));
        let mut texts = self
            .preferences
            .iter()
            .flat_map(|one| one.value.iter().chain([&one.key]));
        let is_line = |text: &str, limit| forms::line("name", text, limit).is_ok();
        let is_valid = times.all(|time| time <= MAX_MILLIS)
            && texts.all(|text| text.len() <= MAX_PREFERENCE)
            && (self.memberships.iter()).all(|one| one.devices.len() <= MAX_DEVICES)
            && (self.groups.iter()).all(|group| is_line(&group.name, MAX_GROUP_NAME))
            && self.more.is_valid()
            && self.chat.as_ref().is_none_or(Batch::is_valid)
            && (self.name.is_empty() || is_line(&self.name, limits::LINE_BYTES));
        is_valid.then_some(()).ok_or(Invalid::Content)
    }
}
