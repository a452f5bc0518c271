//! Computes a community's state once for each set of entries and keys.

use std::{
    collections::BTreeMap,
    sync::{Arc, Mutex, PoisonError},
};

use ourspace_e2ee::{
    community::{Community, Entry, KeyId},
    group::GroupId,
};
use ourspace_store::{CommunityRow, Private};

use super::{Result, state_entries};
use crate::communities::{items, membership::Membership};

const CAPACITY: usize = 1_024;

/// The hash of the state entries, and the keys that decrypt the settings. So a rollback needs no invalidation.
type Inputs = ([u8; 32], Vec<KeyId>);

static CACHE: Mutex<BTreeMap<GroupId, (Inputs, Arc<Community>)>> = Mutex::new(BTreeMap::new());

/// A community's state, with the settings that this device can decrypt; `None` until its `create` is stored.
pub(crate) fn state(private: Private<'_>, row: &CommunityRow) -> Result<Option<Arc<Community>>> {
    state_from(private, row, || state_entries(private, row))
}

/// The same for a caller that has all stored state entries at hand.
pub(super) fn state_from(
    private: Private<'_>,
    row: &CommunityRow,
    entries: impl FnOnce() -> Result<Vec<Entry>>,
) -> Result<Option<Arc<Community>>> {
    let keys = Membership::load(private, row.id)?.map(|one| one.keys.keyring.ids().collect());
    let inputs = (private.community_state_hash(row)?, keys.unwrap_or_default());
    let cache = || CACHE.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some((_, state)) = cache().get(&row.id).filter(|(old, _)| *old == inputs) {
        return Ok(Some(Arc::clone(state)));
    }
    let entries = items::decrypted(private, row, entries()?)?;
    let Some(state) = Community::of(row.id, &entries).map(Arc::new) else {
        return Ok(None);
    };
    let mut cache = cache();
    if cache.len() >= CAPACITY {
        cache.pop_first();
    }
    cache.insert(row.id, (inputs, Arc::clone(&state)));
    Ok(Some(state))
}
