//! The check that a new account's recovery phrase and successor phrase were written down.

use std::collections::BTreeMap;

use askama::Template;
use ourspace_protocol::account::Account;
use ourspace_wallet::Mnemonic;

use crate::{assets, i18n::Locale};

#[derive(Template)]
#[template(path = "phrase_check.html")]
pub(super) struct Check {
    words: Locale,
    assets: String,
    account: Account,
    /// Where the answers go, and the page with the phrases.
    pub(super) urls: (&'static str, &'static str),
    /// Each phrase's heading and questions.
    phrases: Vec<(String, Vec<Question>)>,
}

struct Question {
    field: String,
    /// The word's position, from 1.
    number: usize,
    answer: String,
    is_wrong: bool,
}

impl Check {
    /// Asks for one word from each half of each phrase. The account picks them, so a reload asks for
    /// the same ones. `answers` is `None` until the form is sent.
    pub(super) fn new<'m>(
        account: Account,
        phrases: impl IntoIterator<Item = &'m Mnemonic>,
        words: Locale,
        answers: Option<&BTreeMap<String, String>>,
    ) -> Self {
        let mut picks = account.0.into_iter().map(usize::from);
        let names = [("recovery", "list-title"), ("successor", "list-successor")];
        let phrases = names
            .into_iter()
            .zip(phrases)
            .map(|((name, heading), phrase)| {
                let phrase = phrase.words();
                let half = phrase.len() / 2;
                let questions = [0, half].into_iter().zip(&mut picks).map(|(start, pick)| {
                    let at = start + pick % half;
                    let field = format!("{name}-{}", at + 1);
                    let answer = answers
                        .and_then(|all| all.get(&field))
                        .map(|text| text.trim().to_lowercase())
                        .unwrap_or_default();
                    Question {
                        number: at + 1,
                        is_wrong: answers.is_some() && answer != phrase[at],
                        field,
                        answer,
                    }
                });
                (words.t(heading), questions.collect())
            });
        Self {
            words,
            assets: assets::folder(),
            account,
            urls: ("/made", "/words"),
            phrases: phrases.collect(),
        }
    }

    pub(super) fn has_mistake(&self) -> bool {
        self.phrases
            .iter()
            .flat_map(|(_, questions)| questions)
            .any(|one| one.is_wrong)
    }
}
