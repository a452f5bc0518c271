//! The entries of a community (spec 19.1).

use std::fmt;

use ourspace_protocol::{
    account::Account,
    dag::Cid,
    feed::{
        check::{self, forms},
        model::{Item, ItemId, Kind},
    },
    grant::SignedGrant,
    hash::sha256,
    host::{MAX_ADDRESSES, addresses_of},
    link::is_peer,
    seams::Signer,
    time::{MAX_MILLIS, Millis},
};
use serde::{Deserialize, Serialize};

use super::{
    hints::{Hint, MAX_HINTS},
    keyring::Sealed,
    keys::{KeyId, LinkAccess, MAX_NAMED, MAX_SLOTS, NewKey, PublicKey, SLOT_BYTES},
};
use crate::{
    Invalid,
    chat::MessageId,
    device::{self, DeviceKey},
    encoding,
    group::{GroupId, LinkTerms, MAX_NAME, MAX_PICTURE, Pass},
    post::PostId,
};

const TYPE: u8 = 12;
const LABEL: &[u8] = b"ourspace/community-entry/1";
/// The most bytes of an entry's JSON.
const MAX_CONTENT: usize = 40_000;
/// The most IDs, tags or accounts in one list. Several entries can continue it.
pub const MAX_LISTED: usize = 800;
pub const MAX_RULES: usize = 8_000;
pub const MAX_PINS: usize = 10;
pub const MAX_CHATS: usize = 20;
const MAX_CHAT_LINK: usize = 1_500;
/// The most files that an encrypted item names.
const MAX_FILES: usize = 104;

fn short_hash(parts: &[&[u8]]) -> MessageId {
    MessageId(
        sha256(&parts.concat())
            .first_chunk()
            .copied()
            .unwrap_or_default(),
    )
}

pub fn community_id(founder: Account, salt: MessageId) -> GroupId {
    GroupId(sha256(
        &[b"ourspace/community/1".as_slice(), &founder.0, &salt.0].concat(),
    ))
}

/// The ID commits to the pre-shared key, so a community cannot be private for some and public for others.
pub fn private_community_id(founder: Account, salt: MessageId, psk_check: MessageId) -> GroupId {
    let label = b"ourspace/private-community/1".as_slice();
    GroupId(sha256(&[label, &founder.0, &salt.0, &psk_check.0].concat()))
}

/// Stands for a member in an `admit`. Until they reveal the salt in an entry, it does not say who they are.
pub fn member_tag(community: GroupId, account: Account, salt: Option<MessageId>) -> MessageId {
    let salt = salt.map_or([0; 16], |salt| salt.0);
    short_hash(&[
        b"ourspace/community-member/1",
        &community.0,
        &account.0,
        &salt,
    ])
}

/// The posting mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Posting {
    #[default]
    Members,
    /// A member's items are held until a moderator has approved the member.
    Approved,
    /// Members only reply, like and vote.
    Moderators,
}

/// Whether a member is in the list of members.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Presence {
    Shown,
    /// Only once they have posted.
    Quiet,
    Left,
}

/// An invitation to a group chat.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChatLink {
    pub name: String,
    pub link: String,
}

impl fmt::Debug for ChatLink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("ChatLink(..)")
    }
}

/// What a holder needs to know of an item, also of an encrypted one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ItemHeader {
    pub item: ItemId,
    pub kind: Kind,
    pub date: Millis,
    pub written: Millis,
    /// The CIDs of the files as holders store them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub files: Vec<Cid>,
}

impl ItemHeader {
    pub(super) fn of(item: &Item) -> Self {
        let files = item
            .files()
            .filter_map(|file| forms::media_cid(&file.path)?.parse().ok());
        Self {
            item: item.id,
            kind: item.kind,
            date: item.date,
            written: item.written(),
            files: files.collect(),
        }
    }
}

#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Body {
    Create {
        salt: MessageId,
        /// In a private community: the check value of its pre-shared key.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        psk: Option<MessageId>,
    },

    // A moderator's decisions.
    Appoint {
        account: Account,
    },
    /// Ends an appointment. Of the entries under it, only those in `keep` still count.
    Dismiss {
        appointment: MessageId,
        keep: Vec<MessageId>,
    },
    Link(LinkTerms),
    /// Ends the link with this key. Its passes no longer count, so its users are admitted first.
    Revoke {
        link: Account,
    },
    /// Makes those with these [tags](member_tag) members, whatever becomes of their link.
    Admit {
        members: Vec<MessageId>,
    },
    Approve {
        accounts: Vec<Account>,
    },
    /// Of the account's entries, only those in `keep` still show.
    Ban {
        account: Account,
        keep: Vec<MessageId>,
    },
    Unban {
        account: Account,
    },
    Remove {
        account: Account,
        item: ItemId,
    },
    Name {
        name: String,
    },
    Rules {
        text: String,
    },
    Picture {
        #[serde(with = "encoding::base64")]
        webp: Vec<u8>,
    },
    Pins {
        items: Vec<PostId>,
    },
    Chats {
        chats: Vec<ChatLink>,
    },
    /// Publishes the URL of the link with this key, for the Join button of the community's web page.
    JoinButton {
        link: Account,
        url: String,
    },
    /// Applies to the items that are dated `from` or later.
    Posting {
        mode: Posting,
        from: Millis,
    },

    // A member's entries.
    Item {
        item: Box<Item>,
    },
    Delete {
        item: ItemId,
    },
    Member {
        name: String,
        presence: Presence,
    },
    /// Voids what these devices of the author have signed in earlier epochs, except the entries in `keep`.
    RevokeDevices {
        devices: Vec<Account>,
        keep: Vec<MessageId>,
    },
    /// Names a mirror or a node of the author's that keeps the community. A node has no addresses.
    Holder {
        peer: String,
        addresses: Vec<String>,
    },
    /// Takes one use of the link in its pass for the member with this tag. Its author is a one-time account.
    Use {
        tag: MessageId,
    },

    // Only in a private community.
    /// An encrypted `name`, `rules`, `picture` or `chats`.
    Setting {},
    /// Only brings a new key.
    Rotate {},
    /// Gives a key to some members and links.
    Slots {
        key: KeyId,
        #[serde(with = "encoding::base64")]
        slots: Vec<u8>,
    },
    /// An encrypted `item`.
    SealedItem(ItemHeader),
    /// Makes the author a recipient of keys, or ends that.
    MemberKey {
        key: PublicKey,
        #[serde(default)]
        withdrawn: bool,
    },

    /// An entry of a later release. It has no effect.
    #[serde(other)]
    Unknown,
}

impl fmt::Debug for Body {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Body(..)")
    }
}

pub(super) fn is_name(name: &str) -> bool {
    forms::line("name", name, MAX_NAME).is_ok()
}

impl Body {
    /// Whether every reader needs it before any item. A holder applies a `remove` or a `delete` itself.
    pub fn is_state(&self) -> bool {
        !matches!(
            self,
            Self::Item { .. }
                | Self::SealedItem(_)
                | Self::Member { .. }
                | Self::MemberKey { .. }
                | Self::Remove { .. }
                | Self::Delete { .. }
                | Self::Use { .. }
                | Self::Unknown
        )
    }

    /// Whether it is a decision that a private community encrypts.
    pub fn is_setting(&self) -> bool {
        matches!(
            self,
            Self::Name { .. } | Self::Rules { .. } | Self::Picture { .. } | Self::Chats { .. }
        )
    }

    /// The header of the item that it holds.
    pub fn header(&self) -> Option<ItemHeader> {
        match self {
            Self::Item { item } => Some(ItemHeader::of(item)),
            Self::SealedItem(header) => Some(header.clone()),
            _ => None,
        }
    }

    pub fn is_item(&self) -> bool {
        matches!(self, Self::Item { .. } | Self::SealedItem(_))
    }

    pub fn is_valid(&self) -> bool {
        match self {
            Self::Slots { slots, .. } => {
                slots.len().is_multiple_of(SLOT_BYTES) && slots.len() <= MAX_SLOTS * SLOT_BYTES
            }
            Self::SealedItem(header) => {
                header.kind != Kind::Repost
                    && header.date.max(header.written) <= MAX_MILLIS
                    && header.files.len() <= MAX_FILES
            }
            Self::Dismiss { keep: ids, .. }
            | Self::Ban { keep: ids, .. }
            | Self::Admit { members: ids } => ids.len() <= MAX_LISTED,
            Self::Approve { accounts } => accounts.len() <= MAX_LISTED,
            Self::RevokeDevices { devices, keep } => devices.len().max(keep.len()) <= MAX_LISTED,
            Self::Link(terms) => terms.is_valid(),
            Self::Name { name } => is_name(name),
            Self::Member { name, .. } => name.is_empty() || is_name(name),
            Self::Rules { text } => text.len() <= MAX_RULES,
            Self::Picture { webp } => webp.len() <= MAX_PICTURE,
            Self::Pins { items } => items.len() <= MAX_PINS,
            Self::Chats { chats } => {
                let is_valid = |one: &ChatLink| {
                    is_name(&one.name) && forms::line("link", &one.link, MAX_CHAT_LINK).is_ok()
                };
                chats.len() <= MAX_CHATS && chats.iter().all(is_valid)
            }
            Self::JoinButton { url, .. } => forms::line("url", url, MAX_CHAT_LINK).is_ok(),
            Self::Holder { peer, addresses } => {
                is_peer(peer)
                    && addresses.len() <= MAX_ADDRESSES
                    && addresses_of(peer, addresses.clone()) == *addresses
            }
            Self::Posting { from, .. } => *from <= MAX_MILLIS,
            Self::Item { item } => item.kind != Kind::Repost && check::item(item).is_ok(),
            _ => true,
        }
    }
}

/// What a device signs.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Content {
    pub community: GroupId,
    /// The appointment that a moderator acts under.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub under: Option<MessageId>,
    /// A link's signature for the author, in round 0.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pass: Option<Pass>,
    /// The salt of the author's [tag](member_tag).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub salt: Option<MessageId>,
    /// The author's name, since members do not follow each other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// One more than that of the entry that this replaces. Dates are claims, and decide nothing between those.
    #[serde(default)]
    pub round: u32,
    /// In a private community: the key that a `ban`, `dismiss` or `rotate` brings.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_key: Option<NewKey>,
    /// The same for a `link`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub access: Option<LinkAccess>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sealed: Option<Sealed>,
    /// For the members whom a new item notifies.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub hints: Vec<Hint>,
    pub body: Body,
}

impl Content {
    pub fn new(community: GroupId, body: Body) -> Self {
        Self {
            community,
            under: None,
            pass: None,
            salt: None,
            name: None,
            round: 0,
            new_key: None,
            access: None,
            sealed: None,
            hints: Vec::new(),
            body,
        }
    }

    pub fn sign(
        &self,
        date: Millis,
        grant: &SignedGrant,
        device: &dyn Signer,
    ) -> Result<Vec<u8>, Invalid> {
        let json = serde_json::to_vec(self).map_err(|_| Invalid::Content)?;
        device::sign(TYPE, LABEL, &json, grant, device, date)
    }

    /// Parses and checks what an account has signed.
    pub fn parse(json: &[u8], author: Account) -> Result<Self, Invalid> {
        let content: Self = serde_json::from_slice(json).map_err(|_| Invalid::Content)?;
        let is_valid = content.body.is_valid()
            && content.name.as_deref().is_none_or(is_name)
            && content
                .pass
                .is_none_or(|pass| pass.is_for(content.community, author, 0))
            && content.has_valid_keys()
            && content.hints.len() <= MAX_HINTS
            && match content.body {
                Body::Create { salt, psk: None } => community_id(author, salt) == content.community,
                Body::Create {
                    salt,
                    psk: Some(psk),
                } => private_community_id(author, salt, psk) == content.community,
                _ => true,
            };
        is_valid.then_some(content).ok_or(Invalid::Content)
    }

    /// Whether only those types have keys or a ciphertext that can.
    fn has_valid_keys(&self) -> bool {
        let body = &self.body;
        let may_be_sealed = matches!(
            body,
            Body::SealedItem(_) | Body::Setting {} | Body::MemberKey { .. } | Body::Unknown
        );
        let may_bring_key = matches!(
            body,
            Body::Ban { .. } | Body::Dismiss { .. } | Body::Rotate {}
        );
        self.sealed
            .as_ref()
            .is_none_or(|one| may_be_sealed && (1..=MAX_NAMED).contains(&one.keys.len()))
            && self
                .new_key
                .as_ref()
                .is_none_or(|one| may_bring_key && one.parents.len() <= MAX_NAMED)
            && self
                .access
                .as_ref()
                .is_none_or(|one| matches!(body, Body::Link(_)) && one.after.len() <= MAX_NAMED)
    }

    /// Whether it has the form that a private or a public community requires. A decrypted entry still has `sealed`.
    pub(super) fn fits(&self, is_private: bool) -> bool {
        let has_keys = self.sealed.is_some() || self.new_key.is_some() || self.access.is_some();
        match &self.body {
            Body::Setting {} | Body::Rotate {} | Body::SealedItem(_) => is_private && has_keys,
            Body::Slots { .. } | Body::MemberKey { .. } => is_private,
            Body::JoinButton { .. } | Body::Member { .. } => !is_private,
            Body::Item { .. } | Body::Ban { .. } | Body::Link(_) => is_private == has_keys,
            body if body.is_setting() => is_private == has_keys,
            _ => is_private || !has_keys,
        }
    }
}

/// A verified entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry {
    pub id: MessageId,
    pub author: Account,
    pub device: Account,
    /// The epoch of the device's grant.
    pub epoch: u64,
    pub date: Millis,
    pub content: Content,
}

impl Entry {
    pub fn verify(payload: &[u8]) -> Result<Self, Invalid> {
        let signed = device::verify(TYPE, LABEL, payload, |json| json.len() <= MAX_CONTENT)?;
        Ok(Self::new(
            &signed,
            Content::parse(&signed.public, signed.account)?,
        ))
    }

    /// Reads a payload that was verified before it was stored.
    pub fn of_stored(payload: &[u8]) -> Result<Self, Invalid> {
        let signed = device::read(TYPE, payload)?;
        let content = serde_json::from_slice(&signed.public).map_err(|_| Invalid::Content)?;
        Ok(Self::new(&signed, content))
    }

    fn new(signed: &DeviceKey, content: Content) -> Self {
        // The ID covers all that the state depends on, so two payloads with one ID are interchangeable.
        let id = short_hash(&[
            &signed.account.0,
            &signed.device.0,
            &signed.epoch.to_be_bytes(),
            &signed.created.to_be_bytes(),
            &signed.public,
        ]);
        Self {
            id,
            author: signed.account,
            device: signed.device,
            epoch: signed.epoch,
            date: signed.created,
            content,
        }
    }

    /// The item that it holds or erases.
    pub fn post(&self) -> Option<PostId> {
        match &self.content.body {
            Body::Item { item } => Some((self.author, item.id)),
            Body::Delete { item } | Body::SealedItem(ItemHeader { item, .. }) => {
                Some((self.author, *item))
            }
            Body::Remove { account, item } => Some((*account, *item)),
            _ => None,
        }
    }

    /// Orders the entries that replace each other. The greatest counts.
    pub fn version(&self) -> (u32, MessageId) {
        (self.content.round, self.id)
    }
}
