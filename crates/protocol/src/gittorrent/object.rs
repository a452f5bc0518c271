//! Git objects, and the rules for a feed's trees and commits.
//!
//! Trees may contain only a feed's source paths, as regular files. This allowlist excludes
//! everything that could harm a checkout: links, submodules, executables and names like `.git`.

use std::{fmt, str::FromStr};

use data_encoding::HEXLOWER;
use serde::{Deserialize, Serialize};

use super::Invalid;
use crate::{
    account::Account,
    feed::model::{ItemId, ItemKey},
    hash::Sha1,
};

/// The path of the signed record.
pub const RECORD: &str = ".well-known/ourspace/record.cbor";
/// The only branch.
pub const BRANCH: &str = "refs/heads/main";

const FILE_MODE: &[u8] = b"100644";
const FOLDER_MODE: &[u8] = b"40000";
/// How much of a rejected name an error shows.
const SHOWN_CHARS: usize = 60;

/// A SHA-1 hash: a git object ID or an infohash.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Id(pub [u8; 20]);

impl Id {
    /// The ID of a git object.
    #[must_use]
    pub fn of(kind: Kind, bytes: &[u8]) -> Self {
        let name = match kind {
            Kind::Commit => "commit",
            Kind::Tree => "tree",
            Kind::Blob => "blob",
        };
        let mut hash = Sha1::default();
        hash.update(format!("{name} {}\0", bytes.len()).as_bytes());
        hash.update(bytes);
        Self(hash.finish())
    }
}

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&HEXLOWER.encode(&self.0))
    }
}

impl fmt::Debug for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Display::fmt(self, f)
    }
}

impl FromStr for Id {
    type Err = Invalid;

    fn from_str(text: &str) -> Result<Self, Invalid> {
        let bytes = HEXLOWER.decode(text.as_bytes()).ok();
        let id = bytes.and_then(|bytes| bytes.try_into().ok());
        id.map(Self).ok_or_else(|| "malformed object ID".into())
    }
}

impl From<Id> for String {
    fn from(id: Id) -> Self {
        id.to_string()
    }
}

impl TryFrom<String> for Id {
    type Error = Invalid;

    fn try_from(text: String) -> Result<Self, Invalid> {
        text.parse()
    }
}

/// The type of an object, numbered as in a pack. Tags are not allowed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    /// A version of the feed.
    Commit = 1,
    /// A directory.
    Tree = 2,
    /// A file.
    Blob = 3,
}

impl Kind {
    /// The type with a number.
    #[must_use]
    pub fn from_number(number: u8) -> Option<Self> {
        let all = [Self::Commit, Self::Tree, Self::Blob];
        all.into_iter().find(|kind| *kind as u8 == number)
    }
}

/// A commit. Its other fields follow from the account.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Commit {
    /// The root tree.
    pub tree: Id,
    /// The previous commit; `None` in the first of a history.
    pub parent: Option<Id>,
    /// The record's timestamp, in Unix seconds.
    pub seconds: u32,
}

impl Commit {
    /// The only encoding that is allowed.
    #[must_use]
    pub fn to_bytes(&self, account: Account) -> Vec<u8> {
        let (parent, message) = match self.parent {
            Some(parent) => (format!("parent {parent}\n"), "Update the feed"),
            None => (String::new(), "Start the feed's history"),
        };
        let by = format!("{account} <feed@ourspace.invalid> {} +0000", self.seconds);
        let tree = self.tree;
        format!("tree {tree}\n{parent}author {by}\ncommitter {by}\n\n{message}\n").into_bytes()
    }

    /// Decodes a commit of an account.
    ///
    /// # Errors
    /// [`Invalid`] for any other encoding than that of [`to_bytes`](Self::to_bytes).
    pub fn parse(bytes: &[u8], account: Account) -> Result<Self, Invalid> {
        let text = str::from_utf8(bytes).unwrap_or_default();
        let field = |name| text.lines().take(3).find_map(|it| it.strip_prefix(name));
        let commit = || {
            Some(Self {
                tree: field("tree ")?.parse().ok()?,
                parent: field("parent ").and_then(|id| id.parse().ok()),
                seconds: field("author ")?.split(' ').nth(2)?.parse().ok()?,
            })
        };
        let commit = commit().filter(|commit| commit.to_bytes(account) == bytes);
        commit.ok_or_else(|| "a commit is malformed".into())
    }
}

/// An entry of a tree.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Entry<'a> {
    /// The file or directory name.
    pub name: &'a str,
    /// [`Kind::Tree`] or [`Kind::Blob`].
    pub kind: Kind,
    /// Its object.
    pub id: Id,
}

/// Whether a feed's repository may have an object of this type at this path.
#[must_use]
pub fn is_allowed(path: &str, kind: Kind) -> bool {
    fn is_exactly<T: FromStr + ToString>(text: &str) -> bool {
        text.parse().is_ok_and(|it: T| it.to_string() == text)
    }
    let parts: Vec<&str> = path.splitn(4, '/').collect();
    match (kind, &parts[..]) {
        (Kind::Blob, ["feed.json" | "profile.json" | "follows.json"])
        | (Kind::Tree, ["archive" | "reactions" | "tombstones" | "posts" | ".well-known"])
        | (Kind::Tree, [".well-known", "ourspace"]) => true,
        (Kind::Blob, ["archive" | "reactions" | "tombstones", name]) => name
            .strip_suffix(".json")
            .is_some_and(is_exactly::<ItemKey>),
        (Kind::Tree, ["posts", id]) | (Kind::Blob, ["posts", id, "history.json"]) => {
            is_exactly::<ItemId>(id)
        }
        _ => kind == Kind::Blob && path == RECORD,
    }
}

/// The path of an entry of `folder`, which is empty for the root.
#[must_use]
pub fn join(folder: &str, name: &str) -> String {
    match folder {
        "" => name.to_owned(),
        _ => format!("{folder}/{name}"),
    }
}

/// Encodes a tree. No allowed name is a prefix of another, so git's order is that of the names.
#[must_use]
pub fn encode_tree(entries: &mut [Entry<'_>]) -> Vec<u8> {
    entries.sort_by_key(|entry| entry.name);
    let mut bytes = Vec::new();
    for entry in entries {
        let mode = match entry.kind {
            Kind::Tree => FOLDER_MODE,
            _ => FILE_MODE,
        };
        for part in [mode, b" ", entry.name.as_bytes(), b"\0", &entry.id.0] {
            bytes.extend_from_slice(part);
        }
    }
    bytes
}

/// Decodes the tree of `folder`.
///
/// # Errors
/// [`Invalid`] if it is empty, malformed or unsorted, or has an entry that is not allowed.
pub fn parse_tree<'a>(mut bytes: &'a [u8], folder: &str) -> Result<Vec<Entry<'a>>, Invalid> {
    let mut entries: Vec<Entry<'a>> = Vec::new();
    loop {
        let (mode, name, id) = split_entry(&mut bytes).ok_or("a tree is malformed")?;
        let kind = match mode {
            FILE_MODE => Some(Kind::Blob),
            FOLDER_MODE => Some(Kind::Tree),
            _ => None,
        };
        let path = join(folder, name);
        let Some(kind) = kind.filter(|kind| !name.contains('/') && is_allowed(&path, *kind)) else {
            let shown: String = path.chars().take(SHOWN_CHARS).collect();
            return Err(Invalid(format!("{shown:?} is not a feed's source file")));
        };
        if entries.last().is_some_and(|last| last.name >= name) {
            return Err("a tree has duplicate or unsorted entries".into());
        }
        entries.push(Entry { name, kind, id });
        if bytes.is_empty() {
            return Ok(entries);
        }
    }
}

fn split_entry<'a>(bytes: &mut &'a [u8]) -> Option<(&'a [u8], &'a str, Id)> {
    let (head, rest) = bytes.split_at(bytes.iter().position(|byte| *byte == 0)?);
    let (mode, name) = head.split_at(head.iter().position(|byte| *byte == b' ')?);
    let (id, rest) = rest.get(1..)?.split_first_chunk()?;
    *bytes = rest;
    Some((mode, str::from_utf8(name.get(1..)?).ok()?, Id(*id)))
}
