//! Plain text for other networks: converting, splitting and comparing.

use ourspace_protocol::{
    feed::{markdown, model::Item},
    web_links::{self, WebLink},
};
use ourspace_text::html::{self, Urls};
use unicode_segmentation::UnicodeSegmentation as _;

/// Mastodon counts every link as this many characters.
const LINK_CHARS: usize = 23;

/// An item's title and text, with paragraphs, list markers and the URLs of links.
pub(crate) fn plain(item: &Item) -> String {
    let text = html::text(&markdown::content_html(item), Urls::Shown);
    format!("{}\n\n{text}", item.title.as_deref().unwrap_or_default())
        .trim()
        .to_owned()
}

/// How a network counts the characters of a link.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Counting {
    /// As its short label.
    Label,
    Fixed(usize),
    /// As the most that any server might.
    Whole,
}

impl Counting {
    fn of_link(self, link: &WebLink<'_>) -> usize {
        let chars = link.text.chars().count();
        match self {
            Self::Label => link.label().chars().count(),
            _ if !link.has_scheme => chars,
            Self::Fixed(chars) => chars,
            Self::Whole => chars.max(LINK_CHARS),
        }
    }

    /// The end of each grapheme or link of a text, with the length up to there.
    fn steps<'t>(
        self,
        text: &'t str,
        links: &'t [WebLink<'_>],
    ) -> impl Iterator<Item = (usize, usize)> {
        let mut links = links.iter().peekable();
        let mut end = 0;
        let mut length = 0;
        std::iter::from_fn(move || {
            let (bytes, chars) = match links.next_if(|link| link.range.start == end) {
                Some(link) => (link.text.len(), self.of_link(link)),
                None => {
                    let grapheme = text
                        [end..links.peek().map_or(text.len(), |link| link.range.start)]
                        .graphemes(true)
                        .next()?;
                    (grapheme.len(), grapheme.chars().count())
                }
            };
            end += bytes;
            length += chars;
            Some((end, length))
        })
    }

    pub(crate) fn length(self, text: &str) -> usize {
        self.steps(text, &web_links::find(text))
            .last()
            .map_or(0, |(_, length)| length)
    }

    /// Splits a text into parts of at most `limit`, preferably after a paragraph, a sentence or a word.
    /// The parts have the same links as the text, even if one is then too long.
    pub(crate) fn split(self, text: &str, limit: usize) -> impl Iterator<Item = &str> {
        let mut rest = text.trim();
        std::iter::from_fn(move || {
            let (part, after) = rest.split_at(self.first_part(rest, limit)?);
            rest = after.trim_start();
            Some(part.trim_end())
        })
    }

    /// The size of the first part; `None` for an empty text.
    fn first_part(self, text: &str, limit: usize) -> Option<usize> {
        let links = web_links::find(text);
        let fitting: Vec<_> = self
            .steps(text, &links)
            .take_while(|(_, length)| *length <= limit)
            .map(|(end, _)| end)
            .collect();
        let half = fitting.get(fitting.len() / 2).copied().unwrap_or(0);
        let rank = |at: usize| {
            let (before, after) = text.split_at(at);
            let is_gap = after.starts_with(char::is_whitespace);
            let ends_sentence = is_gap && before.ends_with(['.', '!', '?', '؟', '।'])
                || before.ends_with(['。', '！', '？']);
            let is_edge = is_gap
                || links
                    .binary_search_by_key(&at, |link| link.range.start)
                    .is_ok();
            (
                after.is_empty(),
                at >= half && after.starts_with('\n'),
                at >= half && ends_sentence,
                at >= half && is_edge,
                at,
            )
        };
        let mut cuts = fitting.clone();
        cuts.sort_by_cached_key(|at| std::cmp::Reverse(rank(*at)));
        let keeps_links = |at: &usize| {
            let halves = [&text[..*at], &text[*at..]]
                .into_iter()
                .flat_map(web_links::find);
            halves
                .map(|link| link.text)
                .eq(links.iter().map(|link| link.text))
        };
        let word_end = || text.find(char::is_whitespace).unwrap_or(text.len());
        Some(cuts.into_iter().find(keeps_links).unwrap_or_else(word_end)).filter(|end| *end > 0)
    }
}

/// The letters of a text without its links and mentions, which servers rewrite.
pub(crate) fn fingerprint(text: &str) -> String {
    let mut text = text.to_owned();
    let ranges: Vec<_> = web_links::find(&text)
        .into_iter()
        .map(|link| link.range)
        .collect();
    ranges
        .into_iter()
        .rev()
        .for_each(|range| text.replace_range(range, " "));
    let words = text
        .split_whitespace()
        .filter_map(|word| word.split('@').next()?.split("nostr:").next());
    words
        .flat_map(str::chars)
        .filter(|c| c.is_alphanumeric())
        .flat_map(char::to_lowercase)
        .collect()
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::model::ItemId;
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn markdown_becomes_plain_text() {
        let text = "**A** <b> & [docs](https://a.example/?x=1&y=2)\nhttps://b.example/é\n\n3. one\n4. two\n\n> it's ~~not~~\n\n- end";
        assert_eq!(
            plain(&Item::new(ItemId([0; 10]), 0, text)),
            "A <b> & docs (https://a.example/?x=1&y=2)\nhttps://b.example/é\n\n3. one\n4. two\n\n> it's ~~not~~\n\n• end"
        );
    }

    fn split(text: &str, limit: usize) -> Vec<&str> {
        Counting::Whole.split(text, limit).collect()
    }

    proptest! {
        #[test]
        fn splitting_changes_no_link_and_loses_no_text(
            pieces in prop::collection::vec(
                prop_oneof![
                    "https://example\\.org/[a-z北é_().,]{0,70}",
                    "[a-z]{1,9}[@.]?[a-z]{2,9}\\.(org|community|rs)",
                    "[庭のベンチ]{1,40}|[ก-ฮ]{1,40}|[ا-ي]{1,9}|[क-ह]{1,9}|[가-힣]{1,9}|[а-я]{1,9}|\\PC{1,5}",
                    "[ \n。（）،।.,!]|👩‍👩‍👧",
                ],
                0..30,
            ),
            limit in 50..300_usize,
            counting in prop::sample::select(&[Counting::Label, Counting::Fixed(23), Counting::Whole][..]),
        ) {
            let text = pieces.concat();
            let parts: Vec<_> = counting.split(&text, limit).collect();
            let urls = |text: &str| web_links::find(text).iter().map(WebLink::url).collect::<Vec<_>>();
            prop_assert_eq!(parts.iter().flat_map(|part| urls(part)).collect::<Vec<_>>(), urls(&text));
            prop_assert_eq!(parts.concat().split_whitespace().collect::<String>(), text.split_whitespace().collect::<String>());
            prop_assert!(parts.iter().all(|part| counting.length(part) <= limit || !part.contains(' ') && part.contains('.')));
        }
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
