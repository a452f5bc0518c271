//! Tokenizer for posts and search queries.
//!
//! Words are the tokens that SQLite's `unicode61` tokenizer makes of folded text. Scripts without
//! spaces between words are indexed by characters and bigrams, so any part of a text matches
//! without a dictionary.

use std::fmt::Write;

use finl_unicode::categories::CharacterCategories as _;
use ourspace_protocol::{account::Account, feed::model::Item};
use rusqlite::{Connection, params};

use crate::{
    error::StoreError,
    tables::fold::{Tokens, fold_tag},
};

/// Index format version. Increment it whenever [`indexed`] changes, so that existing databases are
/// reindexed.
pub(crate) const VERSION: i64 = 2;

/// The tokenizer treats private-use characters as letters, so these turn tags and mentions into
/// tokens that no text can contain.
const TAG: char = '\u{e000}';
const ESCAPE: char = '\u{e001}';
const MENTION: char = '\u{e002}';

/// Minimum prefix length. Shorter terms would match too much, so they match only whole words.
const PREFIX_CHARS: usize = 3;

/// Maximum terms per query; the rest are ignored.
const TERMS: usize = 32;

/// A post's searchable text: all of its user-written fields.
pub(crate) fn indexed(item: &Item) -> String {
    let mut text = String::with_capacity(item.text.len() + 16);
    let mut bigrams = Vec::new();
    let mut part = |part: &str| {
        let mut tokens = Tokens::of(part);
        text.push_str(&tokens.words);
        text.push('\n');
        bigrams.append(&mut tokens.bigrams);
    };
    item.title.iter().for_each(|title| part(title));
    part(&item.text);
    item.labels.warning.iter().for_each(|warning| part(warning));
    for attachment in &item.attachments {
        part(&attachment.alt);
        attachment.title.iter().for_each(|title| part(title));
    }
    item.labels.tags.iter().for_each(|tag| part(tag));
    for [first, second] in bigrams {
        text.extend([first, second, ' ']);
    }
    for tag in &item.labels.tags {
        text.push_str(&tag_word(tag));
        text.push('\n');
    }
    for mention in &item.labels.mentions {
        text.push_str(&mention_word(*mention));
        text.push('\n');
    }
    text
}

/// Encodes a tag as a single token.
fn tag_word(tag: &str) -> String {
    let mut word = String::from(TAG);
    for character in fold_tag(tag) {
        if character.is_ascii_alphanumeric() {
            word.push(character);
        } else if write!(word, "{ESCAPE}{:x}{ESCAPE}", u32::from(character)).is_err() {
            word.push(ESCAPE);
        }
    }
    word
}

fn mention_word(account: Account) -> String {
    account
        .to_string()
        .to_ascii_lowercase()
        .replace("0x", &MENTION.to_string())
}

/// A parsed query.
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Query {
    /// The FTS5 match expression; empty if the query has no words.
    pub(crate) words: String,
    /// Phrases that each candidate must also contain.
    pub(crate) phrases: Vec<Phrase>,
}

/// Consecutive words.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Phrase {
    words: Vec<String>,
    /// Whether the last word matches as a prefix.
    prefix: bool,
}

impl Phrase {
    /// Matches ASCII text without calling SQLite: its tokens are just lowercased runs of letters
    /// and digits.
    fn is_in_ascii(&self, text: &str) -> bool {
        let words: Vec<&str> = text
            .split(|c: char| !c.is_ascii_alphanumeric())
            .filter(|word| !word.is_empty())
            .collect();
        words.windows(self.words.len()).any(|run| self.is(run))
    }

    fn is(&self, run: &[&str]) -> bool {
        let last = self.words.len() - 1;
        run.iter()
            .zip(&self.words)
            .enumerate()
            .all(|(at, (found, word))| {
                let begins = found
                    .get(..word.len())
                    .is_some_and(|begin| begin.eq_ignore_ascii_case(word));
                begins && (found.len() == word.len() || self.prefix && at == last)
            })
    }
}

#[derive(Debug, PartialEq, Eq)]
struct Term {
    text: String,
    bigrams: Vec<[char; 2]>,
    /// Whether its last word may be unfinished.
    prefix: bool,
}

impl Term {
    fn word(text: String) -> Self {
        Self {
            text,
            bigrams: Vec::new(),
            prefix: false,
        }
    }

    /// Folding drops the marks, which a query must not forge. NUL would end it.
    fn text(text: &str) -> Self {
        let Tokens { words, bigrams } = Tokens::of(text);
        Self {
            bigrams,
            ..Self::word(words.replace('\0', " "))
        }
    }
}

/// Splits a query into words, quoted phrases, `#tags` and mentions. The last term may be a prefix.
fn terms(query: &str) -> Vec<Term> {
    let mut terms = Vec::new();
    for (at, part) in query.split(['"', '“', '”']).enumerate() {
        if at % 2 == 1 {
            terms.push(Term::text(part));
            continue;
        }
        for word in part.split_whitespace() {
            terms.push(if let Some(tag) = word.strip_prefix(['#', '＃']) {
                Term::word(tag_word(
                    tag.trim_end_matches(|c: char| c.is_ascii_punctuation()),
                ))
            } else if let Ok(account) = word.trim_start_matches('@').parse() {
                Term::word(mention_word(account))
            } else {
                Term::text(word)
            });
        }
    }
    if query.ends_with(|last: char| last.is_alphanumeric() || last.is_mark())
        && let Some(last) = terms.last_mut()
    {
        last.prefix = !last.text.ends_with(ESCAPE);
    }
    terms
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", text.replace('"', "\"\""))
}

/// SQLite's tokenizer, run in a separate in-memory database.
#[derive(Debug)]
pub(crate) struct Words {
    conn: Connection,
}

impl Words {
    pub(crate) fn new() -> Result<Self, StoreError> {
        let conn = Connection::open_in_memory()?;
        conn.execute_batch(
            "PRAGMA cache_size = -256;
             CREATE VIRTUAL TABLE line USING fts5 (
               text, content = '', tokenize = 'unicode61 remove_diacritics 2');
             CREATE VIRTUAL TABLE word USING fts5vocab (line, instance);",
        )?;
        Ok(Self { conn })
    }

    /// The words of a text, in order.
    fn of(&self, text: &str) -> Result<Vec<String>, StoreError> {
        self.fill(&[(0, text)])?;
        let mut list = self
            .conn
            .prepare_cached("SELECT term FROM word ORDER BY \"offset\"")?;
        let words = list
            .query_map([], |row| row.get(0))?
            .collect::<Result<_, _>>()?;
        Ok(words)
    }

    fn fill(&self, texts: &[(i64, &str)]) -> Result<(), StoreError> {
        let tx = self.conn.unchecked_transaction()?;
        tx.prepare_cached("INSERT INTO line (line) VALUES ('delete-all')")?
            .execute([])?;
        for (number, text) in texts {
            tx.prepare_cached("INSERT INTO line (rowid, text) VALUES (?, ?)")?
                .execute(params![number, text])?;
        }
        tx.commit()?;
        Ok(())
    }

    /// Parses a query. If `unfinished`, its last word matches as a prefix.
    pub(crate) fn query(&self, query: &str, unfinished: bool) -> Result<Query, StoreError> {
        let mut read = Query::default();
        for term in terms(query).into_iter().take(TERMS) {
            let words = self.of(&term.text)?;
            let mut prefix = false;
            let bigrams = term
                .bigrams
                .iter()
                .take(TERMS)
                .flat_map(|[a, b]| [*a, *b, ' ']);
            let bigrams = self.of(&bigrams.collect::<String>())?;
            for bigram in &bigrams {
                read.words.push_str(&quoted(bigram));
                read.words.push(' ');
            }
            for (at, word) in words.iter().enumerate() {
                prefix = unfinished
                    && term.prefix
                    && at + 1 == words.len()
                    && word.chars().count() >= PREFIX_CHARS;
                if word.chars().count() == 1 && bigrams.iter().any(|two| two.contains(word)) {
                    continue;
                }
                read.words.push_str(&quoted(word));
                read.words.push_str(if prefix { "* " } else { " " });
            }
            if words.len() > 1 && bigrams != [words.concat()] {
                read.phrases.push(Phrase { words, prefix });
            }
        }
        Ok(read)
    }

    /// Returns the numbers of the texts that contain all the phrases.
    pub(crate) fn having(
        &self,
        phrases: &[Phrase],
        texts: &[(i64, &str)],
    ) -> Result<Vec<i64>, StoreError> {
        let (ascii, other): (Vec<_>, Vec<_>) =
            texts.iter().copied().partition(|(_, text)| text.is_ascii());
        let mut good: Vec<i64> = ascii
            .into_iter()
            .filter(|(_, text)| phrases.iter().all(|phrase| phrase.is_in_ascii(text)))
            .map(|(number, _)| number)
            .collect();
        if !other.is_empty() {
            good.append(&mut self.match_in_sqlite(phrases, &other)?);
        }
        Ok(good)
    }

    /// Slow path of `having`, which matches through SQLite.
    fn match_in_sqlite(
        &self,
        phrases: &[Phrase],
        texts: &[(i64, &str)],
    ) -> Result<Vec<i64>, StoreError> {
        self.fill(texts)?;
        let mut query = String::new();
        for Phrase { words, prefix } in phrases {
            query.push_str(&quoted(&words.join(" ")));
            query.push_str(if *prefix { "* " } else { " " });
        }
        let mut find = self
            .conn
            .prepare_cached("SELECT rowid FROM line WHERE line MATCH ?")?;
        let numbers = find
            .query_map([query], |row| row.get(0))?
            .collect::<Result<_, _>>()?;
        Ok(numbers)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn phrase_matching_agrees_with_sqlite() {
        let words = Words::new().unwrap();
        let texts = [
            "the quick brown fox",
            "The, QUICK-brown!",
            "the quickest brown",
            "brown the quick",
            "quick brown_fox",
            "quick  brown2",
            "",
            "a quick",
        ];
        let texts: Vec<(i64, &str)> = (0..).zip(texts).collect();
        for query in [
            "\"quick brown\"",
            "\"the quick\"",
            "quick-bro",
            "\"brown fox\"",
            "quick-brown2",
        ] {
            let phrases = words.query(query, true).unwrap().phrases;
            let ours = words.having(&phrases, &texts).unwrap();
            assert_eq!(
                ours,
                words.match_in_sqlite(&phrases, &texts).unwrap(),
                "{query}"
            );
            assert!(!ours.is_empty(), "{query}");
        }
    }
}
