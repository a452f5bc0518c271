//! Renders an item's Markdown as HTML that is safe by construction.
//!
//! The dialect is CommonMark with tables, strikethrough, autolinks, task lists and emphasis that
//! works next to Chinese and Japanese punctuation; every line break is a hard break. The output
//! contains only the elements and attributes listed in `write`: raw HTML is escaped, links are
//! limited to the schemes of [`is_safe_link`], and images must be attachments of the item.
//!
//! The output is hashed and signed as part of every page, so it never changes within a renderer
//! version: the parser version is pinned exactly, and golden files record the output. Text that is
//! too expensive to parse or too deeply nested is shown verbatim; that decision counts steps and
//! bytes, never time.

mod plain;
mod write;

use std::{borrow::Cow, cell::Cell};

use comrak::{Arena, Options, try_parse_document};

pub use self::plain::{excerpt, plain_text_of_html};
use self::write::Writer;
use super::{
    model::{Attachment, Item},
    text::push_escaped,
};

/// Maximum element nesting. Deeper text is shown verbatim.
const MAX_DEPTH: usize = 64;
/// Maximum block quote nesting, checked before parsing.
const MAX_QUOTES: usize = 64;
/// Output bytes allowed per input byte, in addition to [`OUT_BASE`].
const OUT_FACTOR: usize = 8;
/// Output bytes allowed regardless of input size.
const OUT_BASE: usize = 4 * 1024;
/// Base parser budget, in cancellation checks (one every 256 steps).
const STEPS_BASE: usize = 64;
/// Input bytes per check added to [`STEPS_BASE`]. Human-written text uses less than a quarter of
/// the budget.
const STEPS_BYTES: usize = 16;

/// Allowed link schemes, in lowercase.
const SCHEMES: [&str; 9] = [
    "http", "https", "mailto", "ourspace", "ethereum", "ipfs", "ipns", "magnet", "tox",
];

/// Renders an item's text as HTML. Image paths are relative to the tree root.
#[must_use]
pub fn content_html(item: &Item) -> String {
    render(&item.text, &item.attachments)
}

/// Renders text without images, such as a bio, as HTML.
#[must_use]
pub fn note_html(text: &str) -> String {
    render(text, &[])
}

/// An item's text without any markup.
#[must_use]
pub fn plain_text(item: &Item) -> String {
    plain_text_of_html(&content_html(item))
}

/// Whether `url` has an allowed scheme or is a same-page fragment.
#[must_use]
pub fn is_safe_link(url: &str) -> bool {
    if let Some(place) = url.strip_prefix('#') {
        return !place.is_empty();
    }
    let Some((scheme, rest)) = url.split_once(':') else {
        return false;
    };
    let web = scheme.eq_ignore_ascii_case("http") || scheme.eq_ignore_ascii_case("https");
    let known = SCHEMES
        .iter()
        .any(|known| scheme.eq_ignore_ascii_case(known));
    known && !rest.is_empty() && (!web || rest.len() > 2 && rest.starts_with("//"))
}

fn render(text: &str, attachments: &[Attachment]) -> String {
    if text.is_empty() {
        return String::new();
    }
    marked_up(text, attachments).unwrap_or_else(|| as_typed(text))
}

/// Renders Markdown, or returns `None` if it exceeds the parser or output limits.
fn marked_up(text: &str, attachments: &[Attachment]) -> Option<String> {
    if text.lines().any(|line| quotes_at_start(line) > MAX_QUOTES) {
        return None;
    }
    let mut options = Options::default();
    options.extension.table = true;
    options.extension.strikethrough = true;
    options.extension.autolink = true;
    options.extension.tasklist = true;
    // Needed to recognize emphasis next to Chinese or Japanese punctuation.
    options.extension.cjk_friendly_emphasis = true;

    let arena = Arena::with_capacity(8 + text.len() / 32);
    let budget = Cell::new(STEPS_BASE + text.len() / STEPS_BYTES);
    let exhausted = || {
        budget.set(budget.get().saturating_sub(1));
        budget.get() == 0
    };
    let padded = padded(text);
    let root = try_parse_document(&arena, &padded, &options, &exhausted).ok()?;
    Writer::new(attachments, text.len()).document(root)
}

/// Prepends a long blank line. The parser caps link reference expansion at the input size, so a
/// short text could not otherwise use a definition twice.
fn padded(text: &str) -> Cow<'_, str> {
    if !text.contains("]:") {
        return text.into();
    }
    let mut padded = " ".repeat(4 * text.len());
    padded.push('\n');
    padded.push_str(text);
    padded.into()
}

/// Counts a line's leading block quote markers, skipping other block markers.
fn quotes_at_start(line: &str) -> usize {
    line.bytes()
        .take_while(|byte| {
            matches!(
                byte,
                b'>' | b' ' | b'\t' | b'-' | b'+' | b'*' | b'.' | b')' | b'0'..=b'9'
            )
        })
        .filter(|byte| *byte == b'>')
        .count()
}

fn as_typed(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + text.len() / 8 + 64);
    out.push_str("<pre class=\"plain\" tabindex=\"0\">");
    push_escaped(&mut out, text);
    out.push_str("</pre>");
    out
}

#[cfg(test)]
mod tests;
