//! What a successor knows to be its owner's in the old feed (spec 6.4). Only the old data directory can tell,
//! because a feed's entries have no signatures of their own.

use std::collections::BTreeSet;

use ourspace_protocol::feed::{
    model::{ItemId, canonical},
    pages::List,
    set::Changes,
    state::{FeedState as _, Span, StateError},
};
use ourspace_protocol::time::Millis;
use ourspace_store::{Reader, StoreError};
use serde::{Deserialize, Serialize};

use super::device_trust;
use crate::home::{Home, HomeError};

const SETTING: &str = "succession.imported";

/// The state of the import of the old account's feed.
#[derive(Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Progress {
    /// The time of the first automatic import, and the root of the last.
    pub(crate) first: Option<Millis>,
    pub(crate) root: String,
    /// The digests of the entries that the owner's devices have signed.
    pub(crate) signed: BTreeSet<ItemId>,
    /// Those that the user has rejected.
    pub(crate) rejected: BTreeSet<ItemId>,
    /// The number of entries that wait for review.
    pub(crate) held: usize,
}

impl Progress {
    pub(crate) fn load(reader: &Reader<'_>) -> Result<Self, StoreError> {
        Ok(reader.setting(SETTING)?.unwrap_or_default())
    }

    pub(crate) fn update(home: &Home, change: impl FnOnce(&mut Self)) -> Result<(), StoreError> {
        home.store().write(|writer| {
            let mut progress = writer.setting(SETTING)?.unwrap_or_default();
            change(&mut progress);
            writer.put_setting(SETTING, &progress)
        })
    }
}

/// Identifies the content of a post's version, a follow or a profile field.
pub(crate) fn digest(entry: &impl Serialize) -> ItemId {
    ItemId::of_import(&canonical(entry))
}

/// The digests of what an old data directory has signed: its whole feed, if it has merged only the changes of devices
/// that the user chose.
pub(crate) fn signed_by(old: &Home) -> Result<BTreeSet<ItemId>, HomeError> {
    let account = old.account()?;
    let reader = old.store().read()?;
    let whole = || {
        let feed = reader.feed(account)?;
        let everything = Span {
            after: None,
            until: None,
        };
        let read = || -> Result<Changes, StateError> {
            Ok(Changes {
                items: feed.items(List::Posts, everything)?,
                profile: Some(feed.profile()?),
                follows: feed.follows()?,
                ..Changes::default()
            })
        };
        read().map_err(|error| StoreError::Damaged {
            what: error.to_string(),
        })
    };
    let changes = match device_trust::are_all_chosen(reader.private()?, account)? {
        true => whole()?,
        false => reader.authored()?,
    };
    let profile = changes.profile.unwrap_or_default();
    let fields = [
        digest(&profile.display_name),
        digest(&profile.bio),
        digest(&profile.avatar),
        digest(&profile.banner),
        digest(&profile.links),
        digest(&profile.language),
    ];
    let follows = changes.follows.iter().map(|entry| digest(&entry));
    Ok(changes
        .items
        .iter()
        .map(digest)
        .chain(follows)
        .chain(fields)
        .collect())
}
