//! Matches words and phrases in a post, for search, mutes and custom feeds.

use std::cell::OnceCell;

use finl_unicode::categories::CharacterCategories as _;
use ourspace_protocol::feed::model::Item;
use ourspace_text::fold::{Tokens, fold_tag};

/// The fields of a post that its author wrote.
pub(crate) fn fields(item: &Item) -> impl Iterator<Item = &String> {
    let files = item
        .attachments
        .iter()
        .flat_map(|one| [&one.alt].into_iter().chain(&one.title));
    item.title
        .iter()
        .chain([&item.text])
        .chain(&item.labels.warning)
        .chain(files)
        .chain(&item.labels.tags)
}

/// The words of [`Tokens`] in lower case, each with a space on both sides.
fn spaced(tokens: &str) -> String {
    let mut out = String::from(" ");
    for word in tokens
        .split(|c: char| c.is_ascii() && !c.is_ascii_alphanumeric())
        .filter(|word| !word.is_empty())
    {
        out.extend([word, " "]);
    }
    out.make_ascii_lowercase();
    out
}

/// Consecutive words.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Phrase(String);

impl Phrase {
    /// Creates a phrase. With `is_prefix`, the last word may be unfinished.
    pub(crate) fn new(tokens: &str, is_prefix: bool) -> Self {
        let mut words = spaced(tokens);
        words.truncate(words.len() - usize::from(is_prefix));
        Self(words)
    }
}

/// A post, whose words are prepared when they are first needed.
#[derive(Debug)]
pub struct Searchable<'i> {
    item: &'i Item,
    words: OnceCell<String>,
}

impl<'i> Searchable<'i> {
    /// Wraps a post.
    #[must_use]
    pub fn new(item: &'i Item) -> Self {
        Self {
            item,
            words: OnceCell::new(),
        }
    }

    pub(crate) fn has_phrase(&self, phrase: &Phrase) -> bool {
        let words = || {
            fields(self.item)
                .map(|text| spaced(&Tokens::of(text).words))
                .collect()
        };
        self.words.get_or_init(words).contains(&phrase.0)
    }

    /// Whether the post has a word, a phrase or a `#tag`. The index has no symbols, but those of a term must
    /// occur too, so that `🎃` matches and `C++` is not `C`.
    #[must_use]
    pub fn has(&self, term: &str) -> bool {
        if let Some(tag) = term.strip_prefix(['#', '＃']) {
            return self.has_tag(tag);
        }
        let phrase = Phrase::new(&Tokens::of(term).words, false);
        if phrase.0 == " " {
            let term = term.trim().trim_end_matches('\u{fe0f}');
            return !term.is_empty() && fields(self.item).any(|text| text.contains(term));
        }
        let mut symbols = term.chars().filter(|c| c.is_symbol() || "#@".contains(*c));
        self.has_phrase(&phrase)
            && symbols.all(|symbol| fields(self.item).any(|text| text.contains(symbol)))
    }

    /// Whether the post has a tag. Posts of other networks have theirs only in the text.
    #[must_use]
    pub fn has_tag(&self, tag: &str) -> bool {
        let text = &self.item.text;
        let inline = text.match_indices(['#', '＃']).filter_map(|(at, sign)| {
            let is_in_word =
                text[..at].ends_with(|c: char| c.is_ascii_alphanumeric() || "/&`".contains(c));
            text[at + sign.len()..]
                .split(|c: char| !c.is_alphanumeric() && !c.is_mark() && c != '_')
                .next()
                .filter(|name| !is_in_word && !name.is_empty())
        });
        self.item
            .labels
            .tags
            .iter()
            .map(String::as_str)
            .chain(inline)
            .any(|own| fold_tag(own).eq(fold_tag(tag)))
    }
}

#[cfg(test)]
mod tests {
    use ourspace_protocol::feed::model::ItemId;

    use super::*;

    #[test]
    fn terms_match_whole_words_in_any_spelling() {
        for (text, term, expected) in [
            ("No SPOILERS, please", "spoilers", true),
            ("No spoilers", "spoiler", false),
            ("#spoiler", "spoiler", true),
            ("[#Spoiler](x)", "#spoiler", true),
            ("a spoiler", "#spoiler", false),
            ("Straße", "strasse", true),
            ("concat", "cat", false),
            ("anything", "", false),
            ("vitamin C", "c++", false),
            ("in C++", "c++", true),
            ("没有剧透的评论", "剧透", true),
            ("boo🎃", "🎃", true),
            ("스포일러를 조심", "스포일러", true),
            ("شاهدت الفيلم والرواية", "رواية", true),
            ("شاهدت الفيلم والرواية", "لم", false),
        ] {
            assert_eq!(
                Searchable::new(&Item::new(ItemId([0; 10]), 0, text)).has(term),
                expected,
                "{text}"
            );
        }
    }
}
