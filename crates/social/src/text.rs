//! Tags, mentions and other small pieces of posts.

use std::ops::Range;

use ourspace_protocol::{
    foreign::string,
    time::{Millis, parse_rfc3339},
    web_links,
};
use serde_json::Value;

/// The content warning of a post that is marked as sensitive without a reason.
pub(crate) const SENSITIVE: &str = "Sensitive content";
/// What sets a tag apart like a space.
const PUNCTUATION: &str = "…、。，！？：；（）「」『』【】＃“”«»،؟।";

/// The names after `#` or `@` at the start of a word. Their ranges include that sign.
pub(crate) fn prefixed(text: &str, sign: char) -> impl Iterator<Item = (Range<usize>, &str)> {
    let inner = if sign == '@' { ".-@" } else { "_" };
    let signs = [sign, if sign == '@' { '＠' } else { '＃' }];
    let links = web_links::find(text);
    text.match_indices(signs).filter_map(move |(start, sign)| {
        let is_in_link = links.iter().any(|link| link.range.contains(&start));
        text[..start]
            .chars()
            .next_back()
            .is_none_or(|c| {
                !is_in_link && (c.is_whitespace() || c == '(' || PUNCTUATION.contains(c))
            })
            .then_some(())?;
        let ends = |c: char| {
            c.is_whitespace()
                || PUNCTUATION.contains(c)
                || c.is_ascii_punctuation() && !inner.contains(c)
        };
        let name = text[start + sign.len()..]
            .split(ends)
            .next()?
            .trim_end_matches(['.', '-']);
        (name.contains(char::is_alphabetic) && name.chars().count() <= 64)
            .then(|| (start..start + sign.len() + name.len(), name))
    })
}

/// A bio with or without a line.
pub(crate) fn with_line(bio: &str, line: &str, is_wanted: bool) -> String {
    match is_wanted {
        true if bio.contains(line) => bio.to_owned(),
        true => format!("{bio}\n{line}").trim().to_owned(),
        false => bio.replace(line, "").trim_end().to_owned(),
    }
}

pub(crate) fn date(value: &Value) -> Option<Millis> {
    parse_rfc3339(string(value))
}

pub(crate) fn number(value: &Value) -> u32 {
    value
        .as_u64()
        .and_then(|number| number.try_into().ok())
        .unwrap_or(0)
}

/// The `width` and `height` of an object.
pub(crate) fn pixels(value: &Value) -> Option<(u32, u32)> {
    Some((number(&value["width"]), number(&value["height"]))).filter(|(width, _)| *width > 0)
}
