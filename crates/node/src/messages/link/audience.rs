//! Whom a hidden node connects to over Tox, which shows them its IP address.

use std::collections::BTreeSet;

use ourspace_e2ee::chat::SMALL_FILE;
use ourspace_protocol::{account::Account, time::Millis, tox::Peer};
use ourspace_store::{ContactState, Private, StoreError};

use crate::{
    home::{Home, mirrors},
    people::friends::{FriendState, roster},
};

/// For how long the recipients of a large file can fetch it.
const OFFER_TIME: Millis = 30 * 24 * 3_600_000;
/// The most pending downloads that are considered.
const MAX_DOWNLOADS: usize = 1_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub(in crate::messages) enum ToxAudience {
    /// All contacts.
    All,
    /// Friends, contacts that the user has added, and these conversations, in which the user has sent or asked
    /// for a file that only Tox carries.
    Chosen(BTreeSet<Peer>),
}

impl ToxAudience {
    pub(in crate::messages) fn load(
        home: &Home,
        private: Private<'_>,
        now: Millis,
    ) -> Result<Self, StoreError> {
        if !mirrors::is_hidden(home)? {
            return Ok(Self::All);
        }
        let mut files = private.wanted_files(MAX_DOWNLOADS)?;
        files.retain(|one| one.body.file().is_some_and(|file| file.size > SMALL_FILE));
        files.extend(private.sent_files(SMALL_FILE, now.saturating_sub(OFFER_TIME))?);
        Ok(Self::Chosen(
            files.into_iter().map(|one| one.peer).collect(),
        ))
    }

    /// Whether to connect to an account for the sake of a conversation.
    pub(super) fn includes(
        &self,
        private: Private<'_>,
        conversation: Peer,
        account: Account,
    ) -> Result<bool, StoreError> {
        let Self::Chosen(transfers) = self else {
            return Ok(true);
        };
        let contact = private.contact(Peer::Account(account))?;
        Ok(transfers.contains(&conversation)
            || contact.is_some_and(|one| one.state == ContactState::Added)
            || roster::state_of(private, account)? == Some(FriendState::Friends))
    }
}
