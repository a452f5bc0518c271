//! How far a device has synced its communities with each peer.

use std::collections::{BTreeMap, BTreeSet};

use ourspace_e2ee::group::GroupId;
use ourspace_protocol::{hash::sha256, host::community::Rejection};
use ourspace_store::{Document, Private, Selection, StoreError};
use serde::{Deserialize, Serialize};

/// How far a device has come with one holder of a community.
#[derive(Clone, Copy, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Progress {
    /// The number up to which the holder's log is read.
    pub(crate) read: u64,
    /// Whether that includes all of the state. Until then, only the state is read.
    pub(crate) has_state: bool,
    /// The position up to which this device's own entries were sent.
    pub(crate) sent: u64,
    /// Whether it may lack files of those.
    #[serde(default)]
    pub(crate) owes_files: bool,
    /// Why the holder did not store the last of those, or of the files.
    pub(crate) rejection: Option<Rejection>,
    /// Whether the last large file did not fit in the user's quota there.
    #[serde(default)]
    pub(crate) is_over_quota: bool,
}

/// What a device stores about one peer.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct HolderState {
    pub(crate) peer: String,
    /// Whether the last attempt has reached it.
    pub(crate) is_reachable: bool,
    /// The communities that it has agreed to keep, as one of the user's mirrors.
    pub(crate) kept: BTreeSet<GroupId>,
    pub(crate) progress: BTreeMap<GroupId, Progress>,
}

impl Document for HolderState {
    const TABLE: &'static str = "community_holder";

    fn id(&self) -> [u8; 32] {
        sha256(self.peer.as_bytes())
    }
}

impl HolderState {
    pub(crate) fn load(private: Private<'_>, peer: &str) -> Result<Self, StoreError> {
        let stored = private.document(&sha256(peer.as_bytes()))?;
        Ok(stored.unwrap_or_else(|| Self {
            peer: peer.to_owned(),
            ..Self::default()
        }))
    }

    pub(crate) fn update(
        private: Private<'_>,
        peer: &str,
        change: impl FnOnce(&mut Self),
    ) -> Result<(), StoreError> {
        let mut one = Self::load(private, peer)?;
        change(&mut one);
        match one.kept.is_empty() && one.progress.is_empty() {
            true => private.remove_document::<Self>(&one.id()),
            false => private.put_document(&one),
        }
    }
}

/// How far a community is synced with each holder that has had it.
pub(crate) fn at_holders(private: Private<'_>, id: GroupId) -> Result<Vec<Progress>, StoreError> {
    let all = private.documents::<HolderState>()?.into_iter();
    Ok(all
        .filter_map(|mut holder| holder.progress.remove(&id))
        .collect())
}

/// Forgets how far a community was synced, because it is no longer stored.
pub(crate) fn forget(private: Private<'_>, id: GroupId) -> Result<(), StoreError> {
    for one in private.documents::<HolderState>()? {
        HolderState::update(private, &one.peer, |one| {
            one.progress.retain(|other, _| *other != id)
        })?;
    }
    Ok(())
}

/// Whether one of the user's mirrors has yet to be sent an entry or a file of this device's.
pub(crate) fn has_unsent(
    private: Private<'_>,
    peer: &str,
    ids: &[GroupId],
) -> Result<bool, StoreError> {
    let all = HolderState::load(private, peer)?.progress;
    for id in ids {
        let progress = all.get(id).copied().unwrap_or_default();
        if let Some(row) = private.community(*id)?
            && (progress.owes_files
                || private.count_community_entries(&row, &Selection::Local(progress.sent))? > 0)
        {
            return Ok(true);
        }
    }
    Ok(false)
}

/// Whether one of the user's mirrors has refused an entry or a file of this device's.
pub(crate) fn has_rejected(private: Private<'_>, peer: &str) -> Result<bool, StoreError> {
    let all = HolderState::load(private, peer)?.progress;
    Ok(all.values().any(|one| one.rejection.is_some()))
}
