//! Folds text for search, so that spellings which readers take for the same word match.
//!
//! A post is removed from the index by tokenizing it again, so the result must never change within
//! a tokenizer version. The Unicode tables used here are pinned for that reason.

use std::borrow::Cow;

use caseless::Caseless as _;
use finl_unicode::categories::CharacterCategories as _;
use unicode_normalization::UnicodeNormalization as _;
use unicode_script::{Script, UnicodeScript as _};

const NON_JOINER: char = '\u{200c}';
/// SQLite's tokenizer splits words at marks, but not at private-use characters. A mark is moved
/// there by adding this.
const PRIVATE_PLANE: u32 = 0xF_0000;
/// The Arabic article, alone and after the particles that are written with it.
const ARTICLES: [&str; 6] = ["ال", "وال", "بال", "كال", "فال", "لل"];

/// A text without differences of case, width, accents and optional vowel marks.
#[must_use]
pub fn fold(text: &str) -> String {
    let mut out = String::with_capacity(text.len());
    // Decomposing `™` or `²` would join it to the word before.
    let spaced = text.chars().flat_map(|c| {
        let apart = !c.is_ascii() && (c.is_symbol() || c.is_number_other());
        [apart.then_some(' '), Some(c), apart.then_some(' ')]
    });
    for c in spaced.flatten().nfkd().default_case_fold().nfkd() {
        match c {
            NON_JOINER if out.ends_with(|c: char| c.script() == Script::Arabic) => out.push(' '),
            c if is_optional(c) => {}
            'æ' => out.push_str("ae"),
            'œ' => out.push_str("oe"),
            c => out.push(base_letter(c)),
        }
    }
    out.nfc().collect()
}

/// A text with ASCII in place of full-width forms, special spaces and Arabic digits, and without invisible characters.
#[must_use]
pub fn plain_forms(text: &str) -> String {
    let visible = text.nfkc().filter(|c| !c.is_format());
    visible
        .map(|c| {
            if c.is_whitespace() {
                ' '
            } else {
                ourspace_protocol::payment::ascii_digit(c)
            }
        })
        .collect()
}

/// A tag without differences of case and width. Accents count.
pub fn fold_tag(tag: &str) -> impl Iterator<Item = char> {
    // Folding leaves the dot of a Turkish capital behind.
    let tag = tag.chars().map(|c| if c == 'İ' { 'i' } else { c });
    let visible = tag.nfkd().filter(|c| !c.is_format());
    visible.default_case_fold().nfkc()
}

fn is_optional(c: char) -> bool {
    match c {
        c if c.is_ascii() => false,
        // A zero-width space separates words.
        '\u{200b}' => false,
        // Accents, the Arabic tatweel and vowel marks, and variation selectors.
        '\u{300}'..='\u{36f}' | '\u{640}' | '\u{64b}'..='\u{65f}' | '\u{670}' => true,
        '\u{fe00}'..='\u{fe0f}' | '\u{e0100}'..='\u{e01ef}' => true,
        c if c.is_mark() => matches!(c.script(), Script::Arabic | Script::Hebrew | Script::Syriac),
        c => c.is_format(),
    }
}

/// Letters that Unicode does not decompose, and Arabic letters that are typed interchangeably.
fn base_letter(c: char) -> char {
    let digit = |zero: char| char::from_digit(u32::from(c) - u32::from(zero), 10).unwrap_or(c);
    match c {
        'ı' => 'i',
        'ø' => 'o',
        'ł' => 'l',
        'đ' => 'd',
        'ٱ' => 'ا',
        'ة' => 'ه',
        'ى' | 'ی' => 'ي',
        'ک' => 'ك',
        '٠'..='٩' => digit('٠'),
        '۰'..='۹' => digit('۰'),
        c => c,
    }
}

/// Whether a character belongs to a script whose words are not set apart by spaces. Korean counts,
/// because particles are attached to words.
#[must_use]
pub fn is_unspaced(c: char) -> bool {
    use Script::{Bopomofo, Han, Hangul, Hiragana, Katakana, Khmer, Lao, Myanmar, Thai, Yi};
    let script = c.script();
    c == 'ー'
        || matches!(script, Han | Hiragana | Katakana | Hangul | Bopomofo | Yi)
        || matches!(script, Thai | Lao | Khmer | Myanmar)
}

/// A folded text, ready for SQLite's tokenizer.
#[derive(Debug, Default)]
pub struct Tokens<'t> {
    /// The words in order. Every character of an unspaced script is a word.
    pub words: Cow<'t, str>,
    /// Every two adjacent characters of an unspaced script, which find far fewer posts than one.
    pub bigrams: Vec<[char; 2]>,
}

impl<'t> Tokens<'t> {
    pub fn of(text: &'t str) -> Self {
        if text.is_ascii() {
            return Self {
                words: text.into(),
                bigrams: Vec::new(),
            };
        }
        let mut words = String::with_capacity(text.len());
        let mut bigrams = Vec::new();
        let is_part = |c: char| c.is_letter() || c.is_mark() || c.is_number();
        for word in fold(text)
            .split(|c| !is_part(c))
            .filter(|word| !word.is_empty())
        {
            let mut before = None;
            for c in without_article(word).chars() {
                let unspaced = !c.is_ascii() && is_unspaced(c);
                let moved = char::from_u32(PRIVATE_PLANE + u32::from(c)).filter(|_| c.is_mark());
                let c = moved.unwrap_or(c);
                if unspaced || before.is_some() {
                    words.push(' ');
                }
                words.push(c);
                bigrams.extend(before.filter(|_| unspaced).map(|before| [before, c]));
                before = unspaced.then_some(c);
            }
            words.push(' ');
        }
        Self {
            words: words.into(),
            bigrams,
        }
    }
}

fn without_article(word: &str) -> &str {
    let mut stems = ARTICLES
        .iter()
        .filter_map(|article| word.strip_prefix(article));
    stems.find(|stem| stem.chars().count() >= 3).unwrap_or(word)
}
