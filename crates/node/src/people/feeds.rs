//! Custom feeds: a rule that is evaluated on this device, or the posts that a script has ranked.
//!
//! `api::feed_timelines` evaluates a rule on a `Snapshot` for each page.

use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Item, Kind, Target, canonical},
    },
};
use ourspace_store::{Searchable, StoreError};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::{publishing::publish::PublishError, reading::read::ReadError};

/// The extension field of a post that shares a feed.
pub(crate) const FIELD: &str = "feed";
/// The most entries in each list of a rule.
const MAX_TERMS: usize = 32;
/// The most bytes of a rule as JSON, so that it fits in that field.
const MAX_RULE_BYTES: usize = 3_800;
pub(crate) const MAX_NAME_CHARS: usize = 40;
/// The names of the feeds that every user starts with.
pub const BUILT_IN: [&str; 3] = ["Popular with friends", "Quiet posters", "Photos"];

/// A feed was not found, changed or shared.
#[derive(Debug, thiserror::Error)]
pub enum FeedError {
    /// No feed has the name.
    #[error("you have no feed with that name")]
    Unknown,
    /// The reason for a refusal.
    #[error("{0}")]
    Refused(&'static str),
    #[error(transparent)]
    Read(#[from] ReadError),
    #[error(transparent)]
    Publish(#[from] PublishError),
}

impl From<StoreError> for FeedError {
    fn from(error: StoreError) -> Self {
        Self::Read(error.into())
    }
}

/// A kind of attachment.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum MediaKind {
    /// Any attachment.
    Any,
    /// An image.
    Photo,
    /// A video.
    Video,
    /// Audio.
    Audio,
    /// No attachment.
    None,
}

/// The order of a feed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum Order {
    /// Newest first.
    #[default]
    Newest,
    /// By the number of followed accounts that have responded. Posts with none are left out.
    Popular,
    /// The authors with the fewest posts first, without the user.
    Quiet,
}

/// Which posts a feed has. A post has to meet every condition that is set.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default, deny_unknown_fields)]
pub struct Rule {
    /// Any of `following`, `friends`, `list:NAME` and addresses. Empty means `following`.
    #[schemars(length(max = 32))]
    pub sources: Vec<String>,
    /// Words or phrases. A post needs one of these or of the tags.
    #[schemars(length(max = 32))]
    pub words: Vec<String>,
    /// Hashtags, without `#`.
    #[schemars(length(max = 32))]
    pub tags: Vec<String>,
    /// Words or phrases that a post must not have.
    #[schemars(length(max = 32))]
    pub without: Vec<String>,
    /// Languages, such as `de`.
    #[schemars(length(max = 32))]
    pub languages: Vec<String>,
    /// The attachment that a post needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub media: Option<MediaKind>,
    /// Whether replies are included.
    pub replies: bool,
    /// The order.
    pub order: Order,
    /// The most posts by one author; 0 for no limit.
    pub per_author: u16,
}

/// A custom feed.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
pub struct Feed {
    /// Its name.
    pub name: String,
    /// Whether it is a tab of the timeline.
    #[serde(default)]
    pub pinned: bool,
    /// Its rule; absent if a script supplies its posts.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rule: Option<Rule>,
}

/// A new feed, or a change to one. Omitted fields are unchanged.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FeedChange {
    /// Its rule.
    pub rule: Option<Rule>,
    /// Instead of a rule, the links of up to 1,000 posts, best first.
    #[schemars(length(max = 1000))]
    pub items: Option<Vec<Target>>,
    /// Whether it is a tab of the timeline.
    pub pinned: Option<bool>,
}

impl Feed {
    pub(crate) fn built_in() -> Vec<Self> {
        let ranked = |order| Rule {
            order,
            per_author: 3,
            ..Rule::default()
        };
        let rules = [
            ranked(Order::Popular),
            ranked(Order::Quiet),
            Rule {
                media: Some(MediaKind::Photo),
                ..Rule::default()
            },
        ];
        BUILT_IN
            .into_iter()
            .zip(rules)
            .map(|(name, rule)| Self {
                name: name.to_owned(),
                pinned: false,
                rule: Some(rule),
            })
            .collect()
    }

    /// The feed that a post shares.
    #[must_use]
    pub fn shared_in(item: &Item) -> Option<Self> {
        let feed: Self = serde_json::from_str(item.more.get(FIELD)?).ok()?;
        Some(Self {
            name: name(&feed.name).ok()?,
            pinned: true,
            rule: Some(feed.rule?.cleaned().ok()?),
        })
    }

    pub(crate) fn is_named(&self, name: &str) -> bool {
        self.name.to_lowercase() == name.trim().to_lowercase()
    }
}

pub(crate) fn name(text: &str) -> Result<String, FeedError> {
    clean::line(text, usize::MAX)
        .filter(|name| name.chars().count() <= MAX_NAME_CHARS)
        .ok_or(FeedError::Refused(
            "a feed needs a name of 1 to 40 characters",
        ))
}

impl Rule {
    pub(crate) fn cleaned(mut self) -> Result<Self, FeedError> {
        const TOO_LARGE: FeedError =
            FeedError::Refused("a rule can have 32 entries in each list, and 3,800 bytes in all");
        for (list, prefix) in [
            (&mut self.words, ' '),
            (&mut self.without, ' '),
            (&mut self.tags, '#'),
            (&mut self.languages, ' '),
        ] {
            if list.len() > MAX_TERMS {
                return Err(TOO_LARGE);
            }
            *list = list
                .iter()
                .filter_map(|term| {
                    clean::line(
                        &term.trim().trim_start_matches(prefix).to_lowercase(),
                        usize::MAX,
                    )
                })
                .collect();
        }
        if self.sources.len() > MAX_TERMS || canonical(&self).len() > MAX_RULE_BYTES {
            return Err(TOO_LARGE);
        }
        let is_known = |source: &String| {
            matches!(&**source, "following" | "friends")
                || source.starts_with("list:")
                || source.parse::<Account>().is_ok()
        };
        match self.sources.iter().all(is_known) {
            true => Ok(self),
            false => Err(FeedError::Refused(
                "a source is following, friends, list:NAME or an address",
            )),
        }
    }

    /// Whether a post meets the conditions on its content.
    pub(crate) fn matches(&self, item: &Item) -> bool {
        let has_file = |kind| {
            item.attachments
                .iter()
                .any(|one| one.file.mime.starts_with(kind))
        };
        let text = Searchable::new(item);
        let has_word = |word: &String| text.has(word);
        let is_in = |wanted: &String| {
            item.labels.language.as_ref().is_some_and(|own| {
                format!("{own}-")
                    .to_lowercase()
                    .starts_with(&format!("{wanted}-"))
            })
        };
        (matches!(item.kind, Kind::Post | Kind::Quote) || self.replies && item.kind == Kind::Reply)
            && self.media.is_none_or(|kind| match kind {
                MediaKind::Any => has_file(""),
                MediaKind::Photo => {
                    has_file("image/") && !item.more.contains_key(crate::sync::webfeeds::CARD)
                }
                MediaKind::Video => has_file("video/"),
                MediaKind::Audio => has_file("audio/"),
                MediaKind::None => !has_file(""),
            })
            && (self.languages.is_empty() || self.languages.iter().any(is_in))
            && (!self.has_terms()
                || self.words.iter().any(has_word)
                || self.tags.iter().any(|tag| text.has_tag(tag)))
            && !self.without.iter().any(has_word)
    }

    pub(crate) fn has_terms(&self) -> bool {
        !self.words.is_empty() || !self.tags.is_empty()
    }
}
