//! Lets browsers give each line, list and quote of a text its own direction.

use super::html::{self, Urls};

const LINE_BREAK: &str = "<br>\n";
const BRACKETS: [char; 6] = ['(', '[', '{', '（', '［', '「'];

/// Whether a character is in the blocks of Hebrew, Arabic and their neighbors.
fn is_right_to_left(c: char) -> bool {
    matches!(c, '\u{590}'..='\u{8ff}' | '\u{fb1d}'..='\u{fdff}' | '\u{fe70}'..='\u{fefc}')
}

/// The directional mark for a line with a bracket before its first letter. Without one, Chromium gives that
/// pair of brackets the direction of the line above, and so mirrors it.
fn mark(line: &str) -> &'static str {
    let mut letters = line.char_indices().filter(|(_, c)| c.is_alphabetic());
    match letters.next() {
        Some((at, _)) if !line[..at].contains(BRACKETS) => "",
        Some((_, letter)) if is_right_to_left(letter) => "\u{200f}",
        Some(_) => "\u{200e}",
        None => "",
    }
}

fn mark_lines(text: &str, separator: &str, mark: impl Fn(&str) -> &'static str) -> String {
    let mut lines = text.split(separator);
    let mut out = lines.next().unwrap_or_default().to_owned();
    for line in lines {
        out.extend([separator, mark(line), line]);
    }
    out
}

/// Prepares plain text whose line breaks are shown.
#[must_use]
pub fn for_text(text: &str) -> String {
    match text.contains(is_right_to_left) {
        true => mark_lines(text, "\n", mark),
        false => text.to_owned(),
    }
}

/// Prepares the renderer's HTML.
#[must_use]
pub fn for_html(html: String) -> String {
    if !html.contains(is_right_to_left) {
        return html;
    }
    let mut html = mark_lines(&html, LINE_BREAK, |line| {
        mark(&html::text(line, Urls::Omitted))
    });
    for tag in ["<ul", "<ol", "<blockquote"] {
        html = html.replace(tag, &format!("{tag} dir=\"auto\""));
    }
    html
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_line_that_starts_with_a_bracket_gets_a_mark() {
        assert_eq!(
            for_text("שלום\n1. (a)\nb (c)\n[שלום]\n()"),
            "שלום\n\u{200e}1. (a)\nb (c)\n\u{200f}[שלום]\n()"
        );
        assert_eq!(for_text("a\n(b)"), "a\n(b)");
        assert_eq!(
            for_html("<ul><li>שלום<br>\n<em>&quot;(a)</em></li></ul>".to_owned()),
            "<ul dir=\"auto\"><li>שלום<br>\n\u{200e}<em>&quot;(a)</em></li></ul>"
        );
    }
}
