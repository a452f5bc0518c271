//! Escapes plain text as Markdown, and tells plain text from HTML.

use std::{borrow::Cow, collections::HashSet};

use ourspace_protocol::web_links;
use ourspace_text::html::{self, Urls};

/// Escapes text so that Markdown renders it literally, line by line. Removes indentation, which
/// would start a code block, and leaves URLs intact.
pub fn markdown(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + text.len() / 16);
    let mut blank = 0;
    for line in text.lines() {
        let line = line.trim();
        if line.is_empty() {
            blank += 1;
            continue;
        }
        if !out.is_empty() {
            out.push('\n');
            if blank > 0 {
                out.push('\n');
            }
        }
        blank = 0;
        push_line(&mut out, line);
    }
    out
}

/// Removes everything from each `open` to its `close`, or to the end.
pub(super) fn without_sections(mut text: &str, open: &str, close: &str) -> String {
    let mut out = String::new();
    while let Some((before, inside)) = text.split_once(open) {
        out.push_str(before);
        text = inside.split_once(close).unwrap_or_default().1;
    }
    out + text
}

fn push_line(out: &mut String, line: &str) {
    let rest = escape_start(out, line);
    let mut done = 0;
    let mut links = None;
    for (at, _) in rest.match_indices(['\\', '`', '*', '_', '~', '[', '<', '&']) {
        let links = links.get_or_insert_with(|| web_links::find(rest));
        let link = links.get(links.partition_point(|link| link.range.end <= at));
        let is_in_url = link.is_some_and(|link| {
            link.range.contains(&at) && (link.has_scheme || link.text.starts_with("www."))
        });
        if !is_in_url && needs_escape(&rest[at..], rest[..at].chars().next_back().unwrap_or(' ')) {
            out.extend([&rest[done..at], "\\"]);
            done = at;
        }
    }
    out.push_str(&rest[done..]);
}

fn needs_escape(special: &str, before: char) -> bool {
    let mut characters = special.chars();
    let first = characters.next();
    let next = characters.next().unwrap_or(' ');
    match first {
        // An underscore inside a word is not markup.
        Some('_') => !(before.is_alphanumeric() && next.is_alphanumeric()),
        Some('<') => next.is_ascii_alphabetic() || matches!(next, '/' | '!' | '?'),
        Some('&') => next == '#' || next.is_ascii_alphabetic(),
        Some('\\') => next.is_ascii_punctuation(),
        _ => true,
    }
}

/// Escapes block markup at the start of a line and returns the rest.
fn escape_start<'l>(out: &mut String, line: &'l str) -> &'l str {
    let first = line.chars().next().unwrap_or(' ');
    if matches!(first, '#' | '>' | '+' | '-' | '=' | '|' | ':') {
        out.push('\\');
        out.push(first);
        return line.get(1..).unwrap_or_default();
    }
    let digits = line.bytes().take_while(u8::is_ascii_digit).count();
    if (1..=9).contains(&digits)
        && let Some(number) = line.get(..digits)
        && let Some(rest) = line.get(digits..)
        && rest.starts_with(['.', ')'])
    {
        out.push_str(number);
        out.push('\\');
        return rest;
    }
    line
}

/// A text that is longer than this and has a `<` is taken for HTML.
const SHORT: usize = 16 * 1024;
/// Elements that are commonly left unclosed.
const UNCLOSED: [&str; 6] = ["br", "hr", "img", "li", "p", "wbr"];

/// The name of the tag that a text begins with.
fn tag_name(tag: &str) -> &str {
    let name = tag.trim_start_matches(['<', '/']);
    let end = name.find(|c: char| c.is_whitespace() || matches!(c, '/' | '>'));
    &name[..end.unwrap_or(name.len())]
}

/// Escapes what only looks like a tag, as in `Vec<String>` or `<ada@example.org>`: feeds do not
/// say whether their text is HTML. Returns whether real tags remain.
fn escape_false_tags(html: &str) -> (Cow<'_, str>, bool) {
    if html.len() > SHORT || !html.contains('<') {
        return (html.into(), html.contains('<'));
    }
    let name = |text| tag_name(text).to_ascii_lowercase();
    let closed: HashSet<String> = html.split("</").skip(1).map(name).collect();
    let mut out = String::new();
    let mut has_tags = false;
    let mut pieces = html.split('<');
    out.push_str(pieces.next().unwrap_or_default());
    for piece in pieces {
        let inside = piece.split_once('>').map(|(inside, _)| inside);
        let starts = piece.starts_with(|c: char| c.is_ascii_alphabetic() || c == '/');
        let is_tag = piece.starts_with(['!', '?'])
            || starts
                && (closed.contains(&name(piece)) || UNCLOSED.contains(&name(piece).as_str()))
            || starts && inside.is_some_and(|inside| inside.contains('=') || inside.ends_with('/'));
        out.push_str(if is_tag { "<" } else { "&lt;" });
        out.push_str(piece);
        has_tags |= is_tag;
    }
    (out.into(), has_tags)
}

/// The plain text of something that may be HTML; `None` if it has elements.
pub(super) fn without_elements(html: &str) -> Option<String> {
    let (escaped, has_tags) = escape_false_tags(html);
    (!has_tags).then(|| html::decode(&escaped))
}

/// A title that may be HTML, as plain text.
pub fn headline(html: &str) -> String {
    let mut html = escape_false_tags(html).0;
    for (open, close, up) in [("<sup>", "</sup>", true), ("<sub>", "</sub>", false)] {
        if html.contains(open) {
            let shift = |(at, piece): (usize, &str)| match piece.split_once(close) {
                Some((inside, after)) if at > 0 => shifted(inside, up) + after,
                _ => piece.to_owned(),
            };
            html = html
                .split(open)
                .enumerate()
                .map(shift)
                .collect::<String>()
                .into();
        }
    }
    html::text(&html, Urls::Omitted)
}

/// A superscript (`up`) or subscript: Unicode's digits where they suffice, else after `^` or `_`.
pub(super) fn shifted(text: &str, up: bool) -> String {
    const PLAIN: &str = "0123456789+-−=()";
    const UNSHIFTED: [&str; 12] = [
        "", "st", "nd", "rd", "th", "e", "er", "re", "ème", "®", "™", "©",
    ];
    let (digits, mark) = match up {
        true => ("⁰¹²³⁴⁵⁶⁷⁸⁹⁺⁻⁻⁼⁽⁾", '^'),
        false => ("₀₁₂₃₄₅₆₇₈₉₊₋₋₌₍₎", '_'),
    };
    let inner = text.trim();
    let digit = |c: char| {
        digits
            .chars()
            .nth(PLAIN.chars().position(|plain| plain == c)?)
    };
    let moved = match inner.chars().map(digit).collect::<Option<String>>() {
        Some(moved) => moved,
        // Ordinals and symbols mean the same on the line, and so does small print.
        None if up && UNSHIFTED.contains(&inner) || inner.len() > 24 => inner.to_owned(),
        None if inner.chars().all(char::is_alphanumeric) => format!("{mark}{inner}"),
        None => format!("{mark}({inner})"),
    };
    text.replacen(inner, &moved, 1)
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::markdown::{note_html, plain_text_of_html};
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn markdown_syntax_in_plain_text_is_escaped() {
        for text in [
            "# not a heading",
            "1. not a list\n- nor this\n+ nor\n* this",
            "a *star* and _line_ and snake_case and `code` and ~~gone~~",
            "<b>not bold</b> &amp; [no](link) ![no](picture)",
            "a\n===\nb\n---\n| x | y |\n|---|---|\n:-- | --",
            "> no quote\n\\* \\\\ C:\\dir\\*",
            "***\n___",
        ] {
            let shown = plain_text_of_html(&note_html(&markdown(text)));
            assert_eq!(shown, text, "{}", markdown(text));
        }
    }

    #[test]
    fn urls_survive_escaping_as_links() {
        let html = note_html(&markdown("see https://a.example/b_c_d*e*?x=1&y=2 there"));
        assert!(
            html.contains("href=\"https://a.example/b_c_d*e*?x=1&amp;y=2\""),
            "{html}"
        );
    }

    #[test]
    fn text_is_extracted_from_html() {
        assert_eq!(
            without_elements("1 < 2 &amp; Map<K, V>").unwrap(),
            "1 < 2 & Map<K, V>"
        );
        assert_eq!(without_elements("x<br/>"), None);
        assert_eq!(
            headline("<i>The</i> <div> tag, 10<sup>-3</sup>"),
            "The <div> tag, 10⁻³"
        );
    }

    proptest! {
        #[test]
        fn arbitrary_plain_text_round_trips(text in "[ -~äß漢]{0,40}") {
            let text = text.trim();
            let meant: String = text.split_whitespace().collect();
            let shown: String = plain_text_of_html(&note_html(&markdown(text))).split_whitespace().collect();
            prop_assert_eq!(shown, meant, "{}", markdown(text));
        }
    }
}
