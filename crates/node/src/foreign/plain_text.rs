//! Conversions for clients that write plain text, not Markdown.

use ourspace_protocol::feed::{
    markdown::note_html,
    model::{Item, ItemId},
};
use ourspace_text::short_text::{Syntax, as_typed};

use crate::foreign::text::plain;

/// Markdown that renders as this text. Indentation becomes no-break spaces.
#[must_use]
pub fn to_markdown(text: &str) -> String {
    Syntax::Plain.prepare(text.trim())
}

/// The plain text of Markdown, unless that would lose formatting.
#[must_use]
pub fn from_markdown(markdown: &str) -> Option<String> {
    let item = Item::new(ItemId([0; 10]), 0, markdown);
    let text = plain(&item);
    let is_same = note_html(&to_markdown(&text)) == note_html(markdown);
    is_same.then_some(text)
}

/// The text to edit for published Markdown, and its syntax. Formatting is shown as marks, so that an edit keeps it.
#[must_use]
pub fn editable(markdown: &str) -> (String, Syntax) {
    match from_markdown(markdown) {
        Some(text) => (text, Syntax::Plain),
        None => (as_typed(markdown), Syntax::Typed),
    }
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
            "@ada@social.example https://a.example/b_",
        ] {
            assert_eq!(from_markdown(&to_markdown(text)).as_deref(), Some(text));
        }
        assert_eq!(from_markdown("[a](https://example.org/) **b**"), None);
    }
}
