//! The encryption of a private community's entries (spec 19.10).

use ourspace_protocol::{account::Account, hash::sha256};
use serde::{Deserialize, Serialize};
use zeroize::Zeroizing;

use super::{
    body::{Body, ItemHeader, is_name},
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
        let mut keys = entry.content.sealed.iter().flat_map(|one| &one.keys);
        keys.all(|id| self.contains(*id))
    }

    fn content_key(&self, sealed: &Sealed) -> Option<Key> {
        let mut all = Zeroizing::new(Vec::with_capacity(32 * sealed.keys.len()));
        for id in &sealed.keys {
            all.extend(self.get(*id)?.0);
        }
        Some(Key(Key(sha256(&all)).derive(&[CONTENT, &sealed.salt.0])))
    }

    /// Encrypts the author's name and image, and an item or a setting, with a key. `None` if that is missing.
    pub fn seal(
        &self,
        key: KeyId,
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
            keys: vec![key],
            salt: MessageId(rng.bytes()),
            data: serde_json::to_vec(&plaintext).ok()?,
        };
        let key = self.content_key(&sealed)?;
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
