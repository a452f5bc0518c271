//! Resolves a user-supplied item reference: an ID, an ID prefix, a globally unique name, or the URL
//! of the item's page.

use data_encoding::BASE32_NOPAD;
use ourspace_e2ee::Type;
use ourspace_protocol::{
    account::Account,
    feed::{
        clean,
        model::{Item, ItemId, Target},
        state::{FeedState as _, StateError},
    },
    link::unwrap_url,
    time::{Millis, rfc3339},
};
use ourspace_store::{Reader, StoreError};

use crate::home::{Home, HomeError};

use ourspace_protocol::carrier;

/// Minimum length of an ID prefix, in characters.
pub const SHORTEST: usize = 4;
/// Maximum candidates listed for an ambiguous prefix.
const MAX_CANDIDATES: usize = 4;

/// A reference does not resolve to exactly one item.
#[derive(Debug, thiserror::Error)]
pub enum WhichError {
    #[error(transparent)]
    Home(#[from] HomeError),
    /// The feed cannot be read.
    #[error(transparent)]
    State(#[from] StateError),
    /// The reference is malformed.
    #[error(
        "\"{0}\" does not identify a post; use its ID (at least the first {SHORTEST} characters), ourspace:ADDRESS/ID, or the URL of its page"
    )]
    Form(String),
    /// No item matches.
    #[error("post {0} was not found; run `ourspace timeline` to list posts")]
    Unknown(String),
    /// The item was deleted.
    #[error("{id} was deleted on {}", rfc3339(*.date))]
    Deleted {
        /// Its id.
        id: ItemId,
        /// The time of deletion.
        date: Millis,
    },
    /// The prefix matches several IDs.
    #[error("{begin} matches more than one ID ({}); enter more characters", list(.ids))]
    Ambiguous {
        /// The prefix.
        begin: String,
        /// Some of the matching IDs.
        ids: Vec<ItemId>,
    },
    /// The item must be the user's, but belongs to another account.
    #[error("{0} is not in your feed; only its author can change it")]
    NotOwn(String),
}

impl From<StoreError> for WhichError {
    fn from(error: StoreError) -> Self {
        Self::Home(error.into())
    }
}

fn list(ids: &[ItemId]) -> String {
    let ids: Vec<String> = ids.iter().map(ToString::to_string).collect();
    ids.join(", ")
}

/// Resolves a reference to a stored item of any account, from a feed or a notice.
///
/// # Errors
/// [`WhichError`], whose message explains what to enter.
pub fn item(home: &Home, text: &str) -> Result<(Account, ItemId), WhichError> {
    let own = home.account()?;
    let reader = home.store().read()?;
    let mine = own_or_named(&reader, own, text);
    let Err(WhichError::Unknown(_)) = mine else {
        return mine;
    };
    // Not in the user's feed, so it may be another account's ID from the timeline.
    let (first, last, begin) = match named(text) {
        Some(Name::Own(id)) => (id, id, id.to_string()),
        Some(Name::Begin(begin)) => {
            let (first, last) = range(&begin)?;
            (first, last, begin)
        }
        Some(Name::Item(account, id)) => {
            let noticed = outside_feeds(&reader, (id, id))?;
            return match noticed.contains(&(account, id)) {
                true => Ok((account, id)),
                false => mine,
            };
        }
        None => return mine,
    };
    let mut found = reader.followed_ids(first..=last, MAX_CANDIDATES)?;
    let of_feeds = !found.is_empty();
    for noticed in outside_feeds(&reader, (first, last))? {
        if !found.contains(&noticed) {
            found.push(noticed);
        }
    }
    match found[..] {
        [] => mine,
        [(account, id)] => {
            if of_feeds {
                there(&reader, account, id)?;
            }
            Ok((account, id))
        }
        _ => Err(WhichError::Ambiguous {
            begin,
            ids: found
                .into_iter()
                .take(MAX_CANDIDATES)
                .map(|(_, id)| id)
                .collect(),
        }),
    }
}

/// The items in a range of IDs that notices have brought, that were decrypted, or that are
/// cached from other networks.
fn outside_feeds(
    reader: &Reader<'_>,
    range: (ItemId, ItemId),
) -> Result<Vec<(Account, ItemId)>, StoreError> {
    let mut found = reader.noticed_ids(range, MAX_CANDIDATES)?;
    found.retain(|(_, id)| *id != carrier::REQUEST);
    found.extend(reader.private()?.ids(range, MAX_CANDIDATES)?);
    found.extend(reader.private()?.foreign_ids(range)?);
    Ok(found)
}

/// Resolves a reference that includes an account, or else looks in the user's feed.
fn own_or_named(
    reader: &Reader<'_>,
    own: Account,
    text: &str,
) -> Result<(Account, ItemId), WhichError> {
    let (account, id) = match named(text) {
        Some(Name::Item(account, id)) => (account, id),
        Some(Name::Own(id)) => (own, id),
        Some(Name::Begin(begin)) => (own, complete(reader, own, &begin)?),
        None => return Err(WhichError::Form(shown(text))),
    };
    there(reader, account, id)?;
    Ok((account, id))
}

/// Whether a carrier holds a post, a reply or a like, rather than keys or messages.
pub(crate) fn is_encrypted_post(item: &Item) -> bool {
    carrier::Carrier::read(item).is_some_and(|one| Type::of(&one.payload) == Some(Type::Post))
}

/// An item of the user's feed. An encrypted post that this device cannot read needs its full ID.
///
/// # Errors
/// [`WhichError`], whose message explains what to enter.
pub fn own_item(home: &Home, text: &str) -> Result<ItemId, WhichError> {
    let own = home.account()?;
    let is_own = |account| {
        Ok::<_, StoreError>(
            account == own || home.store().read()?.private()?.is_connection(account)?,
        )
    };
    if let Some(Name::Item(account, _)) = named(text)
        && !is_own(account)?
    {
        return Err(WhichError::NotOwn(shown(text)));
    }
    if let Some(Name::Own(id) | Name::Item(_, id)) = named(text)
        && home
            .store()
            .read()?
            .private()?
            .carrier((own, id))?
            .as_ref()
            .is_some_and(is_encrypted_post)
    {
        return Ok(id);
    }
    match item(home, text)? {
        (account, id) if is_own(account)? => Ok(id),
        _ => Err(WhichError::NotOwn(shown(text))),
    }
}

/// Resolves a target: an item of any feed (stored or not) or a web page. The page URL of one of the
/// user's items resolves to that item.
///
/// # Errors
/// [`WhichError`], whose message explains what to enter.
pub fn target(home: &Home, text: &str) -> Result<Target, WhichError> {
    let own = home.account()?;
    if let Some(Name::Item(account, id)) = named(text)
        && account != own
    {
        return Ok(Target::Item(account, id));
    }
    let is_url = text.contains("://");
    match item(home, text) {
        Ok((account, id)) => Ok(Target::Item(account, id)),
        Err(WhichError::Form(_) | WhichError::Unknown(_)) if is_url => {
            // Validate user input more strictly than URLs from old feeds.
            let url = clean::url(text).filter(|url| url::Url::parse(url).is_ok());
            url.map(Target::Url)
                .ok_or_else(|| WhichError::Form(shown(text)))
        }
        Err(error) => Err(error),
    }
}

/// A parsed reference.
enum Name {
    Item(Account, ItemId),
    Own(ItemId),
    Begin(String),
}

fn named(text: &str) -> Option<Name> {
    let text = unwrap_url(text).trim();
    if let Ok(Target::Item(account, id)) = text.parse() {
        return Some(Name::Item(account, id));
    }
    if let Some((_, rest)) = text.rsplit_once("posts/") {
        let id = rest.split(['/', '?', '#']).next().unwrap_or_default();
        return id.parse().ok().map(Name::Own);
    }
    let begin = text.to_ascii_lowercase();
    if let Ok(id) = begin.parse() {
        return Some(Name::Own(id));
    }
    let is_begin = (SHORTEST..16).contains(&begin.len())
        && begin
            .bytes()
            .all(|b| matches!(b, b'a'..=b'z' | b'2'..=b'7'));
    is_begin.then_some(Name::Begin(begin))
}

/// The lowest and highest IDs with this prefix.
fn range(begin: &str) -> Result<(ItemId, ItemId), WhichError> {
    let end = |fill: &str| -> Option<ItemId> {
        let text = format!(
            "{begin}{}",
            fill.repeat(16usize.saturating_sub(begin.len()))
        );
        let bytes = BASE32_NOPAD
            .decode(text.to_ascii_uppercase().as_bytes())
            .ok()?;
        bytes.try_into().ok().map(ItemId)
    };
    match (end("a"), end("7")) {
        (Some(first), Some(last)) => Ok((first, last)),
        _ => Err(WhichError::Form(begin.to_owned())),
    }
}

fn complete(reader: &Reader<'_>, account: Account, begin: &str) -> Result<ItemId, WhichError> {
    let ids = reader.ids(account, range(begin)?, MAX_CANDIDATES)?;
    match ids[..] {
        [] => Err(WhichError::Unknown(begin.to_owned())),
        [id] => Ok(id),
        _ => Err(WhichError::Ambiguous {
            begin: begin.to_owned(),
            ids,
        }),
    }
}

fn there(reader: &Reader<'_>, account: Account, id: ItemId) -> Result<(), WhichError> {
    let is_public = reader
        .item(account, id)?
        .is_some_and(|item| !carrier::is_carrier(&item));
    if is_public || reader.private()?.item((account, id))?.is_some() {
        return Ok(());
    }
    Err(match reader.feed(account)?.tombstone(id)? {
        Some(tombstone) => WhichError::Deleted {
            id,
            date: tombstone.date,
        },
        None => WhichError::Unknown(id.to_string()),
    })
}

/// Truncates and escapes user input for a terminal.
fn shown(text: &str) -> String {
    let text: String = text.chars().take(100).collect();
    text.escape_debug().to_string()
}
