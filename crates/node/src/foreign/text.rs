//! Plain text for other networks: converting, splitting and comparing.

use ourspace_protocol::feed::{markdown, model::Item};
use unicode_segmentation::UnicodeSegmentation as _;

/// Mastodon counts every link as this many characters.
const LINK_CHARS: usize = 23;

/// An item's title and text, with paragraphs, list markers and the URLs of links.
pub(crate) fn plain(item: &Item) -> String {
    let html = markdown::content_html(item);
    let mut out = item
        .title
        .as_ref()
        .map(|title| format!("{title}\n\n"))
        .unwrap_or_default();
    let mut link = None;
    let mut lists = Vec::new();
    for (tag, text) in html.split('<').filter_map(|piece| piece.split_once('>')) {
        let attribute = |name: &str| {
            tag.split(name)
                .nth(1)
                .and_then(|rest| rest.split('"').next())
        };
        let name = tag.split(' ').next().unwrap_or_default();
        match name {
            "a" => link = attribute("href=\"").map(|url| (decode(url), out.len())),
            "/a" => {
                if let Some((url, _)) = link
                    .take()
                    .filter(|(url, start)| !is_shown(url, out.get(*start..).unwrap_or_default()))
                {
                    out.extend([" (", &url, ")"]);
                }
            }
            "ul" => lists.push(None),
            "ol" => lists.push(Some(
                attribute("start=\"")
                    .and_then(|start| start.parse().ok())
                    .unwrap_or(1_u64),
            )),
            "/ul" | "/ol" => lists.truncate(lists.len().saturating_sub(1)),
            "li" => match lists.last_mut() {
                Some(Some(number)) => {
                    out.push_str(&format!("{}. ", std::mem::replace(number, *number + 1)))
                }
                _ => out.push_str("• "),
            },
            "blockquote" => out.push_str("> "),
            "del" | "/del" => out.push_str("~~"),
            _ => {}
        }
        if lists.is_empty()
            && (matches!(name, "/p" | "/ul" | "/ol" | "/pre" | "/table") || name.starts_with("/h"))
        {
            out.truncate(out.trim_end().len());
            out.push_str("\n\n");
        }
        let starts_line = out.ends_with('\n') || matches!(name, "li" | "blockquote");
        out.push_str(&decode(if starts_line {
            text.trim_start_matches('\n')
        } else {
            text
        }));
    }
    out.trim().to_owned()
}

fn decode(html: &str) -> String {
    html.replace("&lt;", "<")
        .replace("&gt;", ">")
        .replace("&quot;", "\"")
        .replace("&amp;", "&")
}

/// Whether a link's label is its URL.
fn is_shown(url: &str, label: &str) -> bool {
    label.contains("://")
        || url
            .split_once(':')
            .is_some_and(|(_, rest)| rest.trim_matches('/') == label)
}

/// A length that no network's count exceeds.
pub(crate) fn length(text: &str) -> usize {
    let links = text.split_whitespace().filter_map(|word| {
        word.find("http")
            .filter(|_| word.contains("://"))
            .map(|at| word[at..].trim_end_matches(|c: char| !c.is_alphanumeric()))
    });
    text.chars().count()
        + links
            .map(|link| LINK_CHARS.saturating_sub(link.chars().count()))
            .sum::<usize>()
}

/// Splits a text into parts of at most `limit`, preferably after a paragraph or a sentence.
pub(crate) fn split(text: &str, limit: usize) -> Vec<&str> {
    let mut parts = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (part, after) = rest.split_at(first_part(rest, limit));
        parts.push(part.trim_end());
        rest = after.trim_start();
    }
    parts
}

/// The size of the first part, which is never zero.
fn first_part(text: &str, limit: usize) -> usize {
    let fit = |pieces: &mut dyn Iterator<Item = &str>| -> usize {
        let mut used = 0;
        pieces
            .take_while(|piece| {
                used += length(piece);
                used <= limit
            })
            .map(str::len)
            .sum()
    };
    let end = match fit(&mut text.split_inclusive(char::is_whitespace)) {
        end if end == text.len() => return end,
        0 => fit(&mut text.graphemes(true)).max(text.ceil_char_boundary(1)),
        end => end,
    };
    let after = |marks: &[&str]| {
        marks
            .iter()
            .filter_map(|mark| Some(text[..end].rfind(mark)? + mark.len()))
            .max()
            .filter(|at| *at > end / 2)
    };
    after(&["\n"])
        .or_else(|| after(&[". ", "! ", "? ", "。"]))
        .unwrap_or(end)
}

/// The letters of a text without its links and mentions, which servers rewrite.
pub(crate) fn fingerprint(text: &str) -> String {
    let words = text
        .split_whitespace()
        .filter_map(|word| word.split('@').next()?.split("http").next());
    words
        .flat_map(str::chars)
        .filter(|c| c.is_alphanumeric())
        .flat_map(char::to_lowercase)
        .collect()
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::model::ItemId;

    use super::*;

    #[test]
    fn markdown_becomes_plain_text() {
        let text = "**A** <b> & [docs](https://a.example/?x=1&y=2)\nhttps://b.example/é\n\n3. one\n4. two\n\n> it's ~~not~~\n\n- end";
        assert_eq!(
            plain(&Item::new(ItemId([0; 10]), 0, text)),
            "A <b> & docs (https://a.example/?x=1&y=2)\nhttps://b.example/é\n\n3. one\n4. two\n\n> it's ~~not~~\n\n• end"
        );
    }

    #[test]
    fn splitting_keeps_sentences_links_and_emoji_whole() {
        assert_eq!(
            split("One two three four. Five six https://a.io/b end", 30),
            ["One two three four.", "Five six", "https://a.io/b end"]
        );
        let family = "👩‍👩‍👧";
        assert_eq!(split(&family.repeat(3), 12), [&family.repeat(2), family]);
    }
}
