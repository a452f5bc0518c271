//! Extracts inline tags and mentions: `#word`, `@0x…` and `@example.org`.
//!
//! Only rendered prose is searched, not code or links.

use ourspace_protocol::{
    account::Account,
    feed::markdown::{note_html, plain_text_of_html},
    name::Name,
};
use ourspace_text::fold::is_unspaced;
use unicode_ident::is_xid_continue;

use crate::publishing::publish::PublishError;

/// The characters that start a tag.
pub const HASH_SIGNS: [char; 2] = ['#', '＃'];
/// Placeholder for removed code or links.
const GAP: char = '\u{fffc}';

/// The tags in a text, in order and including duplicates. A tag has at least one letter.
pub(super) fn tags(text: &str) -> Vec<String> {
    if !text.contains(HASH_SIGNS) {
        return Vec::new();
    }
    let text = running(text);
    let tag = |(at, sign): (usize, &str)| {
        let opens = opens_mark(text[..at].chars().next_back());
        leading_tag(&text[at + sign.len()..]).filter(|_| opens)
    };
    let tags = text.match_indices(HASH_SIGNS).filter_map(tag);
    tags.map(str::to_owned).collect()
}

/// The tag that the text after a hash sign begins with: the characters of an identifier in any
/// script (UAX #31), and punctuation that stands inside words.
#[must_use]
pub fn leading_tag(text: &str) -> Option<&str> {
    // Hyphen, middle dots, joiners, wave dash, Hebrew maqaf and gershayim, Tibetan tsheg.
    const INNER: &str = "-·・･\u{200c}\u{200d}〜\u{5be}\u{5f4}\u{f0b}";
    const GERESH: char = '\u{5f3}';
    let is_part = |c: char| is_xid_continue(c) || c == GERESH || INNER.contains(c);
    let end = text.find(|c| !is_part(c)).unwrap_or(text.len());
    let tag = text[..end].trim_end_matches(|c| INNER.contains(c));
    // The emoji of the `#` key continues with marks.
    let starts = tag.starts_with(|c: char| c.is_alphanumeric() || matches!(c, '_' | '-'));
    (starts && tag.chars().any(char::is_alphabetic)).then_some(tag)
}

/// The accounts mentioned in a text, in order and without duplicates.
///
/// # Errors
/// [`PublishError::Refused`] for a mistyped address.
pub(super) fn mentions(text: &str) -> Result<Vec<Account>, PublishError> {
    let mut accounts = Vec::new();
    if !text.contains("@0x") {
        return Ok(accounts);
    }
    for word in after_mark(&running(text), '@', |c: char| c.is_ascii_alphanumeric()) {
        if !word.starts_with("0x") || word.len() != 42 {
            continue;
        }
        let account: Account = word
            .parse()
            .map_err(|error| PublishError::refused(format!("@{word} in the text: {error}")))?;
        if !accounts.contains(&account) {
            accounts.push(account);
        }
    }
    Ok(accounts)
}

/// The names that are mentioned in a text, in their order, each once.
pub(crate) fn mentioned_names(text: &str) -> Vec<Name> {
    let mut names = Vec::new();
    if !text.contains('@') {
        return names;
    }
    for word in after_mark(&running(text), '@', |c| is_name_part(c) || c == '@') {
        let found = leading_name(&word).map(|(name, _)| name);
        names.extend(found.filter(|name| !names.contains(name)));
    }
    names
}

/// The name that the text after an `@` begins with, and its length in bytes. The first part of a
/// fediverse handle is not a name.
#[must_use]
pub fn leading_name(text: &str) -> Option<(Name, usize)> {
    let mut follows_ascii = false;
    // Text in a script without spaces may follow an ASCII name directly.
    let is_end = |c: char| {
        let is_suffix =
            std::mem::replace(&mut follows_ascii, c.is_ascii_alphabetic()) && is_unspaced(c);
        is_suffix || !is_name_part(c)
    };
    let (word, rest) = text.split_at(text.find(is_end).unwrap_or(text.len()));
    let word = word.trim_end_matches(['.', '-']);
    let name = word.parse().ok().filter(|_| !rest.starts_with('@'))?;
    Some((name, word.len()))
}

fn is_name_part(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '.' | '-')
}

/// Whether a `#` or `@` after this character starts a tag or mention rather than being mid-word.
#[must_use]
pub fn opens_mark(before: Option<char>) -> bool {
    before.is_none_or(|c| match c {
        GAP => false,
        // It ends an emoji.
        '\u{fe0f}' => true,
        c if c.is_ascii() => c.is_whitespace() || "([{\"'".contains(c),
        c => !is_xid_continue(c),
    })
}

/// The same for `@`, which may also follow a word in a script without spaces.
#[must_use]
pub fn opens_mention(before: Option<char>) -> bool {
    opens_mark(before) || before.is_some_and(is_unspaced)
}

/// The words prefixed by `mark`, ignoring marks inside a word.
fn after_mark(text: &str, mark: char, is_part: impl Fn(char) -> bool) -> Vec<String> {
    let mut found = Vec::new();
    for (at, _) in text.match_indices(mark) {
        let before = text[..at].chars().next_back();
        let word: String = text[at + mark.len_utf8()..]
            .chars()
            .take_while(|c| is_part(*c))
            .collect();
        if opens_mention(before) && !word.is_empty() {
            found.push(word);
        }
    }
    found
}

/// Renders Markdown to plain text, without code or links.
fn running(text: &str) -> String {
    let mut html = note_html(text);
    for (open, close) in [("<pre", "</pre>"), ("<code", "</code>"), ("<a ", "</a>")] {
        html = without(&html, open, close);
    }
    plain_text_of_html(&html)
}

fn without(html: &str, open: &str, close: &str) -> String {
    let mut out = String::with_capacity(html.len());
    let mut rest = html;
    while let Some(at) = rest.find(open) {
        out.push_str(&rest[..at]);
        out.push(GAP);
        let inside = &rest[at..];
        let end = inside.find(close).map_or(inside.len(), |n| n + close.len());
        rest = &inside[end..];
    }
    out.push_str(rest);
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hashtags_are_extracted_from_prose() {
        let text = "#Rust, (#two_words) #2026 #a1-\n# Heading\n`#code` a#b [#link](https://a.b/#c) \
                    https://x.y/#frag **#bold** #ünï &#35;\n\n    #indented\n\n```\n#fence\n```\n";
        assert_eq!(tags(text), ["Rust", "two_words", "a1", "bold", "ünï"]);
    }

    #[test]
    fn tags_are_whole_in_every_script() {
        let all = [
            "தமிழ்",
            "ক্রিকেট",
            "ก๋วยเตี๋ยว",
            "می\u{200c}روم",
            "cafe\u{301}s",
            "ハリー・ポッター",
            "צה״ל",
            "col·legi",
        ];
        assert_eq!(tags(&format!("#{}・", all.join(" #"))), all);
        assert_eq!(
            tags("雨、＃傘。#虹！❤️#love #️⃣a 字#中"),
            ["傘", "虹", "love"]
        );
    }

    #[test]
    fn mentions_of_names() {
        let text = "@Ada.org, (@bob.eth) @ada.org. me@c.org @d.e@f.org `@g.org` @1.50 @carl";
        let names: Vec<String> = mentioned_names(text).iter().map(Name::to_string).collect();
        assert_eq!(names, ["ada.org", "bob.eth"]);
        assert_eq!(
            mentioned_names("こんにちは@ada.orgさん")[0].to_string(),
            "ada.org"
        );
    }

    #[test]
    fn address_mentions_are_extracted_and_validated() {
        let one = "0x52908400098527886E0F7030069857D2E4169EE7";
        let text = format!("Hello @{one}, @{one}! me@0xabc `@{}`", one.to_lowercase());
        assert_eq!(mentions(&text).unwrap(), [one.parse().unwrap()]);
        let typo = "@0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD!".replace("aAe", "aae");
        let error = mentions(&typo).unwrap_err().to_string();
        assert!(error.contains("has a typo"), "{error}");
    }
}
