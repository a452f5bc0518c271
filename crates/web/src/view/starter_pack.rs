//! The members of a starter pack, and the button that follows them.

use askama::Template;
use ourspace_node::{people::starter_pack::StarterPack, reading::read::ReadError};
use ourspace_protocol::account::Account;

use super::{Person, View};
use crate::i18n::Locale;

#[derive(Template)]
#[template(path = "starter_pack.html")]
struct Members {
    words: Locale,
    members: Vec<Person>,
    /// The members that the button follows. The form names them, so an edit of the post cannot
    /// change what a click does.
    new: Vec<String>,
}

impl View<'_> {
    /// The HTML that stands in for the list in a pack's text.
    pub(super) fn starter_pack(&self, pack: &StarterPack) -> Result<String, ReadError> {
        let accounts: Vec<Account> = pack.members.iter().map(|member| member.account).collect();
        let mut members = self.people(accounts.iter().copied())?;
        for (person, member) in members.iter_mut().zip(&pack.members) {
            if person.name == person.short && !member.name.is_empty() {
                person.name.clone_from(&member.name);
            }
        }
        let new = self
            .snapshot
            .followable(&accounts)?
            .iter()
            .map(Account::to_string)
            .collect();
        Ok(Members {
            words: self.words,
            members,
            new,
        }
        .render()
        .unwrap_or_default())
    }
}
