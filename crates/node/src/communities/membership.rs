//! The user's membership of a community. It reaches their other devices and the vault as a preference.

use std::collections::BTreeSet;

use ourspace_e2ee::{
    Key,
    chat::MessageId,
    community::{Body, Content, Entry, KeyId, Keyring, group_psk},
    group::{GroupId, Pass},
};
use ourspace_protocol::{
    account::Account,
    feed::model::canonical,
    host::{
        Blob,
        community::{MAX_COMMUNITIES, MAX_GROUPS, Position},
        invitation::Denial,
    },
    time::Millis,
    tox::Peer,
};
use ourspace_store::{Document, Private, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::{CommunityError, progress, secrets::Secrets};
use crate::messages::{ChatError, ChatState, groups::Group};

/// The kind of the preference.
pub(crate) const PREFERENCE: &str = "community";
const AUDIENCE: &str = "community:";
/// The most bytes of the addresses in a membership, so that it fits in a preference.
const ADDRESS_BYTES: usize = 1_200;
/// The size of an account beside an address.
const ACCOUNT_BYTES: usize = 50;
/// The most secrets of member keys in a membership.
const MAX_SECRETS: usize = 4;

/// The audience that stands for a community.
#[must_use]
pub fn audience(id: Peer) -> String {
    format!("{AUDIENCE}{id}")
}

/// Reverses [`audience`].
#[must_use]
pub fn of_audience(audience: &str) -> Option<Peer> {
    audience.trim().strip_prefix(AUDIENCE)?.parse().ok()
}

/// The ID that users see as a [`Peer`], like that of a group.
pub(crate) fn id_of(id: Peer) -> Result<GroupId, CommunityError> {
    let bytes = id.as_bytes().try_into();
    bytes.map(GroupId).map_err(|_| CommunityError::NotFound)
}

/// What the user is notified of in a community.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum NotificationLevel {
    /// Every new post too.
    All,
    /// Replies, mentions, likes and votes.
    #[default]
    Replies,
    /// Nothing.
    Off,
}

/// The part of a membership that all devices of the user's share.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Shared {
    /// The name in the link, which stands in until the entries arrive.
    pub(crate) name: String,
    pub(crate) pass: Option<Pass>,
    pub(crate) salt: Option<MessageId>,
    /// The multiaddrs in the link.
    pub(crate) addresses: Vec<String>,
    pub(crate) in_home: bool,
    pub(crate) notifications: NotificationLevel,
    /// What the link says, until the entries arrive.
    pub(crate) is_private: bool,
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) is_group: bool,
    /// In a chat inside a community: that community.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) parent: Option<GroupId>,
    /// In a community: how the IDs of its chats for everyone begin that the user has been put in. They may have left since.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) entered: Vec<u16>,
    /// The multiaddrs of the holders that members have named to the user or announced, the latest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(crate) offered: Vec<(Account, String)>,
    /// In a private community: the secret of the link until a device has its own slot, the pre-shared key, and the secrets of some member keys.
    pub(crate) link_secret: Option<Key>,
    pub(crate) psk: Option<Key>,
    pub(crate) secrets: Vec<Key>,
    /// The epoch of the last of those.
    pub(crate) epoch: u64,
}

impl Shared {
    /// Keeps one device's secret of each epoch, so that a new or restored device reads the history while all others are off.
    pub(crate) fn offer_secret(&mut self, epoch: u64, secret: &Key) {
        if self.secrets.is_empty() || self.epoch < epoch {
            self.epoch = epoch;
            self.secrets.push(secret.clone());
            self.secrets
                .drain(..self.secrets.len().saturating_sub(MAX_SECRETS));
        }
    }
}

/// What one device knows of a private community's keys.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct DeviceKeys {
    pub(crate) keyring: Keyring,
    /// The secret of its own slots, with the device and the epoch that it was made for.
    #[serde(default)]
    pub(crate) own: Option<((Account, u64), Key)>,
    /// Whether the user has joined on this device, which has yet to publish their member key.
    pub(crate) owes_key: bool,
    /// A position in the log after which there are items whose keys are missing.
    pub(crate) locked_after: Option<u64>,
    /// The key to write with, as of a hash of the state and a number of `member_key` entries.
    #[serde(default)]
    pub(crate) ready: Option<(([u8; 32], usize), KeyId)>,
    /// When this device gives others a key, unless someone else has by then.
    #[serde(default)]
    pub(crate) due: Option<Millis>,
}

/// How far the history has been fetched.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Backfill {
    pub(crate) before: Option<Position>,
    /// The holder of the last page, and when it came. The others wait while it goes on.
    pub(crate) source: Option<(String, Millis)>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Membership {
    pub(crate) id: GroupId,
    pub(crate) shared: Shared,
    /// When it began on this device. Older items cause no notification.
    pub(crate) since: Millis,
    /// The `use` or `succeed` entry, until a holder has accepted it.
    pub(crate) joining: Option<Blob>,
    /// The link's mirror, which counts the uses as long as it answers.
    #[serde(default)]
    pub(crate) counter: Option<String>,
    /// Whether no holder of the link has answered, so that its maker may bring the log to the user's mirror.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub(crate) has_asked_maker: bool,
    /// The pairing code with which the user becomes a guest of the link's mirror, once they are let in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) guest_code: Option<String>,
    /// Until when the user is about to become such a guest. Their own node is not announced meanwhile, since it will be hidden.
    #[serde(default)]
    pub(crate) pairs_until: Millis,
    pub(crate) denial: Option<Denial>,
    /// Whether a holder has said that a moderator has to let the user in.
    #[serde(default)]
    pub(crate) awaits_approval: bool,
    /// `None` once the history is complete.
    pub(crate) backfill: Option<Backfill>,
    /// When the user left. The row stays until their last entries are delivered.
    pub(crate) left: Option<Millis>,
    #[serde(default)]
    pub(crate) keys: DeviceKeys,
    /// The members whose ban waits on this device, and will erase their posts.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub(crate) erasing: BTreeSet<Account>,
    /// The date of the user's image that one of this device's items has carried.
    #[serde(default)]
    pub(crate) sent_avatar: Millis,
}

impl Document for Membership {
    const TABLE: &'static str = "community_membership";

    fn id(&self) -> [u8; 32] {
        self.id.0
    }
}

impl Membership {
    pub(crate) fn new(id: GroupId, name: &str, now: Millis) -> Self {
        Self {
            id,
            shared: Shared {
                name: name.to_owned(),
                in_home: true,
                ..Shared::default()
            },
            since: now,
            joining: None,
            counter: None,
            has_asked_maker: false,
            guest_code: None,
            pairs_until: 0,
            denial: None,
            awaits_approval: false,
            backfill: Some(Backfill::default()),
            left: None,
            keys: DeviceKeys::default(),
            erasing: BTreeSet::new(),
            sent_avatar: 0,
        }
    }

    /// A new membership of a group.
    pub(crate) fn of_group(id: GroupId, name: &str, now: Millis) -> Self {
        let mut new = Self::new(id, name, now);
        new.shared = Shared {
            is_group: true,
            is_private: true,
            in_home: false,
            psk: Some(group_psk(id)),
            ..new.shared
        };
        new
    }

    /// Notes that the user begins to pair with the link's mirror.
    pub(crate) fn begin_pairing(&mut self, now: Millis) {
        const PAIRING_TIME: Millis = 300_000;
        self.pairs_until = now + PAIRING_TIME;
    }

    /// Whether the user's own holders keep the log.
    pub(crate) fn is_kept(&self) -> bool {
        (self.joining.is_none() || self.has_asked_maker) && self.denial.is_none()
    }

    /// Adds the holders that members have named. The oldest make room.
    pub(crate) fn offer(&mut self, new: Vec<(Account, String)>) {
        let all = &mut self.shared.offered;
        all.retain(|one| !new.contains(one));
        all.splice(..0, new);
        let mut bytes = self.shared.addresses.iter().map(String::len).sum::<usize>();
        all.retain(|(_, address)| {
            bytes += address.len() + ACCOUNT_BYTES;
            bytes <= ADDRESS_BYTES
        });
    }

    /// The membership of a community or a group that the user has not left.
    pub(crate) fn load(private: Private<'_>, id: GroupId) -> Result<Option<Self>, StoreError> {
        Ok(private
            .document::<Self>(&id.0)?
            .filter(|one| one.left.is_none()))
    }

    pub(crate) fn all(private: Private<'_>) -> Result<Vec<Self>, StoreError> {
        let mut all = private.documents::<Self>()?;
        all.retain(|one| one.left.is_none());
        Ok(all)
    }

    /// Stores a new membership, or one with a new pass.
    pub(crate) fn begin(&self, private: Private<'_>) -> Result<(), CommunityError> {
        let all = Self::all(private)?;
        let others = all
            .iter()
            .filter(|one| one.id != self.id && one.shared.is_group == self.shared.is_group)
            .count();
        match self.shared.is_group {
            true if others >= MAX_GROUPS => {
                return Err(CommunityError::Chat(ChatError::TooManyGroups));
            }
            false if others >= MAX_COMMUNITIES => return Err(CommunityError::TooMany),
            _ => {}
        }
        private.add_community(self.id)?;
        Ok(private.put_document(self)?)
    }

    /// Changes a stored membership, if it exists.
    pub(crate) fn update(
        private: Private<'_>,
        id: GroupId,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), StoreError> {
        let Some(mut one) = private.document(&id.0)? else {
            return Ok(());
        };
        change(&mut one);
        private.put_document(&one)
    }

    pub(crate) fn set_addresses(&mut self, mut all: Vec<String>) {
        while all.iter().map(String::len).sum::<usize>() > ADDRESS_BYTES {
            all.pop();
        }
        self.shared.addresses = all;
    }

    /// An entry that this membership could sign, by which a state judges it.
    pub(crate) fn probe(&self, own: Account) -> Entry {
        Entry::probe(self.id, own, self.shared.pass, self.shared.salt)
    }

    /// An entry's content with the user's proof of membership.
    pub(crate) fn content(&self, body: Body) -> Content {
        Content {
            pass: self.shared.pass,
            salt: self.shared.salt,
            ..Content::new(self.id, body)
        }
    }
}

/// Whether the user is in a community that is end-to-end encrypted.
pub(crate) fn is_private(private: Private<'_>, id: GroupId) -> Result<bool, StoreError> {
    Ok(Membership::load(private, id)?.is_some_and(|one| one.shared.is_private))
}

/// Ends a membership on this device. The entries stay until the user's last ones are delivered.
pub(crate) fn end(
    writer: &Writer<'_>,
    own: Account,
    id: GroupId,
    state: ChatState,
    now: Millis,
) -> Result<(), StoreError> {
    let private = writer.private();
    if let Some((mut group, membership)) =
        Group::load(private, id.peer())?.zip(Membership::load(private, id)?)
    {
        group.end(own, membership.shared.salt, state);
        group.save(private, own, now)?;
        Secrets::erase(writer, id)?;
    }
    Membership::update(private, id, |one| one.left = one.left.or(Some(now)))?;
    if let Some(row) = private.community(id)? {
        private.describe_community(&row, &row.name, false)?;
    }
    writer.clear_community_items(id)
}

/// Deletes a membership with all that is stored of its community.
pub(crate) fn forget(writer: &Writer<'_>, id: GroupId) -> Result<(), StoreError> {
    let private = writer.private();
    private.remove_document::<Membership>(&id.0)?;
    progress::forget(private, id)?;
    Secrets::erase(writer, id)?;
    for number in private.queued_messages(id)? {
        private.unqueue_message(id.peer(), number)?;
    }
    writer.clear_community_items(id)?;
    private
        .community(id)?
        .map_or(Ok(()), |row| writer.remove_community(&row))
}

pub(crate) fn preferences(private: Private<'_>) -> Result<Vec<(String, String)>, StoreError> {
    let mut all = Membership::all(private)?;
    all.retain(|one| one.joining.is_none() && one.denial.is_none());
    let preference = |one: Membership| {
        let key = format!("{PREFERENCE}/{}", one.id.peer());
        (key, canonical(&one.shared))
    };
    Ok(all.into_iter().map(preference).collect())
}

/// Applies such a preference from another of the user's devices. Without a value, they have left.
pub(crate) fn apply_shared(
    writer: &Writer<'_>,
    own: Account,
    subject: &str,
    value: Option<&str>,
    now: Millis,
) -> Result<(), CommunityError> {
    let id = id_of(subject.parse().map_err(|_| CommunityError::NotFound)?)?;
    let Some(value) = value else {
        return Ok(end(writer, own, id, ChatState::Left, now)?);
    };
    let shared: Shared = serde_json::from_str(value).map_err(|_| CommunityError::NotFound)?;
    let known = Membership::load(writer.private(), id)?;
    if known.is_none() {
        forget(writer, id)?;
    }
    let membership = Membership {
        shared,
        joining: None,
        denial: None,
        ..known.unwrap_or(Membership::new(id, "", now))
    };
    membership.begin(writer.private())
}

/// Whether one of the user's mirrors lacks something that this device has written in a community.
pub(crate) fn has_unsent(private: Private<'_>, peer: &str) -> Result<bool, StoreError> {
    let mut all = Membership::all(private)?;
    all.retain(|one| one.joining.is_none() && one.denial.is_none());
    progress::has_unsent(private, peer, &Vec::from_iter(all.iter().map(|one| one.id)))
}
