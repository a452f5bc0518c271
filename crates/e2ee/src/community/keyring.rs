//! A member's keys of a private community, and the encryption of its entries (spec 19.10).

use std::collections::{BTreeMap, BTreeSet};

use hpke::{
    Deserializable as _, Kem, OpModeR, OpModeS, Serializable as _, aead::ChaCha20Poly1305,
    kdf::HkdfSha256, kem::X25519HkdfSha256 as X25519,
};
use ourspace_protocol::{account::Account, hash::sha256};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::{
    body::{Body, ItemHeader, is_name},
    entry::{Content, Entry},
    key_graph::KeyGraph,
    keys::{
        KeyId, LinkAccess, MAX_NAMED, MAX_SLOTS, NewKey, PublicKey, SLOT_BYTES, Sealed, Wrapped,
    },
};
use crate::{
    Invalid, Key, Rng,
    chat::MessageId,
    post::{Avatar, FileKeys},
};

const CHECK: &[u8] = b"ourspace/community-check/1";
const MASK: &[u8] = b"ourspace/community-mask/1";
const SLOT: &[u8] = b"ourspace/community-slot/1";
const WRAP: &[u8] = b"ourspace/community-wrap/1";
const CONTENT: &[u8] = b"ourspace/community-content/1";
/// Plaintexts are padded to a multiple of this.
const PADDING: usize = 256;

#[derive(Serialize, Deserialize)]
struct Plaintext {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    name: Option<String>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    avatar: Option<Avatar>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    body: Option<Body>,
    #[serde(default, skip_serializing_if = "FileKeys::is_empty")]
    files: FileKeys,
}

/// An entry with its plaintext in place, and the keys of its item's files.
#[derive(Debug)]
pub struct Opened {
    pub entry: Entry,
    pub files: FileKeys,
}

pub fn check_value(key: &Key) -> MessageId {
    MessageId(key.derive(&[CHECK]))
}

/// The public key of a member's or a link's secret.
pub fn public_key(secret: &Key) -> PublicKey {
    PublicKey(X25519::derive_keypair(&secret.0).1.to_bytes().into())
}

fn wrap(key: &Key, with: &Key, context: &[u8]) -> Result<Wrapped, Invalid> {
    let mut bytes = key.0.to_vec();
    Key(with.derive(&[WRAP, context])).seal(0, &[], &mut bytes)?;
    bytes.try_into().map(Wrapped).map_err(|_| Invalid::Format)
}

fn unwrap(wrapped: Wrapped, with: &Key, context: &[u8]) -> Option<Key> {
    let mut bytes = Zeroizing::new(wrapped.0.to_vec());
    Key(with.derive(&[WRAP, context]))
        .open(0, &[], &mut bytes)
        .ok()?;
    bytes.as_slice().try_into().ok().map(Key)
}

/// Masks or unmasks the key in a slot. Breaking X25519 is of no use to someone who has never had a link.
fn mask(mut key: Key, psk: &Key, id: KeyId) -> Key {
    let pad = Key(psk.derive(&[MASK, &id.0]));
    key.0
        .iter_mut()
        .zip(&pad.0)
        .for_each(|(byte, pad)| *byte ^= pad);
    key
}

fn open_slot(slot: &[u8], secret: &Key, id: KeyId) -> Option<Key> {
    let (enc, ciphertext) = slot.split_at_checked(32)?;
    let opened = hpke::single_shot_open::<ChaCha20Poly1305, HkdfSha256, X25519>(
        &OpModeR::Base,
        &X25519::derive_keypair(&secret.0).0,
        &<X25519 as Kem>::EncappedKey::from_bytes(enc).ok()?,
        &[SLOT, &id.0].concat(),
        ciphertext,
        &[],
    );
    Zeroizing::new(opened.ok()?)
        .as_slice()
        .try_into()
        .ok()
        .map(Key)
}

/// A slot, which for a public key of low order has zeros after its tag.
fn seal_slot(masked: &Key, to: PublicKey, id: KeyId, rng: &mut Rng) -> Vec<u8> {
    let sealed = <X25519 as Kem>::PublicKey::from_bytes(&to.0).and_then(|public| {
        hpke::single_shot_seal_with_rng::<ChaCha20Poly1305, HkdfSha256, X25519>(
            &OpModeS::Base,
            &public,
            &[SLOT, &id.0].concat(),
            &masked.0,
            &[],
            &mut rng.0,
        )
    });
    let mut slot = to.tag().to_vec();
    if let Ok((enc, ciphertext)) = sealed {
        slot.extend(enc.to_bytes().into_iter().chain(ciphertext));
    }
    slot.resize(SLOT_BYTES, 0);
    slot
}

impl KeyGraph {
    /// The pre-shared key that a link's secret opens.
    pub fn psk(&self, link_secret: &Key) -> Option<Key> {
        let public = public_key(link_secret);
        let links = self.links.values().filter(|link| link.key == public);
        let mut all = links.filter_map(|link| unwrap(link.psk, link_secret, &[]));
        all.find(|psk| Some(check_value(psk)) == self.psk_check)
    }

    /// Makes a new link a recipient.
    pub fn access(&self, link_secret: &Key, psk: &Key) -> Result<LinkAccess, Invalid> {
        Ok(LinkAccess {
            key: public_key(link_secret),
            psk: wrap(psk, link_secret, &[])?,
            after: self.heads.keys().copied().collect(),
        })
    }
}

/// The keys that a device has.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Keyring(BTreeMap<KeyId, Key>);

impl Keyring {
    pub fn insert(&mut self, id: KeyId, key: Key) {
        self.0.insert(id, key);
    }

    pub fn contains(&self, id: KeyId) -> bool {
        self.0.contains_key(&id)
    }

    pub fn ids(&self) -> impl Iterator<Item = KeyId> {
        self.0.keys().copied()
    }

    /// Whether it has all keys that an entry is encrypted with.
    pub fn can_open(&self, entry: &Entry) -> bool {
        let mut keys = entry.content.sealed.iter().flat_map(|one| &one.keys);
        keys.all(|id| self.contains(*id))
    }

    /// Whether it can encrypt.
    pub fn has_heads(&self, graph: &KeyGraph) -> bool {
        (1..=MAX_NAMED).contains(&graph.heads.len())
            && graph.heads.keys().all(|id| self.contains(*id))
    }

    /// Adds the keys that some secrets have slots of, and their ancestors. Returns the new ones.
    pub fn learn(&mut self, graph: &KeyGraph, psk: &Key, secrets: &[Key]) -> BTreeSet<KeyId> {
        let mut new = BTreeSet::new();
        let is_valid = |id, key: &Key| {
            graph
                .keys
                .get(&id)
                .is_some_and(|one| one.check == check_value(key))
        };
        for &id in graph.slots.keys() {
            let open = |secret| {
                let tag = public_key(secret).tag();
                let slots = graph
                    .slots_of(id)
                    .iter()
                    .filter_map(|slot| slot.strip_prefix(&tag));
                let keys = slots.filter_map(|slot| open_slot(slot, secret, id));
                keys.map(|masked| mask(masked, psk, id))
                    .find(|key| is_valid(id, key))
            };
            if !self.contains(id)
                && let Some(key) = secrets.iter().find_map(open)
            {
                self.insert(id, key);
                new.insert(id);
            }
        }
        let mut pending = Vec::from_iter(self.0.keys().copied());
        while let Some(child) = pending.pop() {
            for &(id, wrapped) in graph
                .keys
                .get(&child)
                .into_iter()
                .flat_map(|one| &one.parents)
            {
                let key = wrapped
                    .filter(|_| !self.contains(id))
                    .zip(self.0.get(&child));
                let key = key.and_then(|(wrapped, with)| unwrap(wrapped, with, &id.0));
                if let Some(key) = key.filter(|key| is_valid(id, key)) {
                    self.insert(id, key);
                    new.insert(id);
                    pending.push(id);
                }
            }
        }
        new
    }

    /// Its keys that a newcomer would not get, because their entry was dropped or their successor's maker lacked them.
    pub fn unreachable(&self, graph: &KeyGraph) -> Vec<KeyId> {
        let reachable = graph.reachable();
        self.0
            .keys()
            .filter(|id| !reachable.contains(id))
            .copied()
            .collect()
    }

    /// The public part of a key that replaces others, as many as one entry can name.
    pub fn successor(&self, key: &Key, parents: &[KeyId]) -> Result<NewKey, Invalid> {
        let parent = |id: &KeyId| {
            let wrapped = self.0.get(id).map(|parent| wrap(parent, key, &id.0));
            Ok((*id, wrapped.transpose()?))
        };
        let parents = parents.iter().take(MAX_NAMED).map(parent);
        Ok(NewKey {
            check: check_value(key),
            parents: parents.collect::<Result<_, Invalid>>()?,
        })
    }

    /// The entries that give one of its keys to some recipients.
    pub fn share(
        &self,
        id: KeyId,
        psk: &Key,
        recipients: &[PublicKey],
        rng: &mut Rng,
    ) -> Vec<Body> {
        let Some(key) = self.0.get(&id) else {
            return Vec::new();
        };
        let masked = mask(key.clone(), psk, id);
        let body = |some: &[PublicKey]| Body::Slots {
            key: id,
            slots: some
                .iter()
                .flat_map(|to| seal_slot(&masked, *to, id, rng))
                .collect(),
        };
        recipients.chunks(MAX_SLOTS).map(body).collect()
    }

    fn content_key(&self, sealed: &Sealed) -> Option<Key> {
        let mut all = Zeroizing::new(Vec::with_capacity(32 * sealed.keys.len()));
        for id in &sealed.keys {
            all.extend(self.0.get(id)?.0);
        }
        Some(Key(Key(sha256(&all)).derive(&[CONTENT, &sealed.salt.0])))
    }

    /// Encrypts the author's name and image, and an item or a setting, with all heads. `None` if one of those is missing.
    pub fn seal(
        &self,
        graph: &KeyGraph,
        author: Account,
        mut content: Content,
        files: &FileKeys,
        rng: &mut Rng,
    ) -> Option<Content> {
        let outer = content.body.outer(files);
        let plaintext = Plaintext {
            name: content.name.take(),
            avatar: content.avatar.take(),
            body: outer.map(|outer| std::mem::replace(&mut content.body, outer)),
            files: files.clone(),
        };
        let mut sealed = Sealed {
            keys: graph.heads.keys().copied().collect(),
            salt: MessageId(rng.bytes()),
            data: serde_json::to_vec(&plaintext).ok()?,
        };
        let key = self
            .content_key(&sealed)
            .filter(|_| self.has_heads(graph))?;
        sealed
            .data
            .resize(sealed.data.len().next_multiple_of(PADDING), b' ');
        key.seal(0, &aad(&content, author), &mut sealed.data).ok()?;
        content.sealed = Some(sealed);
        Some(content)
    }

    /// Decrypts an entry, unless it is not encrypted. `None` if a key is missing.
    pub fn open(&self, mut entry: Entry) -> Result<Option<Opened>, Invalid> {
        let mut files = FileKeys::new();
        if let Some(sealed) = &entry.content.sealed {
            let Some(key) = self.content_key(sealed) else {
                return Ok(None);
            };
            let mut json = sealed.data.clone();
            key.open(0, &aad(&entry.content, entry.author), &mut json)?;
            let plaintext = Plaintext::parse(&json, &entry.content.body)?;
            entry.content.name = plaintext.name;
            entry.content.avatar = plaintext.avatar;
            entry.content.body = plaintext.body.unwrap_or(entry.content.body);
            files = plaintext.files;
        }
        Ok(Some(Opened { entry, files }))
    }
}

fn aad(content: &Content, author: Account) -> Vec<u8> {
    [&content.community.0[..], &author.0].concat()
}

impl Plaintext {
    /// Holders judge the outer body, so the plaintext must be what that says.
    fn parse(json: &[u8], outer: &Body) -> Result<Self, Invalid> {
        let one: Self = serde_json::from_slice(json).map_err(|_| Invalid::Content)?;
        let is_valid = match &one.body {
            Some(body) => body.is_valid() && body.outer(&one.files).as_ref() == Some(outer),
            None => matches!(outer, Body::MemberKey { .. }),
        };
        let is_valid = is_valid
            && one.name.as_deref().is_none_or(is_name)
            && one.avatar.as_ref().is_none_or(Avatar::is_valid);
        is_valid.then_some(one).ok_or(Invalid::Content)
    }
}

impl Body {
    /// What stands in for it in a private community; `None` if it is not encrypted.
    fn outer(&self, keys: &FileKeys) -> Option<Self> {
        match self {
            Self::Item { item } => {
                let files = item.files().map(|file| Some(keys.get(&file.path)?.cid));
                let mut files = Vec::from_iter(files.flatten());
                files.sort_unstable_by_key(|cid| *cid.digest());
                files.dedup();
                Some(Self::SealedItem(ItemHeader {
                    files,
                    ..ItemHeader::of(item)
                }))
            }
            body => body.is_setting().then_some(Self::Setting {}),
        }
    }
}

/// Parses a plaintext for the fuzzer, which cannot forge its encryption.
pub fn parse_plaintext(json: &[u8], outer: &Body) -> Result<(), Invalid> {
    Plaintext::parse(json, outer).map(drop)
}
