//! A mirror's front page: what its operator says about it, its directory, and visitors' requests to join.

use data_encoding::HEXLOWER;
use ourspace_protocol::{
    feed::{clean, state::FeedState as _},
    hash::sha256,
    host::call::ListedUser,
    time::{Millis, rfc3339},
};
use ourspace_store::{Document, Private, Reader, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use super::user::{User, key, users};
use crate::{
    home::Home,
    hosting::{
        HostError, handles, server,
        view::{FrontPage, JoinRequest},
    },
    reading::read::ReadError,
};

/// The most characters of the name, the contact and the rules.
const MAX_CHARS: [usize; 3] = [160, 300, 8_000];
/// The longest name of a person, and the longest text of a request.
const NAME_BYTES: usize = 320;
const MESSAGE_BYTES: usize = 1_500;
/// The longest answer to a request, which is a link or a pairing code.
const ANSWER_BYTES: usize = 4_096;
/// The most unanswered requests.
const MAX_REQUESTS: usize = 100;
/// How long a request and its answer are kept.
const REQUEST_LIFETIME: Millis = 30 * 86_400_000;

impl Document for FrontPage {
    const TABLE: &'static str = "front_page";

    fn id(&self) -> [u8; 32] {
        [0; 32]
    }
}

/// A change to a mirror's front page. Absent fields stay as they are.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct FrontPageChange {
    /// One line of at most 160 characters.
    pub name: Option<String>,
    /// At most 8,000 characters.
    pub rules: Option<String>,
    /// One line of at most 300 characters.
    pub contact: Option<String>,
    /// Whether visitors can ask to join.
    pub ask_to_join: Option<bool>,
}

impl FrontPage {
    pub(crate) fn load(private: Private<'_>) -> Result<Self, StoreError> {
        Ok(private.documents()?.pop().unwrap_or_default())
    }

    pub(crate) fn change(writer: &Writer<'_>, change: FrontPageChange) -> Result<(), HostError> {
        let line = |text: String| clean::line(&text, usize::MAX).unwrap_or_default();
        let old = Self::load(writer.private())?;
        let page = Self {
            name: change.name.map_or(old.name, line),
            contact: change.contact.map_or(old.contact, line),
            rules: change
                .rules
                .map_or(old.rules, |text| clean::text(&text).trim().to_owned()),
            ask_to_join: change.ask_to_join.unwrap_or(old.ask_to_join),
        };
        let lengths = [&page.name, &page.contact, &page.rules].map(|text| text.chars().count());
        if lengths
            .iter()
            .zip(MAX_CHARS)
            .any(|(length, most)| *length > most)
        {
            return Err(HostError::FrontPage);
        }
        Ok(writer.private().put_document(&page)?)
    }
}

fn listed(reader: &Reader<'_>, user: &User) -> Result<ListedUser, ReadError> {
    let name = reader.feed(user.account)?.profile()?.display_name.value;
    Ok(ListedUser {
        account: user.account,
        display_name: clean::line(&name, NAME_BYTES).unwrap_or_default(),
        handle: reader.private()?.handle_of(user.account)?,
    })
}

/// The users who have asked to be listed, by name.
pub(crate) fn directory(reader: &Reader<'_>) -> Result<Vec<ListedUser>, ReadError> {
    let users = users(reader)?;
    let all = users.iter().filter(|user| user.is_listed);
    let mut all = all
        .map(|user| listed(reader, user))
        .collect::<Result<Vec<_>, _>>()?;
    all.sort_by_cached_key(|one| one.display_name.to_lowercase());
    Ok(all)
}

/// What a mirror's front page says, and the users who have asked to be listed.
pub fn public_page(home: &Home) -> Result<(FrontPage, Vec<ListedUser>), ReadError> {
    let reader = home.store().read()?;
    Ok((FrontPage::load(reader.private()?)?, directory(&reader)?))
}

/// The user with a handle. A handle is public even if its owner is not listed, because it names their website.
pub(crate) fn user_with(
    reader: &Reader<'_>,
    handle: &str,
) -> Result<Option<ListedUser>, ReadError> {
    let Ok(handle) = handles::parse(handle) else {
        return Ok(None);
    };
    let owner = handles::owner(reader, &handle)?;
    let user = owner.map_or(Ok(None), |(account, _)| reader.setting(&key(account)))?;
    user.map(|user| listed(reader, &user)).transpose()
}

/// The operator's answer to a request to join.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum JoinAnswer {
    /// There is none yet.
    Waiting,
    /// The visitor may join with this link or pairing code.
    Admitted(String),
    /// They may not.
    Declined,
}

ourspace_store::redacted_debug!(JoinAnswer);

#[derive(Serialize, Deserialize)]
struct StoredRequest {
    /// The hash of the secret with which the visitor reads the answer.
    id: [u8; 32],
    name: String,
    message: String,
    date: Millis,
    answer: JoinAnswer,
}

impl Document for StoredRequest {
    const TABLE: &'static str = "join_request";

    fn id(&self) -> [u8; 32] {
        self.id
    }
}

impl StoredRequest {
    fn short_id(&self) -> String {
        HEXLOWER.encode(&self.id[..4])
    }
}

fn unanswered(private: Private<'_>) -> Result<Vec<StoredRequest>, StoreError> {
    let mut all = private.documents::<StoredRequest>()?;
    all.retain(|one| one.answer == JoinAnswer::Waiting);
    all.sort_by_key(|one| one.date);
    Ok(all)
}

/// The unanswered requests, oldest first.
pub(crate) fn requests(private: Private<'_>) -> Result<Vec<JoinRequest>, StoreError> {
    let view = |one: StoredRequest| JoinRequest {
        id: one.short_id(),
        date: rfc3339(one.date),
        name: one.name,
        message: one.message,
    };
    Ok(unanswered(private)?.into_iter().map(view).collect())
}

/// Stores a request, and returns the secret for reading its answer. `None` if none is taken now.
pub(crate) fn ask(
    writer: &Writer<'_>,
    name: &str,
    message: &str,
    now: Millis,
) -> Result<Option<String>, HostError> {
    let private = writer.private();
    for old in private.documents::<StoredRequest>()? {
        if old.date + REQUEST_LIFETIME < now {
            private.remove_document::<StoredRequest>(&old.id)?;
        }
    }
    if !FrontPage::load(private)?.ask_to_join || unanswered(private)?.len() >= MAX_REQUESTS {
        return Ok(None);
    }
    let secret = HEXLOWER.encode(&server::random::<16>()?);
    private.put_document(&StoredRequest {
        id: sha256(secret.as_bytes()),
        name: clean::line(name, NAME_BYTES).unwrap_or_default(),
        message: clean::line(message, MESSAGE_BYTES).unwrap_or_default(),
        date: now,
        answer: JoinAnswer::Waiting,
    })?;
    Ok(Some(secret))
}

/// The answer to the request with a secret.
pub(crate) fn answer_for(
    private: Private<'_>,
    secret: &str,
) -> Result<Option<JoinAnswer>, StoreError> {
    let request = private.document::<StoredRequest>(&sha256(secret.as_bytes()))?;
    Ok(request.map(|one| one.answer))
}

/// Answers one request, or all that are unanswered.
pub(crate) fn answer(
    writer: &Writer<'_>,
    id: Option<&str>,
    answer: &JoinAnswer,
) -> Result<(), HostError> {
    if matches!(answer, JoinAnswer::Admitted(link) if link.len() > ANSWER_BYTES) {
        return Err(HostError::Other("the invitation is too long".to_owned()));
    }
    let mut all = unanswered(writer.private())?;
    if let Some(id) = id {
        all.retain(|one| one.short_id().eq_ignore_ascii_case(id.trim()));
        all.truncate(1);
        all.first().ok_or(HostError::NoRequest)?;
    }
    for one in all {
        writer.private().put_document(&StoredRequest {
            // The visitor's words are no longer needed.
            name: String::new(),
            message: String::new(),
            answer: answer.clone(),
            ..one
        })?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn change(home: &Home, [name, contact, rules]: [usize; 3]) -> Result<(), HostError> {
        let change = FrontPageChange {
            name: Some("n".repeat(name)),
            contact: Some("c".repeat(contact)),
            rules: Some("r".repeat(rules)),
            ask_to_join: Some(true),
        };
        home.store()
            .write(|writer| FrontPage::change(writer, change))
    }

    #[test]
    fn texts_beyond_their_limits_change_nothing() {
        let folder = tempfile::tempdir().unwrap();
        let home = &Home::open_or_make(folder.path()).unwrap();
        change(home, [160, 300, 8_000]).unwrap();
        for lengths in [[161, 1, 1], [1, 301, 1], [1, 1, 8_001]] {
            assert!(matches!(change(home, lengths), Err(HostError::FrontPage)));
        }
        assert_eq!(public_page(home).unwrap().0.rules.len(), 8_000);
    }

    #[test]
    fn a_hundred_requests_wait_for_30_days() {
        let folder = tempfile::tempdir().unwrap();
        let home = &Home::open_or_make(folder.path()).unwrap();
        change(home, [1; 3]).unwrap();
        let is_taken = |now| {
            let secret = home.store().write(|writer| ask(writer, "Bea", "", now));
            secret.unwrap().is_some()
        };
        let month = 30 * 86_400_000;
        assert!((0..100).all(|_| is_taken(0)));
        assert!(!is_taken(month));
        assert!(is_taken(month + 1));
        let waiting = requests(home.store().read().unwrap().private().unwrap());
        assert_eq!(waiting.unwrap().len(), 1);
    }
}
