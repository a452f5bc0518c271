//! The audience of a post or event that does not specify one. The user's devices share it (spec 11.10).

use ourspace_platform::IN_BROWSER;
use ourspace_protocol::account::Account;
use ourspace_store::{Document, Private, Reader, StoreError, Writer};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

use crate::identity::device_trust;

const ROW: [u8; 32] = [0; 32];
/// The kind of its shared preference.
pub(crate) const PREFERENCE: &str = "default-audience";

/// The default audience of posts and events.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "lowercase")]
pub enum DefaultAudience {
    /// Anyone.
    Public,
    /// The user's friends.
    Friends,
}

impl DefaultAudience {
    /// Its name as an audience.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Public => "public",
            Self::Friends => "friends",
        }
    }

    /// The one with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        [Self::Public, Self::Friends]
            .into_iter()
            .find(|one| one.name().eq_ignore_ascii_case(name))
    }
}

impl Document for DefaultAudience {
    const TABLE: &'static str = "default_audience";

    fn id(&self) -> [u8; 32] {
        ROW
    }
}

fn stored(private: Private<'_>) -> Result<Option<DefaultAudience>, StoreError> {
    private.document(&ROW)
}

/// The audience in effect. An account in the browser app has come by invitation, even if none is stored.
pub(crate) fn get(private: Private<'_>) -> Result<DefaultAudience, StoreError> {
    Ok(
        stored(private)?.unwrap_or(match IN_BROWSER || is_awaited(private)? {
            true => DefaultAudience::Friends,
            false => DefaultAudience::Public,
        }),
    )
}

/// Whether this device has come back by phrase, and has yet to read the account's default.
pub(crate) fn is_awaited(private: Private<'_>) -> Result<bool, StoreError> {
    let awaits = device_trust::returning(private)?.is_some_and(|one| one.awaits_default);
    Ok(!IN_BROWSER && awaits && stored(private)?.is_none())
}

/// Whether this device has joined an older account, and has no record of its other devices yet.
pub(crate) fn is_unknown(private: Private<'_>, own: Account) -> Result<bool, StoreError> {
    let Some(joined) = device_trust::joined(private)? else {
        return Ok(false);
    };
    let heads = private.heads(own)?;
    let mut grants = heads.iter().filter_map(|head| head.get().grant.as_ref());
    Ok(stored(private)?.is_none() && grants.all(|one| one.grant.issued_at >= joined))
}

pub(crate) fn set(writer: &Writer<'_>, audience: DefaultAudience) -> Result<(), StoreError> {
    writer.private().put_document(&audience)
}

/// Someone who comes by invitation does not write for the whole web, unless they have chosen to.
pub(crate) fn should_become_friends(reader: &Reader<'_>, own: Account) -> Result<bool, StoreError> {
    Ok(stored(reader.private()?)?.is_none() && reader.counts(own)?.posts == 0)
}

/// The key and value of the shared preference.
pub(crate) fn preference(private: Private<'_>) -> Result<Option<(String, String)>, StoreError> {
    Ok(stored(private)?.map(|one| (format!("{PREFERENCE}/"), one.name().to_owned())))
}
