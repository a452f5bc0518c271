//! Keeps a version of a feed that its author has lost, until the author has merged it (spec 2.8).
//!
//! A data directory that comes back from a copy signs records that replace those of its lost history. A reader
//! who had that history sees entries vanish without a tombstone. It keeps serving the old record and its tree,
//! from which the author gets back the posts and the removals of friends.

use std::collections::HashMap;

use ourspace_protocol::{
    account::Account,
    dag::Block,
    feed::{model::ItemId, set::Changes},
    record::SignedRecord,
    time::Millis,
    verify::Verified,
};
use ourspace_store::{LostVersion, MissingEntry, StoreError, Writer};

use super::signed::keep;

/// The most missing entries that are tracked. A lost version is released once later ones have had them all.
const MAX_MISSING: usize = 256;

/// The stored version, while a fetch compares it with the one that replaces it.
#[derive(Debug)]
pub(super) struct Replaced {
    record: Verified<SignedRecord>,
    /// The blocks of its source files that the new version lacks. The store cannot regenerate them later.
    blocks: Vec<Block>,
    /// The entries of those files that the new version has not had so far.
    pub(super) missing: Vec<MissingEntry>,
}

impl Replaced {
    pub(super) fn new(record: Verified<SignedRecord>, blocks: Vec<Block>, old: &Changes) -> Self {
        let items = old.items.iter().map(|item| MissingEntry {
            id: item.id,
            written: Some(item.written()),
        });
        let tombstones = old.tombstones.iter().map(|dead| MissingEntry {
            id: dead.id,
            written: None,
        });
        Self {
            record,
            blocks,
            missing: items.chain(tombstones).collect(),
        }
    }
}

/// Removes from `missing` the entries that `changes` delete, or have in the same or a newer version.
pub(super) fn strike(missing: &mut Vec<MissingEntry>, changes: &Changes) {
    let mut newest: HashMap<ItemId, Millis> = HashMap::new();
    let items = changes.items.iter().map(|item| (item.id, item.written()));
    let tombstones = changes.tombstones.iter().map(|one| (one.id, Millis::MAX));
    for (id, written) in items.chain(tombstones) {
        let known = newest.entry(id).or_default();
        *known = written.max(*known);
    }
    missing.retain(|entry| newest.get(&entry.id) < Some(&entry.written.unwrap_or(Millis::MAX)));
}

/// Releases the lost version once fetched changes include it, and keeps a `replaced` one that is lost.
pub(super) fn update(
    writer: &Writer<'_>,
    account: Account,
    changes: &Changes,
    replaced: Option<Replaced>,
) -> Result<(), StoreError> {
    if let Some(mut lost) = writer.lost_version(account)? {
        strike(&mut lost.missing, changes);
        writer.put_lost_version(&lost)?;
        if !lost.missing.is_empty() {
            return Ok(());
        }
    }
    let Some(mut replaced) = replaced.filter(|one| !one.missing.is_empty()) else {
        return Ok(());
    };
    keep(writer, account, &replaced.blocks)?;
    replaced.missing.truncate(MAX_MISSING);
    writer.put_lost_version(&LostVersion {
        record: replaced.record,
        missing: replaced.missing,
    })
}
