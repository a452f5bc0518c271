//! Compares the words, links and images of a source with those of the converted post.

use std::collections::HashSet;

use ourspace_protocol::feed::markdown::note_html;
use ourspace_text::fold::fold;
use ourspace_text::{
    html::{self, Tag, Token},
    markdown_source::map_images,
};
use percent_encoding::percent_decode_str;

use super::{links::UNKNOWN_SITE, metadata::normalized};

/// The most searches through the result, for pieces that it does not have in the same form.
const MAX_SEARCHES: usize = 500;
const EXAMPLES: usize = 5;

/// What a reader sees of a document.
#[derive(Default)]
struct Inventory {
    text: String,
    links: Vec<String>,
    /// Each image's URLs, of which one is enough.
    images: Vec<Vec<String>>,
    /// Elements whose content only a script or a drawing shows.
    embeds: Vec<String>,
}

impl Inventory {
    fn of(source: &str) -> Self {
        let mut found = Self::default();
        let mut skipped = None::<(String, usize)>;
        let mut tokens = html::tokens(source).peekable();
        while let Some((token, source)) = tokens.next() {
            match (token, &mut skipped) {
                (Token::Start(tag), Some((name, depth))) => {
                    *depth += usize::from(tag.name == *name)
                }
                (Token::End(ended), Some((name, depth))) => *depth -= usize::from(ended == *name),
                (Token::Start(tag), None) if is_rewritten(&tag) => skipped = Some((tag.name, 1)),
                (Token::Start(tag), None) => {
                    found.add(&tag, matches!(tokens.peek(), Some((Token::End(_), _))))
                }
                (Token::Text, None) => found.text.extend([&html::decode(source), " "]),
                (Token::Inert, None) if source.starts_with("<script src") => {
                    found.embeds.push("script".to_owned())
                }
                _ => {}
            }
            skipped.take_if(|(_, depth)| *depth == 0);
        }
        found
    }

    fn add(&mut self, tag: &Tag, is_empty: bool) {
        let class = tag.get("class").unwrap_or_default();
        let url = || {
            ["href", "src", "data"]
                .iter()
                .find_map(|name| tag.get(name))
        };
        match tag.name.as_str() {
            "a" | "iframe" | "video" | "audio" | "embed" | "object" => {
                self.links.extend(
                    url()
                        .filter(|url| {
                            !url.is_empty()
                                && !url.starts_with('#')
                                && !url.starts_with("%%")
                                && !url.starts_with("javascript:")
                        })
                        .map(str::to_owned),
                );
            }
            "img"
                if !class.contains("emoji")
                    && !class.contains("smiley")
                    && !matches!(tag.get("width"), Some("0" | "1" | "1px")) =>
            {
                let sources = tag
                    .attributes
                    .iter()
                    .filter(|(name, _)| name.contains("src") || name == "data-original");
                self.images.push(
                    sources
                        .filter_map(|(_, url)| url.split_whitespace().next())
                        .map(str::to_owned)
                        .collect(),
                );
            }
            "canvas" | "svg"
                if !class.contains("icon")
                    && !class.contains("lucide")
                    && tag.get("aria-hidden").is_none() =>
            {
                self.embeds.push(tag.name.clone())
            }
            _ if is_empty && tag.get("data-attrs").is_some() => self.embeds.push(class.to_owned()),
            _ => {}
        }
    }
}

/// Whether an element is not content, or gets another spelling: a formula or a footnote's number.
fn is_rewritten(tag: &Tag) -> bool {
    matches!(&*tag.name, "head" | "math" | "rp" | "button")
        || matches!(
            tag.get("class"),
            Some("katex-html" | "footnote-ref" | "footnote-backref")
        )
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric())
        .filter(|word| !word.is_empty())
}

/// A URL without the differences that resolving and encoding make.
fn skeleton(url: &str) -> String {
    let whole = url::Url::parse(url).map_or_else(|_| url.to_owned(), String::from);
    normalized(&percent_decode_str(&whole).decode_utf8_lossy())
}

/// One note for each kind of content that `source` has in HTML, and `result` lacks in Markdown.
pub(super) fn compare(source: &str, result: &str) -> Vec<String> {
    let before = Inventory::of(source);
    let mut after = Inventory::of(&note_html(result));
    after.links.retain(|url| !url.starts_with(UNKNOWN_SITE));
    if !before.images.is_empty() {
        map_images(result, |url, _| {
            after.links.push(url.to_owned());
            None
        });
    }
    let kept: HashSet<&str> = words(&after.text)
        .chain(after.links.iter().map(String::as_str))
        .collect();
    let mut all_letters = None;
    let mut all_urls = None;
    let mut lacks_url = |url: &str| {
        !kept.contains(url)
            && !all_urls
                .get_or_insert_with(|| {
                    after
                        .links
                        .iter()
                        .map(|url| skeleton(url))
                        .collect::<Vec<_>>()
                        .join(" ")
                })
                .contains(&skeleton(url))
    };
    // Markup within a word, such as a subscript, moves its boundaries.
    let lost_words = words(&before.text)
        .filter(|word| !kept.contains(word))
        .take(MAX_SEARCHES)
        .filter(|word| {
            !all_letters
                .get_or_insert_with(|| normalized(&fold(&after.text)))
                .contains(&normalized(&fold(word)))
        });
    let lost: [(&str, Vec<&str>); 4] = [
        ("words", lost_words.collect()),
        (
            "links",
            before
                .links
                .iter()
                .map(String::as_str)
                .filter(|url| !kept.contains(url))
                .take(MAX_SEARCHES)
                .filter(|url| lacks_url(url))
                .collect(),
        ),
        (
            "images",
            before
                .images
                .iter()
                .take(MAX_SEARCHES)
                .filter(|urls| urls.iter().all(|url| lacks_url(url)))
                .filter_map(|urls| Some(urls.first()?.as_str()))
                .collect(),
        ),
        (
            "embedded content",
            before.embeds.iter().map(String::as_str).collect(),
        ),
    ];
    let describe = |(kind, all): (&str, Vec<&str>)| {
        let examples: Vec<_> = all
            .iter()
            .take(EXAMPLES)
            .map(|one| format!("{:.80}", one.trim_start_matches(UNKNOWN_SITE)))
            .collect();
        let more = if all.len() > EXAMPLES { ", …" } else { "" };
        (!all.is_empty()).then(|| format!("lost {kind}: {}{more}", examples.join(", ")))
    };
    lost.into_iter().filter_map(describe).collect()
}

#[cfg(test)]
mod tests {
    use super::{super::markup::Converter, compare};

    fn notes(html: &str) -> Vec<String> {
        compare(
            html,
            &Converter::new()
                .convert(html, Some("https://a.example/b/"))
                .text,
        )
    }

    #[test]
    fn what_the_converter_drops_is_reported() {
        let html = "<p>Hi</p><form>Vote here</form><a href='tel:123'>Hi</a><img src='data:image/png;x'><canvas></canvas>";
        assert_eq!(
            notes(html),
            [
                "lost words: Vote, here",
                "lost links: tel:123",
                "lost images: data:image/png;x",
                "lost embedded content: canvas"
            ]
        );
    }

    #[test]
    fn another_spelling_is_no_loss() {
        let html = "<p>H<sub>2</sub>O un<span>break</span>able <a href='../é (1)'><img src=data:x data-src=c.png></a> <math><mi>x</mi></math></p>";
        assert_eq!(notes(html), [""; 0]);
    }
}
