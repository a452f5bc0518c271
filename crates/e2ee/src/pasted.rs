//! Undoes what messengers, mail programs and redirectors do to a link.

use percent_encoding::percent_decode_str;

/// How many redirectors may have wrapped a link.
const MAX_WRAPPERS: usize = 3;
/// Stands for a line break or a space in the result of [`unwrapped`].
pub(crate) const BREAK: char = '\n';

/// A text without invisible characters and the marks of quoted mail, in which `has_link` holds. The link is taken out
/// of redirectors' queries if need be, so that no request has to be made.
pub(crate) fn unwrapped(text: &str, has_link: impl Fn(&str) -> bool) -> Option<String> {
    let mut text = visible(text);
    for _ in 0..MAX_WRAPPERS {
        if has_link(&text) {
            break;
        }
        let mut joined = text.replace(BREAK, "").replace('&', " ");
        if joined.contains("urldefense.") {
            joined = from_proofpoint(&joined);
        }
        text = visible(&percent_decode_str(&joined).decode_utf8_lossy());
    }
    has_link(&text).then_some(text)
}

/// Its second format writes `-` for `%` and `_` for `/`. The third writes `*` for `#`.
fn from_proofpoint(text: &str) -> String {
    match text.split_once("/v2/url?u=") {
        Some((_, link)) => link.replace('-', "%").replace('_', "/"),
        None => text.replace('*', "#"),
    }
}

fn visible(text: &str) -> String {
    let is_invisible = |c| matches!(c, '\u{ad}' | '\u{200b}'..='\u{200f}' | '\u{202a}'..='\u{202e}' | '\u{2060}'..='\u{2069}' | '\u{feff}');
    // Full-width forms, as a Chinese or Japanese keyboard types them.
    let narrow = |c| match c {
        '！'..='～' => char::from_u32(u32::from(c) - 0xfee0).unwrap_or(c),
        _ => c,
    };
    let text = String::from_iter(text.chars().filter(|c| !is_invisible(*c)).map(narrow));
    // A line of quoted-printable mail ends with `=`.
    let words = text
        .split_whitespace()
        .map(|word| word.trim_start_matches('>').trim_end_matches('='));
    Vec::from_iter(words.filter(|word| !word.is_empty())).join("\n")
}
