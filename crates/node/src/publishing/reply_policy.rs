//! Who may reply in a thread (spec 4.1). Anyone can write to their own feed, so readers enforce it.

use std::str::FromStr;

use ourspace_e2ee::post::PostId;
use ourspace_protocol::{
    account::Account,
    feed::model::{Item, Kind, Target},
};
use ourspace_store::{Reader, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) const FIELD: &str = "replies";

/// Who may reply, besides the thread's author.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum ReplyPolicy {
    /// Everyone who can read it.
    #[default]
    Everyone,
    /// Those whom the author follows publicly, or mentions.
    Following,
    /// Those whom its first post mentions.
    Mentioned,
    /// Nobody.
    Nobody,
}

impl ReplyPolicy {
    /// The policy that the first post of a thread sets.
    #[must_use]
    pub fn of(item: &Item) -> Self {
        item.more
            .get(FIELD)
            .filter(|_| item.kind != Kind::Reply)
            .and_then(|name| name.parse().ok())
            .unwrap_or_default()
    }

    /// Its name in JSON and in feeds.
    #[must_use]
    pub fn name(self) -> &'static str {
        match self {
            Self::Everyone => "everyone",
            Self::Following => "following",
            Self::Mentioned => "mentioned",
            Self::Nobody => "nobody",
        }
    }
}

impl FromStr for ReplyPolicy {
    type Err = &'static str;

    fn from_str(name: &str) -> Result<Self, Self::Err> {
        [
            Self::Everyone,
            Self::Following,
            Self::Mentioned,
            Self::Nobody,
        ]
        .into_iter()
        .find(|policy| name.eq_ignore_ascii_case(policy.name()))
        .ok_or("choose everyone, following, mentioned or nobody")
    }
}

fn stored(reader: &Reader<'_>, post: PostId) -> Result<Option<Item>, StoreError> {
    match reader.private()?.item(post)? {
        Some(row) => Ok(Some(row.item)),
        None => reader.item(post.0, post.1),
    }
}

/// The parent and the root that a reply names.
fn ancestors(item: &Item) -> impl Iterator<Item = PostId> {
    let about = item.about.iter().filter(|_| item.kind == Kind::Reply);
    about
        .flat_map(|about| [&about.target].into_iter().chain(&about.thread))
        .filter_map(|target| match target {
            Target::Item(account, id) => Some((*account, *id)),
            Target::Url(_) => None,
        })
}

/// Whether `who` may reply to a post, which may be a reply itself.
pub(crate) fn allows(reader: &Reader<'_>, post: PostId, who: Account) -> Result<bool, StoreError> {
    let item = stored(reader, post)?;
    let (author, root) = match item.iter().flat_map(ancestors).last() {
        Some(root) => (root.0, stored(reader, root)?),
        None => (post.0, item),
    };
    let Some(root) = root.filter(|_| who != author) else {
        return Ok(true);
    };
    let is_mentioned = root.labels.mentions.contains(&who);
    Ok(match ReplyPolicy::of(&root) {
        ReplyPolicy::Everyone => true,
        ReplyPolicy::Following => {
            is_mentioned
                || reader.root(author)?.is_none()
                || reader.followers(who, usize::MAX >> 1)?.contains(&author)
        }
        ReplyPolicy::Mentioned => is_mentioned,
        ReplyPolicy::Nobody => false,
    })
}

/// Whether an item is a reply that its thread's author did not allow.
pub(crate) fn rejects(
    reader: &Reader<'_>,
    author: Account,
    item: &Item,
) -> Result<bool, StoreError> {
    for ancestor in ancestors(item) {
        if !allows(reader, ancestor, author)? {
            return Ok(true);
        }
    }
    Ok(false)
}
