//! Conversions for clients that write plain text, not Markdown.

use ourspace_protocol::feed::{
    markdown::content_html,
    model::{Item, ItemId},
};

use crate::{
    foreign::text::plain,
    publishing::{compose, import::escape_plain_text},
};

/// Publishing would take an escaped backslash for part of a Windows path.
const BACKSLASH: &str = "&#92;";
const NO_BREAK: &str = "\u{a0}";

/// Markdown that renders as this text. Indentation becomes no-break spaces.
#[must_use]
pub fn to_markdown(text: &str) -> String {
    let line = |line: &str| {
        let indent = line
            .trim_end()
            .chars()
            .take_while(|c| c.is_whitespace())
            .count();
        NO_BREAK.repeat(indent)
            + &escape_plain_text(&line.replace('\0', "").replace('\\', "\0"))
                .replace('\0', BACKSLASH)
    };
    text.trim().lines().map(line).collect::<Vec<_>>().join("\n")
}

/// The plain text of Markdown, unless that would lose formatting.
#[must_use]
pub fn from_markdown(markdown: &str) -> Option<String> {
    let item = Item::new(ItemId([0; 10]), 0, markdown);
    let text = plain(&item);
    let is_same = markdown.is_empty()
        || content_html(&compose::preview(to_markdown(&text), 0).ok()?) == content_html(&item);
    is_same.then_some(text)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn plain_text_survives_publishing_and_markdown_is_not_flattened() {
        for text in [
            "*a* _b_ `c` ~~d~~ 2*3*4",
            "# a\n- b\n1. c\n> d\n---",
            "<b>a</b> &amp; [a](b) ![c](d)",
            "https://example.org/a_b_c #tag",
            "a | b\n--- | ---\nc | d",
            r"C:\Users\_me ¯\_(ツ)_/¯ \\host\a",
            "a\n\n\u{a0}\u{a0}b",
            "[a]: b\n===",
        ] {
            assert_eq!(
                from_markdown(&compose::preview(to_markdown(text), 0).unwrap().text).as_deref(),
                Some(text)
            );
        }
        assert_eq!(from_markdown("[a](https://example.org/) **b**"), None);
    }
}
