//! Polls (spec 4.1). The options are in an extension field, and again as a list at the end of the
//! text, for readers that do not know the field.

use ourspace_protocol::{
    feed::{
        clean,
        model::{Item, Kind},
    },
    time::{MAX_MILLIS, Millis},
    web_links,
};
use ourspace_text::markdown_source::escape;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

pub(crate) const FIELD: &str = "poll";
/// The field with the choice of an encrypted vote, which is a like.
pub(crate) const VOTE: &str = "vote";
const MAX_OPTIONS: usize = 8;
const MAX_OPTION_CHARS: usize = 100;
const MAX_SECONDS: u64 = 30 * 86_400;

/// A poll or a vote was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PollError {
    /// The options are invalid.
    #[error(
        "a poll needs 2 to {MAX_OPTIONS} different options of at most {MAX_OPTION_CHARS} characters"
    )]
    Options,
    /// The duration is out of range.
    #[error("a poll lasts from 1 second to 30 days")]
    Duration,
    /// The post is missing or has no poll.
    #[error("this post has no poll")]
    NoPoll,
    /// The vote is late.
    #[error("this poll has ended")]
    Ended,
    /// The vote is repeated.
    #[error("you have already voted in this poll")]
    Voted,
    /// The vote is for none of this many options.
    #[error("there is no such option; choose a number from 1 to {0}")]
    Choice(usize),
}

/// The options and the end of a poll.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Poll {
    pub(crate) options: Vec<String>,
    pub(crate) ends: Millis,
}

/// A poll with the votes that this node knows of.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct PollView {
    /// The options, in order.
    pub options: Vec<OptionView>,
    /// The number of votes.
    pub votes: u64,
    /// When it ends (RFC 3339).
    pub ends: String,
    /// Whether it has ended.
    pub ended: bool,
    /// The user's choice, from 1.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub own_vote: Option<usize>,
    /// The item with that choice.
    #[serde(skip)]
    pub own_vote_id: Option<ourspace_protocol::feed::model::ItemId>,
}

/// An option of a poll.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, JsonSchema)]
pub struct OptionView {
    /// Its plain text.
    pub title: String,
    /// The number of votes for it.
    pub votes: u64,
}

impl Poll {
    /// A poll that lasts `seconds` from `now`, or a day.
    ///
    /// # Errors
    /// [`PollError::Options`], [`PollError::Duration`].
    pub fn new(options: &[String], seconds: Option<u64>, now: Millis) -> Result<Self, PollError> {
        let seconds =
            Some(seconds.unwrap_or(86_400)).filter(|seconds| (1..=MAX_SECONDS).contains(seconds));
        let poll = Self {
            options: options.to_vec(),
            ends: now + seconds.ok_or(PollError::Duration)? * 1000,
        };
        poll.cleaned().ok_or(PollError::Options)
    }

    pub(crate) fn of(item: &Item) -> Option<Self> {
        serde_json::from_str::<Self>(item.more.get(FIELD)?)
            .ok()?
            .cleaned()
    }

    fn cleaned(self) -> Option<Self> {
        let mut options = Vec::new();
        for option in self.options.iter().take(MAX_OPTIONS + 1) {
            let line = clean::line(option, usize::MAX);
            options.push(line.filter(|line| {
                line.chars().count() <= MAX_OPTION_CHARS && !options.contains(line)
            })?);
        }
        ((2..=MAX_OPTIONS).contains(&options.len()) && self.ends <= MAX_MILLIS)
            .then_some(Self { options, ..self })
    }

    /// The options in Markdown.
    fn list(&self, escape: fn(&str) -> String) -> String {
        let lines: Vec<String> = self
            .options
            .iter()
            .map(|option| format!("○ {}", escape(option)))
            .collect();
        lines.join("\n")
    }

    /// A text without the options at its end.
    pub(crate) fn strip<'t>(&self, text: &'t str) -> &'t str {
        // Stored polls may have escapes in their links.
        let forms = [web_links::to_markdown, escape].map(|escape| self.list(escape));
        let stripped = forms
            .iter()
            .find_map(|list| text.trim_end().strip_suffix(list));
        stripped.unwrap_or(text).trim_end()
    }

    /// A text that ends with the options, once.
    pub(crate) fn with_options(&self, text: &str) -> String {
        format!(
            "{}\n\n{}",
            self.strip(text),
            self.list(web_links::to_markdown)
        )
    }

    /// The choice of a vote, from 1, unless it is late or for no option.
    pub(crate) fn choice(&self, vote: &Item) -> Option<usize> {
        value_of(vote)?.parse().ok().filter(|choice| {
            (1..=self.options.len()).contains(choice) && vote.date.max(vote.written()) < self.ends
        })
    }
}

/// The value of a public or an encrypted vote.
pub(crate) fn value_of(vote: &Item) -> Option<&String> {
    match vote.kind {
        Kind::Vote => vote.about.as_ref()?.value.as_ref(),
        _ => vote.more.get(VOTE),
    }
}

/// An item's text, without the options if it has a poll.
#[must_use]
pub fn question(item: &Item) -> &str {
    Poll::of(item).map_or(&item.text, |poll| poll.strip(&item.text))
}
