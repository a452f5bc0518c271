//! Finding an account by its display name.
//!
//! Anyone can take any display name, so a name counts only if exactly one candidate has it, and an
//! exact match does not beat a partial one. Payments never accept display names.

use std::collections::BTreeSet;

use ourspace_protocol::account::Account;
use ourspace_store::KnownName;
use ourspace_text::fold::fold;
use unicode_segmentation::UnicodeSegmentation as _;

use crate::{handle::snapshot::Snapshot, reading::read::ReadError};

/// The most strangers whose names are compared.
const MAX_STRANGERS: usize = 500;
/// The most candidates that an error lists.
const MAX_LISTED: usize = 8;

/// The accounts that a display name may stand for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Among {
    /// The user and their follows.
    Follows,
    /// Also those who sent a notification. Not for anything that shares private data.
    Everyone,
}

/// A display name does not identify one account.
#[derive(Debug, thiserror::Error)]
pub enum DisplayNameError {
    /// No candidate has this name.
    #[error("nobody you follow has that display name")]
    Unknown,
    /// These accounts, and perhaps more, have it.
    #[error("more than one account has that name; use the full name or the address: {}", list(.0))]
    Ambiguous(Vec<(Account, String)>),
    #[error(transparent)]
    Read(#[from] ReadError),
}

fn list(all: &[(Account, String)]) -> String {
    let all = all
        .iter()
        .take(MAX_LISTED)
        .map(|(account, name)| format!("{name:?} {account}"));
    all.collect::<Vec<_>>().join(", ")
}

/// A typed name, or part of one. Every search for people or groups uses it, so that all ignore case and
/// accents as the search for posts does.
#[derive(Clone, Debug)]
pub struct NameQuery(String);

impl NameQuery {
    /// Prepares what the user has typed.
    #[must_use]
    pub fn new(text: &str) -> Self {
        Self(folded_name(text))
    }

    /// Whether nothing was typed.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Whether it is a whole name.
    #[must_use]
    pub fn is(&self, name: &str) -> bool {
        folded_name(name) == self.0
    }

    /// Whether it is any part of a name.
    #[must_use]
    pub fn is_in(&self, name: &str) -> bool {
        folded_name(name).contains(&self.0)
    }

    /// A quick test with false positives, for a long list of accounts.
    #[must_use]
    pub fn may_be_in(&self, known: &KnownName) -> bool {
        self.0
            .split([' ', '\'', '"', '-'])
            .all(|word| known.may_contain(word))
    }

    fn is_words_of(&self, name: &str) -> bool {
        !self.is_empty() && format!(" {} ", folded_name(name)).contains(&format!(" {} ", self.0))
    }
}

/// Phones type curly quotes and long dashes where other keyboards type plain ones.
fn folded_name(name: &str) -> String {
    let plain = name
        .replace(['’', '‘', 'ʼ', '´', '`'], "'")
        .replace(['“', '”', '„'], "\"");
    let plain = plain.replace(['‐', '‑', '–', '—'], "-");
    Vec::from_iter(fold(&plain).split_whitespace()).join(" ")
}

impl Snapshot<'_> {
    /// The names to search: of follows, then of the user, then of strangers.
    pub fn known_names(&self, among: Among) -> Result<Vec<KnownName>, ReadError> {
        let strangers = match among {
            Among::Follows => 0,
            Among::Everyone => MAX_STRANGERS,
        };
        Ok(self.reader.known_names(self.own, strangers)?)
    }

    /// Whether a name alone identifies an account: no other known account has it, and it could imitate none.
    /// A stranger who takes the name of the user, a follow or a fellow group member affects only their own.
    pub fn is_known_by_name(&self, account: Account, name: &str) -> Result<bool, ReadError> {
        let is_chosen = match self.reader.follow(account)? {
            Some(follow) => {
                !crate::sync::internal_follows::is_internal(self.reader.private()?, &follow)?
            }
            None => account == self.own,
        };
        let is_fellow = self.shows_private && self.reader.private()?.shares_a_group(account)?;
        let qualified = String::from_iter(
            name.graphemes(true)
                .map(|one| emojis::get(one).map_or(one, emojis::Emoji::as_str)),
        );
        for variant in BTreeSet::from([name, &qualified, &name.replace('\u{fe0f}', "")]) {
            if (self.reader).is_name_taken(variant, account, !is_chosen && !is_fellow)? {
                return Ok(false);
            }
        }
        Ok(!may_imitate(name))
    }

    /// Those among everyone that pass a test.
    pub fn known_names_where(
        &self,
        matches: impl Fn(&KnownName) -> bool,
    ) -> Result<Vec<KnownName>, ReadError> {
        Ok(self
            .reader
            .known_names_where(self.own, MAX_STRANGERS, matches)?)
    }

    /// The one account whose display name contains these whole words, whatever their case and
    /// accents, and that name.
    pub fn account_named(
        &self,
        text: &str,
        among: Among,
    ) -> Result<(Account, String), DisplayNameError> {
        let wanted = NameQuery::new(text.trim().trim_start_matches('@'));
        let mut found = Vec::new();
        for KnownName { account, name, .. } in self.known_names(among)? {
            if wanted.is_words_of(&name) {
                found.push((account, name));
            }
        }
        match &found[..] {
            [] => Err(DisplayNameError::Unknown),
            [one] => Ok(one.clone()),
            _ => Err(DisplayNameError::Ambiguous(found)),
        }
    }
}

/// Whether a display name could pass for a different one. Emoji and everyday spelling do not count, although they
/// have invisible or look-alike characters.
#[must_use]
pub fn may_imitate(name: &str) -> bool {
    // The Persian letters after which a non-joiner shows.
    const JOINING: &str = "بپتثجچحخسشصضطظعغفقکكگلمنهیي";
    let is_arabic = |text: &str| text.starts_with(|c| ('ا'..='ی').contains(&c));
    let plain = name.grapheme_indices(true).map(|(at, one)| match one {
        // The dotless i of Turkish, which `is_name_taken` compares as an i.
        "ı" => "i",
        _ if emojis::get(one).is_some_and(|emoji| emoji.as_str() == one) => " ",
        _ => one
            .strip_suffix('\u{200c}')
            .filter(|letter| {
                JOINING.contains(letter) && !letter.is_empty() && is_arabic(&name[at + one.len()..])
            })
            .unwrap_or(one),
    });
    ourspace_protocol::name::may_imitate(&String::from_iter(plain))
}

#[cfg(test)]
mod tests {
    use super::may_imitate;

    #[test]
    fn emoji_and_everyday_spelling_imitate_nobody() {
        for name in [
            "Anna ❤\u{fe0f}",
            "Mia 👩\u{200d}🎤",
            "Jo 🇩🇪",
            "علی\u{200c}رضا",
            "Işıl",
        ] {
            assert!(!may_imitate(name), "{name}");
        }
        for name in [
            "Anna\u{fe0f}",
            "An\u{200c}na",
            "Mia 🌸\u{200d}",
            "رضا\u{200c}ل",
            "علی\u{200c}",
            "\u{410}nna",
        ] {
            assert!(may_imitate(name), "{name}");
        }
    }
}
