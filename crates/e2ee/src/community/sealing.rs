//! The encryption of a private community's entries (spec 19.10).

use ourspace_protocol::{account::Account, hash::sha256};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::{
    NewKey,
    body::{Body, ItemHeader, is_name},
    check_value,
    entry::{Content, Entry},
    keyring::Keyring,
    keys::{KeyId, Sealed},
};
use crate::{
    Invalid, Key, Rng,
    chat::MessageId,
    post::{Avatar, FileKeys},
};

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

impl Keyring {
    /// Whether it has all keys that an entry is encrypted with.
    pub fn can_open(&self, entry: &Entry) -> bool {
        entry.keys().iter().all(|id| self.contains(*id))
    }

    fn content_key(&self, ids: &[KeyId], salt: MessageId) -> Option<Key> {
        let mut all = Zeroizing::new(Vec::with_capacity(32 * ids.len()));
        for id in ids {
            all.extend(self.get(*id)?.0);
        }
        Some(content_key(&all, salt))
    }

    /// Encrypts the author's name and image, and an item, a message or a setting, with some keys. `None` if one is missing.
    pub fn seal(
        &self,
        keys: &[KeyId],
        author: Account,
        content: Content,
        files: &FileKeys,
        rng: &mut Rng,
    ) -> Option<Content> {
        let salt = MessageId(rng.bytes());
        content.encrypt(&self.content_key(keys, salt)?, keys, salt, author, files)
    }

    /// Decrypts an entry, unless it is not encrypted. `None` if a key is missing.
    pub fn open(&self, mut entry: Entry) -> Result<Option<Opened>, Invalid> {
        let mut files = FileKeys::new();
        if let Some(sealed) = &entry.content.sealed {
            let Some(key) = self.content_key(entry.keys(), sealed.salt) else {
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

fn content_key(keys: &[u8], salt: MessageId) -> Key {
    Key(Key(sha256(keys)).derive(&[CONTENT, &salt.0]))
}

impl Entry {
    /// The keys that it is encrypted with.
    pub fn keys(&self) -> &[KeyId] {
        match &self.content.sealed {
            Some(sealed) if sealed.keys.is_empty() => std::slice::from_ref(&self.id),
            Some(sealed) => &sealed.keys,
            None => &[],
        }
    }
}

impl Content {
    /// Encrypts a group's setting with a new key, which the entry brings. So newcomers can get it without any message.
    pub fn seal_setting(mut self, key: &Key, author: Account, rng: &mut Rng) -> Option<Self> {
        let salt = MessageId(rng.bytes());
        self.new_key = Some(NewKey {
            check: check_value(key),
            parents: Vec::new(),
        });
        self.encrypt(
            &content_key(&key.0, salt),
            &[],
            salt,
            author,
            &FileKeys::new(),
        )
    }

    fn encrypt(
        mut self,
        key: &Key,
        ids: &[KeyId],
        salt: MessageId,
        author: Account,
        files: &FileKeys,
    ) -> Option<Self> {
        let outer = self.body.outer(files);
        let plaintext = Plaintext {
            name: self.name.take(),
            avatar: self.avatar.take(),
            body: outer.map(|outer| std::mem::replace(&mut self.body, outer)),
            files: files.clone(),
        };
        let mut data = serde_json::to_vec(&plaintext).ok()?;
        data.resize(data.len().next_multiple_of(PADDING), b' ');
        key.seal(0, &aad(&self, author), &mut data).ok()?;
        self.sealed = Some(Sealed {
            keys: ids.to_vec(),
            salt,
            data,
        });
        Some(self)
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
            Self::Message(message) => Some(Self::SealedMessage(message.header())),
            body => body.is_setting().then_some(Self::Setting {}),
        }
    }
}

/// Parses a plaintext for the fuzzer, which cannot forge its encryption.
pub fn parse_plaintext(json: &[u8], outer: &Body) -> Result<(), Invalid> {
    Plaintext::parse(json, outer).map(drop)
}
