//! The entries of a community (spec 19.1).

use ourspace_protocol::{
    account::Account, grant::SignedGrant, hash::sha256, seams::Signer, succession::read_claim,
    time::Millis,
};
use serde::{Deserialize, Serialize};

use super::{
    body::{Body, ItemHeader, is_name},
    hints::{Hint, MAX_HINTS},
    keys::{LinkAccess, MAX_NAMED, NewKey, Sealed},
    message::MessageHeader,
    parents::Parent,
};
use crate::{
    Invalid, Key,
    chat::MessageId,
    device::{self, DeviceKey},
    group,
    group::{GroupId, Pass},
    post::{Avatar, PostId},
};

const TYPE: u8 = 12;
const LABEL: &[u8] = b"ourspace/community-entry/1";
/// The most bytes of an entry's JSON.
const MAX_CONTENT: usize = 40_000;
pub(super) fn short_hash(parts: &[&[u8]]) -> MessageId {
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

pub fn group_id(founder: Account, salt: MessageId) -> GroupId {
    GroupId(sha256(
        &[b"ourspace/group/2".as_slice(), &founder.0, &salt.0].concat(),
    ))
}

/// What stands in for the pre-shared key in a group, whose converted members could not agree on a secret one.
pub fn group_psk(id: GroupId) -> Key {
    Key(id.0)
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
    /// In a chat inside a community: on the `create` and on each `member_key`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub parent: Option<Box<Parent>>,
    /// The author's name, since members do not follow each other.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// The author's profile image, when they join and after it has changed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub avatar: Option<Avatar>,
    /// One more than that of the entry that this replaces. Dates are claims, and decide nothing between those.
    #[serde(default)]
    pub round: u32,
    /// The key that a group's setting brings, or in a community of version 0.5 a `ban`, `dismiss` or `rotate`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub new_key: Option<NewKey>,
    /// In a private community: what makes a `link` a recipient of keys.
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
            parent: None,
            name: None,
            avatar: None,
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
            && content.avatar.as_ref().is_none_or(Avatar::is_valid)
            && content
                .pass
                .is_none_or(|pass| pass.is_for(content.community, author, 0))
            && content.parent.iter().all(|parent| parent.is_valid(author))
            && content.has_valid_keys()
            && content.hints.len() <= MAX_HINTS
            && match content.body {
                Body::Create {
                    salt,
                    psk,
                    no_history,
                } => {
                    Some(content.community)
                        == match (psk, no_history) {
                            (None, true) if let Some(parent) = &content.parent => {
                                Some(parent.chat_id(author, salt))
                            }
                            _ if content.parent.is_some() => None,
                            (None, false) => Some(community_id(author, salt)),
                            (Some(psk), false) => Some(private_community_id(author, salt, psk)),
                            (None, true) => Some(group_id(author, salt)),
                            (Some(_), true) => None,
                        }
                }
                Body::Succeed {
                    account,
                    ref proof,
                    pass,
                    ..
                } => {
                    account != author
                        && read_claim(proof)
                            .is_ok_and(|(claim, _)| claim.succession.successor == author)
                        && pass.is_none_or(|pass| pass.is_for(content.community, account, 0))
                }
                // Only a plaintext has this type.
                Body::Message(_) => false,
                _ => true,
            };
        is_valid.then_some(content).ok_or(Invalid::Content)
    }

    /// Whether only those types have keys or a ciphertext that can.
    fn has_valid_keys(&self) -> bool {
        let body = &self.body;
        let may_be_sealed = matches!(
            body,
            Body::SealedItem(_)
                | Body::SealedMessage(_)
                | Body::Setting {}
                | Body::MemberKey { .. }
                | Body::Unknown
        );
        let may_bring_key = matches!(
            body,
            Body::Ban { .. } | Body::Dismiss { .. } | Body::Rotate {} | Body::Setting {}
        );
        let least = usize::from(self.new_key.is_none());
        self.sealed
            .as_ref()
            .is_none_or(|one| may_be_sealed && (least..=MAX_NAMED).contains(&one.keys.len()))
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
    pub(super) fn fits(&self, is_private: bool, is_group: bool) -> bool {
        let has_keys = self.sealed.is_some() || self.new_key.is_some() || self.access.is_some();
        match &self.body {
            Body::Message(_) | Body::SealedMessage(_) => is_group && has_keys,
            body if body.needs_group() => is_group,
            Body::Setting {} | Body::Rotate {} | Body::SealedItem(_) => is_private && has_keys,
            Body::MemberKey { .. } | Body::Leave {} | Body::Decline { .. } => is_private,
            body if body.is_key_material() => is_private,
            Body::Chat { .. } if is_group => false,
            Body::JoinButton { .. } | Body::Member { .. } => !is_private,
            Body::Item { .. } | Body::Link(_) => is_private == has_keys,
            body if body.is_setting() => is_private == has_keys,
            _ => is_private || !has_keys,
        }
    }
}

/// The ID covers all that the state depends on, so two payloads with one ID are interchangeable.
fn id_of(signed: &DeviceKey) -> MessageId {
    short_hash(&[
        &signed.account.0,
        &signed.device.0,
        &signed.epoch.to_be_bytes(),
        &signed.created.to_be_bytes(),
        &signed.public,
    ])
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
        if payload.first() != Some(&TYPE) {
            return group::Entry::verify(payload)?.try_into();
        }
        let signed = device::verify(TYPE, LABEL, payload, |json| json.len() <= MAX_CONTENT)?;
        let content = Content::parse(&signed.public, signed.account)?;
        Ok(Self::new(id_of(&signed), &signed, content))
    }

    /// Reads a payload that was verified before it was stored.
    pub fn of_stored(payload: &[u8]) -> Result<Self, Invalid> {
        Self::read(payload, id_of)
    }

    /// The same with its stored ID, since hashing takes longer than parsing.
    pub fn of_stored_with_id(payload: &[u8], id: MessageId) -> Result<Self, Invalid> {
        Self::read(payload, |_| id)
    }

    fn read(payload: &[u8], id: impl FnOnce(&DeviceKey) -> MessageId) -> Result<Self, Invalid> {
        if payload.first() != Some(&TYPE) {
            return group::Entry::of_stored(payload)?.try_into();
        }
        let signed = device::read(TYPE, payload)?;
        let content = serde_json::from_slice(&signed.public).map_err(|_| Invalid::Content)?;
        Ok(Self::new(id(&signed), &signed, content))
    }

    /// The grant of the device that has signed a stored payload.
    pub fn grant_of(payload: &[u8]) -> Result<SignedGrant, Invalid> {
        device::grant(payload.first().copied().unwrap_or_default(), payload)
    }

    /// An entry that a membership could sign, by which a state judges that.
    pub fn probe(
        community: GroupId,
        author: Account,
        pass: Option<Pass>,
        salt: Option<MessageId>,
    ) -> Self {
        Self {
            id: MessageId([0; 16]),
            author,
            device: author,
            epoch: 0,
            date: 0,
            content: Content {
                pass,
                salt,
                ..Content::new(community, Body::Unknown)
            },
        }
    }

    fn new(id: MessageId, signed: &DeviceKey, content: Content) -> Self {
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
            Body::Delete { item }
            | Body::SealedItem(ItemHeader { item, .. })
            | Body::SealedMessage(MessageHeader { item, .. }) => Some((self.author, *item)),
            Body::Remove { account, item } => Some((*account, *item)),
            _ => None,
        }
    }

    /// Orders the entries that replace each other. The greatest counts.
    pub fn version(&self) -> (u32, MessageId) {
        (self.content.round, self.id)
    }
}
