//! Encrypted posts, replies and likes.
//!
//! Each needs two audience keys: the current one, which excludes removed members, and that of the
//! thread's first post, which excludes members who may not read that post. For a new post they are
//! the same. Keys are found by salted tags, so observers cannot group posts by audience.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    carrier::{Carrier, Detached},
    feed::{
        check::{self, forms},
        model::{Item, ItemId, Kind, Target, canonical},
    },
    grant::SignedGrant,
    limits,
    seams::Signer,
    time::Millis,
    verify::{KnownGrants, verify_grant},
};
use serde::{Deserialize, Serialize};

use crate::{
    Invalid, Key, Rng, Type, encoding, file, file::FileKey, key::TAG_BYTES, message::AudienceKey,
};

const TAGS: &[u8] = b"ourspace/post-tags/1";
const KEY: &[u8] = b"ourspace/post-key/1";
const PROOF: &[u8] = b"ourspace/reply/1";
const AVATAR: &[u8] = b"ourspace/reply-avatar/1";
const RELAY: &[u8] = b"ourspace/relay/1";
/// The largest plaintext: the JSON of a [`Post`].
pub const MAX_PLAINTEXT: usize = 40 * 1024;

/// The most bytes of the profile image that comes with a reply or an entry of a community.
pub const MAX_AVATAR: usize = 3_000;

/// A small profile image in WebP. It is empty after its removal.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Avatar(#[serde(with = "encoding::base64")] pub Vec<u8>);

impl Avatar {
    pub(crate) fn is_valid(&self) -> bool {
        self.0.len() <= MAX_AVATAR
    }
}

/// An image with its author's signature, which binds it to one proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct SignedAvatar {
    webp: Avatar,
    #[serde(with = "encoding::base64")]
    signature: [u8; 64],
}

/// An author and the ID of one of their items.
pub type PostId = (Account, ItemId);

/// The keys of an item's files, by path.
pub type FileKeys = BTreeMap<String, FileKey>;

/// The author's signature on a reply or like, for readers of the thread's relay.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Proof {
    /// The author's display name; may be empty.
    pub name: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    avatar: Option<SignedAvatar>,
    #[serde(with = "encoding::base64")]
    grant: Vec<u8>,
    #[serde(with = "encoding::base64")]
    signature: [u8; 64],
}

/// The plaintext of an encrypted item.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Post {
    /// The item.
    pub item: Item,
    /// The keys of its files. A relay leaves out those that it does not have yet.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub files: FileKeys,
    /// Present on a reply or like in another account's thread.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub proof: Option<Proof>,
}

/// A post that was decrypted and checked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Opened<'k> {
    /// The plaintext.
    pub post: Post,
    /// Its author, who differs from the feed's account in a relay.
    pub author: Account,
    /// The first post of its thread.
    pub root: PostId,
    /// The second of its two keys.
    pub key: &'k AudienceKey,
}

impl Proof {
    /// Signs an item.
    pub fn sign(
        item: &Item,
        name: String,
        avatar: Option<Avatar>,
        grant: &SignedGrant,
        device: &dyn Signer,
    ) -> Result<Self, Invalid> {
        let json = canonical(item);
        let signed = [
            PROOF,
            &grant.grant.account.0,
            json.as_bytes(),
            name.as_bytes(),
        ];
        let signature = encoding::sign(device, &signed)?;
        let sign_avatar = |webp: Avatar| {
            let signature = encoding::sign(device, &[AVATAR, &signature, &webp.0])?;
            Ok::<_, Invalid>(SignedAvatar { webp, signature })
        };
        Ok(Self {
            avatar: avatar.map(sign_avatar).transpose()?,
            signature,
            grant: grant.to_bytes(),
            name,
        })
    }

    /// The author's profile image.
    #[must_use]
    pub fn avatar(&self) -> Option<&Avatar> {
        self.avatar.as_ref().map(|one| &one.webp)
    }

    /// The account that signed the item.
    fn verify(&self, item: &Item) -> Result<Account, Invalid> {
        let verified = verify_grant(&self.grant, &mut KnownGrants::new());
        let verified = verified.map_err(|_| Invalid::Signature)?;
        let grant = &verified.get().grant;
        let json = canonical(item);
        let signed = [
            PROOF,
            &grant.account.0,
            json.as_bytes(),
            self.name.as_bytes(),
        ];
        let avatar_signer = |one: &SignedAvatar| {
            encoding::signer(one.signature, &[AVATAR, &self.signature, &one.webp.0])
        };
        if encoding::signer(self.signature, &signed)? != grant.device
            || self
                .avatar
                .as_ref()
                .map_or(Ok(grant.device), avatar_signer)?
                != grant.device
            || item.written() > grant.expires_at
        {
            return Err(Invalid::Signature);
        }
        let is_name =
            self.name.is_empty() || forms::line("name", &self.name, limits::LINE_BYTES).is_ok();
        match is_name && self.avatar().is_none_or(Avatar::is_valid) {
            true => Ok(grant.account),
            false => Err(Invalid::Content),
        }
    }
}

impl Post {
    /// The size of the plaintext, which must not exceed [`MAX_PLAINTEXT`].
    #[must_use]
    pub fn size(&self) -> usize {
        serde_json::to_vec(self).map_or(usize::MAX, |json| json.len())
    }

    /// Encrypts it as the carrier `id` of a feed. `keys` are the current key and the thread's.
    pub fn seal(
        &self,
        (account, id): PostId,
        (date, written): (Millis, Millis),
        [current, thread]: [&Key; 2],
        rng: &mut Rng,
    ) -> Result<Item, Invalid> {
        let salt: [u8; 16] = rng.bytes();
        let mut body = serde_json::to_vec(self).map_err(|_| Invalid::Content)?;
        encoding::pad(&mut body);
        let aad = aad(account, id, date, written);
        content_key([current, thread], &salt).seal(0, &aad, &mut body)?;
        let first = tags(current, &salt);
        let second = tags(thread, &salt);
        let carrier = Carrier {
            payload: [
                &[Type::Post as u8][..],
                &salt,
                &first[..8],
                &second[8..],
                &body,
            ]
            .concat(),
            files: self.detached(),
        };
        carrier.to_item(id, date, written).ok_or(Invalid::Format)
    }

    /// The files that its carrier lists, in an order that says nothing about the attachments.
    fn detached(&self) -> Vec<Detached> {
        let files = self.item.files().filter_map(|file| {
            Some(Detached {
                cid: self.files.get(&file.path)?.cid,
                size: file::encrypted_size(file.size),
            })
        });
        let mut files: Vec<Detached> = files.collect();
        files.sort_unstable_by_key(|file| *file.cid.digest());
        files.dedup();
        files
    }
}

/// Decrypts a carrier of a feed with that account's keys. `None` if one of its keys is missing.
pub fn open<'k>(
    account: Account,
    item: &Item,
    keys: &'k [AudienceKey],
) -> Result<Option<Opened<'k>>, Invalid> {
    let carrier = Carrier::read(item).ok_or(Invalid::Format)?;
    let rest = Type::Post.strip(&carrier.payload)?;
    let (salt, rest) = rest.split_first_chunk::<16>().ok_or(Invalid::Format)?;
    let (wanted, body) = rest.split_first_chunk::<16>().ok_or(Invalid::Format)?;
    if !(TAG_BYTES..=MAX_PLAINTEXT + TAG_BYTES).contains(&body.len()) {
        return Err(Invalid::Format);
    }
    let find = |at: usize| {
        keys.iter()
            .find(|key| tags(&key.key, salt)[at..at + 8] == wanted[at..at + 8])
    };
    let Some((current, key)) = find(0).and_then(|current| Some((current, find(8)?))) else {
        return Ok(None);
    };
    let mut body = body.to_vec();
    let aad = aad(account, item.id, item.date, item.written());
    content_key([&current.key, &key.key], salt).open(0, &aad, &mut body)?;
    let post: Post = serde_json::from_slice(&body).map_err(|_| Invalid::Content)?;
    if check::item(&post.item).is_err() || post.detached() != carrier.files {
        return Err(Invalid::Content);
    }
    let proven = post.proof.as_ref().map(|proof| proof.verify(&post.item));
    let author = proven.transpose()?.unwrap_or(account);
    let root = root(author, &post.item).ok_or(Invalid::Content)?;
    let inner = &post.item;
    let is_valid = match author == account {
        true => {
            (inner.id, inner.date, inner.written()) == (item.id, item.date, item.written())
                && post.proof.is_some() == (root.0 != account)
        }
        false => {
            root.0 == account
                && item.id == relay_id(&key.key, (author, inner.id))
                && inner.date.max(inner.written()) <= item.written()
        }
    };
    let opened = Opened {
        post,
        author,
        root,
        key,
    };
    is_valid.then_some(Some(opened)).ok_or(Invalid::Content)
}

/// The current key that a carrier was encrypted with, if it is among these.
#[must_use]
pub fn current_key<'k>(payload: &[u8], keys: &'k [AudienceKey]) -> Option<&'k Key> {
    let (salt, rest) = Type::Post.strip(payload).ok()?.split_first_chunk::<16>()?;
    let mut keys = keys.iter().map(|one| &one.key);
    keys.find(|key| rest.starts_with(&tags(key, salt)[..8]))
}

/// The first post of an item's thread. `None` for an item that cannot be encrypted: a repost, a
/// vote, or a reply to a web page.
#[must_use]
pub fn root(author: Account, item: &Item) -> Option<PostId> {
    match (item.kind, &item.about) {
        (Kind::Post | Kind::Quote, _) => Some((author, item.id)),
        (Kind::Reply | Kind::Like, Some(about)) => {
            match about.thread.as_ref().unwrap_or(&about.target) {
                Target::Item(account, id) => {
                    Some((*account, *id)).filter(|root| *root != (author, item.id))
                }
                Target::Url(_) => None,
            }
        }
        _ => None,
    }
}

/// The ID of the carrier that relays a reply or like. All devices of the thread's author compute
/// the same one, and observers cannot link it to the original.
#[must_use]
pub fn relay_id(thread: &Key, (author, id): PostId) -> ItemId {
    ItemId(thread.derive(&[RELAY, &author.0, &id.0]))
}

fn tags(key: &Key, salt: &[u8]) -> [u8; 16] {
    key.derive(&[TAGS, salt])
}

fn content_key([current, thread]: [&Key; 2], salt: &[u8]) -> Key {
    Key(current.derive(&[KEY, salt, &thread.0]))
}

fn aad(account: Account, id: ItemId, date: Millis, written: Millis) -> Vec<u8> {
    [
        &account.0[..],
        &id.0,
        &date.to_be_bytes(),
        &written.to_be_bytes(),
    ]
    .concat()
}
