//! Recovers the typed text from published Markdown, for editing and for terminals.

use std::collections::HashSet;

use ourspace_protocol::{feed::markdown::note_html, web_links};

use super::{
    Syntax,
    marks::{SpanKind, handle_length},
    write::{GAP, push_span},
};
use crate::markdown_source::replace_outside_code;

/// A published text without the escapes and the link markup that publishing has added.
#[must_use]
pub fn as_typed(markdown: &str) -> String {
    let typed = without_markup(markdown, "\\");
    let is_same = |text: &str| note_html(&Syntax::Typed.prepare(text)) == note_html(markdown);
    // The escapes may have been typed.
    match typed != markdown && !is_same(&typed) && is_same(markdown) {
        true => markdown.to_owned(),
        false => typed,
    }
}

/// A published text without any escapes, for display where there is no HTML.
#[must_use]
pub fn unescaped(markdown: &str) -> String {
    without_markup(markdown, "")
}

/// Removes the markup from the words that a program has copied from the published text `old`, so that
/// they are not escaped twice. `shown` is the typed form of `old`.
pub(super) fn copied_words(text: &str, old: &str, shown: &str) -> String {
    let typed: HashSet<&str> = shown.split_whitespace().collect();
    let mut published: HashSet<&str> = old.split_whitespace().collect();
    published.retain(|word| !typed.contains(word));
    let word = |piece: &str| match published.contains(piece.trim_end()) {
        true => without_markup(piece, "\\"),
        false => piece.to_owned(),
    };
    text.split_inclusive(char::is_whitespace)
        .map(word)
        .collect()
}

/// `escape` precedes each mark that was typed with a backslash.
fn without_markup(markdown: &str, escape: &str) -> String {
    replace_outside_code(markdown, &['\\', '&', '<', '[', '\n'], |_, rest| {
        let (sign, after) = rest.split_at(1);
        match sign {
            "\\" => {
                let mark = after.chars().next().filter(char::is_ascii_punctuation)?;
                Some((2, mark.to_string()))
            }
            "&" => {
                let (digits, _) = after.get(..5).unwrap_or(after).split_once(';')?;
                let code: u8 = digits.strip_prefix('#')?.parse().ok()?;
                let typed = match char::from(code) {
                    '\\' => "\\".to_owned(),
                    mark => mark
                        .is_ascii_punctuation()
                        .then(|| format!("{escape}{mark}"))?,
                };
                Some((digits.len() + 2, typed))
            }
            "\n" => after
                .starts_with(GAP)
                .then(|| (1 + GAP.len(), "\n".to_owned())),
            _ => span(rest),
        }
    })
}

/// The length and the typed form of the markup that a text starts with, if [`push_span`] writes it so.
fn span(text: &str) -> Option<(usize, String)> {
    let closer = if text.starts_with('<') { '>' } else { ']' };
    let mut typed = String::new();
    let mut characters = text[1..].chars();
    loop {
        match characters.next()? {
            '\\' if closer == ']' => typed.push(characters.next()?),
            c if c == closer => break,
            c if c.is_whitespace() || text.starts_with(c) => return None,
            c => typed.push(c),
        }
    }
    let kind = match web_links::find(&typed).first() {
        _ if handle_length(&typed) == Some(typed.len()) => SpanKind::Handle,
        Some(link) if link.text == typed && link.has_scheme => SpanKind::Url,
        Some(link) if link.text == typed => SpanKind::Domain,
        _ => return None,
    };
    let mut markup = String::new();
    push_span(&mut markup, &typed, kind);
    text.starts_with(&markup).then_some((markup.len(), typed))
}
