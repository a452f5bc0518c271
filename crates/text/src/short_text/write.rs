//! Writes a scanned text as Markdown.

use std::ops::Range;

use super::marks::{Marks, Role, SpanKind};
use crate::markdown_source::escape;

/// The blank line that ends a quote, a list or a table. Its space tells it from a typed one.
pub(super) const GAP: &str = " \n";

/// Whether text is protected from being read as marks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Escapes {
    /// Most texts need no escapes, and are signed as they were typed.
    None,
    Added,
}

/// What precedes a character in its line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    /// Only blanks and marks, so a block could start here.
    Start,
    /// Only blanks, marks and digits, so a list item could start here.
    Number,
    Text,
}

impl Marks<'_> {
    /// The Markdown of the whole text, unless the renderer would not show it as expected.
    pub(super) fn checked(&self) -> Option<String> {
        let all = 0..self.text.len();
        let expected = self.expected(all.clone());
        let unescaped = self.write(all.clone(), Escapes::None);
        if expected.is_shown_by(&unescaped) {
            return Some(unescaped);
        }
        let escaped = self.write(all.clone(), Escapes::Added);
        // Rendering takes most of the time, and a text without marks has no safer form to fall back on.
        let is_safe = !self.has_marks(all) && self.spans.is_empty();
        (is_safe || escaped != unescaped && expected.is_shown_by(&escaped)).then_some(escaped)
    }

    pub(super) fn write(&self, range: Range<usize>, escapes: Escapes) -> String {
        let mut out = String::with_capacity(range.len());
        let mut spans = self.spans_in(range.clone()).iter().peekable();
        let mut place = Place::Start;
        let mut at = range.start;
        while let Some(c) = self.text[at..range.end].chars().next() {
            if place == Place::Start && self.gaps.binary_search(&at).is_ok() {
                out.push_str(GAP);
            }
            if let Some(span) = spans.next_if(|span| span.range.start == at) {
                let typed = &self.text[span.range.clone()];
                // The renderer finds these links by itself.
                let is_found = span.kind == SpanKind::Url || typed.starts_with("www.");
                match is_found && escapes == Escapes::None {
                    true => out.push_str(typed),
                    false => push_span(&mut out, typed, span.kind),
                }
                at = span.range.end;
                place = Place::Text;
                continue;
            }
            let role = self.roles[at];
            if role == Role::Escape && escapes == Escapes::Added {
                // A character reference tells this from the escapes that editing removes.
                out.push_str(&format!("&#{};", self.text.as_bytes()[at + 1]));
                at += 2;
                place = Place::Text;
                continue;
            }
            if role == Role::Text && escapes == Escapes::Added && self.is_special(at, c, place) {
                out.push('\\');
            }
            out.push(c);
            at += c.len_utf8();
            place = match (c, place) {
                ('\n', _) => Place::Start,
                (_, Place::Start) if role != Role::Text || c == ' ' || c == '\t' => Place::Start,
                ('0'..='9', Place::Start | Place::Number) => Place::Number,
                _ => Place::Text,
            };
        }
        out
    }

    /// Whether the renderer could take a character of the text for a mark.
    fn is_special(&self, at: usize, c: char, place: Place) -> bool {
        let before = &self.text[..at];
        let after = &self.text[at + c.len_utf8()..];
        let precedes_word = || after.starts_with(char::is_alphanumeric);
        match c {
            '\\' | '*' | '~' | '`' | '[' | ']' | '<' | '|' => true,
            '_' => !(before.ends_with(char::is_alphanumeric) && precedes_word()),
            '&' => precedes_word() || after.starts_with('#'),
            '#' => !precedes_word(),
            '!' => after.starts_with('['),
            '>' | '+' | '-' | '=' => place == Place::Start,
            ':' => place == Place::Start || after.starts_with("//"),
            '.' | ')' if place == Place::Number => !precedes_word(),
            '.' => before.ends_with("www"),
            _ => false,
        }
    }
}

/// Appends the markup of a link or a handle. A link without a URL is rendered as its text.
pub(super) fn push_span(out: &mut String, typed: &str, kind: SpanKind) {
    // The renderer decodes character references in a URL.
    let has_reference = typed.contains('&') && typed.contains(';');
    if kind == SpanKind::Url && !has_reference {
        return out.extend(["<", typed, ">"]);
    }
    if out.ends_with('!') {
        out.insert(out.len() - 1, '\\');
    }
    out.extend(["[", &escape(typed), "]("]);
    if kind != SpanKind::Handle {
        out.push_str(if kind == SpanKind::Url {
            ""
        } else {
            "https://"
        });
        for c in typed.chars() {
            match c {
                '&' if has_reference => out.push_str("&amp;"),
                '\\' | '(' | ')' => out.extend(['\\', c]),
                _ => out.push(c),
            }
        }
    }
    out.push(')');
}
