//! The extension field of an article (spec 4.1).

use ourspace_protocol::feed::{
    check::forms::is_picture,
    clean, markdown,
    model::{Item, Kind},
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use unicode_ident::is_xid_continue;

pub(crate) use ourspace_import::article::{ALIASES, FIELD, SUMMARY_BYTES};

const SLUG_BYTES: usize = 120;
const EXCERPT_CHARS: usize = 200;

/// What an article has besides a title and a text.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(default)]
pub struct Article {
    /// Empty to derive it from the title.
    pub slug: String,
    /// A summary in plain text.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub summary: String,
    /// The name of an image of the draft, or the `url` of an attachment.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub cover: String,
}

impl Article {
    /// The fields of an item that is an article.
    #[must_use]
    pub fn of(item: &Item) -> Option<Self> {
        let field = item
            .more
            .get(FIELD)
            .filter(|_| item.kind == Kind::Post && item.title.is_some())?;
        let Self {
            slug,
            summary,
            cover,
        } = serde_json::from_str(field).ok()?;
        let has_cover = item
            .attachments
            .iter()
            .any(|one| one.file.path == cover && is_picture(&one.file.mime));
        Some(Self {
            slug: slugify(&slug),
            summary: clean::line(&summary, SUMMARY_BYTES).unwrap_or_default(),
            cover: if has_cover { cover } else { String::new() },
        })
    }

    /// The summary, or else the start of the first paragraph.
    #[must_use]
    pub fn teaser(&self, item: &Item) -> String {
        if !self.summary.is_empty() {
            return self.summary.clone();
        }
        let is_prose = |block: &&str| !block.trim_start().starts_with(['#', '!', '`', '|']);
        let first = item.text.split("\n\n").find(is_prose).unwrap_or_default();
        let plain =
            markdown::plain_text_of_html(&super::math::simplify(&markdown::note_html(first)));
        let mut parts = plain.split("[^");
        let start = parts.next().into_iter();
        let text: String = start
            .chain(parts.map(|part| part.split_once(']').map_or(part, |(_, rest)| rest)))
            .collect();
        markdown::excerpt(&text, EXCERPT_CHARS)
    }

    /// The estimated reading time in minutes.
    #[must_use]
    pub fn minutes(item: &Item) -> usize {
        item.text.len().div_ceil(1_400).max(1)
    }
}

/// The words of a text in lower case, joined by hyphens.
pub(crate) fn slugify(text: &str) -> String {
    let text = text
        .to_lowercase()
        .replace(['\'', '’', '\u{fe0f}', '\u{200d}'], "");
    let words: Vec<&str> = text
        .split(|c| !is_xid_continue(c))
        .filter(|word| !word.is_empty())
        .collect();
    let slug = words.join("-");
    slug[..slug.floor_char_boundary(SLUG_BYTES)]
        .trim_end_matches('-')
        .to_owned()
}
