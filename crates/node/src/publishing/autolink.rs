//! Ends bare URLs at the punctuation of scripts that put no space after it.
//!
//! The frozen renderer ends an automatic link only at white space, so such a URL is marked up when
//! the post is written.

use std::{borrow::Cow, ops::Range};

use ourspace_protocol::feed::{markdown::note_html, text::push_escaped};

const PUNCTUATION: &str = "。，、；：！？（）「」『』【】《》〈〉“”…．～،؛؟।";
/// The most passes. A link that ran on may have hidden the next one, which the next pass finds.
const PASSES: usize = 16;
/// The most URLs that are checked in a pass.
const URLS: usize = 256;

/// The Markdown text, with the URLs that would run on into the sentence marked up as links.
pub(crate) fn end_at_punctuation(text: &str) -> Cow<'_, str> {
    let mut text = Cow::Borrowed(text);
    for _ in 0..PASSES {
        let mut urls = candidates(&text);
        if !urls.is_empty() {
            let html = note_html(&text);
            urls.retain(|(url, end)| is_run_on(&html, &text[url.clone()], *end));
        }
        if urls.is_empty() {
            break;
        }
        for (range, _) in urls.into_iter().rev() {
            let link = match &text[range.clone()] {
                url if url.starts_with("www.") => format!("[{url}](http://{url})"),
                url => format!("<{url}>"),
            };
            text.to_mut().replace_range(range, &link);
        }
    }
    text
}

/// The first URL of each word that punctuation follows, with that character.
fn candidates(text: &str) -> Vec<(Range<usize>, char)> {
    let mut found = Vec::new();
    let mut offset = 0;
    if text.is_ascii() {
        return found;
    }
    for word in text.split_inclusive(|c: char| c.is_ascii_whitespace() || matches!(c, '>' | ')')) {
        let starts = ["http://", "https://", "www."].map(|start| word.find(start));
        if let Some(start) = starts.into_iter().flatten().min()
            && !word[..start].ends_with(['<', '[', '`'])
            && !word[..start].ends_with("](")
            && let Some((length, end)) = word[start..].char_indices().find(is_end)
            && found.len() < URLS
        {
            found.push((offset + start..offset + start + length, end));
        }
        offset += word.len();
    }
    found
}

fn is_end((_, character): &(usize, char)) -> bool {
    PUNCTUATION.contains(*character) || *character == '\u{3000}'
}

/// Whether the renderer has made a link whose text is the URL and more.
fn is_run_on(html: &str, url: &str, end: char) -> bool {
    let mut start = String::new();
    push_escaped(&mut start, url);
    start.push(end);
    let mut links = html
        .split("<a ")
        .skip(1)
        .filter_map(|tag| tag.split_once('>'));
    links.any(|(_, text)| text.starts_with(&start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_url_ends_before_the_punctuation_of_its_sentence() {
        for (typed, expected) in [
            (
                "见https://a.example/x。再见",
                "见<https://a.example/x>。再见",
            ),
            (
                "https://a.example/北京，或https://b.example/?a&b！",
                "<https://a.example/北京>，或<https://b.example/?a&b>！",
            ),
            ("（https://a.example/）です", "（<https://a.example/>）です"),
            (
                "انظر https://a.example/x، ثم",
                "انظر <https://a.example/x>، ثم",
            ),
            (
                "见 www.a.example/x。",
                "见 [www.a.example/x](http://www.a.example/x)。",
            ),
        ] {
            assert_eq!(end_at_punctuation(typed), expected);
        }
        for same in [
            "`a https://a.example/x。`",
            "```\nhttps://a.example/x。\n```",
            "[文](https://a.example/x。)",
            "<https://a.example/x。>",
            "https://a.example/北京 。",
        ] {
            assert_eq!(end_at_punctuation(same), same);
        }
    }
}
