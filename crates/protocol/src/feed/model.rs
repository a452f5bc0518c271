//! The feed data model: items, tombstones, profile and follows.
//!
//! These types are the *source*: their canonical JSON ([`canonical`]) is sent in deltas, is hashed
//! to break ties, and determines all rendered output. They are plain data, validated by
//! [`check`](super::check).

use std::collections::BTreeMap;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub use super::id::{Followee, ItemId, ItemIdError, ItemKey, ItemKeyError, Target, TargetError};
use crate::{account::Account, time::Millis};

/// The renderer version for new items.
pub const RENDERER: u32 = 1;

/// The type of an item.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, JsonSchema,
)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// A standalone post.
    Post,
    /// A reply to `target`.
    Reply,
    /// A repost of `target` without a comment.
    Repost,
    /// A repost of `target` with a comment.
    Quote,
    /// A like of `target`; `value` may hold one emoji.
    Like,
    /// A vote in the poll `target`; `value` holds the choice.
    Vote,
}

impl Kind {
    /// Whether this kind is listed among the posts. Likes and votes are in separate files.
    #[must_use]
    pub fn is_post(self) -> bool {
        !matches!(self, Self::Like | Self::Vote)
    }
}

/// One version of an item.
///
/// Serialized as canonical JSON, omitting absent options and empty lists.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Item {
    /// Identity within the feed; the same in every version.
    pub id: ItemId,
    /// The item's type.
    pub kind: Kind,
    /// Publication time claimed by the author. Imports keep their original date.
    pub date: Millis,
    /// When this version was written, if that is not `date`. See [`Item::written`].
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub written: Option<Millis>,
    /// Number of edits as of this version.
    #[serde(default, skip_serializing_if = "is_zero")]
    pub edits: u32,
    /// A headline; most posts have none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// The text in Markdown (CommonMark with tables, strikethrough, autolinks).
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub text: String,
    /// Language, tags, warning, mentions.
    #[serde(default, skip_serializing_if = "Labels::is_empty")]
    pub labels: Labels,
    /// The target of a reply, repost, quote, like or vote.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub about: Option<About>,
    /// Images, audio, video and other files, in order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub attachments: Vec<Attachment>,
    /// The original URL of an imported item.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub origin: Option<String>,
    /// The renderer version it was written for.
    pub renderer: u32,
    /// Extension fields, which renderers do not display.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub more: BTreeMap<String, String>,
}

impl Item {
    /// Creates a text-only post.
    #[must_use]
    pub fn new(id: ItemId, date: Millis, text: impl Into<String>) -> Self {
        Self {
            id,
            kind: Kind::Post,
            date,
            written: None,
            edits: 0,
            title: None,
            text: text.into(),
            labels: Labels::default(),
            about: None,
            attachments: Vec::new(),
            origin: None,
            renderer: RENDERER,
            more: BTreeMap::new(),
        }
    }

    /// When this version was written. The latest version wins a merge.
    #[must_use]
    pub fn written(&self) -> Millis {
        self.written.unwrap_or(self.date)
    }

    /// The item's sort key.
    #[must_use]
    pub fn key(&self) -> ItemKey {
        ItemKey {
            date: self.date,
            id: self.id,
        }
    }

    /// All referenced files: attachments, their variants and posters.
    pub fn files(&self) -> impl Iterator<Item = &File> {
        self.attachments.iter().flat_map(Attachment::files)
    }
}

/// An item's descriptive metadata.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Labels {
    /// Language of the text (BCP 47).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub language: Option<String>,
    /// Unique tags without `#`, in the author's order.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub tags: Vec<String>,
    /// Content warning, shown before the item is opened.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub warning: Option<String>,
    /// Mentioned accounts.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub mentions: Vec<Account>,
}

impl Labels {
    /// Whether no label is set.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        *self == Self::default()
    }
}

/// An item's reference to another item or a web page.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct About {
    /// The item or page being replied to, reposted, liked or voted on.
    pub target: Target,
    /// The first item of the thread, if that is not `target`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thread: Option<Target>,
    /// The choice of a vote; the emoji of a like.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub value: Option<String>,
}

/// A media file, stored rather than rendered. Its path contains its CID: `media/YYYY/MM/CID.ext`.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct File {
    /// Path from the root of the tree.
    pub path: String,
    /// Size in bytes.
    pub size: u64,
    /// Media type (RFC 6838), detected from the content.
    #[serde(rename = "type")]
    pub mime: String,
    /// Width and height of an image or video, in pixels.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub pixels: Option<(u32, u32)>,
}

/// A file attached to an item, with its metadata.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Attachment {
    /// The file to display or play. For an image, the version of at most 1600 px.
    pub file: File,
    /// Alt text.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub alt: String,
    /// Title, e.g. of an episode or track.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// Audio or video duration in milliseconds.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub duration: Option<u64>,
    /// A 20-odd byte preview in base64 (thumbhash).
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub thumbhash: Option<String>,
    /// Smaller sizes of the image, smallest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub variants: Vec<File>,
    /// The original image with its metadata stripped, if the author opted in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub original: Option<File>,
    /// A video's poster frame.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub poster: Option<File>,
}

impl Attachment {
    /// Creates an attachment with only a file and alt text.
    #[must_use]
    pub fn new(file: File, alt: impl Into<String>) -> Self {
        Self {
            file,
            alt: alt.into(),
            title: None,
            duration: None,
            thumbhash: None,
            variants: Vec::new(),
            original: None,
            poster: None,
        }
    }

    /// All referenced files.
    pub fn files(&self) -> impl Iterator<Item = &File> {
        let rest = self
            .variants
            .iter()
            .chain(&self.original)
            .chain(&self.poster);
        std::iter::once(&self.file).chain(rest)
    }

    /// The same, to be changed.
    pub fn files_mut(&mut self) -> impl Iterator<Item = &mut File> {
        let rest = self.variants.iter_mut().chain(&mut self.original);
        std::iter::once(&mut self.file)
            .chain(rest)
            .chain(&mut self.poster)
    }
}

/// A deletion marker. It permanently overrides every version of the item.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Tombstone {
    /// When it was deleted (the earliest, when several devices deleted it).
    pub date: Millis,
    /// The deleted item.
    pub id: ItemId,
}

impl Tombstone {
    /// The tombstone's sort key.
    #[must_use]
    pub fn key(&self) -> ItemKey {
        ItemKey {
            date: self.date,
            id: self.id,
        }
    }
}

/// A last-writer-wins register. Ties go to the greater hash.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Stamped<T> {
    /// The value.
    pub value: T,
    /// Time of the last write, or 0 if never written.
    pub written: Millis,
}

/// An author's self-declared profile. Each field is written and merged independently.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct Profile {
    /// Unverified display name.
    pub display_name: Stamped<String>,
    /// A short bio in Markdown.
    pub bio: Stamped<String>,
    /// A small square image.
    pub avatar: Stamped<Option<Attachment>>,
    /// A wide header image.
    pub banner: Stamped<Option<Attachment>>,
    /// Links to the author's other sites.
    pub links: Stamped<Vec<Link>>,
    /// Tox ID, 76 hex digits.
    pub tox: Stamped<Option<String>>,
    /// Email address.
    pub email: Stamped<Option<String>>,
    /// Unverified payment addresses other than the account itself.
    pub payments: Stamped<Vec<Payment>>,
    /// Domain and ENS names that the feed claims for its account.
    pub names: Stamped<Vec<String>>,
    /// The author's main language (BCP 47).
    pub language: Stamped<Option<String>>,
    /// Extension fields, which renderers do not display. Each is written and merged independently;
    /// an empty value marks a removal.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub more: BTreeMap<String, Stamped<String>>,
}

impl Profile {
    /// All referenced files.
    pub fn files(&self) -> impl Iterator<Item = &File> {
        let pictures = self.avatar.value.iter().chain(&self.banner.value);
        pictures.flat_map(Attachment::files)
    }

    /// Time of the last write to any field, or 0 for an empty profile.
    #[must_use]
    pub fn written(&self) -> Millis {
        [
            self.display_name.written,
            self.bio.written,
            self.avatar.written,
            self.banner.written,
            self.links.written,
            self.tox.written,
            self.email.written,
            self.payments.written,
            self.names.written,
            self.language.written,
        ]
        .into_iter()
        .chain(self.more.values().map(|text| text.written))
        .max()
        .unwrap_or(0)
    }
}

/// A labeled link.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Link {
    /// The link text.
    pub label: String,
    /// The target URL.
    pub url: String,
}

/// A payment address that the author claims.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Payment {
    /// The currency or network, in lower case: `bitcoin`, `monero`, `lightning`.
    pub kind: String,
    /// The address in that network's format.
    pub address: String,
}

/// A public follow list entry. It remains after an unfollow so that devices converge.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Follow {
    /// `false` after an unfollow.
    pub following: bool,
    /// The follower's label for the followee, shown to readers of the list.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
}

/// The public follows of a feed.
pub type Follows = BTreeMap<Followee, Stamped<Follow>>;

fn is_zero(n: &u32) -> bool {
    *n == 0
}

/// Canonical JSON (RFC 8785) of a source value: sorted keys, no whitespace.
///
/// Source values have no fractional numbers or non-ASCII keys, so bytewise sorting satisfies the
/// RFC.
#[must_use]
pub fn canonical<T: Serialize>(value: &T) -> String {
    // Going through `Value` sorts the keys: its maps are ordered.
    let value = serde_json::to_value(value).unwrap_or(serde_json::Value::Null);
    value.to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn item_json_is_compact_and_round_trips() {
        let id: ItemId = "abcdefgh23456722".parse().unwrap();
        let item = Item::new(id, 1_764_000_000_000, "Hello \"world\"\n");
        let text = canonical(&item);
        assert_eq!(
            text,
            r#"{"date":1764000000000,"id":"abcdefgh23456722","kind":"post","renderer":1,"text":"Hello \"world\"\n"}"#
        );
        assert_eq!(serde_json::from_str::<Item>(&text).unwrap(), item);
    }
}
