//! Tokenizer for posts and search queries.
//!
//! Words are the tokens that SQLite's `unicode61` tokenizer makes of folded text. Scripts without
//! spaces between words are indexed by characters and bigrams, so any part of a text matches
//! without a dictionary.

use std::fmt::Write;

use finl_unicode::categories::CharacterCategories as _;
use ourspace_protocol::{account::Account, feed::model::Item};
use ourspace_text::fold::{Tokens, fold_tag};
use rusqlite::Connection;

use crate::{
    error::StoreError,
    tables::phrase::{Phrase, fields},
};

/// Index format version. Increment it whenever [`indexed`] changes, so that existing databases are
/// reindexed.
pub(crate) const VERSION: i64 = 3;

/// The tokenizer treats private-use characters as letters, so these turn tags, mentions and emoji
/// into tokens that no text can contain.
const TAG: char = '\u{e000}';
const ESCAPE: char = '\u{e001}';
const MENTION: char = '\u{e002}';
const EMOJI: char = '\u{e003}';

/// Minimum prefix length. Shorter terms would match too much, so they match only whole words.
const PREFIX_CHARS: usize = 3;

/// Maximum terms per query; the rest are ignored.
const TERMS: usize = 32;

/// A post's searchable text: all of its user-written fields.
pub(crate) fn indexed(item: &Item) -> String {
    let mut text = String::with_capacity(item.text.len() + 16);
    let mut bigrams = Vec::new();
    for field in fields(item) {
        let mut tokens = Tokens::of(field);
        text.push_str(&tokens.words);
        text.push('\n');
        for word in emoji_words(field) {
            text.extend([&word, " "]);
        }
        bigrams.append(&mut tokens.bigrams);
    }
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

/// A token for each emoji or other pictograph, whatever its skin tone. A flag is one token.
fn emoji_words(text: &str) -> impl Iterator<Item = String> {
    let is_flag_letter = |c: &char| matches!(c, '\u{1f1e6}'..='\u{1f1ff}');
    let is_pictograph = |c: &char| match c {
        '\u{1f3fb}'..='\u{1f3ff}' => false,
        '\u{2300}'..='\u{23ff}' | '\u{2600}'..='\u{27bf}' | '\u{2b00}'..='\u{2b55}' => true,
        c => matches!(c, '\u{1f000}'..='\u{1faff}'),
    };
    let searched = if text.is_ascii() { "" } else { text };
    let mut symbols = searched.chars().filter(is_pictograph).peekable();
    std::iter::from_fn(move || {
        let first = symbols.next()?;
        let second = symbols.next_if(|c| is_flag_letter(&first) && is_flag_letter(c));
        let codes = [first, second.unwrap_or_default()].map(u32::from);
        Some(format!("{EMOJI}{:x}x{:x}", codes[0], codes[1]))
    })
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

/// Splits a query into words, quoted phrases, `#tags`, mentions and emoji. The last term may be a prefix.
fn terms(query: &str) -> Vec<Term> {
    let untagged = query
        .split_whitespace()
        .filter(|word| !word.starts_with(['#', '＃']));
    let mut terms = Vec::from_iter(untagged.flat_map(emoji_words).map(Term::word));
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
        self.fill(text)?;
        let mut list = self
            .conn
            .prepare_cached("SELECT term FROM word ORDER BY \"offset\"")?;
        let words = list
            .query_map([], |row| row.get(0))?
            .collect::<Result<_, _>>()?;
        Ok(words)
    }

    fn fill(&self, text: &str) -> Result<(), StoreError> {
        let tx = self.conn.unchecked_transaction()?;
        tx.prepare_cached("INSERT INTO line (line) VALUES ('delete-all')")?
            .execute([])?;
        tx.prepare_cached("INSERT INTO line (rowid, text) VALUES (0, ?)")?
            .execute([text])?;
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
                read.phrases.push(Phrase::new(&term.text, prefix));
            }
        }
        Ok(read)
    }
}
