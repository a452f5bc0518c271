//! Recovery and successor phrases: generation, one-time display, confirmation and input.

use std::io::{self, Write as _};

use ourspace_wallet::{Mnemonic, MnemonicError, SecretKey, mnemonic::Length};

use crate::{cli::prompt, failure::Failure};

/// Number of words that the user must retype.
const CONFIRMED: usize = 3;
/// Clears the screen and the scrollback.
const CLEAR: &str = "\x1b[2J\x1b[3J\x1b[H";

const OF_ACCOUNT: &str = "\
This is your RECOVERY PHRASE. Write the words down on paper, in order. They are shown only
once. Anyone who has them can post as you and spend any funds at your address.";
const OF_SUCCESSOR: &str = "\
This is your SUCCESSOR PHRASE. Write it on a separate sheet and store it somewhere else,
just as safely. Anyone who has it can declare another account the successor of yours.";

/// A key, with its phrase if that is new and must be shown.
pub(crate) struct New {
    pub(crate) key: SecretKey,
    /// The mode that its phrase encodes.
    pub(crate) tor_only: Option<bool>,
    list: Option<(Mnemonic, &'static str)>,
}

impl New {
    /// A user-supplied key, with no phrase to show.
    pub(crate) fn given(key: SecretKey) -> Self {
        Self {
            key,
            tor_only: None,
            list: None,
        }
    }

    /// A phrase that the user has entered.
    fn entered(list: &Mnemonic) -> Result<Self, MnemonicError> {
        Ok(Self {
            tor_only: list.is_tor_only(),
            ..Self::given(list.account_key()?)
        })
    }

    /// An account's phrase that the user has not seen before.
    pub(crate) fn rebuilt(list: Mnemonic) -> Result<Self, Failure> {
        Ok(Self {
            key: list.account_key()?,
            tor_only: list.is_tor_only(),
            list: Some((list, OF_ACCOUNT)),
        })
    }

    /// Generates a recovery phrase.
    pub(crate) fn wallet(length: Length, tor_only: bool) -> Result<Self, Failure> {
        Self::make(length, tor_only, OF_ACCOUNT)
    }

    /// Generates a successor phrase.
    pub(crate) fn successor(length: Length, tor_only: bool) -> Result<Self, Failure> {
        Self::make(length, tor_only, OF_SUCCESSOR)
    }

    fn make(length: Length, tor_only: bool, about: &'static str) -> Result<Self, Failure> {
        let list = Mnemonic::generate(length, tor_only)?;
        Ok(Self {
            key: list.account_key()?,
            tor_only: list.is_tor_only(),
            list: Some((list, about)),
        })
    }

    /// The words, if they are new.
    pub(crate) fn words(&self) -> Option<Vec<&'static str>> {
        self.list.as_ref().map(|(list, _)| list.words())
    }
}

/// Shows a new phrase, has the user retype some words, and clears it from the screen.
pub(crate) fn show(new: &New) -> Result<(), Failure> {
    let Some((list, about)) = &new.list else {
        return Ok(());
    };
    let words = list.words();
    let mut err = io::stderr().lock();
    write!(err, "{CLEAR}{about}\n\n")?;
    for (row, chunk) in words.chunks(4).enumerate() {
        for (column, word) in chunk.iter().enumerate() {
            write!(err, "  {:>2}. {word:<10}", row * 4 + column + 1)?;
        }
        writeln!(err)?;
    }
    writeln!(err)?;
    drop(err);
    prompt::line("Press Enter when you have written them down. ")?;
    let mut err = io::stderr().lock();
    write!(err, "{CLEAR}Enter a few of the words to confirm.\n\n")?;
    drop(err);
    for place in places(words.len())? {
        confirm(place, words[place])?;
    }
    Ok(())
}

fn confirm(position: usize, word: &str) -> Result<(), Failure> {
    loop {
        let typed = prompt::line(&format!("Word {}: ", position + 1))?;
        if typed.to_lowercase() == word {
            return Ok(());
        }
        writeln!(
            io::stderr().lock(),
            "That is not word {}. Check what you wrote down and try again, or press Ctrl-C to \
             start over. No account has been created yet.",
            position + 1
        )?;
    }
}

/// Picks random word positions, in ascending order.
fn places(len: usize) -> Result<Vec<usize>, Failure> {
    let mut places = Vec::new();
    while places.len() < CONFIRMED.min(len) {
        let random = getrandom::u32().map_err(|_| {
            Failure::refused("could not get random bytes from the operating system")
        })?;
        let position = random as usize % len;
        if !places.contains(&position) {
            places.push(position);
        }
    }
    places.sort_unstable();
    Ok(places)
}

/// Derives the key of a phrase that was supplied non-interactively.
pub(crate) fn key_of(text: &str, name: &str) -> Result<New, Failure> {
    Ok(New::entered(&parse(text, name)?)?)
}

/// Parses such a phrase.
pub(crate) fn parse(text: &str, name: &str) -> Result<Mnemonic, Failure> {
    Mnemonic::parse(text).map_err(|error| {
        // The suggested word is for interactive use; keep it out of logs.
        let error = match error {
            MnemonicError::UnknownWord { position, .. } => MnemonicError::UnknownWord {
                position,
                suggestion: None,
            },
            other => other,
        };
        Failure::refused(format!("{name}: {error}"))
    })
}

/// Prompts until a valid phrase is entered. With `or_none`, an empty line returns `None`.
pub(crate) fn read_list(question: &str, or_none: bool) -> Result<Option<New>, Failure> {
    loop {
        let text = prompt::hidden(question)?;
        if or_none && text.trim().is_empty() {
            return Ok(None);
        }
        match Mnemonic::parse(&text).and_then(|list| New::entered(&list)) {
            Ok(key) => return Ok(Some(key)),
            Err(error) => writeln!(io::stderr().lock(), "{error}")?,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quiz_positions_are_sorted_distinct_and_random() {
        let mut seen = std::collections::HashSet::new();
        for _ in 0..200 {
            let places = places(12).unwrap();
            assert_eq!(places.len(), 3);
            assert!(places.is_sorted() && places[0] != places[1] && places[1] != places[2]);
            seen.extend(places);
        }
        assert_eq!(seen.len(), 12);
    }

    #[test]
    fn invalid_word_error_reveals_only_its_position() {
        let text = "legal winner thank year wave sausagee worth useful legal winner thank yellow";
        let Err(Failure::Refused(error)) = key_of(text, "the list") else {
            panic!("it is a list");
        };
        assert_eq!(
            error.to_string(),
            "the list: word 6 is not in the BIP-39 word list"
        );
    }
}
