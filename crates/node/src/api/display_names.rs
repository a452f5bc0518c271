//! Finding an account by its display name.
//!
//! Anyone can take any display name, so a name counts only if exactly one candidate has it, and an
//! exact match does not beat a partial one. Payments never accept display names.

use ourspace_protocol::account::Account;
use ourspace_store::KnownName;
use ourspace_text::fold::fold;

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

    /// Whether a name alone identifies an account: the user's own, a follow, a friend or a fellow member
    /// of a group, whose name nobody else has. A name that could imitate another never does.
    pub fn is_known_by_name(&self, account: Account, name: &str) -> Result<bool, ReadError> {
        let is_chosen = match self.reader.follow(account)? {
            Some(follow) => {
                !crate::sync::internal_follows::is_internal(self.reader.private()?, &follow)?
            }
            None => account == self.own,
        };
        let is_fellow = self.shows_private && self.reader.private()?.is_chat_member(account)?;
        // The dotless i is an everyday Turkish letter, which `is_unique_name` compares as an i.
        Ok((is_chosen || is_fellow)
            && !ourspace_protocol::name::may_imitate(&name.replace('ı', "i"))
            && self.reader.is_unique_name(name)?)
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
