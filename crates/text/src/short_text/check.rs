//! Compares what the renderer shows with what was typed.

use std::ops::Range;

use ourspace_protocol::feed::markdown::{note_html, plain_text_of_html};

use super::marks::{Marks, Role, SpanKind};

/// What a reader sees.
#[derive(Debug, Default)]
pub(super) struct Shown {
    /// The characters without whitespace, including the numbers of list items.
    pub(super) characters: String,
    /// The places of links in `characters`, in order.
    links: Vec<Range<usize>>,
}

impl Shown {
    /// Renders Markdown.
    pub(super) fn of(markdown: &str) -> Self {
        let mut shown = Self::default();
        // For each open list, the number of its next item.
        let mut lists: Vec<Option<u64>> = Vec::new();
        let mut link_start = 0;
        for piece in note_html(markdown).split('<') {
            let (tag, mut text) = piece.split_once('>').unwrap_or_default();
            let (name, attributes) = tag.split_once(' ').unwrap_or((tag, ""));
            match name {
                "ul" => lists.push(None),
                "ol" => {
                    let start = attributes.trim_matches(|c: char| !c.is_ascii_digit());
                    lists.push(Some(start.parse().unwrap_or(1)));
                }
                "/ul" | "/ol" => lists.truncate(lists.len().saturating_sub(1)),
                "li" => {
                    if let Some(Some(number)) = lists.last_mut() {
                        shown.characters.push_str(&number.to_string());
                        *number += 1;
                    }
                    let is_task = !attributes.is_empty();
                    let rest = text.strip_prefix(['☐', '☑']).filter(|_| is_task);
                    text = rest.unwrap_or(text);
                }
                "a" => link_start = shown.characters.len(),
                "/a" => shown.links.push(link_start..shown.characters.len()),
                _ => {}
            }
            shown
                .characters
                .extend(plain_text_of_html(text).split_whitespace());
        }
        shown
    }

    /// Whether Markdown shows these characters, and at least these links.
    pub(super) fn is_shown_by(&self, markdown: &str) -> bool {
        let shown = Self::of(markdown);
        let mut links = shown.links.iter();
        shown.characters == self.characters
            && self.links.iter().all(|link| links.any(|one| one == link))
    }
}

impl Marks<'_> {
    /// What the reader should see of a part of the text.
    pub(super) fn expected(&self, range: Range<usize>) -> Shown {
        let mut shown = Shown::default();
        let mut spans = self.spans_in(range.clone()).iter().peekable();
        for (at, c) in self.text[range.clone()].char_indices() {
            let at = range.start + at;
            if let Some(span) = spans.next_if(|span| span.range.start == at)
                && span.kind != SpanKind::Handle
            {
                let start = shown.characters.len();
                shown.links.push(start..start + span.range.len());
            }
            if matches!(self.roles[at], Role::Text | Role::Verbatim) && !c.is_whitespace() {
                shown.characters.push(c);
            }
        }
        shown
    }
}
