//! Drafts and edits, before they become items.

use std::collections::BTreeMap;

use ourspace_protocol::{
    account::Account,
    feed::model::{Attachment, ItemId, Labels, Target},
    hash::sha256,
    time::Millis,
};
use serde::{Deserialize, Serialize};

use crate::publishing::publish::Published;

/// A new item's kind and target.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Relation {
    /// A standalone post.
    #[default]
    Post,
    /// A reply.
    Reply(Target),
    /// A repost with a comment.
    Quote(Target),
    /// A plain repost.
    Repost(Target),
    /// A like, optionally with an emoji.
    Like(Target, Option<String>),
}

impl Relation {
    pub(crate) fn target_mut(&mut self) -> Option<&mut Target> {
        match self {
            Self::Post => None,
            Self::Reply(target)
            | Self::Quote(target)
            | Self::Repost(target)
            | Self::Like(target, _) => Some(target),
        }
    }

    /// The target, unless this is a standalone post.
    #[must_use]
    pub fn target(&self) -> Option<&Target> {
        match self {
            Self::Post => None,
            Self::Reply(target)
            | Self::Quote(target)
            | Self::Repost(target)
            | Self::Like(target, _) => Some(target),
        }
    }
}

/// A new item.
///
/// Each `#word` in its text becomes a tag and each `@address` a mention, in addition to those in
/// `labels`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Draft {
    /// Its kind and target.
    pub relation: Relation,
    /// The publication date, if backdated. Must not be in the future.
    pub date: Option<Millis>,
    /// A headline of at most [`LINE_BYTES`](ourspace_protocol::limits::LINE_BYTES).
    pub title: Option<String>,
    /// The text as it was typed: deliberate Markdown works, and every other character is shown. At most
    /// [`TEXT_BYTES`](ourspace_protocol::limits::TEXT_BYTES) with its escapes.
    pub text: String,
    /// Language (default: the profile's), tags, content warning and mentions.
    pub labels: Labels,
    /// Attachments, as prepared by [`attach`](crate::publishing::attach) for this date.
    pub attachments: Vec<Attachment>,
    /// Extension fields for programs that recognize them. No page displays them.
    pub more: BTreeMap<String, String>,
    /// An idempotency key. A repeated call publishes nothing and returns the first call's item.
    pub key: Option<Key>,
}

/// An idempotency key: truncated hashes of a caller-chosen name and of the content.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Key([u8; 16], [u8; 16]);

impl Key {
    /// Derives the key from a name and the content to publish.
    #[must_use]
    pub fn new(name: &[u8], what: &[u8]) -> Self {
        Self(half(name), half(what))
    }

    pub(super) fn has_name_of(&self, other: &Self) -> bool {
        self.0 == other.0
    }
}

fn half(bytes: &[u8]) -> [u8; 16] {
    let mut half = [0; 16];
    half.iter_mut()
        .zip(sha256(bytes))
        .for_each(|(to, from)| *to = from);
    half
}

/// Changes to an item. `None` leaves a field unchanged.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// The whole new text.
    pub text: Option<String>,
    /// The headline; empty for none.
    pub title: Option<String>,
    /// Tags in addition to those in the text.
    pub tags: Option<Vec<String>>,
    /// The language; empty for none.
    pub language: Option<String>,
    /// The content warning; empty for none.
    pub warning: Option<String>,
    /// Alt texts, by one-based attachment index.
    pub alts: Vec<(usize, String)>,
    /// A new limit on replies.
    pub replies: Option<crate::publishing::reply_policy::ReplyPolicy>,
    /// How `text` is written.
    pub syntax: ourspace_text::short_text::Syntax,
}

/// An item that was published.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Posted {
    /// The author.
    pub account: Account,
    /// The item.
    pub id: ItemId,
    /// The feed version that contains it.
    pub published: Published,
}
